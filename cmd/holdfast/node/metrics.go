package node

import (
	"context"
	"math"
	"math/big"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"
	"go.opentelemetry.io/otel/trace"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/traces"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// Only the histograms and the submission counter keep values of their own. All
// other metrics are read from the replica at each scrape, so they cannot
// disagree with its state. Labels have few values: heads, layer pairs,
// findings, peers, cores, duties, methods.

// metrics are the metrics of one replica. They implement server.Observer and
// prometheus.Collector.
type metrics struct {
	registry    *prometheus.Registry
	calls       *prometheus.HistogramVec
	submits     *prometheus.HistogramVec
	submissions *prometheus.CounterVec
	proving     prometheus.Histogram
	receipts    outcomeMetrics // of submits and submissions, looked up once
	errors      outcomeMetrics
	tracer      *traces.Tracer // nil without traces

	source atomic.Pointer[source] // nil until the replica has its parts; a scrape then has no metrics of them
}

// outcomeMetrics are the submission metrics of one outcome.
type outcomeMetrics struct {
	took  prometheus.Observer
	count prometheus.Counter
}

// source is the state that a scrape reads.
type source struct {
	machine   *fsm.Machine
	cluster   *cluster.Node
	manager   *manager.Manager
	anchoring bool   // whether an L1 is configured
	policy    string // zkvm.proofs: the proofs that finality needs
	// archiveOnly says that no other provider and no replica of the archive has the payloads.
	archiveOnly bool
	// credentials are nil without TLS.
	credentials *mtls.Store
	archive     *archiveSpace
	money       *server.Money // nil without an L1
	rebuild     *rebuildWatch
}

// latencyBuckets span 100 us to 10 s.
func latencyBuckets() []float64 {
	return []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
}

func newMetrics(version string) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		calls: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "holdfast_rpc_duration_seconds", Help: "Time of API calls, by method and code.", Buckets: latencyBuckets(),
		}, []string{"method", "code"}),
		submits: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "holdfast_submit_duration_seconds", Help: "Time from a group of submissions to its receipts: order, replicate, sync, apply.",
			Buckets: latencyBuckets(),
		}, []string{"outcome"}),
		submissions: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "holdfast_submissions_total", Help: "Submissions answered by this replica as leader, by outcome.",
		}, []string{"outcome"}),
	}
	m.proving = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "holdfast_proving_duration_seconds", Help: "Time from a batch's lease to its recorded proof.", Buckets: provingBuckets(),
	})
	m.receipts = outcomeMetrics{m.submits.WithLabelValues("receipt"), m.submissions.WithLabelValues("receipt")}
	m.errors = outcomeMetrics{m.submits.WithLabelValues("error"), m.submissions.WithLabelValues("error")}
	build := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "holdfast_build_info", Help: "Always 1; the version is in the label.", ConstLabels: prometheus.Labels{"version": version},
	})
	build.Set(1)
	m.registry.MustRegister(m.calls, m.submits, m.submissions, m.proving, build, m,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Call implements server.Observer.
func (m *metrics) Call(ctx context.Context, method, code string, took time.Duration) {
	var span trace.SpanContext
	if m.tracer != nil {
		span = server.CallerSpan(ctx)
	}
	measure(m.calls.WithLabelValues(method, code), took, span)
}

// Submitted implements server.Observer.
func (m *metrics) Submitted(ctx context.Context, transitions int, o cluster.Outcome, took time.Duration) {
	to := &m.receipts
	if o.Err != nil {
		to = &m.errors
	}
	var span trace.SpanContext
	if m.tracer != nil {
		span = m.tracer.Submitted(server.CallerSpan(ctx), transitions, o, took)
	}
	measure(to.took, took, span)
	to.count.Add(float64(transitions))
}

// submitLatency reads the histogram of the groups that got their receipts.
func (m *metrics) submitLatency() (count uint64, buckets []*pb.LatencyBucket) {
	var read dto.Metric
	_ = m.receipts.took.(prometheus.Histogram).Write(&read) // a histogram returns no error
	for _, b := range read.GetHistogram().GetBucket() {
		buckets = append(buckets, &pb.LatencyBucket{WithinUs: uint32(math.Round(b.GetUpperBound() * 1e6)), Count: b.GetCumulativeCount()})
	}
	return read.GetHistogram().GetSampleCount(), buckets
}

// Describe implements prometheus.Collector. It describes nothing, because each
// scrape makes its metrics anew.
func (m *metrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(out chan<- prometheus.Metric) {
	s := m.source.Load()
	if s == nil {
		return
	}
	w := writer{out}
	status := s.cluster.Status()
	// Ages are measured by the voters' clocks. The alert rules combine the replicas' values, so one wrong clock could
	// otherwise raise an alert, or hide it.
	now := time.Now().Add(-status.Clock.Skew)
	w.raft(status)
	w.quarantines(s.machine.Cursor(), status.Peers)
	w.machine(s.machine.Status(), s.machine.Stats())
	w.outflows(s.machine.Cursor().Outflows(s.cluster.TimeMs()))
	w.layers(s.machine.Cursor(), s.machine.Status().Heads, now)
	w.deposits(s.machine.Cursor(), s.machine.Status().Deposits, now)
	w.contract(s.machine.Cursor(), now)
	w.flag("anchoring", "Whether an L1 is configured.", s.anchoring)
	w.archive(s.archive)
	w.money(s.money, s.machine.Cursor())
	w.rebuild(s.rebuild)
	w.duties(s.manager)
	w.recovery(s, status.Accepting)
	w.proofs(s.manager, s.policy, now)
	if s.credentials != nil {
		w.credentials(s.credentials.Status(), time.Now()) // TLS checks certificates against the local clock
	}
}

// writer sends metrics to a scrape. In its methods kv are alternating label
// names and values.
type writer struct{ out chan<- prometheus.Metric }

func (w writer) write(kind prometheus.ValueType, name, help string, v float64, kv ...string) {
	var names, values []string
	for i := 0; i < len(kv); i += 2 {
		names, values = append(names, kv[i]), append(values, textfile.Printable(kv[i+1]))
	}
	w.out <- prometheus.MustNewConstMetric(prometheus.NewDesc("holdfast_"+name, help, names, nil), kind, v, values...)
}

func (w writer) gauge(name, help string, v float64, kv ...string) {
	w.write(prometheus.GaugeValue, name, help, v, kv...)
}

func (w writer) counter(name, help string, v uint64, kv ...string) {
	w.write(prometheus.CounterValue, name, help, float64(v), kv...)
}

func (w writer) flag(name, help string, on bool, kv ...string) {
	v := 0.0
	if on {
		v = 1
	}
	w.gauge(name, help, v, kv...)
}

func (w writer) raft(s cluster.Status) {
	for _, state := range []string{"Follower", "Candidate", "Leader", "Shutdown"} {
		w.flag("raft_state", "1 for the state that Raft is in.", s.State == state, "state", state)
	}
	w.flag("raft_accepting", "Whether this replica leads and takes writes.", s.Accepting)
	w.flag("raft_has_leader", "Whether this replica knows a leader.", s.LeaderID != "")
	w.gauge("raft_term", "Raft's term.", float64(s.Term))
	w.gauge("raft_last_index", "Newest index in the local log.", float64(s.LastIndex))
	w.gauge("raft_commit_index", "Newest index known to be committed.", float64(s.CommitIndex))
	w.gauge("raft_applied_index", "Newest index applied.", float64(s.AppliedIndex))
	w.gauge("raft_leader_contact_seconds", "Time since the leader was heard; 0 on the leader.", s.SinceLeader.Seconds())
	w.gauge("raft_log_write_seconds", "Time of the last synced write to the log.", s.LastWrite.Seconds())
	w.disk(&s)
	w.gauge("clock_skew_seconds", "Time by which this replica's clock is ahead of the voters' median.", s.Clock.Skew.Seconds())
	w.gauge("log_time_lead_seconds", "Time by which the log's time is ahead of the voters' median.", s.Clock.Lead.Seconds())
	w.gauge("raft_in_flight", "Admitted transitions without an outcome.", float64(s.InFlight))
	w.flag("intake_slowed", "Whether intake is slowed because the zkVM layer or L1 is too far behind.", s.Slowed != "")
	w.counter("intake_slowed_refusals_total", "Transitions that this replica refused as leader because intake is slowed; clients send them again.", s.SlowedTotal)
	w.gauge("backlog_fill", "Share of its limit that the backlog of batches takes. At 1, transitions are refused.",
		s.BacklogFill)
	w.gauge("memory_live_bytes", "Heap that the last garbage collection could not free.", float64(liveMemory()))
	w.gauge("memory_limit_bytes", "Size that the heap may reach; 0 if no limit is known.", float64(stateMemory()))
	w.flag("quarantined", "Whether this replica quarantined itself.", s.Quarantined)
	w.flag("promises_in_doubt", "Whether replicas disagree about a promise that this one gave or was given.", s.Memory != "")
	voters, reachable := 1, 1 // this one
	if s.Disk.Refuses != "" {
		reachable = 0
	}
	for i := range s.Peers {
		p := &s.Peers[i]
		if p.ID == s.NodeID {
			continue
		}
		alive := p.Problem == ""
		if p.Voter {
			voters++
		}
		if p.Voter && alive {
			reachable++
		}
		w.flag("raft_peer_reachable", "Whether a peer counts for a majority: the leader replicates to it, and its disk has free space.", alive, "peer", p.ID)
		w.gauge("raft_peer_lag_entries", "Entries that a peer is behind this replica's commit index.", float64(p.Lag), "peer", p.ID)
	}
	w.gauge("raft_failure_tolerance", "Replicas that may fail before writes stop.", float64(max(0, reachable-voters/2-1)))
	w.gauge("raft_voters", "Replicas that vote.", float64(voters))
	w.gauge("raft_voters_reachable", "Replicas that vote and count for a majority now, this one included.", float64(reachable))
}

func (w writer) quarantines(c *cursor.Cursor, peers []cluster.PeerStatus) {
	away := 0
	for i := range peers {
		if peers[i].Problem != "" && c.Quarantined(peers[i].ID) {
			away++
		}
	}
	w.gauge("quarantined_replicas", "Replicas recorded as wrong. The record stays for ever.", float64(len(c.Quarantines())))
	w.gauge("quarantined_members", "Members that were recorded as wrong, and do not count for a majority now.", float64(away))
}

func (w writer) outflows(all []cursor.Outflow) {
	const help = "Amount of an asset with a withdrawal limit that has left within the last day, in its smallest units."
	for _, o := range all {
		asset := strconv.FormatUint(uint64(o.Asset), 10)
		w.gauge("daily_withdrawal_limit", "Most of an asset that may be withdrawn within a day.", float64(o.Daily), "asset", asset)
		w.gauge("daily_outflow", help, float64(o.Withdrawn), "asset", asset, "kind", "withdrawal")
		w.gauge("daily_outflow", help, float64(o.Forced), "asset", asset, "kind", "forced_exit")
	}
}

func (w writer) machine(s fsm.Status, t fsm.Stats) {
	w.gauge("sessions", "Open sessions.", float64(s.Sessions))
	w.gauge("sessions_limit", "Sessions that may be open at a time.", float64(s.Limits.Sessions))
	w.gauge("idempotency_keys", "Idempotency keys that are kept, with their fills and reductions.", float64(s.Keys))
	w.gauge("records", "Records of the state at the newest seal.", float64(s.Records))
	w.gauge("records_limit", "Most records of the state. At this number, transitions that add one are rejected.", float64(s.MaxRecords))
	w.gauge("versions_kept", "Batches whose state is kept.", float64(len(s.Versions)))
	w.gauge("retained_bytes", "Bytes of retained payloads.", float64(s.RetainedBytes))
	w.gauge("backlog_bytes", "Estimated memory of the batches that are not final.", float64(s.Backlog.Bytes))
	w.gauge("open_batch_transitions", "Transitions in the open batch.", float64(s.Open.Transitions))
	w.flag("intake_halted", "Whether intake is halted.", s.IntakeHalted)
	w.gauge("lease_epoch", "Epoch of the sequencer's lease: how often it was taken.", float64(s.Lease.Epoch))
	for state, name := range []string{fsm.LeaseFree: "free", fsm.LeaseHeld: "held", fsm.LeaseEnded: "ended"} {
		w.flag("lease_state", "1 for the state that the lease is in. While it is ended, nobody trades.",
			s.Lease.State == fsm.LeaseState(state), "state", name)
	}
	w.counter("entries_total", "Entries applied since the process started.", t.Entries)
	w.counter("transitions_total", "Transitions executed, by result.", t.Accepted, "result", "accepted")
	w.counter("transitions_total", "Transitions executed, by result.", t.Rejected, "result", "rejected")
	w.counter("transitions_total", "Transitions executed, by result.", t.Duplicates, "result", "duplicate")
	w.counter("transitions_total", "Transitions executed, by result.", t.Refused, "result", "refused")
	w.counter("seals_total", "Batches sealed.", t.Seals)
	w.counter("rollbacks_total", "Rollbacks.", t.Rollbacks)
	w.counter("adoptions_total", "Batches adopted from L1.", t.Adoptions)
	w.counter("cursor_events_total", "Facts about other layers recorded.", t.CursorEvents)
	w.counter("cursor_events_illegal_total", "Facts about other layers refused.", t.IllegalEvents)
	w.counter("snapshots_total", "Snapshots taken.", t.Snapshots)
	w.counter("restores_total", "Snapshots restored.", t.Restores)
	w.counter("subscribers_dropped_total", "Watchers that were too slow.", t.SubscribersDropped)
	w.counter("payload_bytes_total", "Bytes of payload columns sealed.", t.PayloadBytes)
}

func (w writer) layers(c *cursor.Cursor, h cursor.Heads, now time.Time) {
	w.heads(c, h, now)
	w.verdicts(c)
	w.cores(c, now)
	w.anchors(c, now)
	w.published(c, c.Heads())
	w.l1Blocks(c.Follow(), now)
}

func (w writer) heads(c *cursor.Cursor, h cursor.Heads, now time.Time) {
	w.gauge("applied_sequence", "Accepted transitions in the whole history.", float64(h.Applied))
	type namedHead struct {
		name string
		at   uint64
	}
	heads := []namedHead{
		{"sealed", h.Sealed},
		{"executed", h.Executed},
		{"published", h.Published},
		{"committed", h.Committed},
		{"proven", h.Proven},
		{"finalized", h.Finalized},
	}
	if c.HasAttestedHead() {
		heads = append(heads, namedHead{"attested", h.Attested})
	}
	for _, head := range heads {
		w.gauge("head_batch", "Newest batch of a head.", float64(head.at), "head", head.name)
		w.gauge("head_lag_batches", "Batches that a head is behind sealed.", float64(h.Sealed-min(h.Sealed, head.at)), "head", head.name)
		age := 0.0
		if rec, ok := c.OldestAbove(head.at); ok && head.at < h.Sealed {
			age = max(0, now.Sub(time.UnixMilli(rec.SealedMs)).Seconds())
		}
		w.gauge("head_lag_seconds", "Age of the oldest batch that a head has not reached; 0 when level.", age, "head", head.name)
	}
}

func (w writer) l1Blocks(f cursor.Follow, now time.Time) {
	w.gauge("l1_block", "L1 blocks as followed, by level.", float64(f.Latest.Number), "level", "latest")
	w.gauge("l1_block", "L1 blocks as followed, by level.", float64(f.Safe.Number), "level", "safe")
	w.gauge("l1_block", "L1 blocks as followed, by level.", float64(f.Finalized.Number), "level", "finalized")
	if f.Latest.Number > 0 {
		w.gauge("l1_block_age_seconds", "Age of the newest L1 block followed.", max(0, now.Sub(time.UnixMilli(f.Latest.TimeMs)).Seconds()))
	}
}

// published reports the bytes that each DA provider holds for batches that are
// not finalized.
func (w writer) published(c *cursor.Cursor, h cursor.Heads) {
	type held struct{ envelopes, rows uint64 }                  // in bytes
	byProvider := map[uint8]held{uint8(da.ProviderArchive): {}} // always reported, even at 0
	for n := h.Finalized + 1; n <= h.Sealed; n++ {
		rec, _ := c.Batch(n)
		for _, r := range rec.Refs {
			sum := byProvider[r.Provider]
			sum.envelopes += uint64(r.Bytes)
			sum.rows += uint64(batch.RowSize(int(rec.LastSequence - rec.FirstSequence + 1)))
			byProvider[r.Provider] = sum
		}
	}
	for provider, sum := range byProvider {
		name := strconv.Itoa(int(provider))
		w.gauge("da_bytes", "Bytes of envelopes published for batches that are not finalized, by provider number.",
			float64(sum.envelopes), "provider", name)
		w.gauge("da_row_bytes", "Bytes that the transitions of those batches take as fixed-width rows; divided by da_bytes this is the compression ratio.",
			float64(sum.rows), "provider", name)
	}
}

// deposits reports how far deposits are read from L1 and credited, and how many
// rollbacks the sequencer has not acknowledged.
func (w writer) deposits(c *cursor.Cursor, credited uint64, now time.Time) {
	w.gauge("deposits_seen", "Entries of the L1 queue that were seen in followed blocks.", float64(c.Inbox().To))
	w.gauge("deposits_credited", "Entries of the L1 queue that are credited.", float64(credited))
	age := 0.0
	if d, waits := c.Deposit(credited); waits {
		age = max(0, now.Sub(time.UnixMilli(d.Block.TimeMs)).Seconds())
	}
	w.gauge("deposit_lag_seconds", "Age of the oldest deposit's L1 block that was seen and is not credited; 0 when none waits.", age)
	w.gauge("rollbacks_unread", "Rollbacks whose removed transitions the sequencer has not acknowledged.",
		float64(uint64(len(c.Rollbacks()))-c.RevertedAcknowledged()))
	_, reconciling := c.Reconciling()
	w.flag("reconciling", "Whether a reconciliation with L1 is in progress.", reconciling)
}

func (w writer) verdicts(c *cursor.Cursor) {
	divergent := 0
	for _, pair := range cursor.Pairs() {
		v, found := c.LastVerdict(pair)
		for _, f := range cursor.Findings() {
			w.flag("verdict", "1 for the last finding about a pair of layers; none before the first check.", found && v.Finding == f,
				"layers", pair.String(), "finding", f.String())
		}
		if v.Finding.Stops() && !pair.Advisory() {
			divergent++
		}
	}
	for _, v := range c.Verdicts() {
		w.gauge("verdict_since_seconds", "Log time since which the last finding about a pair of layers stands, in seconds since the epoch.",
			float64(v.FirstMs)/1000, "layers", v.Pair.String())
	}
	w.gauge("divergences", "Pairs of layers that diverge, or that have a foreign or reverted batch.", float64(divergent))
	for _, s := range []command.Scope{command.ScopeIntake, command.ScopeAnchoring} {
		w.flag("halted", "Whether a scope is halted.", c.Halted(s), "scope", scope(s))
	}
}

func (w writer) anchors(c *cursor.Cursor, now time.Time) {
	type key struct{ kind, status string }
	counts := map[key]int{}
	attempts := map[string]int{}
	pending := map[string]float64{}
	for _, kind := range []string{cursor.Commit.String(), cursor.Verify.String()} {
		for st := cursor.StatusPending; st <= cursor.StatusFailed; st++ {
			counts[key{kind, st.String()}] = 0
		}
		attempts[kind], pending[kind] = 0, 0
	}
	for _, a := range c.InFlight() {
		counts[key{a.Kind.String(), a.Status.String()}]++
		attempts[a.Kind.String()] += len(a.Attempts)
		if a.Status == cursor.StatusPending {
			age := now.Sub(time.UnixMilli(a.IntentMs)).Seconds()
			pending[a.Kind.String()] = max(pending[a.Kind.String()], age)
		}
	}
	for k, n := range counts {
		w.gauge("anchors", "L1 transactions whose block is not finalized, by status.", float64(n), "kind", k.kind, "status", k.status)
	}
	for kind, n := range attempts {
		w.gauge("anchor_attempts", "Signed attempts of the anchors that are not finalized; more than anchors means replacements.", float64(n), "kind", kind)
	}
	for kind, age := range pending {
		w.gauge("anchor_pending_seconds", "Age of the oldest intent that L1 has not included; 0 when none waits.", age, "kind", kind)
	}
}

func (w writer) duties(m *manager.Manager) {
	w.counter("checks_total", "Checks of all layers made here.", m.Checker.Checks())
	w.gauge("check_interval_seconds", "Configured time between two checks (consistency.verification_interval).", m.Checker.Interval().Seconds())
	if r, ok := m.Checker.Report(); ok {
		w.gauge("check_seconds", "Time that the newest check of all layers took here.", r.Took.Seconds())
	}
	au := m.Checker.Audits()
	w.counter("audits_total", "Audits of the leader's record of L1 by this replica's own endpoints.", au.Agreed, "outcome", "agreed")
	w.counter("audits_total", "Audits of the leader's record of L1 by this replica's own endpoints.", au.Disagreed, "outcome", "disagreed")
	w.counter("audits_total", "Audits of the leader's record of L1 by this replica's own endpoints.", au.Unread, "outcome", "unread")
	w.flag("audit_disagrees", "Whether this replica's L1 contradicts the leader's record.", au.Standing != nil)
	w.funds(m)
	w.counter("l1_alarms_total", "Conditions on L1 that an operator must see; the log names each.", m.Anchorer.Alarms())
	if c := m.Anchorer.L1Counters(); c != nil {
		for _, x := range []struct {
			outcome string
			count   uint64
		}{
			{"sent", c.Sent.Load()},
			{"replaced", c.Replaced.Load()},
			{"cancelled", c.Cancelled.Load()},
			{"included", c.Included.Load()},
			{"reverted", c.Reverted.Load()},
			{"foreign_nonce", c.ForeignNonce.Load()},
		} {
			w.counter("l1_transactions_total", "Transactions of the accounts on L1 that this replica sent or observed, by outcome.", x.count, "outcome", x.outcome)
		}
	}
	for _, c := range m.Anchorer.Costs() {
		kind := c.Kind.String()
		w.counter("l1_receipts_total", "Receipts of anchors that were compared with their estimates.", c.Receipts, "kind", kind)
		w.counter("l1_gas_estimated_total", "Gas that those anchors were estimated to use.", c.EstimatedGas, "kind", kind)
		w.counter("l1_gas_used_total", "Gas that those anchors used.", c.Gas, "kind", kind)
		w.counter("l1_blob_gas_total", "Blob gas that those anchors used.", c.BlobGas, "kind", kind)
		if c.LastPerMille > 0 {
			w.gauge("l1_estimate_ratio", "The leader's newest estimate over the gas of its receipt.",
				float64(c.LastPerMille)/1000, "kind", kind)
		}
		if c.Kind == cursor.Commit {
			w.flag("l1_waiting_for_blobs", "Whether a commit waits for cheaper blobs.", c.WaitingForBlobs)
			w.counter("l1_blob_waits_total", "Checks of the blob price after which a commit waited for a lower one.", c.WaitsForCheaperBlobs)
		}
	}
	batch, failures := m.Executions.Failing()
	w.gauge("execution_failing_batch", "Batch whose execution failed here most often in a row; 0 if there is none.", float64(batch))
	w.gauge("execution_failures", "How often in a row the execution of that batch failed.", float64(failures))
	for _, d := range m.Status() {
		w.counter("duty_steps_total", "Steps of a duty that made progress.", d.Steps, "duty", d.Name)
		w.gauge("duty_failures", "Failures of a duty in a row.", float64(d.Failures), "duty", d.Name)
		running := 0.0
		if !d.Step.IsZero() {
			running = max(0, time.Since(d.Step).Seconds())
		}
		w.gauge("duty_step_seconds", "How long the current step of a duty has been running; 0 when none runs.", running, "duty", d.Name)
	}
}

// funds reports the balance and the spending of the L1 accounts, the fees, and
// whether L1 still serves the chain that was followed.
func (w writer) funds(m *manager.Manager) {
	ether := func(wei *big.Int) float64 {
		f, _ := new(big.Float).SetInt(wei).Float64()
		return f / 1e18
	}
	for _, f := range m.Anchorer.Funds() {
		w.gauge("l1_balance_ether", "Balance on L1 of the account that sends a kind of anchor.", ether(f.Balance), "kind", f.Kind.String())
		w.gauge("l1_spent_ether", "Ether that this account spent on anchors within the last day.", ether(f.Spent), "kind", f.Kind.String())
		w.gauge("l1_funds_seconds", "How long the balance of this account lasts at this pace; ten years at most.", f.Days*86400, "kind", f.Kind.String())
	}
	if base, most := m.Anchorer.Fees(); base != nil {
		w.gauge("l1_base_fee_gwei", "Base fee of the newest L1 block.", 1e9*ether(base))
		w.gauge("l1_max_fee_gwei", "The most that an anchor may pay for gas (l1.max_fee_gwei).", 1e9*ether(most))
		w.flag("l1_bid_capped", "Whether a cap has prevented a bid in the last two minutes.", m.Anchorer.Capped())
	}
	w.gauge("l1_budget_ether", "Ether that both accounts together may spend within a day (l1.daily_budget_gwei); 0 for no limit.", ether(m.Anchorer.Budget()))
	w.flag("l1_another_chain", "Whether the L1 endpoints serve another chain than the one that the leader followed.", m.Anchorer.AnotherChain())
}

func scope(s command.Scope) string {
	if s == command.ScopeIntake {
		return "intake"
	}
	return "anchoring"
}
