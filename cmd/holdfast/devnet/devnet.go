package devnet

// A summary has the results of the audit, and Broken names every invariant that does not hold. If a run cannot be audited,
// Run returns an error and no summary.

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
)

// Options of a run.
type Options struct {
	Replicas int
	Dir      string // directory for all files of the run; empty for a temporary one that is removed unless the run fails
	LogStore string // "boltdb" or "wal"
	// TLS turns on mutual TLS, with an authority of this run's own, for a Cluster.
	TLS     bool
	Version string

	L1           string // URL of a development chain; empty for one in this process
	ChainID      uint64 // of the chain at L1
	SubmitterKey string // files of funded development keys on that chain
	ProverKey    string
	BlockTime    time.Duration // of the chain in this process

	DA     string // provider of payloads beside the archive: "archive" for none, "blob", "calldata" or "altda"
	Beacon string // with L1 and blobs: URL of the Beacon API; empty for the L1's own

	// Proofs names the proofs that finality needs: "execution" (or empty) for none, or "development", with a prover beside
	// the replicas.
	Proofs string

	AltDA string // with altda: URL of a server; empty for one in this process

	Flow     string // as for workload.Open
	Seed     uint64
	Accounts int
	Markets  int
	Speed    int           // transitions a second; 0 for as many as the cluster takes
	Duration time.Duration // of the flow; 0 to run until the flow or the context ends
	Stay     bool          // after the flow, keep L1 and replicas running until the context ends
	Drain    time.Duration // how long to wait after the flow until everything is final
	BookOut  string        // CSV file for the final book of a recorded flow

	Processes       bool          // replicas as processes
	KillLeaderEvery time.Duration // with Processes; 0 for never
	Executable      string        // with Processes: the holdfast binary
	Executor        string        // for a Cluster: the value of zkvm.executor; empty for the default
	Profiles        bool          // replicas serve Go's profiles over HTTP
	Origins         []string      // the value of http.allow_origins

	Logger *slog.Logger
	// Ready is called once, before the flow begins; nil for none. With it the replicas serve HTTP on the usual ports.
	Ready func(*Opening)
	View  func(Sample) // called twice a second; nil for none

	// Beginning is the order book that the history begins with. The flow then trades on this book and does no setup. It is
	// nil for the empty state.
	Beginning *Beginning

	relays bool // put relays between the replicas, so that links can be cut
	budget bool // give the replicas a budget for their disks
}

// Beginning is an existing order book.
type Beginning struct {
	// Root is the genesis root for the contract.
	Root [32]byte
	// Write puts the book into the archive of a configuration, and makes each data directory from it.
	Write func(ctx context.Context, c *config.Config, dataDirs []string) error
}

// root returns the root before batch 1, which is zero for the empty state.
func (b *Beginning) root() [32]byte {
	if b == nil {
		return [32]byte{}
	}
	return b.Root
}

// Validate reports all faults at once.
func (o *Options) Validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if o.Replicas != 1 && o.Replicas != 3 && o.Replicas != 5 {
		bad("%d replicas: want 1, 3 or 5", o.Replicas)
	}
	if o.LogStore != "boltdb" && o.LogStore != "wal" {
		bad("log store %q: want boltdb or wal", o.LogStore)
	}
	if err := workload.ValidFlow(o.Flow); err != nil {
		errs = append(errs, err)
	}
	if o.Speed < 0 || o.Duration < 0 || o.BlockTime <= 0 && o.L1 == "" || o.Drain <= 0 {
		bad("speed and duration must not be negative; block time and drain must be positive")
	}
	if _, err := da.ParseProvider(o.DA); err != nil {
		errs = append(errs, err)
	}
	if o.Proofs != "" && o.Proofs != config.ProofsExecution && o.Proofs != config.ProofsDevelopment {
		bad("proofs %q: want %s or %s", o.Proofs, config.ProofsExecution, config.ProofsDevelopment)
	}
	if o.Beacon != "" && (o.L1 == "" || o.DA != da.ProviderBlob.String()) {
		bad("--beacon is only for blobs on your own L1: use it with --l1 and --da blob")
	}
	if o.AltDA != "" && o.DA != da.ProviderAltDA.String() {
		bad("--altda is only for --da altda")
	}
	if o.L1 != "" && (o.SubmitterKey == "" || o.ProverKey == "") {
		bad("your own L1 needs two funded development keys: --submitter-key and --prover-key")
	}
	if o.L1 == "" && o.SubmitterKey+o.ProverKey != "" {
		bad("--submitter-key and --prover-key are only for --l1")
	}
	if o.KillLeaderEvery > 0 && (!o.Processes || o.Replicas == 1) {
		bad("--kill-leader-every needs --processes and more than one replica")
	}
	for _, origin := range o.Origins {
		errs = append(errs, web.CheckOrigin(origin))
	}
	if o.BookOut != "" && o.Flow == workload.FlowMarket {
		bad("--book-out is only for a recorded flow (--flow bitstamp:FILE)")
	}
	return errors.Join(errs...)
}

