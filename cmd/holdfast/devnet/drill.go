package devnet

// A drill causes one fault at a time, ends it, and waits until all layers agree again before the next one. Its measurements
// count only if the audit of its run finds no broken invariant.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// DrillOptions describe a drill.
type DrillOptions struct {
	Name       string // one of Drills
	Rounds     int
	Replicas   int
	LogStore   string // "boltdb" or "wal"
	Dir        string // directory for all files of the drill; empty for a temporary one that is removed
	Executable string // the holdfast binary
	Version    string
	Engine     string        // as in Options, but no socket, because a drill runs several
	Flow       string        // as in Options; empty for the generator
	BlockTime  time.Duration // of the L1
	Speed      int           // transitions a second during the drill
	// Settle bounds the wait until the layers agree again after a fault, and until everything is final at the end.
	Settle time.Duration
	Logger *slog.Logger
	Event  func(DrillEvent) // called with each event as it happens; nil for none
}

// Validate reports all faults at once.
func (o *DrillOptions) Validate() error {
	var errs []error
	if _, ok := drillNamed(o.Name); !ok {
		errs = append(errs, fmt.Errorf("drill %q: want one of %s", o.Name, strings.Join(Drills(), ", ")))
	}
	if o.Rounds < 1 {
		errs = append(errs, fmt.Errorf("%d rounds: want 1 or more", o.Rounds))
	}
	if o.Replicas != 3 && o.Replicas != 5 {
		errs = append(errs, fmt.Errorf("%d replicas: want 3 or 5, so that one can fail", o.Replicas))
	}
	if o.Speed < 1 || o.Settle <= 0 || o.BlockTime <= 0 {
		errs = append(errs, errors.New("speed, settle and block time must be positive"))
	}
	if sidecar.IsSocket(o.Engine) {
		errs = append(errs, errors.New("--engine must name a program, because a drill starts several engines"))
	}
	if o.Flow != "" && o.Name != "theft" {
		errs = append(errs, errors.New("--flow is only for the drill theft, because a recording may end before the others do"))
	}
	return errors.Join(append(errs, checkEngine(o.Engine), workload.ValidFlow(cmp.Or(o.Flow, workload.FlowMarket)))...)
}

// DrillEvent is one entry of a drill's timeline.
type DrillEvent struct {
	AtMs  int64  `json:"at_ms"` // since the flow began
	Round int    `json:"round"` // from 1
	Event string `json:"event"`
}

// DrillReport has the measurements of a drill, in milliseconds over all rounds.
type DrillReport struct {
	Drill    string `json:"drill"`
	Rounds   int    `json:"rounds"`
	Replicas int    `json:"replicas"`
	// TimeToFirstWriteMs is the time from the fault to the first receipt of a write. If the fault removes the leader,
	// another replica must have answered the write. If it ends a lease, the next holder's order must have been accepted.
	// Otherwise the write must have been submitted after the fault.
	TimeToFirstWriteMs *Failovers `json:"time_to_first_write_ms"`
	// TimeToConsistentMs is the time from the end of the fault until no checker finds a difference, and all batches that
	// were sealed by then are final on every replica.
	TimeToConsistentMs *Failovers `json:"time_to_consistent_ms"`
	// AcknowledgedLost counts acknowledged transitions that L1 and the archive lack. LostBeyondL1 counts those among them
	// that were newer than the newest batch on L1 when every disk was lost. No recovery can restore these, so they break no
	// invariant.
	AcknowledgedLost uint64 `json:"acknowledged_lost"`
	LostBeyondL1     uint64 `json:"lost_beyond_l1"`
	AnchorsDoubled   uint64 `json:"anchors_doubled"`
	// Payouts are those of operator-gone. No write follows that fault, so the drill has no times.
	Payouts []Payout `json:"payouts,omitempty"`
	// Audited describes the data that the audit compared.
	Audited  string       `json:"audited"`
	Timeline []DrillEvent `json:"timeline"`
	Broken   []string     `json:"broken"`
	Logs     string       `json:"logs,omitempty"` // pattern of the replicas' logs, if something is broken
}

