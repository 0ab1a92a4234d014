// Package roots has replicas compare their state roots after each seal, and acts when they differ (invariant 1).
//
//	x := roots.New(cfg)
//	x.Link(ctx, "node2")           // for each other member
//	go x.Run(seals)                // announces this replica's claims
//	resp, err := x.Report(request) // serves the other replicas' announcements
//	root, ok := x.Majority(batch)  // anchoring waits for this
//
// Raft makes the replicas' logs equal, but not their states: a bad memory module or a nondeterministic state machine
// goes unnoticed by it. So each replica sends every other its claim about each seal: the root, the digest of the state
// outside the root, and the header's hash. A replica in the minority quarantines itself and exits, and the leader
// records that. If no majority is possible, the leader halts intake and anchoring, because no root can be trusted more
// than another.
//
// # Why it is safe
//
//   - A majority is one of all voters in the configuration, not of those that answered. Two majorities intersect, so no
//     two replicas reach opposite verdicts from the same claims, and a partitioned minority judges nobody.
//   - Claims are compared only at the same Raft index, because a batch number is sealed again after a rollback.
//   - A claim counts only for the member that sent it, and only within this replica's lineage.
//   - Claims may be dropped from a full queue or table. That only delays a verdict: a root commits to the whole state,
//     so a divergence shows in every later one.
//   - A new leader judges all kept claims again, so a verdict is not lost with the leader that should have recorded it.
package roots

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

const (
	pushQueue   = 256
	pushTimeout = time.Second
	pushBackoff = 200 * time.Millisecond
)

// Machine is what the exchange needs of the state machine.
type Machine interface {
	Position() fsm.Position
	Unfinalized() []fsm.SealInfo
	Cursor() *cursor.Cursor
}

// Raft is what the exchange needs of the consensus instance.
type Raft interface {
	Voters() []string
	LeaderID() string
}

// Log records verdicts, while this replica leads.
type Log interface {
	IsLeader() bool
	Commit(ctx context.Context, t command.Type, body []byte) error
}

// Config is what an exchange is made of.
type Config struct {
	Self    string
	Machine Machine
	Raft    Raft
	Log     Log
	NowMs   func() int64 // the log's time
	Peers   *peers.Set
	Dir     *storage.Directory // nil in memory
	// RefuseWrites makes this replica refuse writes for good.
	RefuseWrites func()
	// Resign transfers leadership to the successor, if this replica leads.
	Resign func(ctx context.Context, successor string) error
	Mutate func(*Root) // if set, changes this replica's claims, for fault injection
	Tasks  *task.Group
	Logger *slog.Logger
	Fatal  func(error) // exits the process
}

// Exchange sends this replica's claims, collects those of the others, and judges them. It is safe for concurrent use.
type Exchange struct {
	cfg    Config
	claims *claimTable
	queues sync.Map // the set of chan Root, one for each link
	acted  sync.Map // the set of actions that evaluate has started, by name
}

// New returns an exchange without claims or links.
func New(cfg Config) *Exchange { return &Exchange{cfg: cfg, claims: newClaimTable()} }

// Claims returns the claims about the latest seal of a batch, by node; nil if none is kept. The caller owns the map.
func (x *Exchange) Claims(batch uint64) map[string]Root { return x.claims.newest(batch) }

// Majority returns the claim of a majority of the voters about the latest seal of a batch, if there is one.
func (x *Exchange) Majority(batch uint64) (Root, bool) {
	for _, r := range x.Claims(batch) {
		v, majority, _ := x.claims.judge(sealKey{r.Batch, r.Index}, x.cfg.Raft.Voters())
		if v == agreed && r.claim() == majority {
			return r, true
		}
	}
	return Root{}, false
}

// Run announces this replica's seals until its tasks are cancelled. It begins with the unfinalized seals of the
// restored state, because a majority that restarts together has lost all claims that the cursor had not recorded.
func (x *Exchange) Run(seals <-chan fsm.SealInfo) {
	for _, s := range x.cfg.Machine.Unfinalized() {
		x.announce(s)
	}
	for {
		select {
		case s := <-seals:
			x.announce(s)
		case <-x.cfg.Tasks.Done():
			return
		}
	}
}