// Latency of commits in milliseconds, from the call that submits a group to its receipts, failovers included.
type Latency struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
}

// Summary of a run. Batches are counted by their heads.
type Summary struct {
	Replicas               int               `json:"replicas"`
	Flow                   string            `json:"flow"`
	DA                     string            `json:"da"`         // the provider that L1 names
	DABatches              map[string]uint64 `json:"da_batches"` // batches that the audit read, by the provider that L1 names
	Seconds                float64           `json:"seconds"`
	TransitionsSubmitted   uint64            `json:"transitions_submitted"`
	TransitionsAcked       uint64            `json:"transitions_acknowledged"`
	TransitionsAccepted    uint64            `json:"transitions_accepted"`
	TransitionsRejected    uint64            `json:"transitions_rejected"`
	TransitionsPerSecond   float64           `json:"transitions_per_second"`
	CommitLatencyMs        Latency           `json:"commit_latency_ms"`
	BatchesSealed          uint64            `json:"batches_sealed"`
	BatchesExecuted        uint64            `json:"batches_executed"`
	BatchesPublished       uint64            `json:"batches_published"`
	BatchesCommitted       uint64            `json:"batches_committed"`
	BatchesProven          uint64            `json:"batches_proven"`
	BatchesFinalized       uint64            `json:"batches_finalized"`
	ProofPolicy            string            `json:"proof_policy"`
	ExecutedLag            uint64            `json:"executed_lag"`         // in batches, when the flow ended
	ExecutedLagHalfway     uint64            `json:"executed_lag_halfway"` // in batches, at half of the flow's time
	RootsEqual             bool              `json:"roots_equal"`
	Root                   string            `json:"root"`
	GenesisRoot            string            `json:"genesis_root,omitempty"` // the root on L1 of the book that the history began with
	Divergences            int               `json:"divergences"`
	AcknowledgedLost       uint64            `json:"acknowledged_lost"`
	AcknowledgedPending    uint64            `json:"acknowledged_pending"` // at the replicas, and not on L1 yet
	AnchorsDuplicated      uint64            `json:"anchors_duplicated"`
	BytesPerTransition     float64           `json:"bytes_per_transition"`         // envelopes
	PayloadBytesTransition float64           `json:"payload_bytes_per_transition"` // columns, before the envelope
	Lineage                string            `json:"lineage"`
	L1Contract             string            `json:"l1_contract"`
	LeaderKills            int               `json:"leader_kills"`
	TimeToFirstWriteMs     *Failovers        `json:"time_to_first_write_ms,omitempty"`
	Recording              *workload.Mapping `json:"recording,omitempty"`
	Drained                bool              `json:"drained"` // whether everything is final; if not, and nothing is broken, the run was slow
	Broken                 []string          `json:"broken"`
	Logs                   string            `json:"logs,omitempty"` // pattern of the replicas' logs, if the run is broken or not final
}

// Run does one run. However the flow ends, even by the end of ctx, Run then drains and audits.
func Run(ctx context.Context, o Options) (s *Summary, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	dir, remove, err := directory(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		var logs string
		if logs, err = leave(dir, remove, s == nil || !s.Drained || len(s.Broken) > 0, err); s != nil {
			s.Logs = logs
		}
	}()
	return newRun(o).conduct(ctx, dir)
}

// conduct takes a run through all its steps, and closes it.
func (r *run) conduct(ctx context.Context, dir string) (_ *Summary, err error) {
	defer func() { err = errors.Join(err, r.close()) }()
	if err = r.start(ctx, dir); err != nil {
		return nil, interrupted(ctx, err)
	}
	if err = r.submit(ctx); err != nil {
		return nil, err
	}
	if r.o.Stay {
		r.watch(ctx, nil)
	}
	life := context.WithoutCancel(ctx) // for the drain and the audit
	drained, err := r.drain(life)
	if err != nil {
		return nil, err
	}
	return r.summarize(life, drained)
}

