package simulation

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// After a rollback the operator often puts the removed transitions back, or all but those of one account. Faults strike
// during that command as during any other, and the operator may type it twice.

// replayRemoved types the command. It may be refused, and the operator then resumes without it.
func (s *simulation) replayRemoved() {
	if s.newest().Status().MinVersion < fsm.Redo {
		return
	}
	line, except := "recover reverted replay --all", []uint64(nil)
	if s.schedule.chance(60) {
		except = []uint64{uint64(1 + s.schedule.below(len(s.traders.accounts)))}
		line = fmt.Sprint("recover reverted replay --except-account ", except[0])
	}
	line += " --reason theft --wait 20s -o json"
	s.ledger.PermitReplay(except...)
	for flags, tries := "", 1+s.schedule.below(2); tries > 0; tries-- {
		var a answer
		stdout, err := s.run(line + flags)
		if errors.Is(err, wantsMore) && flags == "" && json.Unmarshal(stdout, &a) == nil && a.Payout != nil {
			s.ledger.ConsentedToReplay()
			flags, tries = " --consent "+a.Payout.Consent, tries+1
		} else if err == nil {
			s.trace.reach("path", "removed transitions replayed")
		}
	}
	if fates, err := s.api.Fates(s.outside.power, 0); err == nil {
		s.current().Fates(fates.GetRollbackResponse)
	}
}

// theftIsReplayedWithout has the operator roll back what L1 has not seen yet, and put the rest back.
func theftIsReplayedWithout(s *simulation) {
	s.day.meddled.Store(true)
	s.haltScope("anchoring")
	awaitDepth(2 * anchorDepth)
	_, _ = s.command("recover reconcile --batch %d --reason theft", max(s.imported, uint64(len(s.l1.state().Committed))))
	s.replayRemoved()
	s.mend()
}
