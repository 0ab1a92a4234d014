package node

import (
	"time"

	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// provingBuckets span 100 ms to 12 hours: from a development proof to the slowest real one.
func provingBuckets() []float64 {
	return []float64{.1, .5, 1, 5, 15, 60, 300, 900, 1800, 3600, 2 * 3600, 6 * 3600, 12 * 3600}
}

// proved observes the time from a batch's lease to its recorded proof.
func (m *metrics) proved(took time.Duration) { m.proving.Observe(took.Seconds()) }

// proofs reports the leader's prover queue. The queue is empty on other replicas and under the execution policy.
func (w writer) proofs(m *manager.Manager, policy string, now time.Time) {
	w.gauge("proof_policy", "1 for the effective policy: execution, or the proof system that finality needs.", 1, "policy", policy)
	s, _ := m.Prover.ProofQueue()
	var batches, held, overdue uint64
	var failures uint32
	oldest := 0.0
	for _, job := range s.Waiting {
		batches += job.Batches()
		if job.Lease != nil {
			held += job.Batches()
		}
		if job.Overdue {
			overdue++
		}
		failures = max(failures, job.Failures)
		oldest = max(oldest, now.Sub(time.UnixMilli(job.SealedMs)).Seconds())
	}
	w.gauge("proof_jobs_overdue", "Jobs that provers have held for longer than zkvm.overdue_after.", float64(overdue))
	w.gauge("proof_job_failures", "Most failed attempts at one job that still waits for a proof.", float64(failures))
	w.gauge("proof_queue_batches", "Committed batches that wait for a proof, as the leader has them.", float64(batches))
	w.gauge("proof_queue_age_seconds", "Age of the oldest batch that waits for a proof, as the leader has it; 0 when none waits.", oldest)
	w.gauge("proof_leases", "Batches that provers hold, as the leader has them.", float64(held))
	w.gauge("proof_provers", "Provers that the leader has heard of since it leads.", float64(len(s.Provers)))
	w.gauge("proof_prover_silence_seconds",
		"Time since a prover last asked the leader for work or reported on it; 0 on the other replicas.", s.Silence.Seconds())
	for _, x := range []struct {
		outcome string
		count   uint64
	}{
		{"recorded", s.Totals.Proved},
		{"invalid", s.Totals.Invalid},
		{"malformed", s.Totals.Malformed},
		{"expired", s.Totals.Expired},
		{"released", s.Totals.Released},
		{"failed", s.Totals.Failed},
		{"revoked", s.Totals.Revoked},
	} {
		w.counter("proof_leases_total", "Leases of provers that ended while this replica led, by outcome.", x.count, "outcome", x.outcome)
	}
	inputs, bytes := m.Prover.ProofInputs()
	w.gauge("proof_inputs", "Inputs that this replica keeps for provers.", float64(inputs))
	w.gauge("proof_inputs_bytes", "Size of these inputs; beyond zkvm.max_inputs_bytes they are rebuilt later.", float64(bytes))
}
