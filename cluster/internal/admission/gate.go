package admission

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
)

// runbook has the remedies for a replica that waits.
const runbook = "deploy/manual/runbooks/HoldfastReplicaForgot.md"

// ErrUninvited says that a replica is empty or has lost state, and that no leader has invited it yet.
var ErrUninvited = errors.New("cluster: this node waits for its invitation")

var (
	errUnverified = errors.New("cluster: this replica has not yet compared its state with the other replicas' records")
	errResyncing  = errors.New("cluster: a replica does not vote before it is resynced")
	errStopped    = errors.New("cluster: this replica has stopped")
)

// Machine is what this package needs of the state machine.
type Machine interface {
	AppliedIndex() uint64
	Position() fsm.Position
	WaitApplied(ctx context.Context, index uint64) error
}

// Raft is what a gate needs of the consensus instance.
type Raft interface {
	CurrentTerm() uint64
	LastIndex() uint64
	CommitIndex() uint64
	LeaderID() string
	Servers() map[string]raft.Server
	ConfigCommitted() bool
	BootstrapCluster(raft.Configuration) raft.Future
}

// Exchange exchanges statuses and recorded promises with one replica.
type Exchange func(ctx context.Context, id string, client *peers.Conn) (*peerv1.ExchangeResponse, error)

// Policy holds the settings of a gate. cluster.Config explains them.
type Policy struct {
	Founders           []peers.Peer // the bootstrap configuration
	Join               bool
	BeginWithoutSilent bool
	AwaitVoters        string
	Simulated          bool // the network is not TCP
	NoPeerService      bool // that network carries only Raft's messages, so there are no records to compare
}

// Config is what a gate is made of.
type Config struct {
	Policy
	Self    string
	Dir     *storage.Directory // nil in memory
	Machine Machine
	Peers   *peers.Set
	Tasks   *task.Group
	Logger  *slog.Logger
	Fatal   func(error) // exits the process
}

// Gate keeps a replica out of Raft until it may take part. Excluded, Compare and MayVote may be called at any time,
// and the other exported methods concurrently after Start.
type Gate struct {
	cfg    Config
	clones *cloneWatch

	stores *storage.Stores // set by Guard
	record *record         // set by Guard

	raft         Raft // these three are set by Start
	exchange     Exchange
	bootstrapped func()

	beganOnCopy bool                                 // set once, before the node starts
	copied      atomic.Bool                          // the directory's files are copies, and not adopted yet
	unverified  atomic.Bool                          // the others have not been asked for their records yet
	asking      atomic.Int32                         // rounds of AskAgain in flight
	uninvited   atomic.Bool                          // this replica is empty or has lost state, and waits
	empty       atomic.Uint64                        // number of the directory while it may bootstrap, else 0
	resync      atomic.Pointer[storage.RefillRecord] // the resync in progress, if any
	wake        chan struct{}                        // another replica's status has changed

	awaited    atomic.Pointer[string]         // the voters that a possible copy waits for
	remedy     atomic.Pointer[string]         // what the operator can do while no leader can resync this replica
	unproven   sync.Map                       // peers.Heard by id: the last status that was not verified yet
	conflict   atomic.Pointer[CommittedError] // committed entries that a leader tried to delete
	conflictAt atomic.Uint64                  // the commit index at the latest attempt
	forks      sync.Map                       // *CommittedError by id of a replica with another history

	comparing sync.Mutex             // guards compared; nothing blocks under it
	compared  map[string]*comparison // by id
}

// New returns a closed gate. It completes an interrupted move of damaged stores, so call it before they are opened.
func New(cfg Config) (*Gate, error) {
	g := &Gate{cfg: cfg, wake: make(chan struct{}, 1), compared: map[string]*comparison{}}
	g.clones = &cloneWatch{
		self: cfg.Self, process: randomID(), peers: cfg.Peers, simulated: cfg.Simulated, logger: cfg.Logger,
	}
	g.unverified.Store(true)
	if cfg.Dir != nil {
		r, err := cfg.Dir.Refill()
		if err != nil {
			return nil, err
		}
		g.resync.Store(r)
	}
	return g, nil
}

