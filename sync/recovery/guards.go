package recovery

// All requests pass the same guards. They refuse while the old cluster runs, because a take-over ends it for good, and
// if the recovery would lose what another source has, or is not needed.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// Replica is a voter that still runs.
type Replica struct {
	ID       string
	Sequence uint64 // its newest transition; 0 if it has none, or gives no status
}

// RefusedError says why a guard refuses a recovery, and how to continue.
type RefusedError struct {
	Why      string
	Needless bool // starting the replicas gives as much as the recovery
	final    bool // Config.Force does not override it
}

func (e *RefusedError) Error() string {
	switch {
	case e.Needless:
		return "no recovery needed: " + e.Why + ". Nothing was changed; --force recovers all the same"
	case e.final:
		return "nothing was changed, because " + e.Why + ". To end a cluster that you cannot stop, recover with " +
			"--force and without the guardian's key, and add --force to the printed `holdfast contract take-over`"
	}
	return "nothing was changed, because " + e.Why + "; --force continues all the same"
}

// Refusal returns the error with which [Plan.Run] refuses the plan; nil if the guards let it pass.
func (p *Plan) Refusal() *RefusedError { return p.refusal }

// objection is what a guard has against a plan. The zero value is none.
type objection struct {
	why   string
	final bool // Config.Force does not override it
	warns bool // it is only a warning
}

// guard puts every objection into the report, and keeps the first one that refuses the plan.
func (p *Plan) guard(ctx context.Context, running objection, others surveyed) error {
	if p.request.UsesEverySource() && !p.config.Force {
		why, err := p.needless(ctx)
		if err != nil {
			return err
		}
		if why != "" {
			p.refusal = &RefusedError{Why: why, Needless: true}
		}
	}
	for _, o := range []objection{running, p.compareSources(others)} {
		if o.why == "" {
			continue
		}
		if p.Report.warn("%s", o.why); o.final || !o.warns && !p.config.Force {
			p.refusal = cmp.Or(p.refusal, &RefusedError{Why: o.why, final: o.final})
		}
	}
	return context.Cause(ctx)
}

// seekCluster objects if the old cluster may run. An operator may give Force only to recover less, so with the
// guardian's signer it does not also end a cluster that is known to run.
func (p *Plan) seekCluster(ctx context.Context) objection {
	c, takesOver := p.config, p.config.TakeOver != nil
	if len(c.Running) > 0 {
		var ids []string
		for _, r := range c.Running {
			ids = append(ids, r.ID)
		}
		return objection{why: strings.Join(ids, ", ") + " must be stopped first", final: takesOver}
	}
	if c.Contract == nil || c.Force && !takesOver {
		return objection{}
	}
	c.Progress(Progress{Stage: StageLeader})
	err := CheckStopped(ctx, c)
	switch {
	case err == nil:
		return objection{}
	case errors.Is(err, errTrades):
		return objection{why: err.Error(), final: takesOver}
	}
	// A state of L1 needs no archive. Without the signer, the guardian's own command looks for the cluster again.
	return objection{why: err.Error(), warns: p.request.Goal == AnchoredState && !takesOver}
}

// surveyed is the plan that uses every source, against which a restricted one is compared.
type surveyed struct {
	plan *Plan // nil if there is no comparison
	err  error // why that plan is incomplete; it still has the states that were read
	read bool  // it has all directories and backups
}

// survey plans the newest state from every source at hand, unless the request does so itself, or gives that state up.
func (p *Plan) survey(ctx context.Context) surveyed {
	if p.request.UsesEverySource() || p.request.namesState() {
		return surveyed{}
	}
	c, from := p.config, p.request.Sources
	if c.Force { // the operator may distrust those sources, and reading them can take long
		p.Report.warn("--force has skipped the comparison with other sources, which may have more: see %s", dryRun)
		return surveyed{}
	}
	from.Directories = slices.DeleteFunc(append(slices.Clone(from.Directories), c.Evidence), func(dir string) bool {
		return dir == "" || quarantined(dir)
	})
	c.Progress, c.Logger, c.Evidence = nil, nil, ""
	all := newPlan(c, Request{Sources: from})
	defer all.Close()
	if err := all.addStates(ctx); err != nil {
		return surveyed{plan: all, err: err}
	}
	if err := all.planFromStates(ctx); !errors.Is(err, ErrNothing) {
		return surveyed{plan: all, err: err, read: true}
	}
	return surveyed{}
}

const (
	everySource = "`holdfast recover --config FILE`, with the same directories and backups"
	dryRun      = "`holdfast recover --config FILE --dry-run`"
)

// compareSources is the one place that compares the result with everything at hand. It reports each replica and each
// state that has more, and objects if a plan that uses every source would bring more back.
func (p *Plan) compareSources(others surveyed) objection {
	for _, r := range p.config.Running {
		if p.sequence > 0 && r.Sequence > p.sequence {
			p.Report.warn("%s has %d more transitions: stop it, and run this on its host", r.ID, r.Sequence-p.sequence)
		}
	}
	for _, c := range p.candidates {
		p.namePassedOver(c)
	}
	all := others.plan
	if all == nil {
		return objection{}
	}
	if others.err != nil {
		o := objection{why: fmt.Sprintf("another source may have more, and could not be read (%v): see %s",
			others.err, dryRun)}
		ahead := func(c *candidate) bool { return p.beyond(c) > 0 }
		// A state of L1 needs no archive, and until the take-over it ends no other history.
		o.warns = p.request.Goal == AnchoredState && p.config.TakeOver == nil && others.read &&
			!slices.ContainsFunc(all.candidates, ahead)
		return o
	}
	more := all.sequence > p.sequence
	if p.sequence == 0 { // only the replay will show it
		more = all.Report.Batch > p.Report.Batch || all.Report.Unsealed > 0
	}
	switch {
	case more, len(all.corrected) > 0 && all.lineage != p.lineage: // cancels can make the shorter history look longer
		return objection{why: fmt.Sprintf("more can be recovered, up to transition %d, by %s",
			all.sequence, everySource)}
	case p.whole != nil && all.lineage != p.lineage:
		// The state's sequence can be the higher one, if the recovery that replaced its cluster lost transitions.
		return objection{why: fmt.Sprintf("the history has continued as lineage %x: recover its transitions by %s",
			all.lineage, everySource)}
	}
	return objection{}
}

