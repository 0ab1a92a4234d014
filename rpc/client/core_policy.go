package client

// Holdfast rejects some transitions that the matching rules accept, by state that a core does not have. In checked
// mode such a rejection would end the lease, because the core has executed the transition already. So the gate rejects
// it before the core sees it. The gate may be stricter than Holdfast, which trusts its rejections, but never laxer.

import (
	"context"
	"fmt"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// usedIDMarginMs is how much longer than Holdfast the gate refuses a client id.
const usedIDMarginMs = 1000

// maxQueuedIDs is more used client ids than Holdfast ever keeps.
const maxQueuedIDs = 3 * session.MaxUsed

// policyGate applies the stream's Policy during one round.
type policyGate struct {
	refuseMs int64 // for how long a client id stays used; 0 if ids are not refused

	mu        sync.Mutex // guards the fields below; nothing blocks under it
	policy    *pb.Policy
	tokens    map[uint32]command.Address // by asset
	available map[uint32]uint64          // of each limited asset, at the stream's position
	pending   map[uint32]uint64          // withdrawn in the core, and not yet in the stream
	used      map[clientID]struct{}
	counts    map[uint64]uint32     // of used, by account
	ahead     map[clientID]struct{} // working memory of independent
	// The ids of earlier leases may be refused for another time than those of this one, so each has its own queue.
	listed, own []expiringID
}

type clientID struct{ account, id uint64 }

type expiringID struct {
	clientID
	untilMs int64
}

func newPolicyGate(refuseMs int64) *policyGate {
	return &policyGate{
		refuseMs: refuseMs, tokens: map[uint32]command.Address{}, available: map[uint32]uint64{},
		pending: map[uint32]uint64{}, used: map[clientID]struct{}{}, counts: map[uint64]uint32{},
		ahead: map[clientID]struct{}{},
	}
}

// load takes a page of a snapshot.
func (g *policyGate) load(page *pb.Records) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range page.GetAssets() {
		var token command.Address
		copy(token[:], a.GetToken())
		g.tokens[a.GetId()] = token
	}
}

// replace takes the stream's newest Policy.
func (g *policyGate) replace(p *pb.Policy) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.policy = p
	clear(g.available)
	for _, w := range p.GetWithdrawals() {
		g.available[w.GetAsset()] = w.GetAvailable()
	}
	g.listed, g.own = g.expire(g.listed), g.expire(g.own)
}

// expire frees the ids at the head of a queue whose time has passed, or which Holdfast has long forgotten for lack of
// space. It returns the rest.
func (g *policyGate) expire(queue []expiringID) []expiringID {
	for ; len(queue) > maxQueuedIDs || len(queue) > 0 && queue[0].untilMs <= g.policy.GetTimeMs(); queue = queue[1:] {
		delete(g.used, queue[0].clientID)
		if g.counts[queue[0].account]--; g.counts[queue[0].account] == 0 {
			delete(g.counts, queue[0].account)
		}
	}
	return queue
}

// streamed takes a transition of the stream. own says that the core has matched it before.
func (g *policyGate) streamed(t *pb.Transition, own bool) {
	a, w := t.GetRegisterAsset(), t.GetWithdraw()
	if a == nil && w == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if a != nil {
		var token command.Address
		copy(token[:], a.GetToken())
		g.tokens[a.GetAsset()] = token
		return
	}
	if left, limited := g.available[w.GetAsset()]; limited {
		g.available[w.GetAsset()] = left - min(left, w.GetAmount())
	}
	if own {
		g.pending[w.GetAsset()] -= w.GetAmount()
	}
}

// listUsed reads the ids that earlier leases and sessions have used. The lease must be held, and not trade yet.
func (g *policyGate) listUsed(ctx context.Context, c *Client) error {
	for req, more := new(pb.ListUsedIdsRequest), g.refuseMs > 0; more; {
		page, err := Ask(ctx, c, pb.NewHolderServiceClient, pb.HolderServiceClient.ListUsedIds, req)
		if err != nil {
			return fmt.Errorf("list the used client ids: %w", err)
		}
		g.mu.Lock()
		for _, u := range page.GetIds() {
			id := clientID{u.GetAccount(), u.GetClientOrderId()}
			g.use(id)
			g.listed, req.After = append(g.listed, expiringID{id, u.GetUntilMs()}), u
		}
		g.mu.Unlock()
		more = page.GetMore()
	}
	return nil
}