// Drill runs all rounds of one drill on a new devnet, whose replicas are processes.
func Drill(ctx context.Context, o DrillOptions) (rep *DrillReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	dir, remove, err := directory(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		var logs string
		if logs, err = removeOrKeep(dir, remove, rep == nil || len(rep.Broken) > 0, err); rep != nil {
			rep.Logs = logs
		}
	}()
	kind, _ := drillNamed(o.Name)
	r := newRun(Options{
		Replicas: o.Replicas, LogStore: o.LogStore, Version: o.Version, BlockTime: o.BlockTime, DA: da.ProviderArchive.String(),
		Flow: cmp.Or(o.Flow, workload.FlowMarket), Seed: 1, Accounts: drillAccounts, Markets: 2, Speed: o.Speed, Drain: o.Settle,
		Processes: true, Executable: o.Executable, Logger: o.Logger, relays: kind.relays, budget: kind.budget,
		Engine: o.Engine,
	})
	d := &drill{run: r, kind: kind, o: o}
	if kind.whole != nil {
		return kind.whole(ctx, d, dir)
	}
	r.drill = d
	s, err := r.execute(ctx, dir)
	if err != nil {
		return nil, err
	}
	if !s.Drained { // a drill is about recovering in time
		s.Broken = append(s.Broken, "not everything sealed became final in time")
	}
	if s.Solvency != solvency.Solvent.String() {
		s.Broken = append(s.Broken, "the verdict about the contract's money is "+s.Solvency)
	}
	return d.report(s), nil
}

// drillAccounts is the number of accounts in the flow of a drill.
const drillAccounts = 100

// drill is the run of one drill.
type drill struct {
	*run
	kind drillKind
	o    DrillOptions

	round      int
	faulted    time.Time // the start of the fault, from which the time to the first write counts
	timeline   []DrillEvent
	firsts     []time.Duration
	consistent []time.Duration

	// For the loss of the cluster:
	anchored   uint64   // newest batch that was final on L1 before the loss
	lost       uint64   // acknowledged transitions that are newer than the recovered state
	unanchored []string // batches that were final on L1 and were not recovered
	backedUp   []string // files of the archive that the round's backup holds
}

func (d *drill) report(s *Summary) *DrillReport {
	rep := &DrillReport{
		Drill: d.kind.name, Rounds: len(d.consistent) / max(1, len(d.kind.modes)), Replicas: d.o.Replicas,
		TimeToFirstWriteMs: failovers(d.firsts), TimeToConsistentMs: failovers(d.consistent),
		AcknowledgedLost: s.AcknowledgedLost + d.lost, LostBeyondL1: d.lost, AnchorsDoubled: s.AnchorsDuplicated,
		Audited:  fmt.Sprintf("%d acknowledged transitions against %d batches on L1 and in the archive", s.TransitionsAcked, s.BatchesCommitted),
		Timeline: d.timeline, Broken: append(s.Broken, d.unanchored...),
	}
	if d.kind.modes != nil {
		epochs := d.load.sequencers.epochs
		rep.Audited += fmt.Sprintf("; the writes of %d epochs of the lease", len(epochs))
		rep.Broken = append(rep.Broken, overlaps(epochs)...)
	}
	if rep.Rounds < d.o.Rounds {
		rep.Broken = append(rep.Broken, fmt.Sprintf("only %d of %d rounds were completed", rep.Rounds, d.o.Rounds))
	}
	return rep
}

func (d *drill) event(format string, args ...any) {
	e := DrillEvent{AtMs: time.Since(d.began).Milliseconds(), Round: d.round, Event: fmt.Sprintf(format, args...)}
	d.timeline = append(d.timeline, e)
	if d.o.Event != nil {
		d.o.Event(e)
	}
}

// rounds runs all rounds, or as many as ctx allows.
func (d *drill) rounds(ctx context.Context) error {
	for d.round = 1; d.round <= d.o.Rounds; d.round++ {
		err := d.inEachMode(ctx)
		if err != nil && ctx.Err() != nil {
			return nil //nolint:nilerr // interrupted: the report shows how many rounds were completed
		}
		if err != nil {
			return fmt.Errorf("round %d of drill %s: %w", d.round, d.kind.name, err)
		}
	}
	d.round = d.o.Rounds
	return nil
}

