package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// The operator ends a halt only with a remedy that the cluster prints, and takes any of those that it offers.

const (
	remedyRounds = 12 // how many remedies a bad day may need
	patience     = 3  // after so many tries of one remedy, the operator takes another if there is one
)

// mend follows remedies until nothing is halted, and the batches so far are on L1.
func (s *simulation) mend() {
	s.day.mending = true
	defer func() {
		s.day.mending = false
		s.stopFaults()
	}()
	s.day.removeCauses()
	s.setPaused(false)
	var failed error
	tries := map[string]int{}
	for round := 0; ; round++ {
		if split := s.day.splitSeal.Load(); split != 0 && s.newest().Position().Batch < split {
			s.day.splitSeal.Store(0) // a rollback has ended the dispute, which must not return after the bad day
		}
		halts := s.awaitHalts()
		if len(halts) == 0 {
			return
		}
		if round == remedyRounds+s.day.strikes {
			break
		}
		for _, h := range halts {
			s.trace.reach("halt", h.GetCause())
		}
		halt := pick(s.schedule, halts...)
		s.actCarelessly(halts)
		if failed = s.follow(halt, s.chooseRemedy(halt, tries)); failed != nil { // remedies follow L1 only at depth
			time.Sleep(anchorDepth * blockTime)
		}
		failed = cmp.Or(failed, fmt.Errorf("the last halt was %v", halt))
		time.Sleep(blockTime)
	}
	s.checks.fail("%d remedies do not end the halts: %w", remedyRounds, failed)
}

// awaitHalts returns the halts that the leader shows; none once L1 has all that is sealed now.
func (s *simulation) awaitHalts() (halts []*pb.ActiveHalt) {
	sealed := s.newest().Position().Batch
	if !s.within(settleLimit, "halt or progress", func() error {
		s.restartEnded()
		return s.atLeader(func(p *process) error {
			if cur := p.machine.Cursor(); len(cur.Halts()) == 0 {
				if cur.Epoch().Counter == 0 { // a recovered cluster halts once it has read the contract
					return errors.New("the cluster does not have the contract")
				}
				if uint64(len(s.l1.state().Committed)) < sealed || cur.Heads().Committed < sealed {
					return fmt.Errorf("batch %d is not on L1: %s", sealed, s.describe())
				}
				return nil
			}
			r, err := statusAt(s.outside.power, s.api, p.replica.rpcAddr)
			halts = r.GetActiveHalts()
			return err
		})
	}) {
		return nil
	}
	return halts
}

func statusAt(ctx context.Context, c *rpcclient.Client, addr string) (*pb.StatusResponse, error) {
	return rpcclient.AskAt(ctx, c, addr, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
}

// chooseRemedy leaves out those that give up the contract or the imported book, and those whose outcome the checks
// cannot predict. It counts its choice in tries.
func (s *simulation) chooseRemedy(halt *pb.ActiveHalt, tries map[string]int) (commands []string) {
	var chosen string
	for _, r := range halt.GetRemedies() {
		text := strings.Join(r.GetCommands(), "\n")
		unfit := strings.Contains(text, "book export") || strings.Contains(text, "--accept-foreign")
		if kept, rollsBack := keptBatch(text); rollsBack && kept < s.imported {
			unfit = true
		}
		if !unfit && (commands == nil || s.schedule.chance(40) || tries[chosen] >= patience) {
			commands, chosen = r.GetCommands(), halt.GetCause()+text
		}
	}
	tries[chosen]++
	return commands
}

var (
	recovering = regexp.MustCompile(`^recover (l1|quorum|--config) `)
	quoted     = regexp.MustCompile("holdfast [^`]*")
)

// follow takes a remedy.
func (s *simulation) follow(halt *pb.ActiveHalt, commands []string) error {
	s.trace.note("remedy", "for the halt %s: %s", halt.GetCause(), halt.GetReason())
	s.release(halt, strings.Contains(strings.Join(commands, " "), "--batch"))
	if halt.GetCause() == cursor.HaltRolledBack.String() && s.schedule.chance(70) {
		s.replayRemoved()
	}
	err := s.runRemedy(halt, commands)
	_, refusal, superseded := strings.Cut(fmt.Sprint(err), manager.ErrSuperseded.Error())
	if superseded && !strings.Contains(refusal, "exit: ") {
		s.checks.fail("a remedy leads nowhere: %w", err)
	}
	return err
}

// runRemedy runs the commands of a remedy until one fails. The state may have changed since it was printed.
func (s *simulation) runRemedy(halt *pb.ActiveHalt, commands []string) (err error) {
	for _, line := range commands {
		if line = strings.TrimPrefix(line, "holdfast "); recovering.MatchString(line) {
			lost := s.loseAll()
			s.recoverBy(lost, line)
			s.release(halt, false)
			continue
		}
		if strings.HasPrefix(line, "contract ") {
			line += asGuardian // a replica does not know how the guardian signs
			s.day.meddled.Store(true)
		}
		if _, err = s.command("%s", line); err != nil {
			break
		}
		s.awaitFinal()
	}
	return err
}

// release notes which batches may go to L1 now that the operator has read a halt and chosen a remedy: those that only
// waited behind a halt, and those that this halt is about, unless the remedy removes them.
func (s *simulation) release(halt *pb.ActiveHalt, removes bool) {
	m, cause := s.newest(), halt.GetCause()
	// Without the decisions, only the operator can know which of the recovered batches are wrong.
	namesAll := cause == cursor.HaltHeldBack.String() || cause == cursor.HaltRecovered.String() && s.day.settings != ""
	for key := range s.day.heldBack.Range {
		if h := key.(held); h.why == cursor.HaltOperator || !removes && (namesAll || h.why.String() == cause) {
			s.day.heldBack.Delete(key)
		}
	}
	if !removes && (namesAll || cause == cursor.HaltL1Differs.String()) {
		s.current().Keep()
	}
	if dispute, disputed := m.Cursor().Dispute(); disputed && !removes { // the operator vouches in the core's place
		b, _ := m.Cursor().Batch(dispute.Batch)
		raise(&s.vouched, b.LastSequence)
	}
}

// held is a batch that must not be committed before the operator says so. HaltOperator stands for any halt that it
// merely waits behind.
type held struct {
	root    cursor.Hash // a restore may give it another header
	firstMs int64
	why     cursor.HaltKind
}

// holdBack notes that the batch with a header hash waits for the operator.
func (s *simulation) holdBack(hash cursor.Hash, why cursor.HaltKind) {
	if h, ok := s.ledger.Header(hash); ok {
		s.day.heldBack.Store(held{h.PostRoot, h.FirstTimeMs, why}, time.Now())
	}
}

// checkDecided returns an error if a batch is held back. A halt cannot recall a transaction that L1 mines again after a
// reorg, or that a lost cluster left in the pool. Such a one may commit a batch which merely waits behind the halt.
func (d *day) checkDecided(header batch.Header, irrevocable bool) error {
	for key := range d.heldBack.Range {
		h := key.(held)
		if irrevocable && h.why == cursor.HaltOperator {
			continue
		}
		if h.root == header.PostRoot && h.firstMs == header.FirstTimeMs {
			return fmt.Errorf("batch %d is committed without a decision about its halt (%s)", header.Number, h.why)
		}
	}
	return nil
}