// needless says why starting the replicas gives as much as the plan; it is empty if that does not.
func (p *Plan) needless(ctx context.Context) (string, error) {
	if intact := p.intactVoters(); len(intact) > len(p.config.Cluster.Peers)/2 {
		return fmt.Sprintf("a majority is intact (%s), and no source has more: start the replicas, any others with "+
			"empty data directories", strings.Join(intact, ", ")), nil
	}
	if waits, err := p.offered(ctx); !waits || err != nil {
		return "", err
	}
	return "the cluster has been recovered already, and no replica has taken that state yet: start them all", nil
}

// intactVoters returns the voters that can start on their directories, if the plan would continue with one of those.
func (p *Plan) intactVoters() (intact []string) {
	holder := p.history.State.Lineage
	if p.whole == nil || p.whole.kind != decide.Directory || p.Report.Lost.LastSequence > p.sequence ||
		holder != p.lineage && holder != [16]byte{} {
		return nil
	}
	if slices.ContainsFunc(p.whole.Decisions.Cursor.Halts(), func(h cursor.HaltRecord) bool {
		// Another halt's remedy may be a recovery.
		return h.Kind != cursor.HaltOperator && h.Kind != cursor.HaltRecovered && h.Kind != cursor.HaltRolledBack
	}) {
		return nil
	}
	for _, v := range p.config.Cluster.Peers {
		if slices.ContainsFunc(p.candidates, func(c *candidate) bool {
			return c.held.Node == v.ID && c.status.Lineage == p.lineage && undamaged(c.start.directory)
		}) {
			intact = append(intact, v.ID)
		}
	}
	return intact
}

// undamaged reports whether a replica would accept a directory. A recovery can read some that it would not.
func undamaged(dir string) bool {
	o, err := storage.OpenOffline(dir)
	if err != nil {
		return false
	}
	first, last, err := o.Range()
	for index := max(first, 1); index <= last && err == nil; index++ {
		_, err = o.Record(index)
	}
	damage, unread := o.Damage()
	return errors.Join(err, unread, o.Close()) == nil && len(damage) == 0
}

// offered reports whether the contract's lineage has an intact offer that nobody has taken, and to which the plan's
// sources add nothing.
func (p *Plan) offered(ctx context.Context) (bool, error) {
	store, s := p.config.Set.Archive(), p.history.State
	m, files := p.recoveredStates[s.Lineage], 0
	if m == nil || m.Sequence < p.sequence {
		return false, nil
	}
	err := store.Entries(ctx, offerDirectory(s.Lineage), func(da.Entry) error {
		files++
		return nil
	})
	if err != nil || files != 1 {
		return false, err
	}
	o, err := readOffer(ctx, store, offerDirectory(s.Lineage)+offerFile, p.authority())
	state := checkpointCandidate("the offered state", archive.RecoveredStates(store), m)
	if err == nil {
		_, err = p.load(ctx, state)
	}
	if archive.MayPass(err) {
		return false, err
	}
	same := func(v voter, p storage.Peer) bool { return v.ID == p.ID && v.Address == p.Addr }
	adds := func(c *candidate) bool { return objects(c.Decisions, state.Decisions) }
	return err == nil && !slices.ContainsFunc(p.candidates, adds) && mayOffer(o.signer, s) && o.LastHash == s.LastHash &&
		slices.EqualFunc(o.Voters, p.config.Cluster.Peers, same), nil
}

// For so long, a leader that takes orders may write no mark, to a directory and to a bucket.
const directoryMarkWait, bucketMarkWait = 3 * time.Second, 33 * time.Second

var errTrades = errors.New("the archive shows that the cluster still takes orders: stop its replicas first")

// CheckStopped returns an error unless the cluster that has the contract has stopped writing high-water marks. Those
// show a cluster that trades out of the caller's reach. If the last mark is recent, it waits until the next one is due.
// c needs Contract, Set and Genesis.
func CheckStopped(ctx context.Context, c Config) error {
	store, wait := c.Set.Archive(), bucketMarkWait
	if store.IsDirectory() {
		wait = directoryMarkWait
	}
	var first, next archive.Marks
	by := archive.Authority{ChainID: c.Genesis.ChainID, Contract: c.Genesis.Contract}
	seen, err := c.Contract.Inspect(ctx, 0, layer1.Latest)
	if err == nil {
		first, err = archive.ReadMarks(ctx, store, seen.State.Lineage, by, seen.State.Submitter)
	}
	if err == nil {
		err = deadline.Sleep(ctx, wait-max(0, time.Since(time.UnixMilli(first.Latest.TimeMs))))
	}
	if err == nil {
		next, err = archive.ReadMarks(ctx, store, seen.State.Lineage, by, seen.State.Submitter)
	}
	if err != nil {
		return fmt.Errorf("nothing shows that the old cluster has stopped taking orders (%w)", err)
	}
	if next.Latest.Sequence > first.Latest.Sequence {
		return errTrades
	}
	return nil
}
