package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// story is a cluster whose first batch funds account 1.
type story struct {
	*Ledger
	c       *Cluster
	index   uint64
	state   State
	chain   []batch.Header
	finding error
}

func newStory(earlyCredit bool) *story {
	s := &story{}
	s.Ledger = New(earlyCredit, func(err error) { s.finding = cmp.Or(s.finding, err) })
	s.c = s.NewCluster()
	s.submit(command.Transition{Kind: command.RegisterAsset, Asset: 1})
	s.submit(command.Transition{Kind: command.ImportAccount, Account: 1, Address: command.Address{1}})
	s.submit(command.Transition{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 100})
	s.seal()
	return s
}

func withdraw(amount uint64) command.Transition {
	return command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: amount, Address: command.Address{2}}
}

func (s *story) apply(ts ...command.Transition) {
	s.index, s.state.Unsealed = s.index+1, append(s.state.Unsealed, ts...)
	s.c.Applied(s.index, s.state)
}

func (s *story) submit(t command.Transition) *Request {
	r := s.Sent(t)
	s.apply(t)
	return r
}

func (s *story) seal() {
	tip := s.c.now().tip
	h := batch.Header{
		Number: uint64(len(s.chain) + 1), ParentHash: s.state.Sealed, LastSequence: tip.sequence, InboxTo: tip.entries,
	}
	s.Sealed(h, s.state.Unsealed)
	s.chain, s.state = append(s.chain, h), State{Sealed: h.Hash()}
	s.apply()
}

// grow seals batches 2 and 3, which end with transitions 4 and 5.
func (s *story) grow() {
	for amount := range uint64(2) {
		s.submit(withdraw(amount + 1))
		s.seal()
	}
}

func (s *story) goBack(to int) {
	s.state = State{Sealed: s.chain[to-1].Hash()}
	s.apply()
}

func (s *story) mine(committed, verified uint64) *Contract {
	c := &Contract{Committed: s.chain[:committed], Verified: verified}
	s.Mined(c)
	return c
}

// credit consumes a deposit of the returned block.
func (s *story) credit() *Contract {
	t := command.Transition{Kind: command.Deposit, Asset: 1, Amount: 5, Address: command.Address{1}}
	c := &Contract{Queue: []command.Transition{t}}
	s.Mined(c)
	t.Account = 1
	s.apply(t)
	return c
}

func (s *story) answer(r *Request, receipt *pb.Receipt) {
	receipt.Status, receipt.Index = pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, s.index
	s.c.Answered(r, receipt)
}

func (s *story) recoverTo(to int, from Sources) {
	s.c = s.NewCluster()
	s.goBack(to)
	s.c.Recovered(from)
}