// Guard wraps intact stores so that they keep this replica's promises, and decides whether it needs an invitation. If
// the stores are empty and no other replica can hold a history, it calls bootstrap to write the first configuration.
func (g *Gate) Guard(stores *storage.Stores, bootstrap func() error) (err error) {
	if g.record, err = openRecord(stores.Stable); err != nil {
		return err
	}
	g.stores = stores
	floor := g.record.floor().GetTerm() // the others learn of it only through Raft's term
	if err = errors.Join(g.detectCopy(), stores.RaiseTermToLog(), stores.RaiseTerm(floor)); err != nil {
		return err
	}
	if g.cfg.Dir == nil {
		g.resync.Store(g.record.resync())
	}
	stores.Log = &committedGuard{LogStore: stores.Log, gate: g}
	if err = stores.Gate(g.cfg.Dir, g.MayVote); err != nil {
		return err
	}
	intact, err := g.inspect(bootstrap)
	g.uninvited.Store(!intact)
	return err
}

// inspect reports whether the stores hold all of this replica's promises, as far as they alone can tell.
func (g *Gate) inspect(bootstrap func() error) (intact bool, err error) {
	dir, resync := g.cfg.Dir, g.resync.Load()
	exists, err := raft.HasExistingState(g.stores.Log, g.stores.Stable, g.stores.Snapshots)
	inMemory := g.cfg.Simulated && dir == nil
	switch {
	case err != nil:
		return false, fmt.Errorf("%w: read state: %w", storage.ErrDamagedLog, err)
	case exists:
	case dir.Initialized():
		return false, fmt.Errorf("%w: %s was in use and its stores are empty", storage.ErrDamagedLog, dir.Path)
	case g.cfg.Join || resync != nil:
		return false, nil
	case len(g.cfg.Founders) > 1 && !inMemory: // awaitInvitation finds out whether the others are empty too
		number, failed := dir.Number()
		if failed != nil {
			return false, failed
		}
		g.empty.Store(number)
		return false, nil
	default:
		if err = bootstrap(); err != nil {
			return false, fmt.Errorf("cluster: bootstrap: %w", err)
		}
	}
	reach, err := g.stores.Reach()
	if err != nil {
		return false, err
	}
	if reach == 0 { // it kept its vote, or it was invited and stopped before its first entry
		return g.held().Index != 0 || !g.cfg.Join && resync == nil, nil
	}
	return resync == nil || !resync.Forgot || resync.Since != 0, dir.SetInitialized()
}

// Start starts the gate's goroutines. bootstrapped is called if this replica later bootstraps a new cluster.
func (g *Gate) Start(r Raft, exchange Exchange, bootstrapped func()) {
	g.raft, g.exchange, g.bootstrapped = r, exchange, bootstrapped
	if g.uninvited.Load() {
		g.cfg.Tasks.Go(g.awaitInvitation)
	}
	g.cfg.Tasks.Go(g.verifyAtStart)
	g.cfg.Tasks.Go(func() {
		if err := g.record.run(g.cfg.Tasks.Context(), g.committed); err != nil {
			g.cfg.Fatal(err)
		}
	})
}

// Excluded reports whether this replica must neither send nor receive a Raft message.
func (g *Gate) Excluded() bool { return g.uninvited.Load() || g.unverified.Load() }

// Uninvited reports whether this replica waits for a leader's invitation.
func (g *Gate) Uninvited() bool { return g.uninvited.Load() }

// stopped reports whether the replica's tasks are cancelled. Its stores may then be closed at any moment.
func (g *Gate) stopped() bool { return g.cfg.Tasks.Context().Err() != nil }

// MayVote returns an error if this replica must not vote, not even for itself. A resyncing replica must first hold the
// entries that were committed when it was invited. Otherwise several of them could elect a replica that knows of none
// of their demotions, because some of those that acknowledged the first demotion have lost it.
func (g *Gate) MayVote() error {
	r := g.resync.Load()
	switch {
	case g.stopped():
		return errStopped
	case g.unverified.Load() || g.asking.Load() > 0:
		return errUnverified
	case r == nil:
		return nil
	case r.Forgot:
		return errResyncing
	case r.Held != nil:
		return g.mayVoteAlone()
	}
	if reach, err := g.stores.Reach(); err != nil || reach < r.Since {
		return errors.Join(errResyncing, err)
	}
	return nil
}

// MayConfirm returns an error if this replica must not report its term to a reader, because it may have lost a vote.
func (g *Gate) MayConfirm() error {
	if g.uninvited.Load() {
		return ErrUninvited
	}
	if err := g.MayVote(); err != nil {
		return err
	}
	return g.MayTake(g.raft.CurrentTerm(), nil)
}

