package cluster

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Replicas exchange their roots after each seal, and the majority is right (invariant 1).
//
// Claims about one seal are compared only if they name the same Raft index, because a batch number is sealed again
// after a rollback. The majority is that of all voters in the configuration, not of the replicas that answered, so two
// minorities never judge each other.

const (
	keptSeals     = 1024
	pushQueue     = 256
	pushTimeout   = time.Second
	pushBackoff   = 200 * time.Millisecond
	feedBuffer    = 4096
	handoverLimit = 5 * time.Second
)

// Root is one replica's claim about one seal.
type Root struct {
	Node       string
	Lineage    [16]byte
	Index      uint64 // Raft index of the seal
	Batch      uint64
	Root       [32]byte
	Digest     [32]byte // of the replicated state outside the root
	HeaderHash [32]byte
}

// claim has the parts of a Root that must be equal among replicas.
type claim struct{ root, digest, header [32]byte }

func (r Root) claim() claim { return claim{r.Root, r.Digest, r.HeaderHash} }

func (r Root) proto() *peerv1.Root {
	return &peerv1.Root{
		Node: r.Node, Lineage: r.Lineage[:], Index: r.Index, Batch: r.Batch,
		Root: r.Root[:], Digest: r.Digest[:], HeaderHash: r.HeaderHash[:],
	}
}

func rootFromProto(p *peerv1.Root) (Root, error) {
	if len(p.GetLineage()) != 16 || len(p.GetRoot()) != 32 || len(p.GetDigest()) != 32 || len(p.GetHeaderHash()) != 32 {
		return Root{}, fmt.Errorf("cluster: claim of %q about batch %d has fields of wrong length", p.GetNode(), p.GetBatch())
	}
	return Root{
		Node: p.GetNode(), Lineage: [16]byte(p.GetLineage()), Index: p.GetIndex(), Batch: p.GetBatch(),
		Root: [32]byte(p.GetRoot()), Digest: [32]byte(p.GetDigest()), HeaderHash: [32]byte(p.GetHeaderHash()),
	}, nil
}

// SealFeed carries seals from the state machine to the node. It exists before both: its Add is the machine's OnSeal.
type SealFeed struct {
	ch chan fsm.SealInfo
}

// NewSealFeed returns an empty feed.
func NewSealFeed() *SealFeed { return &SealFeed{ch: make(chan fsm.SealInfo, feedBuffer)} }

// Add never blocks. When the feed is full the oldest seal is dropped: a root
// commits to the whole state, so a divergence shows in every later one.
func (f *SealFeed) Add(s fsm.SealInfo) { task.Offer(f.ch, s) }

// rootExchange tells the other replicas the roots of this one, and acts when they differ.
type rootExchange struct {
	node   *Node
	claims *claimTable
	queues sync.Map // *chan Root, one for each link
	acted  sync.Map // actions that evaluate has started, by name
}

// Roots returns the claims about the newest seal of a batch, by node; nil if none is kept. The map belongs to the
// caller.
func (n *Node) Roots(batch uint64) map[string]Root { return n.roots.claims.newest(batch) }

// MajorityRoot returns the root that a majority of the voters stated for the
// newest seal of a batch, if there is one.
func (n *Node) MajorityRoot(batch uint64) (Root, bool) {
	for _, r := range n.Roots(batch) {
		v, majority, _ := n.roots.claims.judge(sealKey{r.Batch, r.Index}, n.raft.Voters())
		if v == agreed && r.claim() == majority {
			return r, true
		}
	}
	return Root{}, false
}

// run hands this replica's seals to the table of claims and to every peer. It begins with the seals in the state that
// the replica started with, because a majority that restarts together has forgotten all claims that the cursor had not
// recorded.
func (rx *rootExchange) run() {
	n := rx.node
	for _, s := range n.machine.Unfinalized() {
		rx.announce(s)
	}
	for {
		select {
		case s := <-n.cfg.Seals.ch:
			rx.announce(s)
		case <-n.tasks.Done():
			return
		}
	}
}