// Each story is played with a number that keeps the rule, and with those that break it.
var stories = map[string]struct {
	rule  string
	right int
	wrong []int
	play  func(s *story, n int)
}{
	"no intake during a halt": {"rule 6", 0, []int{1}, func(s *story, n int) {
		s.c.StopIntake(n == 1)
		s.grow()
	}},
	"a command ends with its day": {"rule 2", 0, []int{1}, func(s *story, n int) {
		s.grow()
		if s.c.PermitRollback(2); n == 1 {
			s.c.rollbacks[0].issued = time.Time{}
			s.EndDay()
		}
		s.goBack(2)
	}},
	"final only in a final block": {"rule 1", 2, []int{3}, func(s *story, n int) {
		s.grow()
		s.Finalized(s.mine(3, 2))
		s.mine(3, 3)
		s.c.Heads(s.index, &pb.Heads{Applied: 5, Sealed: 3, Committed: 3, Proven: 3, Finalized: uint64(n)})
	}},
	"a rollback ends where it was asked to": {"rule 2", 2, []int{1, 3}, func(s *story, n int) {
		s.grow()
		s.submit(withdraw(9))
		s.c.PermitRollback(2)
		s.goBack(n)
	}},
	"a command permits one rollback": {"rule 2", 1, []int{2}, func(s *story, n int) {
		s.c.PermitRollback(1)
		for range n {
			s.submit(withdraw(9))
			s.goBack(1)
		}
	}},
	"an orphan takes only its own batch": {"rule 2", 3, []int{2}, func(s *story, n int) {
		s.grow()
		s.PermitOrphans(s.credit(), &Contract{})
		s.goBack(n)
	}},
	"only an orphan beyond a rollback's reach halts": {"rule 6", 1, []int{2}, func(s *story, n int) {
		s.LimitRollbacks(uint64(n))
		s.PermitOrphans(s.credit(), &Contract{})
		s.grow()
		s.Halted("orphaned_deposits", "")
	}},
	"only a command beyond a rollback's reach holds back": {"rule 6", 1, []int{2}, func(s *story, n int) {
		s.LimitRollbacks(uint64(n))
		s.grow()
		s.c.PermitRollback(2)
		s.goBack(2) // batch 3 still counts
		s.c.PermitRollback(1)
		s.Halted("held_back", "a rollback could not remove the batches")
	}},
	"a failed rollback explains only its own halt": {"rule 6", 0, []int{1}, func(s *story, n int) {
		s.LimitRollbacks(0)
		s.grow()
		s.c.PermitRollback(1)
		s.Halted("held_back", "a rollback could not remove the batches")
		for range n {
			s.Halted("held_back", "a recovery has kept batches from L1")
		}
	}},
	"a recovery reaches L1's last batch": {"rule 2", 2, []int{1}, func(s *story, n int) {
		s.grow()
		s.recoverTo(n, Sources{L1: []*Contract{s.mine(2, 1)}})
	}},
	"a recovery reaches the survivor's end": {"rule 2", 3, []int{2}, func(s *story, n int) {
		s.grow()
		s.recoverTo(n, Sources{L1: []*Contract{s.mine(1, 1)}, Survivor: &Disk{s.c, s.index, 1}})
	}},
	"a restore reaches the archive's end": {"rule 2", 2, []int{1}, func(s *story, n int) {
		backup := &Disk{Cluster: s.c, Index: s.index}
		s.grow()
		archived := func(h [32]byte) bool { return h == s.chain[1].Hash() }
		s.recoverTo(n, Sources{L1: []*Contract{s.mine(1, 1)}, Backup: backup, Archived: archived})
	}},
	"a receipt names its own transition": {"rule 2", 7, []int{8}, func(s *story, n int) {
		s.submit(withdraw(7))
		s.answer(s.Sent(withdraw(uint64(n))), &pb.Receipt{AcceptedSequence: 4})
	}},
	"an unanswered request runs once": {"rule 3", 1, []int{2}, func(s *story, n int) {
		s.Sent(withdraw(7))
		s.apply(slices.Repeat([]command.Transition{withdraw(7)}, n)...)
	}},
	"a refused request never runs": {"rule 3", 0, []int{1}, func(s *story, n int) {
		s.Refused(s.Sent(withdraw(7)), errors.New("session lost"))
		s.apply(slices.Repeat([]command.Transition{withdraw(7)}, n)...)
	}},
	"reverted is said only after a rollback": {"invariant 6", 1, []int{0}, func(s *story, n int) {
		r := s.submit(withdraw(7))
		for range n {
			s.c.PermitRollback(1)
			s.goBack(1)
		}
		s.c.Answered(r, &pb.Receipt{Status: pb.ReceiptStatus_RECEIPT_STATUS_REVERTED})
	}},
	"a deposit is credited once": {"rule 3", 1, []int{2}, func(s *story, n int) {
		for range n {
			s.credit()
		}
	}},
	"a rejection is the model's": {"rule 4", 101, []int{100}, func(s *story, n int) {
		s.answer(s.Sent(withdraw(uint64(n))), &pb.Receipt{Code: 12, CodeName: "insufficient_balance"})
	}},
	"only a removal stops a session": {"rule 4", 2, []int{3}, func(s *story, n int) {
		s.grow()
		s.c.PermitRollback(uint64(n))
		s.goBack(n)
		s.answer(s.Sent(withdraw(7)), &pb.Receipt{Code: 1, CodeName: "rollback_unacknowledged"})
	}},
	"a balance is the model's": {"rule 4", 93, []int{100}, func(s *story, n int) {
		s.submit(withdraw(7))
		s.c.Read(Query{Account: 1}, &pb.ListBalancesResponse{
			Position: &pb.Position{Index: s.index, Batch: 1, Root: make([]byte, 32)},
			Balances: []*pb.Balance{{Asset: 1, Available: uint64(n)}},
		})
	}},
	"withdrawals stay within the newest limit": {"rule 5", 3, []int{2}, func(s *story, n int) {
		s.Limit(1, 50)()
		s.Limit(1, uint64(n))()
		s.grow()
	}},
	"what was removed is not verified": {"rule 5", 2, []int{3}, func(s *story, n int) {
		s.grow()
		s.c.PermitRollback(2)
		s.goBack(2)
		s.mine(3, uint64(n))
	}},
	"a report neither hides nor invents a loss": {"rule 6", 2, []int{1, 3}, func(s *story, n int) {
		s.grow()
		from := Sources{L1: []*Contract{s.mine(1, 1)}, Evidence: &Disk{Cluster: s.c, Index: s.index}}
		s.c.Reported(from, Report{Sequence: 3, Lost: uint64(n)})
	}},
	"a halt needs its own cause": {"rule 6", 0, []int{1}, func(s *story, n int) {
		s.PermitHalts("operator")
		s.Halted([]string{"operator", "execution"}[n], "")
	}},
}

func TestEachRuleHasItsBoundary(t *testing.T) {
	for name, c := range stories {
		for _, n := range append(c.wrong, c.right) {
			s := newStory(true)
			c.play(s, n)
			s.Account()
			if n == c.right && s.finding != nil || n != c.right && !strings.HasPrefix(fmt.Sprint(s.finding), c.rule) {
				t.Errorf("%s (%s), with %d: the finding is %v", name, c.rule, n, s.finding)
			}
		}
	}
}

func TestADepositWaitsForFinality(t *testing.T) {
	s := newStory(false)
	if s.credit(); s.finding == nil {
		t.Error("a deposit that is not final is credited without a finding")
	}
}
