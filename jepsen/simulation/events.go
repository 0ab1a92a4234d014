package simulation

import (
	"fmt"
	"strings"
	"sync/atomic"
)

// event is a fault outside the cluster, a consequence of one, or a probe. A run counts each, so that a test sees that
// it occurred.
type event int

const (
	noFault event = iota
	reorg
	anchorReorged
	anchorDropped
	anchorReplaced
	anchorCancelled
	anchorFailed
	l1Refused
	l1Hang
	l1LateAnswer
	l1LostAnswer
	l1Unavailable
	l1RateLimit
	l1OtherBackend
	l1Pruned
	l1FalseLog
	l1FalseState
	l1StaleHead
	archiveError
	archiveHang
	archiveLostAnswer
	executorCrash
	executorHang
	executorLate
	executorWrongRoot
	proverGone
	proverLate
	proverWrongProof
	proverCrash
	proofRecorded
	rangeProved
	rangeHalved
	exitPaid
	exitCancel
	failpointCrash
	deposedAnchoring
	cursorProbed
	contractProbed
	limitDeclined
	engineLeads
	longFeeSpike
	eventCount
)

var eventNames = [eventCount]string{
	reorg: "reorg", anchorReorged: "anchor reorged out", anchorDropped: "anchor dropped",
	anchorReplaced: "anchor replaced", anchorCancelled: "anchor cancelled", anchorFailed: "anchor failed",
	l1Refused: "L1 connection refused", l1Hang: "L1 hang", l1LateAnswer: "L1 late answer",
	l1LostAnswer: "L1 lost answer", l1Unavailable: "L1 status 503", l1RateLimit: "L1 status 429",
	l1StaleHead: "L1 stale head", l1OtherBackend: "L1 other backend", l1Pruned: "L1 pruned",
	l1FalseLog: "L1 false log", l1FalseState: "L1 false state",
	archiveError: "archive error", archiveHang: "archive hang", archiveLostAnswer: "archive lost answer",
	executorCrash: "executor crash", executorHang: "executor hang", executorLate: "executor late answer",
	executorWrongRoot: "executor wrong root",
	proverGone:        "prover gone", proverLate: "prover late", proverWrongProof: "prover wrong proof",
	proofRecorded: "proof recorded", failpointCrash: "crash at a failpoint", deposedAnchoring: "deposed leader anchoring",
	proverCrash: "prover crash", rangeProved: "range proved", rangeHalved: "range halved",
	exitPaid: "exit paid", exitCancel: "order cancelled for an exit",
	cursorProbed: "cursor probed", contractProbed: "contract probed", limitDeclined: "holder declined a withdrawal",
	engineLeads: "engine takes the lease", longFeeSpike: "long fee spike",
}

// Events counts the faults of L1, archive, executors and provers in a run, and their consequences.
type Events struct{ counts [eventCount]int }

// String lists the events that occurred.
func (e Events) String() string {
	var list []string
	for i, n := range e.counts {
		if n > 0 {
			list = append(list, fmt.Sprint(eventNames[i], " ", n))
		}
	}
	return "[" + strings.Join(list, ", ") + "]"
}

// eventCounters are the Events of a run in progress.
type eventCounters [eventCount]atomic.Int64

// count records an event. The probes, and the faults of single requests to L1, would drown the timeline.
func (s *simulation) count(e event) {
	s.events[e].Add(1)
	if e == cursorProbed || e == contractProbed || l1Refused <= e && e <= l1StaleHead {
		s.trace.step(eventNames[e])
	} else {
		s.trace.note("event", "%s", eventNames[e])
	}
}

func (c *eventCounters) load() (e Events) {
	for i := range c {
		e.counts[i] = int(c[i].Load())
	}
	return e
}

// drawFault decides whether a call to a system outside the cluster fails, and counts the fault. The faults together
// have a chance of percent while the run injects faults, during scenes too.
func (s *simulation) drawFault(percent int, faults ...event) event {
	if !s.unreliable.Load() || !s.random.chance(percent) {
		return noFault
	}
	fault := faults[s.random.below(len(faults))]
	s.count(fault)
	return fault
}
