package delist

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	// maxRounds ends a run against somebody who opens the market again and again. An undisturbed run needs six.
	maxRounds   = 30
	rereadAfter = 100 * time.Millisecond
)

// LeaseError says that the steps were not taken, because they would end a lease in checked mode.
type LeaseError struct {
	Holder string
	// Transitions are what the holder can submit instead, in this order.
	Transitions []command.Transition
}

func (e *LeaseError) Error() string {
	return e.Holder + " holds the lease in checked mode, which any transition of another session ends"
}

// Run takes the steps of Plan, and reports them. After the steps of each action it reads the state and plans again,
// because traders and other operators continue meanwhile. Each such round has the cluster's timeout. Run returns the
// facts in which nothing was left to do.
func Run(ctx context.Context, cluster *remote.Cluster, g Goal, report func([]Step)) (f Facts, err error) {
	for range maxRounds {
		var steps []Step
		err = cluster.WithClient(ctx, func(ctx context.Context, c *client.Client) (failed error) {
			if f, failed = gather(ctx, c, g); failed != nil {
				return failed
			}
			if steps, failed = Plan(g, f); failed != nil || len(steps) == 0 {
				return failed
			}
			if failed = checkLease(ctx, c, g, steps); failed != nil {
				return failed
			}
			if next := slices.IndexFunc(steps, func(s Step) bool { return s.Action != steps[0].Action }); next > 0 {
				steps = steps[:next]
			}
			return take(ctx, c, steps)
		})
		switch {
		case errors.Is(err, errChanged):
			poll.Pause(ctx, rereadAfter)
		case err != nil || len(steps) == 0:
			return f, err
		default:
			report(steps)
		}
	}
	return f, errChanged
}

func transitions(steps []Step) (all []command.Transition) {
	for _, s := range steps {
		if s.Action != Name {
			all = append(all, s.Transition)
		}
	}
	return all
}

// checkLease refuses steps that would end a lease. In attested mode any session may cancel and administer.
func checkLease(ctx context.Context, c *client.Client, g Goal, steps []Step) error {
	if g.EndLease || steps[0].Action == Name {
		return nil
	}
	holder, err := remote.CheckedHolder(ctx, c)
	if holder != "" {
		if steps[0].Action != Halt { // an order may still come, and a halt would lock its funds
			steps = slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return s.Action == Halt })
		}
		return &LeaseError{Holder: holder, Transitions: transitions(steps)}
	}
	return err
}

// take takes steps of one action.
func take(ctx context.Context, c *client.Client, steps []Step) error {
	if steps[0].Action != Name {
		return submit(ctx, c, transitions(steps))
	}
	for _, s := range steps {
		key := server.SymbolKey(cursor.Listing{Market: true, ID: s.Transition.Market})
		req := &pb.ChangeSettingRequest{Name: key, Value: s.Symbol}
		_, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, req)
		if err != nil {
			return fmt.Errorf("give market %d the symbol %s: %w", s.Transition.Market, s.Symbol, err)
		}
	}
	return nil
}

func submit(ctx context.Context, c *client.Client, all []command.Transition) error {
	if err := remote.CheckIntake(ctx, c, all...); err != nil {
		return err
	}
	session, err := c.OpenSession(ctx, wire.CommandLine)
	if err != nil {
		return err
	}
	defer func() { _ = session.Close(ctx) }() // if this fails, the session expires
	var rejection error
	stream := session.Stream(ctx, client.StreamConfig{}, func(r client.Result) {
		for _, receipt := range r.Receipts {
			if rejection == nil {
				rejection = rejected(state.Code(receipt.GetCode()))
			}
		}
	})
	for group := range slices.Chunk(all, wire.MaxGroup) {
		if stream.Send(ctx, group) != nil {
			break // Close has the reason
		}
	}
	if err = stream.Close(ctx); err == nil {
		err = rejection
	}
	if err != nil {
		return fmt.Errorf("submit %s: %w", all[0].Kind, err)
	}
	return nil
}

// rejected returns nil for a code after which the next plan knows what to do.
func rejected(code state.Code) error {
	switch code {
	case state.Accepted, state.NothingToCancel, state.MarketHalted, state.MarketExists:
		return nil
	case state.InvalidMarket:
		return fmt.Errorf("%s: one lot at the price of one tick must cost whole base units of the quote asset", code)
	default:
		return fmt.Errorf("the cluster rejected it: %s", code)
	}
}