// run holds the parts of one run, in the order in which they start.
type run struct {
	closers
	o        Options
	log      *slog.Logger
	flow     workload.Flow
	chain    *l1
	replicas *replicas
	client   *client.Client
	load     *load
	killer   *killer
	drill    *drill // causes the faults, and ends the flow; nil without a drill

	diverged     map[divergence]string // every divergence that a checker found during the run
	began, ended time.Time             // of the flow
	halfway      uint64                // executed lag at half time, in batches
	atEnd        uint64
}

func newRun(o Options) *run { return &run{o: o, log: o.Logger, diverged: map[divergence]string{}} }

// closers end the parts that have started.
type closers []func() error

func (c *closers) atClose(end func() error) { *c = append(*c, end) }

// close ends the parts, the newest first.
func (c *closers) close() error {
	var errs []error
	for _, end := range slices.Backward(*c) {
		errs = append(errs, end())
	}
	return errors.Join(errs...)
}

// startLimit bounds the first election. Receipts get at least as long.
const startLimit = 2 * time.Minute

// start starts all parts. ctx bounds the start alone.
func (r *run) start(ctx context.Context, dir string) error {
	flow, closeFlow, err := workload.Open(r.o.Flow, r.o.Seed, workload.Options{Accounts: r.o.Accounts, Markets: r.o.Markets})
	if err != nil {
		return err
	}
	r.flow = flow
	r.atClose(closeFlow)
	if r.chain, err = startL1(ctx, r.o, dir, r.log); err != nil {
		return err
	}
	r.atClose(r.chain.close)
	r.replicas, err = newReplicas(ctx, r.o, dir, r.chain, r.log)
	r.atClose(r.replicas.close)
	if err != nil {
		return err
	}
	if err = r.replicas.begin(ctx); err != nil {
		return err
	}
	if err = r.replicas.startAll(); err != nil {
		return err
	}
	anchors, err := anchor.Open(anchor.Config{
		Endpoints: []string{r.chain.url}, ChainID: r.chain.chainID, Contract: r.chain.contract,
	})
	if err != nil {
		return err
	}
	r.atClose(func() error { anchors.Close(); return nil })
	if r.client, err = client.New(client.Config{Endpoints: r.replicas.endpoints(), L1: anchors, Logger: r.log}); err != nil {
		return err
	}
	r.atClose(r.client.Close)
	if r.o.Proofs == config.ProofsDevelopment {
		r.atClose(startProver(context.WithoutCancel(ctx), r.client, r.log))
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if _, _, err = r.client.FindLeader(ctx); err != nil {
		return errors.Join(fmt.Errorf("no leader after %v: %w", startLimit, err), r.replicas.failure())
	}
	return nil
}

// submit submits the setup and then the flow. Beside the flow it runs the killer of leaders and the view.
func (r *run) submit(ctx context.Context) error {
	session, err := r.client.OpenSession(ctx, "devnet")
	if err != nil {
		return errors.Join(interrupted(ctx, err), r.replicas.failure())
	}
	r.load = newLoad(r.flow)
	life := context.WithoutCancel(ctx) // the receipts of sent transitions still arrive after ctx has ended
	if r.o.Beginning == nil {
		r.load.open(life, session)
		if err = errors.Join(r.load.setup(ctx), r.closeStream(life)); err != nil {
			return errors.Join(interrupted(ctx, err), r.replicas.failure())
		}
	}
	if r.o.Ready != nil {
		opening, openErr := r.opening(ctx)
		if openErr != nil {
			return errors.Join(interrupted(ctx, openErr), r.replicas.failure())
		}
		r.o.Ready(opening)
	}
	r.load.open(life, session)
	r.began = time.Now()
	if err = r.runFlow(ctx); err == nil {
		var heads *pb.Heads
		heads, err = patiently(life, r.heads)
		r.atEnd = heads.GetSealed() - heads.GetExecuted()
	}
	err = errors.Join(err, r.closeStream(life), r.replicas.failure())
	r.ended = time.Now()
	return err
}

// ErrInterrupted says that a run ended before its flow began, so that there is nothing to audit.
var ErrInterrupted = errors.New("interrupted before the flow began")

// interrupted returns ErrInterrupted if ctx has ended, and otherwise err.
func interrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	return err
}

// ErrSlow says that the time of Options.Drain ended before all receipts had arrived.
var ErrSlow = errors.New("receipts are still on their way")