// Describe fills in the fields of this replica's status that the other gates read.
func (g *Gate) Describe(s *peerv1.NodeStatus) {
	s.Waiting, s.Refill = g.uninvited.Load(), g.resync.Load().WantsVote()
	s.EmptyDirectory, s.BeganWith = g.empty.Load(), g.cfg.Dir.Began()
	s.Process, s.Unproven = g.clones.process, g.unverified.Load()
	s.Biography, s.MemoryProblem, s.History = g.record.runs(), g.Problem(), g.record.history()
	s.PossibleVoters = g.ownVoters()
	g.describeLog(s)
}

// Observe records the runs and the committed terms in another replica's status.
func (g *Gate) Observe(s *peerv1.NodeStatus) {
	g.record.noteRuns(s.GetNode(), s.GetBiography())
	g.compareHistory(s.GetNode(), s.GetHistory())
}

// NoteLogEnd records that another replica holds the log of term's leader up to index.
func (g *Gate) NoteLogEnd(id string, term, index uint64) {
	g.record.change(id, func(p *peerv1.Promise) bool {
		if term < p.GetTerm() || term == p.GetTerm() && index <= p.GetIndex() {
			return false
		}
		p.Term, p.Index = term, index
		return true
	})
}

// NoteVote records that another replica voted for this one.
func (g *Gate) NoteVote(id string, term uint64) {
	g.record.change(id, func(p *peerv1.Promise) bool {
		if term <= p.GetVoted() {
			return false
		}
		p.Voted = term
		return true
	})
}

// Problem describes lost state, a clone or a fork, in words that follow the replica's name. It is empty if there is
// none.
func (g *Gate) Problem() string {
	r, conflict, clone, awaited := g.resync.Load(), g.conflict.Load(), g.clones.addr.Load(), g.awaited.Load()
	switch {
	case clone != nil: // first, because a clone also lacks the later promises of its original
		return "takes no part: another process runs under its name at " + *clone
	case r != nil && r.Forgot:
		if remedy := g.remedy.Load(); remedy != nil {
			return "lost durable state: " + r.Reason + "; " + *remedy
		}
		return "lost durable state: " + r.Reason
	case r != nil && r.Held != nil && awaited == nil:
		return fmt.Sprintf("lost its log to damage: until it is resynced, "+
			"it votes only for a log with entry %d of term %d", r.Held.Index, r.Held.Term)
	case awaited != nil:
		return "takes no part: its directory may be an older copy, and it waits for " + *awaited +
			"; start all voters, or see " + runbook
	case conflict != nil && g.raft.CommitIndex() <= g.conflictAt.Load(): // a later commit is another leader's
		return fmt.Sprintf("keeps the committed entries %d to %d, which %s lacks",
			conflict.First, conflict.Last, conflict.Leader)
	case g.clones.calledRecently():
		return "another process runs under its name, on a copy of its directory"
	}
	return ""
}

// ask exchanges statuses with one replica. It returns nil if there is no answer.
func (g *Gate) ask(id string, timeout time.Duration) *peerv1.ExchangeResponse {
	ctx, cancel := context.WithTimeout(g.cfg.Tasks.Context(), timeout)
	defer cancel()
	client, err := g.cfg.Peers.Client(id)
	if err != nil {
		return nil
	}
	resp, err := g.exchange(ctx, id, client)
	if err != nil {
		g.cfg.Peers.Forget(id) // otherwise the client would keep dialling a peer that does not know this replica yet
		return nil
	}
	return resp
}

// askAll exchanges statuses with all known replicas concurrently, and returns the answers by id.
func (g *Gate) askAll(timeout time.Duration) map[string]*peerv1.ExchangeResponse {
	answers := map[string]*peerv1.ExchangeResponse{}
	var mu sync.Mutex // guards answers
	var asked sync.WaitGroup
	for _, id := range g.cfg.Peers.Others() {
		asked.Go(func() {
			if resp := g.ask(id, timeout); resp != nil {
				mu.Lock()
				defer mu.Unlock()
				answers[id] = resp
			}
		})
	}
	asked.Wait()
	return answers
}

// AskAgain withholds this replica's vote until it has tried to ask all known replicas for their records of it. Call it
// when the replica learns of members that it could not ask at its start. Compare does not cover them: it asks only the
// candidate, and another member may be the one that knows of a loss. AskAgain does not block.
func (g *Gate) AskAgain() {
	g.asking.Add(1)
	g.cfg.Tasks.Go(func() {
		defer g.asking.Add(-1)
		g.askAll(askTimeout)
	})
}

// Whole reports whether this replica takes part with all its state, so that the cluster can afford to lose another.
func (g *Gate) Whole() bool { return !g.Excluded() && g.resync.Load() == nil }