// inEachMode runs one round.
func (d *drill) inEachMode(ctx context.Context) error {
	if d.kind.modes == nil {
		return d.once(ctx)
	}
	for _, mode := range d.kind.modes {
		if err := d.handOver(ctx, mode); err != nil {
			return fmt.Errorf("before the fault: %w", err)
		}
		if err := d.once(ctx); err != nil {
			return err
		}
	}
	return nil
}

// once causes the fault once: from a steady cluster through the fault to a consistent cluster.
func (d *drill) once(ctx context.Context) error {
	leader, err := d.awaitSteady(ctx)
	if err != nil {
		return fmt.Errorf("before the fault: %w", err)
	}
	if d.kind.prepare != nil {
		if err = d.kind.prepare(ctx, d, leader); err != nil {
			return fmt.Errorf("before the fault: %w", err)
		}
	}
	if d.kind.losesCluster {
		if err = d.prepareForLoss(ctx); err != nil {
			return fmt.Errorf("before the fault: %w", err)
		}
	}
	d.faulted = time.Now()
	first, stop := d.load.firstWrite(d.afterFault(leader))
	defer stop()
	heal, what, err := d.kind.inject(ctx, d, leader)
	if heal != nil {
		defer func() { _ = heal() }() // for a return on a later error; a second call does nothing
	}
	if err != nil {
		return err
	}
	d.event("%s", what)
	limit, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	if !d.kind.losesCluster {
		if err = d.awaitFirstWrite(limit, first); err != nil {
			return err
		}
	}
	if !harness.Sleep(ctx, d.kind.hold) {
		return ctx.Err()
	}
	healed := time.Now()
	if heal != nil {
		if err = heal(); err != nil {
			return fmt.Errorf("end the fault: %w", err)
		}
		d.event("%s", d.kind.healed)
	}
	if d.kind.losesCluster {
		if err = d.awaitFirstWrite(limit, first); err != nil {
			return err
		}
	}
	if err = d.settle(limit); err != nil {
		return fmt.Errorf("after the fault: %w", err)
	}
	d.consistent = append(d.consistent, time.Since(healed))
	d.event("consistent after %v", time.Since(healed).Round(time.Millisecond))
	return nil
}

// afterFault returns the test for a result that counts as the first write after the fault, which is about to begin.
func (d *drill) afterFault(leader *member) func(client.Result) bool {
	switch {
	case d.kind.modes != nil:
		present := d.load.sequencers.newest().number()
		return d.load.sequencers.acceptedIn(func(e epoch) bool { return e.number() > present })
	case d.kind.movesLeader:
		return func(r client.Result) bool { return r.Leader != "" && r.Leader != leader.config.Node.ID }
	default:
		return func(r client.Result) bool { return time.Since(d.faulted) >= r.Latency }
	}
}

// awaitFirstWrite waits for the first write after the fault.
func (d *drill) awaitFirstWrite(ctx context.Context, first <-chan time.Time) error {
	select {
	case at := <-first:
		d.firsts = append(d.firsts, at.Sub(d.faulted))
		d.event("first write acknowledged after %v", at.Sub(d.faulted).Round(time.Millisecond))
		return nil
	case <-ctx.Done():
		return fmt.Errorf("no write was acknowledged within %v of the fault", d.o.Settle)
	}
}

// awaitSteady waits until the layers agree, and returns the leader.
func (d *drill) awaitSteady(ctx context.Context) (*member, error) {
	limit, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	if err := d.settle(limit); err != nil {
		return nil, err
	}
	id, _, err := d.client.FindLeader(limit)
	if err != nil {
		return nil, fmt.Errorf("find the leader: %w", err)
	}
	return d.replicas.byID(id), nil
}

