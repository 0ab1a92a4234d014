package fsm_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// cooperator holds a checked lease under protocol 2. Its core is correct, and it knows only what the stream tells it.
type cooperator struct {
	flow
	h      *harness
	store  *state.Native
	policy fsm.Policy
	spent  map[uint32]uint64    // withdrawn since the policy was read
	used   map[[2]uint64]bool   // by account and client id
	queue  []command.Submission // matched, and still in flight
	seen   map[string]int       // receipts by code, and transitions from the stream by kind
}

func cooperate(h *harness) *cooperator {
	lead := h.leadCommand("primary")
	lead.Terms.Mode, lead.Terms.Protocol, lead.RefuseUsedMs = command.Checked, command.Protocol2, session.MaxRefuseMs
	c := &cooperator{
		session: h.must(command.TypeLead, lead.Append(nil)).Lease.Session, h: h, store: state.NewNative(0),
		used: map[[2]uint64]bool{}, seen: map[string]int{},
	}
	if err := state.Version1.Replay(c.store, setup()); err != nil {
		h.t.Fatal(err)
	}
	c.readPolicy()
	return c
}

func (c *cooperator) readPolicy() {
	c.flush()
	_ = c.h.m.Read(func(r *fsm.Reader) error {
		c.policy, c.spent = r.Policy(), map[uint32]uint64{}
		return nil
	})
}

func (c *cooperator) rejection(t *command.Transition) state.Code {
	overLimit := func(o cursor.Outflow) bool {
		return o.Asset == t.Asset && o.Withdrawn+c.spent[t.Asset]+t.Amount > o.Daily
	}
	switch withdraws := t.Kind == command.Withdraw; {
	case t.Kind == command.Place && c.used[[2]uint64{t.Account, t.ClientID}]:
		return state.DuplicateClientID
	case withdraws && (t.Address == contract || t.Address == command.Address{byte(t.Asset)}):
		return state.InvalidAddress
	case withdraws && slices.ContainsFunc(c.policy.Outflows, overLimit):
		return state.WithdrawalLimit
	case t.Kind == command.Place && c.policy.StateFull:
		return state.StateFull
	}
	return state.Accepted
}

func (c *cooperator) send(t command.Transition) {
	code := c.rejection(&t)
	if code == state.Accepted {
		c.match(t)
		return
	}
	s := c.submission(t)
	s.Claim = command.Claim{Covers: command.Declined, Code: uint16(code)}
	c.queue = append(c.queue, s)
}

func (c *cooperator) match(t command.Transition) {
	var r state.Receipt
	state.Version2.Apply(c.store, &t, &r, nil)
	s, sums := c.submission(t), c.store.Checksums()
	s.Claim = command.Claim{
		Covers: command.OrdersAndFunds, Accepted: r.Code == state.Accepted, Orders: sums.Orders, Funds: sums.Funds,
	}
	c.queue = append(c.queue, s)
	if s.Claim.Accepted && t.Kind == command.Withdraw {
		c.spent[t.Asset] += t.Amount
	}
	if s.Claim.Accepted && t.Kind == command.Place && t.ClientID != 0 {
		c.used[[2]uint64{t.Account, t.ClientID}] = true
	}
}

func (c *cooperator) flush() {
	if len(c.queue) > 0 {
		for _, r := range c.h.submitClaimed(c.queue...).Receipts {
			c.seen[r.Code.String()]++
		}
	}
	c.queue = nil
}

// takeInbox submits the deposits that are due, and has the machine consume what follows them.
func (c *cooperator) takeInbox() {
	c.flush()
	var deposits []command.Transition
	_ = c.h.m.Read(func(r *fsm.Reader) error {
		deposits = r.CreditableDeposits()
		return nil
	})
	for _, d := range deposits {
		c.match(d)
	}
	c.flush()
	due := c.h.m.Creditable()
	if !due.Forced {
		return
	}
	if err := c.h.credit(due.From, due.To); !errors.Is(err, fsm.ErrHolderCredits) {
		c.h.t.Fatalf("the leader's credit: %v", err)
	}
	consume := command.LeaseChange{Action: command.LeaseConsume, Session: c.session, Seen: due.From}
	c.h.must(command.TypeLeaseChange, consume.Append(nil))
	again := c.h.must(command.TypeLeaseChange, consume.Append(nil)) // the first answer was lost
	_ = c.h.m.Read(func(r *fsm.Reader) error {
		h := r.History()
		for _, t := range h.Next.Transitions[again.Lease.ConsumedAfter-h.SealedSequence:] {
			if err := state.Version2.Replay(c.store, []command.Transition{t}); err != nil {
				c.h.t.Fatal(err)
			}
			c.seen[t.Kind.String()]++
		}
		return nil
	})
	if c.store.Counters().Sequence != again.End.Sequence || c.store.Checksums() != again.End.Checksums {
		c.h.t.Fatalf("the core has sequence %d, the machine %+v", c.store.Counters().Sequence, again.End)
	}
}

// anyRequest derives what a trader may ask for from a number.
func (c *cooperator) anyRequest(x uint64) command.Transition {
	t := c.transition(x >> 8)
	switch {
	case t.Kind == command.Place:
		t.ClientID = x % 32
	case t.Kind == command.Withdraw && x%4 == 0:
		t.Address = []command.Address{contract, {2}}[x/4%2]
	case t.Kind == command.Cancel && x%4 == 0:
		t = command.NewTransfer(t.Account, x/4%accounts+1, 1, x%256)
	}
	return t
}