// announce states this replica's claim about a seal.
func (rx *rootExchange) announce(s fsm.SealInfo) {
	n := rx.node
	r := Root{
		Node: n.cfg.NodeID, Lineage: s.Lineage, Index: s.Index, Batch: s.Batch,
		Root: s.Root, Digest: s.Digest, HeaderHash: s.HeaderHash,
	}
	if n.cfg.Seams.MutateRoot != nil {
		n.cfg.Seams.MutateRoot(&r)
	}
	rx.claims.add(r)
	rx.evaluate(sealKey{r.Batch, r.Index})
	for q := range rx.queues.Range {
		task.Offer(*q.(*chan Root), r)
	}
}

// pushRoots sends claims to one peer. It repeats a claim until the peer takes it, or until the queue is full of newer
// ones.
func (rx *rootExchange) pushRoots(ctx context.Context, id string, q chan Root) {
	for {
		var r Root
		select {
		case r = <-q:
		case <-ctx.Done():
			return
		}
		for ctx.Err() == nil && rx.pushRoot(ctx, id, r) != nil && len(q) < cap(q) {
			task.Sleep(ctx, pushBackoff)
		}
	}
}

func (rx *rootExchange) pushRoot(ctx context.Context, id string, r Root) error {
	client, err := rx.node.peers.Client(id)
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
		return rx.takeRoot(theirs, id)
	}
	return nil
}

// takeRoot records a peer's claim about a seal of our lineage.
func (rx *rootExchange) takeRoot(p *peerv1.Root, from string) error {
	n := rx.node
	r, err := rootFromProto(p)
	if err != nil {
		return err
	}
	if _, member := n.peers.Peer(r.Node); !member || r.Node == n.cfg.NodeID || (from != "" && from != r.Node) {
		return fmt.Errorf("cluster: %q may not state a root for %q", from, r.Node)
	}
	if ours := n.machine.Position().Lineage; ours != ([16]byte{}) && ours != r.Lineage {
		return storage.OtherLineage("peer "+r.Node, ours, r.Lineage)
	}
	rx.claims.add(r)
	rx.evaluate(sealKey{r.Batch, r.Index})
	return nil
}

// ReportRoot serves the peer service.
func (s *peerServer) ReportRoot(_ context.Context, req *peerv1.ReportRootRequest) (*peerv1.ReportRootResponse, error) {
	if req.GetRoot() == nil {
		return nil, status.Error(codes.InvalidArgument, "cluster: a report without a root")
	}
	if err := s.node.roots.takeRoot(req.GetRoot(), ""); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	resp := &peerv1.ReportRootResponse{}
	k := sealKey{req.GetRoot().GetBatch(), req.GetRoot().GetIndex()}
	if ours, ok := s.node.roots.claims.get(k, s.node.cfg.NodeID); ok {
		resp.Root = ours.proto()
	}
	return resp, nil
}

// evaluate judges one seal and acts on it.
func (rx *rootExchange) evaluate(k sealKey) {
	n := rx.node
	v, majority, minority := rx.claims.judge(k, n.raft.Voters())
	switch v {
	case undecided:
	case noMajority:
		n.logger.Error("replicas' roots have no majority", slog.Uint64("batch", k.batch), slog.Uint64("index", k.index))
		rx.once(fmt.Sprintf("halt %d/%d", k.batch, k.index), func() { rx.haltNoMajority(k) })
	case agreed:
		for _, r := range minority {
			if r.Node == n.cfg.NodeID {
				rx.once("quarantine", func() { rx.quarantineSelf(r, majority) })
			} else {
				rx.once("quarantine "+r.Node, func() { rx.recordQuarantine(r, majority) })
			}
		}
	}
}

// evaluateAll judges every seal again, because a new leader must act on verdicts that it only watched before.
func (rx *rootExchange) evaluateAll() {
	rx.claims.mu.Lock()
	keys := slices.Clone(rx.claims.order)
	rx.claims.mu.Unlock()
	for _, k := range keys {
		rx.evaluate(k)
	}
}

// once runs fn in a goroutine, unless it did so before for the same action.
func (rx *rootExchange) once(action string, fn func()) {
	if _, again := rx.acted.LoadOrStore(action, nil); !again {
		rx.node.tasks.Go(fn)
	}
}