func (g *policyGate) use(id clientID) {
	g.used[id] = struct{}{}
	g.counts[id.account]++
}

// usesID reports whether a transition uses a client id if it is accepted.
func (g *policyGate) usesID(t *command.Transition) bool {
	return g.refuseMs > 0 && t.Kind == command.Place && t.ClientID != 0
}

// independent returns how many transitions at the start of a group, at least one, the gate can judge before it knows
// which of them the core accepts.
func (g *policyGate) independent(ts []command.Transition) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	clear(g.ahead)
	for i := range ts {
		t := &ts[i]
		if t.Kind == command.Withdraw || t.Kind == command.RegisterAsset {
			return i + 1
		}
		if !g.usesID(t) {
			continue
		}
		id := clientID{t.Account, t.ClientID}
		if _, repeated := g.ahead[id]; repeated || len(g.ahead) > 0 && !g.quotaHasSpace(t.Account, len(g.ahead)) {
			return i
		}
		g.ahead[id] = struct{}{}
	}
	return len(ts)
}

// rejection returns the code with which the holder rejects a transition, or state.Accepted if the core may see it.
func (g *policyGate) rejection(t *command.Transition) state.Code {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, used := g.used[clientID{t.Account, t.ClientID}]
	switch {
	case (t.Kind == command.Transfer || t.Kind == command.OpenAccount) && g.policy.GetProgramVersion() < 2:
		return state.Malformed
	case g.usesID(t) && used:
		return state.DuplicateClientID
	case g.usesID(t) && !g.quotaHasSpace(t.Account, 0):
		return session.ClientIDQuota
	case g.namesContract(t):
		return state.InvalidAddress
	case t.Kind == command.Withdraw && g.exceedsLimit(t.Asset, t.Amount):
		return state.WithdrawalLimit
	case g.policy.GetStateFull() && addsRecord(t):
		return state.StateFull
	default:
		return state.Accepted
	}
}

// quotaHasSpace reports whether an account may use an id, even if it has used so many others before.
func (g *policyGate) quotaHasSpace(account uint64, others int) bool {
	for _, q := range g.policy.GetUsedIdQuotas() {
		if len(g.used)+others < int(q.GetTotal()) && int(g.counts[account])+others < int(q.GetOfAccount()) {
			return true
		}
	}
	return false
}

// namesContract reports whether money would go to the rollup's contract or to the token's, where it would be lost.
func (g *policyGate) namesContract(t *command.Transition) bool {
	if t.Kind != command.Withdraw && t.Kind != command.OpenAccount {
		return false
	}
	token, known := g.tokens[t.Asset]
	return string(t.Address[:]) == string(g.policy.GetContract()) ||
		t.Kind == command.Withdraw && known && t.Address == token
}

func (g *policyGate) exceedsLimit(asset uint32, amount uint64) bool {
	left, limited := g.available[asset]
	return limited && (g.pending[asset] > left || amount > left-g.pending[asset])
}

func addsRecord(t *command.Transition) bool {
	switch t.Kind {
	case command.Place:
		return t.Type == command.Limit && (t.TIF == command.GTC || t.TIF == command.PostOnly)
	case command.RegisterAsset, command.CreateMarket, command.ImportAccount, command.ImportBalance, command.ImportOrder,
		command.OpenAccount:
		return true
	default:
		return false
	}
}

// accepted takes a transition that the core has accepted. It returns ids with the client id that this has used, if any.
func (g *policyGate) accepted(t *command.Transition, ids []clientID) []clientID {
	if t.Kind != command.RegisterAsset && t.Kind != command.Withdraw && !g.usesID(t) {
		return ids
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch t.Kind {
	case command.RegisterAsset:
		g.tokens[t.Asset] = t.Address
	case command.Withdraw:
		g.pending[t.Asset] += t.Amount
	default:
		ids = append(ids, clientID{t.Account, t.ClientID})
		g.use(ids[len(ids)-1])
	}
	return ids
}

// answered starts the time of the ids that a group has used, from the newest of its receipts.
func (g *policyGate) answered(ids []clientID, receipts []*pb.Receipt) {
	var timeMs int64
	for _, r := range receipts {
		timeMs = max(timeMs, r.GetTimeMs())
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, id := range ids {
		g.own = append(g.own, expiringID{id, timeMs + g.refuseMs + usedIDMarginMs})
	}
}