// announce records this replica's claim about a seal, and queues it for every link.
func (x *Exchange) announce(s fsm.SealInfo) {
	r := Root{
		Node: x.cfg.Self, Lineage: s.Lineage, Index: s.Index, Batch: s.Batch,
		Root: s.Root, Digest: s.Digest, HeaderHash: s.HeaderHash,
	}
	if x.cfg.Mutate != nil {
		x.cfg.Mutate(&r)
	}
	x.claims.add(r)
	x.evaluate(sealKey{r.Batch, r.Index})
	for q := range x.queues.Range {
		task.Offer(q.(chan Root), r)
	}
}

// Link sends all later claims to a member, until ctx is cancelled. It does not block. A claim is retried until the
// member takes it, or until the queue is full of newer ones.
func (x *Exchange) Link(ctx context.Context, id string) {
	q := make(chan Root, pushQueue)
	x.queues.Store(q, nil)
	x.cfg.Tasks.Go(func() {
		defer x.queues.Delete(q)
		var unanswered []Root
		for again := time.Tick(pushBackoff); ; {
			select {
			case <-again:
				unanswered = x.askAgain(ctx, id, unanswered)
			case r := <-q:
				for ctx.Err() == nil && x.push(ctx, id, r) != nil && len(q) < cap(q) {
					task.Sleep(ctx, pushBackoff)
				}
				unanswered = append(unanswered[max(0, len(unanswered)-pushQueue):], r)
			case <-ctx.Done():
				return
			}
		}
	})
}

// askAgain repeats the claims whose verdict waits for a member's own, and returns them. A member that seals later than
// this replica has nothing to answer at first, and a firewall may keep it from calling.
func (x *Exchange) askAgain(ctx context.Context, id string, sent []Root) []Root {
	sent = slices.DeleteFunc(sent, func(r Root) bool {
		key := sealKey{r.Batch, r.Index}
		_, kept := x.claims.get(key, x.cfg.Self)
		_, answered := x.claims.get(key, id)
		v, _, _ := x.claims.judge(key, x.cfg.Raft.Voters())
		return !kept || answered || v == agreed
	})
	for _, r := range sent {
		if x.push(ctx, id, r) != nil {
			break
		}
	}
	return sent
}

// push sends a claim to a member, and takes the member's own claim from the response.
func (x *Exchange) push(ctx context.Context, id string, r Root) error {
	client, err := x.cfg.Peers.Client(id)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, pushTimeout)
	defer cancel()
	resp, err := client.ReportRoot(ctx, &peerv1.ReportRootRequest{Root: r.proto()})
	if err != nil {
		return err
	}
	if theirs := resp.GetRoot(); theirs != nil {
		return x.take(theirs, id)
	}
	return nil
}

// take records and evaluates a claim that came from a peer.
func (x *Exchange) take(p *peerv1.Root, from string) error {
	r, err := rootFromProto(p)
	if err != nil {
		return err
	}
	if _, member := x.cfg.Peers.Peer(r.Node); !member || r.Node == x.cfg.Self || from != r.Node {
		return fmt.Errorf("cluster: %q may not state a root for %q", from, r.Node)
	}
	if ours := x.cfg.Machine.Position().Lineage; ours != ([16]byte{}) && ours != r.Lineage {
		return storage.OtherLineage("peer "+r.Node, ours, r.Lineage)
	}
	x.claims.add(r)
	x.evaluate(sealKey{r.Batch, r.Index})
	return nil
}

// Report serves ReportRoot of the peer service, whose server has checked that the caller is the node in the claim.
func (x *Exchange) Report(req *peerv1.ReportRootRequest) (*peerv1.ReportRootResponse, error) {
	theirs := req.GetRoot()
	if theirs == nil {
		return nil, status.Error(codes.InvalidArgument, "cluster: a report without a root")
	}
	if err := x.take(theirs, theirs.GetNode()); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	resp := &peerv1.ReportRootResponse{}
	if ours, ok := x.claims.get(sealKey{theirs.GetBatch(), theirs.GetIndex()}, x.cfg.Self); ok {
		resp.Root = ours.proto()
	}
	return resp, nil
}
