package simulation

import (
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
)

// After `holdfast recover` nobody copies a directory: the replicas take the state from the archive.

// usesEverySource reports whether a command line is `holdfast recover` itself.
func usesEverySource(line string) bool { return strings.HasPrefix(line, "recover --") }

// loseAnything leaves the operator a backup, a directory that may lag, both or neither.
func loseAnything(s *simulation) {
	line := "recover"
	if s.schedule.chance(30) {
		if line += " --backup backup"; s.day.backup == "" {
			takeBackup(s)
		}
	}
	survivor := pick(s.schedule, s.replicas...)
	if s.schedule.chance(60) {
		if line += " --survivor " + oldDirectory; s.schedule.chance(50) {
			powerCut(s, survivor)
			time.Sleep(s.schedule.upTo(3 * time.Second))
		}
	}
	lost := s.loseAll()
	lost.survivor = survivor.current()
	s.recoverBy(lost, line+withConfig+s.takeOver())
}

// handOver has the guardian run the command that the report of an offer names, if it names one.
func (s *simulation) handOver(r *recovered) error {
	line := quoted.FindString(r.Next[0])
	if line == "" {
		return nil
	}
	if _, err := s.command("%s", strings.TrimPrefix(line, "holdfast ")+asGuardian); err != nil {
		return err
	}
	s.awaitFinal()
	return nil
}

// startRecovered starts a replica of a recovered cluster: on a copy of the directory if there is one, and otherwise on
// an empty disk or on its old one. The manual asks for an archive and an L1 that answer during that start.
func (s *simulation) startRecovered(r *replica, directory volume.Image) {
	if directory != nil {
		s.start(r, directory.Copied())
		return
	}
	defer s.unreliable.Store(s.unreliable.Swap(false))
	s.start(r, pick(s.schedule, nil, r.current().left))
}
