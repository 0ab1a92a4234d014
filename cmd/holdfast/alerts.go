package main

// Each alert has the name, the meaning and the runbook of its Prometheus rule, as far as one sample of the replicas can
// tell. Rules that need the past (a head that does not move, a rate) are left to Prometheus. The console has the same
// alerts, in rpc/console/src/alerts.ts.

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// alert is a condition that an operator must see.
type alert struct {
	Name string `json:"alert"`
	Text string `json:"text"`
}

// Limits of the rules.
const (
	layerLag      = 30 * time.Second // attested, executed, published
	coreLag       = time.Minute      // attested, if the core is required
	anchorLag     = 3 * time.Minute  // committed, proven
	finalLag      = time.Hour
	behindEntries = 5000 // Raft entries
	dutyFailures  = 5    // failures of a duty in a row
)

// waitsForCore says what follows while a required core does not attest, and what an operator can do.
const waitsForCore = "anchoring waits for the trading core, and so do withdrawals and exit requests; " +
	"`holdfast config set core.required false` anchors without it"

// silenceLimit is the time without an answer after which a member's own figures are out of date.
const silenceLimit = 2 * time.Second

// alerts returns the alerts that hold in this sample.
func (s *topSample) alerts() (out []alert) {
	add := func(name, format string, args ...any) {
		if x := (alert{name, fmt.Sprintf(format, args...)}); !slices.Contains(out, x) {
			out = append(out, x)
		}
	}
	if err := s.checkLeader(); err != nil {
		add("HoldfastNoLeader", "%v", err)
	}
	for _, r := range s.Replicas {
		if r.Error != "" {
			add("HoldfastReplicaDown", "%s does not answer: %s", r.Endpoint, r.Error)
			continue
		}
		if why := r.reply.GetDisk().GetRefuses(); why != "" {
			add("HoldfastDiskFull", "%s: %s", r.reply.GetId(), why)
		}
		for _, d := range r.reply.GetFailing() {
			if d.GetFailures() >= dutyFailures {
				add("HoldfastDutyFailing", "duty %s failed %d times in a row: %s", d.GetName(), d.GetFailures(), d.GetError())
			}
		}
		if l := r.reply.GetLease(); l.GetState() == pb.LeaseState_LEASE_STATE_ENDED && r.reply.GetId() == r.reply.GetLeader() {
			add("HoldfastLeaseEnded", "%s", leaseText(l))
		}
		for _, h := range r.reply.GetHalts() {
			name := "HoldfastAnchoringHalted"
			if haltsIntake(h) {
				name = "HoldfastIntakeHalted"
			}
			add(name, "%s", h)
		}
	}
	s.memberAlerts(add)
	for _, v := range s.verdicts.GetVerdicts() {
		if name := verdictAlert(v); name != "" {
			add(name, "%s %s at batch %d: %s", v.GetLayers(), nameOf(v.GetKind()), v.GetBatch(), v.GetDetail())
		}
	}
	s.lagAlerts(add)
	return out
}

func (s *topSample) memberAlerts(add func(name, format string, args ...any)) {
	if m := s.members; m.GetLeader() != "" && m.GetVoters() > 1 && m.GetHealthyVoters() == m.GetVoters()/2+1 {
		add("HoldfastQuorumAtRisk", "%d of %d voters are healthy: the next loss stops writes", m.GetHealthyVoters(), m.GetVoters())
	}
	var newest uint64
	for _, m := range s.members.GetMembers() {
		newest = max(newest, m.GetAppliedIndex())
	}
	for _, m := range s.members.GetMembers() {
		lag := m.GetLag() // as of its last contact
		if m.GetLastContactMs() > silenceLimit.Milliseconds() {
			lag = newest - m.GetAppliedIndex()
		}
		if lag > behindEntries {
			add("HoldfastReplicaBehind", "%s has yet to apply %d entries", m.GetId(), lag)
		}
	}
}

func verdictAlert(v *pb.Verdict) string {
	if v.GetLayers() == cursor.Audit.String() && v.GetKind() == pb.VerdictKind_VERDICT_KIND_DIVERGENT {
		return "HoldfastAuditDisagreement"
	}
	switch v.GetKind() { //nolint:exhaustive // the other kinds are good, or pass by themselves
	case pb.VerdictKind_VERDICT_KIND_DIVERGENT, pb.VerdictKind_VERDICT_KIND_FOREIGN, pb.VerdictKind_VERDICT_KIND_REVERTED:
		return "HoldfastDivergence"
	case pb.VerdictKind_VERDICT_KIND_MISSING:
		return "HoldfastDataMissing"
	case pb.VerdictKind_VERDICT_KIND_UNKNOWN:
		if v.GetLayers() != cursor.LocalCore.String() { // HoldfastCoreMissing, once a batch waits
			return "HoldfastLayerUnreadable"
		}
	}
	return ""
}

// disputed reports whether the trading core has stated other checksums. The attested head stalls then although the core
// is there.
func (s *topSample) disputed() bool {
	return slices.ContainsFunc(s.verdicts.GetVerdicts(), func(v *pb.Verdict) bool {
		return v.GetLayers() == cursor.LocalCore.String() && v.GetKind() == pb.VerdictKind_VERDICT_KIND_DIVERGENT
	})
}

func (s *topSample) lagAlerts(add func(name, format string, args ...any)) {
	for _, lag := range s.layers.GetLags() {
		if lag.GetHead() == pb.Head_HEAD_PROVEN && s.layers.GetProofPolicy() != config.ProofsExecution {
			continue // a proof may take an hour: HoldfastProofsWaiting
		}
		limit := layerLag
		switch lag.GetHead() { //nolint:exhaustive // the other heads need no L1
		case pb.Head_HEAD_COMMITTED, pb.Head_HEAD_PROVEN:
			limit = anchorLag
		case pb.Head_HEAD_FINALIZED:
			limit = finalLag
		}
		anchored := lag.GetHead() != pb.Head_HEAD_EXECUTED && lag.GetHead() != pb.Head_HEAD_PUBLISHED
		age := time.Duration(lag.GetAgeMs()) * time.Millisecond
		switch attested := lag.GetHead() == pb.Head_HEAD_ATTESTED; {
		case attested && s.layers.GetCores().GetRequired():
			if age > coreLag && !s.disputed() {
				add("HoldfastCoreMissing", "no attestation for %v: %s", age.Round(time.Second), waitsForCore)
			}
		case age > limit && (attested || !anchored || hasL1(s.layers)):
			add("HoldfastHeadLagging", "%s is %d batches behind, the oldest for %v",
				nameOf(lag.GetHead()), lag.GetBatches(), age.Round(time.Second))
		}
	}
}