// closeStream waits for the receipts of all sent transitions.
func (r *run) closeStream(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(r.o.Drain, startLimit))
	defer cancel()
	err := r.load.stream.Close(ctx)
	if r.load.renew != nil && errors.Is(err, client.ErrSessionLost) {
		return nil // pending transitions do not count as acknowledged
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", ErrSlow, err)
	}
	return err
}

func (r *run) runFlow(ctx context.Context) error {
	var half <-chan time.Time
	if r.o.Duration > 0 {
		half = time.After(r.o.Duration / 2)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.o.Duration)
		defer cancel()
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	beside, stop := context.WithCancel(ctx)
	defer stop()
	var g errgroup.Group
	g.Go(func() error {
		defer stop()
		return r.load.run(ctx, r.o.Speed)
	})
	if r.o.KillLeaderEvery > 0 {
		r.killer = &killer{replicas: r.replicas, load: r.load, client: r.client, log: r.log}
		g.Go(func() error { return r.killer.run(beside, r.o.KillLeaderEvery) })
	}
	if r.drill != nil {
		g.Go(func() error {
			defer end()
			return r.drill.rounds(beside)
		})
	}
	g.Go(func() error { r.watch(beside, half); return nil })
	g.Go(func() error {
		select {
		case err := <-r.replicas.failed:
			end()
			return err
		case <-beside.Done():
			return nil
		}
	})
	return g.Wait()
}

// summarize audits the run and returns its summary.
func (r *run) summarize(ctx context.Context, drained bool) (*Summary, error) {
	s := &Summary{
		Replicas: r.o.Replicas, Flow: r.o.Flow, DA: r.o.DA, Seconds: r.ended.Sub(r.began).Seconds(), Drained: drained,
		ExecutedLag: r.atEnd, ExecutedLagHalfway: r.halfway, CommitLatencyMs: r.load.latency(),
		L1Contract: "0x" + hex.EncodeToString(r.chain.contract[:]),
	}
	accepted, rejected, refused := r.load.counts()
	s.TransitionsAccepted, s.TransitionsRejected = accepted, rejected
	s.TransitionsAcked = accepted + rejected
	s.TransitionsSubmitted = s.TransitionsAcked + refused
	s.TransitionsPerSecond = float64(r.load.measured()) / s.Seconds
	if f, ok := r.flow.(*workload.Recorded); ok {
		m := f.Mapping()
		s.Recording = &m
		if err := f.Err(); err != nil {
			return nil, err
		}
	}
	if r.killer != nil {
		s.LeaderKills, s.TimeToFirstWriteMs = len(r.killer.times), failovers(r.killer.times)
	}
	status, err := patiently(ctx, r.statuses)
	if err != nil {
		return nil, err
	}
	heads := status[0].GetHeads()
	s.BatchesSealed, s.BatchesExecuted, s.BatchesPublished = heads.GetSealed(), heads.GetExecuted(), heads.GetPublished()
	s.BatchesCommitted, s.BatchesProven, s.BatchesFinalized = heads.GetCommitted(), heads.GetProven(), heads.GetFinalized()
	s.ProofPolicy, s.Lineage = status[0].GetProofPolicy(), hex.EncodeToString(status[0].GetPosition().GetLineage())
	found, err := audit(ctx, r.chain, r.replicas.members[0].config, r.load, applied(status))
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	s.RootsEqual, err = patiently(ctx, func(ctx context.Context) (bool, error) {
		return rootsEqual(ctx, r.client, found.committed, found.root)
	})
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	if drained {
		s.RootsEqual = s.RootsEqual && s.BatchesExecuted == s.BatchesSealed && found.committed == s.BatchesSealed
		found.lost, found.pending = found.lost+found.pending, 0 // nothing more is on its way to L1
	}
	s.Root = hex.EncodeToString(found.root[:])
	if begun := found.genesis; begun != ([32]byte{}) {
		s.GenesisRoot = hex.EncodeToString(begun[:])
	}
	s.RootsEqual = s.RootsEqual && found.genesis == r.o.Beginning.root()
	s.AcknowledgedLost, s.AcknowledgedPending, s.AnchorsDuplicated, s.DABatches = found.lost, found.pending, found.duplicated, found.byProvider
	if found.transitions > 0 {
		s.BytesPerTransition = float64(found.envelopeBytes) / float64(found.transitions)
		s.PayloadBytesTransition = float64(found.payloadBytes) / float64(found.transitions)
	}
	if err := r.lastVerdicts(ctx); err != nil {
		return nil, fmt.Errorf("ask for the verdicts: %w", err)
	}
	s.Divergences = len(r.diverged)
	if r.o.BookOut != "" {
		if err := writeBook(ctx, r.client, found.committed, r.o.BookOut); err != nil {
			return nil, err
		}
	}
	s.Broken = append(broken(s, refused, status[0].GetHalts()), slices.Sorted(maps.Values(r.diverged))...)
	return s, nil
}