func anyEntry(x uint64) cursor.Deposit {
	account := x/4%accounts + 1
	return []cursor.Deposit{
		exitOf(byte(account), account, uint32(x/16%2+1)), exitOf(77, x%256, 1), // the owner's, and a stranger's
		depositOf(uint32(x/16%2+1), byte(x/16%2+1), 1_000_000), depositOf(1, 9, 5), // the last is returned
	}[x%4]
}

func TestNoTraderEndsACooperatingLease(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(20) {
		h, _, chain := beginInbox(t, 2)
		h.must(command.TypeCursor, cursor.Append(nil, cursor.WithdrawalLimited{Asset: 2, Daily: 30 * seed}))
		limit := cursor.Configured{Setting: cursor.SettingRecords, Value: h.m.Status().Records + 5*seed + 5}
		h.must(command.TypeCursor, cursor.Append(nil, limit))
		c := cooperate(h)
		random := rand.New(rand.NewPCG(seed, 0))
		for i := range 300 {
			x := random.Uint64()
			switch lot := random.IntN(100); {
			case lot < 4:
				chain.enqueue(anyEntry(x))
			case lot < 8:
				c.takeInbox()
			case lot < 11:
				h.sealedBatches()
			case lot < 13:
				c.readPolicy()
			case lot < 25:
				c.flush()
			default:
				c.send(c.anyRequest(x))
			}
			if l := h.lease(); l.State != fsm.LeaseHeld {
				t.Fatalf("seed %d, step %d: %s: %s", seed, i, l.Cause, l.Detail)
			}
		}
		if restored := h.restart(testConfig()); restored.lease() != h.lease() {
			t.Fatalf("seed %d: restored %+v, want %+v", seed, restored.lease(), h.lease())
		}
		for name := range c.seen {
			seen[name]++
		}
	}
	for _, name := range []string{
		"accepted", "duplicate_client_id", "invalid_address", "withdrawal_limit", "state_full",
		command.InboxExit.String(), command.Return.String(), command.Cancel.String(),
	} {
		if seen[name] == 0 {
			t.Errorf("no seed had %s: %v", name, seen)
		}
	}
}

// The limit guards against a stolen key, so it binds a holder that ignores it too.
func TestIgnoredPolicyEndsTheLeaseAndIsNoDifference(t *testing.T) {
	h, _, _ := beginInbox(t, 2)
	c := cooperate(h)
	h.must(command.TypeCursor, cursor.Append(nil, cursor.WithdrawalLimited{Asset: 2, Daily: 10}))
	c.match(withdrawal(2, 11, 9))
	h.expect(c.queue[0], session.Executed, state.WithdrawalLimit)
	h.expectEnd(fsm.EndPolicy)
	if d, found := h.m.Cursor().LastDifference(); found {
		t.Errorf("recorded %+v", d)
	}
}

func TestDepositThatTheHolderParksStopsWithdrawals(t *testing.T) {
	h, _, chain := beginInbox(t, 1)
	c := cooperate(h)
	c.match(command.Transition{Kind: command.RegisterAsset, Asset: 8, Address: command.Address{2}})
	chain.enqueue(depositOf(1, 2, 7))
	c.takeInbox()
	if l := h.lease(); l.State != fsm.LeaseHeld || h.m.Status().Deposits != 1 {
		t.Fatalf("%d deposits, lease %+v", h.m.Status().Deposits, l)
	}
	if h.m.Cursor().MayWithdraw(8, 1, h.now()) {
		t.Error("the parked deposit can be withdrawn, in whichever token L1 lists as asset 8")
	}
}

func TestQuotaOfIDsRejectsOneOrderOfTheLease(t *testing.T) {
	h, _, _ := beginInbox(t, 2)
	lead := h.leadCommand("primary")
	lead.RefuseUsedMs = session.MaxRefuseMs
	f := &flow{session: h.must(command.TypeLead, lead.Append(nil)).Lease.Session}
	bid := func(account, id uint64) command.Transition {
		return command.Transition{Kind: command.Place, Market: 1, Account: account, Price: 10, Size: 10, ClientID: id}
	}
	for id := uint64(0); id < session.MaxUsedOfAccount; {
		var subs []command.Submission
		for range 1024 {
			id++
			subs = append(subs, f.submission(bid(1, id)))
		}
		h.ackedSubmit(f, append(subs, f.submission(command.Transition{Kind: command.CancelAll, Account: 1})))
	}
	h.expect(f.submission(bid(1, math.MaxUint64)), session.Executed, session.ClientIDQuota)
	h.expect(f.submission(bid(2, 1)), session.Executed, state.Accepted)
	listed := 0
	_ = h.m.Read(func(r *fsm.Reader) error {
		for page, more := []session.UsedID{{}}, true; more; listed += len(page) {
			page, more = r.UsedIDs(page[len(page)-1], 10_000)
		}
		return nil
	})
	if listed != session.MaxUsedOfAccount+1 {
		t.Errorf("the pages have %d ids", listed)
	}
}