// settle waits until all verdicts are consistent and every batch that was sealed at its start is final on every replica.
func (d *drill) settle(ctx context.Context) error {
	var goal uint64
	if err := until(ctx, d.o.Settle, func(ctx context.Context) error { return d.settled(ctx, &goal) }); err != nil {
		return fmt.Errorf("not consistent within %v: %w", d.o.Settle, err)
	}
	return nil
}

func (d *drill) settled(ctx context.Context, goal *uint64) error {
	status, err := d.statuses(ctx)
	if err != nil {
		return err
	}
	if *goal == 0 {
		for _, st := range status {
			*goal = max(*goal, st.GetHeads().GetSealed(), 1)
		}
	}
	for _, st := range status {
		if !st.GetReady() || st.GetHeads().GetFinalized() < *goal || len(st.GetHalts()) > 0 {
			return fmt.Errorf("%s: ready %v, batch %d of %d is final, halts %v", st.GetId(), st.GetReady(), st.GetHeads().GetFinalized(), *goal, st.GetHalts())
		}
	}
	resp, err := d.consistency(ctx)
	if err != nil {
		return err
	}
	return difference(resp.GetVerdicts())
}

// difference returns the first verdict that finds more than lag, or nil.
func difference(verdicts []*pb.Verdict) error {
	for _, v := range verdicts {
		if k := v.GetKind(); k != pb.VerdictKind_VERDICT_KIND_CONSISTENT && k != pb.VerdictKind_VERDICT_KIND_LAGGING {
			return fmt.Errorf("%s: %s at batch %d: %s", v.GetLayers(), k, v.GetBatch(), v.GetDetail())
		}
	}
	return nil
}

// WriteTable prints the report for people.
func (r *DrillReport) WriteTable(w io.Writer) {
	row := rows(w)
	times := func(name string, f *Failovers) {
		row(name, "median %.0f ms, p90 %.0f ms, maximum %.0f ms", f.MedianMs, f.P90Ms, f.MaximumMs)
	}
	row("drill", "%s, %d rounds, %d replicas", r.Drill, r.Rounds, r.Replicas)
	if r.Payouts == nil {
		times("time to first write", r.TimeToFirstWriteMs)
		times("time to consistent", r.TimeToConsistentMs)
		if r.LostBeyondL1 == 0 {
			row("acknowledged lost", "%d", r.AcknowledgedLost)
		} else {
			row("acknowledged lost", "%d, of which %d had not reached L1 when all disks were lost",
				r.AcknowledgedLost, r.LostBeyondL1)
		}
		row("anchors doubled", "%d", r.AnchorsDoubled)
	}
	for _, p := range r.Payouts {
		row(fmt.Sprintf("%s, asset %d", p.Who, p.Asset), "owed %d, received %d", p.Owed, p.Received)
	}
	row("audited", "%s", r.Audited)
	for _, b := range r.Broken {
		row("BROKEN", "%s", b)
	}
	row("timeline", "")
	for _, e := range r.Timeline {
		row(fmt.Sprintf("  %8.3f s", float64(e.AtMs)/1000), "round %d: %s", e.Round, e.Event)
	}
}

// Drills returns the names of the drills on a devnet.
func Drills() []string {
	var out []string
	for _, k := range drillKinds() {
		out = append(out, k.name)
	}
	return out
}

func drillNamed(name string) (drillKind, bool) {
	kinds := drillKinds()
	i := slices.IndexFunc(kinds, func(k drillKind) bool { return k.name == name })
	if i < 0 {
		return drillKind{}, false
	}
	return kinds[i], true
}

// transferLimit is how long a drill asks for a transfer that the leader refuses.
const transferLimit = 10 * time.Second

// transfer asks the leader to hand over leadership. The leader refuses while no follower answers promptly, so transfer
// asks again.
func transfer(ctx context.Context, c *client.Client) error {
	req := &pb.TransferLeadershipRequest{}
	for began := time.Now(); ; {
		_, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.TransferLeadership, req)
		refused := wire.ErrorDetails(err).Reason == wire.ReasonRefused
		if !refused || time.Since(began) > transferLimit || !harness.Sleep(ctx, time.Second) {
			return err
		}
	}
}