// applied returns the newest accepted sequence that any replica has.
func applied(status []*pb.StatusResponse) (newest uint64) {
	for _, st := range status {
		newest = max(newest, st.GetHeads().GetApplied())
	}
	return newest
}

// broken returns the invariants that do not hold. A slow run breaks none, but more time does not end a halt.
func broken(s *Summary, refused uint64, halts []string) []string {
	out := []string{}
	check := func(ok bool, what string) {
		if !ok {
			out = append(out, what)
		}
	}
	check(s.RootsEqual, "the layers or replicas state different roots")
	check(s.Divergences == 0, "a checker found a divergence")
	check(s.AcknowledgedLost == 0, "acknowledged transitions are lost")
	check(s.AnchorsDuplicated == 0, "a batch was anchored twice or out of order")
	check(refused == 0, "submissions of an open session were refused")
	check(s.Drained || len(halts) == 0, "not everything sealed became final: "+strings.Join(halts, "; "))
	return out
}

// rows returns a function that writes one row of a table for a tabwriter.
func rows(w io.Writer) func(name, format string, args ...any) {
	return func(name, format string, args ...any) {
		_, _ = fmt.Fprintf(w, "%s\t%s\n", name, fmt.Sprintf(format, args...))
	}
}

// WriteTable prints the summary for people.
func (s *Summary) WriteTable(w io.Writer) {
	row := rows(w)
	row("replicas", "%d, lineage %s", s.Replicas, s.Lineage)
	row("flow", "%s, %.1f s", s.Flow, s.Seconds)
	row("transitions", "%d acknowledged, %d accepted, %d rejected", s.TransitionsAcked, s.TransitionsAccepted, s.TransitionsRejected)
	row("throughput", "%.0f transitions/s", s.TransitionsPerSecond)
	row("commit latency", "p50 %.1f ms, p99 %.1f ms", s.CommitLatencyMs.P50, s.CommitLatencyMs.P99)
	row("batches", "%d sealed, %d executed, %d published, %d committed, %d proven (%s), %d finalized",
		s.BatchesSealed, s.BatchesExecuted, s.BatchesPublished, s.BatchesCommitted, s.BatchesProven, cmp.Or(config.Caveat(s.ProofPolicy), s.ProofPolicy), s.BatchesFinalized)
	row("DA", "%s, audited: %s", s.DA, providersText(s.DABatches))
	row("executed lag", "%d batches at half time, %d at the end", s.ExecutedLagHalfway, s.ExecutedLag)
	row("size", "%.2f bytes/transition published, %.2f in columns", s.BytesPerTransition, s.PayloadBytesTransition)
	if s.TimeToFirstWriteMs != nil {
		row("leader kills", "%d, first write after median %.0f ms, p90 %.0f ms, maximum %.0f ms",
			s.LeaderKills, s.TimeToFirstWriteMs.MedianMs, s.TimeToFirstWriteMs.P90Ms, s.TimeToFirstWriteMs.MaximumMs)
	}
	if m := s.Recording; m != nil {
		row("recording", "%d messages: %d created, %d changed, %d deleted, %d of them for orders that do not rest, %d not submitted",
			m.Messages, m.Created, m.Changed, m.Deleted, m.Rejected, m.NotSubmitted)
	}
	row("audit", "roots equal %v, divergences %d, acknowledged lost %d, anchors duplicated %d",
		s.RootsEqual, s.Divergences, s.AcknowledgedLost, s.AnchorsDuplicated)
	row("root", "%s", s.Root)
	if s.GenesisRoot != "" {
		row("began with", "the book with root %s", s.GenesisRoot)
	}
	if !s.Drained {
		row("not final yet", "%d sealed batches; %d acknowledged transitions are not on L1 yet", s.BatchesSealed-s.BatchesFinalized, s.AcknowledgedPending)
	}
	for _, b := range s.Broken {
		row("BROKEN", "%s", b)
	}
}

// providersText lists how many batches the audit read from each provider.
func providersText(batches map[string]uint64) string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(batches)) {
		out = append(out, fmt.Sprintf("%d from %s", batches[name], name))
	}
	return strings.Join(out, ", ")
}
