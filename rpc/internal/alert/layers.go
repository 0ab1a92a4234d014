package alert

// Alerts about the layers: their verdicts, and the lags of their heads.

import (
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

var (
	localLag        = threshold{`holdfast_head_lag_seconds{head=~"executed|published"}`, ">", 30}
	attestedLag     = threshold{`holdfast_head_lag_seconds{head="attested"}`, ">", 30}
	requiredCoreLag = threshold{`holdfast_head_lag_seconds{head="attested"}`, ">", 60}
	committedLag    = threshold{`holdfast_head_lag_seconds{head="committed"}`, ">", 180}
	provenLag       = threshold{`holdfast_head_lag_seconds{head="proven"}`, ">", 180}
	finalizedLag    = threshold{`holdfast_head_lag_seconds{head="finalized"}`, ">", 3600}

	recentDifference = threshold{"holdfast_core_difference_age_seconds", "<", 900}

	// Where finality needs proofs, commits and ranges wait for more batches. These lags are then in order.
	committedPace = threshold{committedLag.series, "<=", 600}
	finalizedPace = threshold{finalizedLag.series, "<=", 9000}
)

// verdicts returns the verdicts of these kinds.
func (f *Facts) verdicts(kinds ...pb.VerdictKind) []*pb.Verdict {
	return slices.DeleteFunc(slices.Clone(f.Consistency.GetVerdicts()), func(v *pb.Verdict) bool {
		return !slices.Contains(kinds, v.GetKind())
	})
}

func (f *Facts) watcher() bool { return f.Status.GetState() == wire.StateWatcher }

func aboutAudit(v *pb.Verdict) bool { return v.GetLayers() == cursor.Audit.String() }
func aboutCore(v *pb.Verdict) bool  { return v.GetLayers() == cursor.LocalCore.String() }

func (fire fireFunc) verdict(v *pb.Verdict) *pb.Alert {
	return fire(v.GetLayers(), "%s %s at batch %d: %s",
		v.GetLayers(), shortName(v.GetKind(), "VERDICT_KIND_"), v.GetBatch(), v.GetDetail())
}

func divergence(f *Facts, fire fireFunc) {
	for _, v := range f.verdicts(
		pb.VerdictKind_VERDICT_KIND_DIVERGENT, pb.VerdictKind_VERDICT_KIND_FOREIGN,
		pb.VerdictKind_VERDICT_KIND_REVERTED,
	) {
		if aboutAudit(v) {
			continue
		}
		if a := fire.verdict(v); !aboutCore(v) && !f.watcher() { // a core reloads, and a watcher cannot reconcile
			a.Text += ". To see what a reconciliation would do:"
			a.Command = "holdfast recover reconcile --dry-run"
		}
	}
}

func auditDisagreement(f *Facts, fire fireFunc) {
	for _, v := range f.verdicts(pb.VerdictKind_VERDICT_KIND_DIVERGENT) {
		if aboutAudit(v) {
			fire.verdict(v)
		}
	}
}

func dataMissing(f *Facts, fire fireFunc) {
	for _, v := range f.verdicts(pb.VerdictKind_VERDICT_KIND_MISSING) {
		fire.verdict(v)
	}
}

// layerUnreadable leaves a silent core to coreMissing, which fires once a batch waits for it.
func layerUnreadable(f *Facts, fire fireFunc) {
	for _, v := range f.verdicts(pb.VerdictKind_VERDICT_KIND_UNKNOWN) {
		if !aboutCore(v) {
			fire.verdict(v)
		}
	}
}

func age(lag *pb.Lag) time.Duration { return time.Duration(lag.GetAgeMs()) * time.Millisecond }

// coreMissing does not fire while the core states other checksums: the attested head stalls then, although the core
// runs.
func coreMissing(f *Facts, fire fireFunc) {
	disputed := slices.ContainsFunc(f.verdicts(pb.VerdictKind_VERDICT_KIND_DIVERGENT), aboutCore)
	if !f.Layers.GetCores().GetRequired() || disputed {
		return
	}
	for _, lag := range f.Layers.GetLags() {
		if lag.GetHead() == pb.Head_HEAD_ATTESTED && requiredCoreLag.crossedBy(age(lag).Seconds()) {
			a := fire("", "no attestation for %v: anchoring waits for the trading core, "+
				"and so do withdrawals and exit requests. To anchor without it:", age(lag).Round(time.Second))
			a.Command = "holdfast config set core.required false"
		}
	}
}

// coreDiffers outlasts the core's reload and the next lease, after which nothing else shows the difference.
func coreDiffers(f *Facts, fire fireFunc) {
	d := f.Layers.GetCores().GetLastDifference()
	if d != nil && recentDifference.crossedBy(float64(f.NowMs-d.GetTimeMs())/1000) {
		fire(d.GetCore(), "%s", d.GetDetail())
	}
}

func headLagging(f *Facts, fire fireFunc) {
	for _, lag := range f.Layers.GetLags() {
		if tooLate(f.Layers, lag.GetHead(), age(lag).Seconds()) {
			head := shortName(lag.GetHead(), "HEAD_")
			fire(head, "%s is %d batches behind, the oldest for %v",
				head, lag.GetBatches(), age(lag).Round(time.Second))
		}
	}
}

// tooLate reports whether the lag of a head, in seconds, is beyond its threshold in this cluster.
func tooLate(l *pb.LayersResponse, head pb.Head, lag float64) bool {
	anchors := l.GetL1Configured()
	proofs := l.GetProofPolicy() != "execution"
	switch head {
	case pb.Head_HEAD_ATTESTED:
		return !l.GetCores().GetRequired() && attestedLag.crossedBy(lag) // otherwise coreMissing watches it
	case pb.Head_HEAD_COMMITTED:
		return anchors && committedLag.crossedBy(lag) && (!proofs || !committedPace.crossedBy(lag))
	case pb.Head_HEAD_PROVEN:
		return anchors && provenLag.crossedBy(lag) && !proofs // a proof may take an hour
	case pb.Head_HEAD_FINALIZED:
		return anchors && finalizedLag.crossedBy(lag) && (!proofs || !finalizedPace.crossedBy(lag))
	default:
		return localLag.crossedBy(lag)
	}
}
