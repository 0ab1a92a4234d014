package devnet

// A summary has the results of the audit, and Broken names every invariant that does not hold. If a run cannot be audited,
// Run returns an error and no summary.

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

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
	BatchesAttested        uint64            `json:"batches_attested"` // by the independent trading core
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
	Solvency               string            `json:"solvency"` // the replicas' last verdict about the contract's money
	AcknowledgedLost       uint64            `json:"acknowledged_lost"`
	AcknowledgedPending    uint64            `json:"acknowledged_pending"` // at the replicas, and not on L1 yet
	AnchorsDuplicated      uint64            `json:"anchors_duplicated"`
	BytesPerTransition     float64           `json:"bytes_per_transition"`         // envelopes
	PayloadBytesTransition float64           `json:"payload_bytes_per_transition"` // columns, before the envelope
	Lineage                string            `json:"lineage"`
	L1Contract             string            `json:"l1_contract"`
	LeaderKills            int               `json:"leader_kills"`
	ReplicasDown           []string          `json:"replicas_down"`      // stopped by a user, and so not audited
	ReplicasRestarted      []string          `json:"replicas_restarted"` // by a user, whose processes outlive the run
	TimeToFirstWriteMs     *Failovers        `json:"time_to_first_write_ms,omitempty"`
	Recording              *workload.Mapping `json:"recording,omitempty"`
	Day                    *Day              `json:"day,omitempty"` // with the production settings
	Drained                bool              `json:"drained"`       // whether everything is final; if not, and nothing is broken, the run was slow
	Broken                 []string          `json:"broken"`
	Logs                   string            `json:"logs,omitempty"` // pattern of the replicas' logs, if the run is broken or not final

	dir string // of the run, if it is kept for ReplicasRestarted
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
	status, err := askUntilAnswered(ctx, r.statuses)
	if err != nil {
		return nil, err
	}
	s.ReplicasDown, s.ReplicasRestarted = r.replicas.stoppedByUsers()
	heads := status[0].GetHeads()
	s.BatchesSealed, s.BatchesExecuted, s.BatchesPublished = heads.GetSealed(), heads.GetExecuted(), heads.GetPublished()
	s.BatchesCommitted, s.BatchesProven, s.BatchesFinalized = heads.GetCommitted(), heads.GetProven(), heads.GetFinalized()
	s.BatchesAttested = heads.GetAttested()
	s.ProofPolicy, s.Lineage = status[0].GetProofPolicy(), hex.EncodeToString(status[0].GetPosition().GetLineage())
	found, err := audit(ctx, r.chain, r.replicas.members[0].config, r.load, applied(status))
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	s.RootsEqual, err = askUntilAnswered(ctx, func(ctx context.Context) (bool, error) {
		return r.rootsEqual(ctx, found.committed, found.root)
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
	s.Divergences, s.Solvency = len(r.diverged), solvency.Finding(r.solvency).String()
	s.Broken = append(broken(s, refused, status[0].GetHalts()), slices.Sorted(maps.Values(r.diverged))...)
	s.Broken = append(s.Broken, found.disputed...)
	if err := r.addRequested(ctx, s, found); err != nil {
		return nil, err
	}
	return s, nil
}

// addRequested makes the results that only some options ask for.
func (r *run) addRequested(ctx context.Context, s *Summary, found audited) error {
	if r.o.ProductionRate > 0 {
		paid, err := readSpent(ctx, r.chain)
		if err != nil {
			return fmt.Errorf("read the gas that L1 charged: %w", err)
		}
		s.Day = paid.day(found.headers, r.o.compression())
	}
	if r.o.BookOut == "" {
		return nil
	}
	return writeBook(ctx, r.client, found.committed, r.o.BookOut)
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
	check(s.BatchesAttested >= s.BatchesCommitted, "a batch was anchored that the trading core has not attested")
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
	if len(s.ReplicasDown) > 0 {
		row("down", "%s: stopped by a signal, and not audited", strings.Join(s.ReplicasDown, ", "))
	}
	if len(s.ReplicasRestarted) > 0 {
		row("left running", "%s, which you started; %s is kept", strings.Join(s.ReplicasRestarted, ", "), s.dir)
	}
	row("flow", "%s, %.1f s", s.Flow, s.Seconds)
	row("transitions", "%d acknowledged, %d accepted, %d rejected", s.TransitionsAcked, s.TransitionsAccepted, s.TransitionsRejected)
	row("throughput", "%.0f transitions/s", s.TransitionsPerSecond)
	row("commit latency", "p50 %.1f ms, p99 %.1f ms", s.CommitLatencyMs.P50, s.CommitLatencyMs.P99)
	row("batches", "%d sealed, %d executed, %d published, %d committed, %d proven (%s), %d finalized",
		s.BatchesSealed, s.BatchesExecuted, s.BatchesPublished, s.BatchesCommitted, s.BatchesProven, cmp.Or(config.Caveat(s.ProofPolicy), s.ProofPolicy), s.BatchesFinalized)
	row("trading core", "%d batches attested by an independent core", s.BatchesAttested)
	row("DA", "%s, audited: %s", s.DA, providersText(s.DABatches))
	row("executed lag", "%d batches at half time, %d at the end", s.ExecutedLagHalfway, s.ExecutedLag)
	row("size", "%.2f bytes/transition published, %.2f in columns", s.BytesPerTransition, s.PayloadBytesTransition)
	if s.Day != nil {
		s.Day.writeRows(row)
	}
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
	row("money", "%s", s.Solvency)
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
