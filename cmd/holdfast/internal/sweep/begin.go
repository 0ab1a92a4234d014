package sweep

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// begin gives the plan the state in which an earlier run began. Without such a run it takes the present state, and opens
// the collector.
func (s *sweep) begin(ctx context.Context) error {
	if resumed, err := s.resume(ctx); resumed || err != nil {
		return err
	}
	if _, err := os.Stat(s.Out); err == nil {
		return exitcode.Usagef("--out: %s exists", s.Out)
	}
	err := s.takePresent(ctx) // a sweep that is refused leaves the sequencer alone
	if err == nil {
		err = s.takeSession(ctx)
	}
	if err == nil && s.leased { // the sequencer may have traded until now
		err = s.takePresent(ctx)
	}
	if err != nil || s.plan.Collector == 0 {
		return err
	}
	// The checks took time. After a rollback, the collector's id would name a batch that is not before it.
	if err = s.follow(ctx, &pb.FollowRequest{After: s.mark}); err != nil {
		return err
	}
	open := command.Transition{Kind: command.OpenAccount, Account: s.plan.Collector, Address: s.facts.To}
	return s.submit(ctx, []command.Transition{open})
}

// resume continues with the signer's collector, if it has one. Of runs that began at once, the first to open one counts.
func (s *sweep) resume(ctx context.Context) (resumed bool, _ error) {
	own, err := payout.Accounts(ctx, s.client, s.facts.To)
	if err != nil {
		return false, err
	}
	for _, account := range own {
		batch, ok := s.facts.BeganAfter(account)
		if !ok {
			continue
		}
		s.app.Progress("continuing the sweep that began after batch %d", batch)
		if resumed, err = true, s.newPlan(account); err == nil {
			err = s.follow(ctx, &pb.FollowRequest{SnapshotBatch: uint64(batch)})
		}
		if !errors.Is(err, payplan.ErrOtherSweep) {
			break
		}
	}
	if resumed && err == nil && !s.plan.Moved() {
		err = s.checkBooks(ctx)
	}
	return resumed, err
}

// takePresent begins the plan at a batch that has all that is accepted.
func (s *sweep) takePresent(ctx context.Context) error {
	err := s.newPlan(0)
	if err == nil {
		err = s.await(ctx, pb.Head_HEAD_SEALED)
	}
	if err == nil {
		err = s.follow(ctx, &pb.FollowRequest{})
	}
	if err != nil {
		return err
	}
	// The state of batch 0 cannot be asked for again.
	if s.policy.GetProgramVersion() < 2 || s.policy.GetStateFull() || s.plan.Collector == s.facts.CollectorAfter(0) {
		if s.plan.Collector = 0; s.Out != "" {
			return exitcode.Usagef("--out needs program 2, a sealed batch, and room for one more account: " +
				"see deploy/manual/runbooks/contract-migration.md")
		}
	}
	return s.checkBooks(ctx)
}

// checkBooks refuses a sweep that could not end with the book that it was asked for.
func (s *sweep) checkBooks(ctx context.Context) error {
	balances, err := s.balances(ctx)
	if err != nil {
		return err
	}
	withdrawn, err := s.withdrawn(ctx)
	if err != nil {
		return err
	}
	if s.Out != "" {
		_, _, err = s.book(ctx, balances, withdrawn)
		return err
	}
	wrong, is := errors.AsType[*payplan.SupplyError](s.plan.Check(balances, withdrawn))
	if !is {
		return nil
	}
	named := s.app.Shown(ctx).Asset(wrong.Asset)
	found := fmt.Sprintf("the book has %s, but the balances and the signer's withdrawals come to %s",
		named.Describe(wrong.Book), named.Format(wrong.Found))
	for payee := range withdrawn {
		if payee.Address == s.facts.To {
			return exitcode.Inconsistentf("%s. If the signer's withdrawals are those of an earlier sweep, a new export "+
				"would lack their balances: %s. Otherwise sign with an account that never withdrew", found, correctByHand)
		}
	}
	return exitcode.Inconsistentf("nothing was swept: %s; export the book again", found)
}

// correctByHand is the remedy for a sweep without a collector, from which money has left.
const correctByHand = "find the other withdrawals with `holdfast claim list`, take them out of the book's balances and " +
	"supplies, and run this again"