// haltNoMajority halts intake and anchoring if this node leads, because no replica's root can be trusted more than
// another's. It leaves the halt to another leader if there is one, and tries again while there is none.
func (rx *rootExchange) haltNoMajority(k sealKey) {
	n := rx.node
	for n.tasks.Context().Err() == nil {
		if n.writes.accepting() {
			h := command.Halt{
				Scope:  command.ScopeIntake | command.ScopeAnchoring,
				Reason: fmt.Sprintf("replicas state different roots for batch %d and none has a majority", k.batch),
				Exit:   "find the correct replica, recover the cluster from it (deploy/runbooks/disputed-roots.md), then resume",
				TimeMs: n.TimeMs(),
			}
			ctx, cancel := context.WithTimeout(n.tasks.Context(), enqueueTimeout)
			result, err := n.proposer.propose(ctx, command.TypeHalt, h.Append(nil))
			cancel()
			if err == nil && result.Err == nil {
				return
			}
		}
		if n.raft.State() != raft.Leader {
			if _, id := n.raft.LeaderWithID(); id != "" {
				rx.acted.Delete(fmt.Sprintf("halt %d/%d", k.batch, k.index))
				return // the leader has the same claims, or will have
			}
		}
		task.Sleep(n.tasks.Context(), pushBackoff)
	}
}

// recordQuarantine records the quarantine of a replica in the minority, if this node leads.
func (rx *rootExchange) recordQuarantine(r Root, majority claim) {
	n := rx.node
	if !n.writes.accepting() {
		rx.acted.Delete("quarantine " + r.Node)
		if n.writes.accepting() { // it took over meanwhile, and evaluateAll found this action under way
			rx.evaluate(sealKey{r.Batch, r.Index})
		}
		return
	}
	evidence := bytes.Join([][]byte{r.Root[:], r.Digest[:], r.HeaderHash[:], majority.root[:], majority.digest[:], majority.header[:]}, nil)
	q := command.Quarantine{Node: r.Node, Batch: r.Batch, Evidence: evidence, TimeMs: n.TimeMs()}
	ctx, cancel := context.WithTimeout(n.tasks.Context(), enqueueTimeout)
	defer cancel()
	result, err := n.proposer.propose(ctx, command.TypeQuarantine, q.Append(nil))
	if err == nil {
		err = result.Err
	}
	if err != nil {
		n.logger.Error("quarantine not recorded", slog.String("replica", r.Node), slog.Any("error", err))
		rx.acted.Delete("quarantine " + r.Node)
	}
}

// quarantineSelf takes this replica out of the group: it refuses writes, hands leadership over, marks the directory,
// and ends the process.
func (rx *rootExchange) quarantineSelf(r Root, majority claim) {
	n := rx.node
	n.writes.quarantined.Store(true)
	q := &storage.QuarantinedError{Batch: r.Batch, Root: hex.EncodeToString(r.Root[:]), Majority: hex.EncodeToString(majority.root[:])}
	if n.dir != nil {
		q.Dir = n.dir.Path
	}
	n.logger.Error("this replica is in the minority", slog.Uint64("batch", r.Batch),
		slog.String("root", q.Root), slog.String("majority", q.Majority))
	if n.raft.State() == raft.Leader {
		ctx, cancel := context.WithTimeout(n.tasks.Context(), handoverLimit)
		if err := n.TransferLeadership(ctx, rx.majorityVoter(sealKey{r.Batch, r.Index}, majority)); err != nil {
			n.logger.Error("leadership not handed over", slog.Any("error", err))
		}
		cancel()
	}
	if err := n.dir.Quarantine(q); err != nil {
		n.logger.Error("quarantine not written", slog.Any("error", err))
	}
	// The leader records the quarantine only if it has this claim. A replica that lags knows the majority's claims
	// before it makes its own, and would exit before pushRoots has sent it.
	for _, id := range n.raft.Voters() {
		if id != n.cfg.NodeID {
			_ = rx.pushRoot(n.tasks.Context(), id, r)
		}
	}
	n.fatal(q)
}

// majorityVoter returns a voter of the majority.
func (rx *rootExchange) majorityVoter(k sealKey, majority claim) string {
	for _, id := range rx.node.raft.Voters() {
		if r, ok := rx.claims.get(k, id); ok && id != rx.node.cfg.NodeID && r.claim() == majority {
			return id
		}
	}
	return ""
}
