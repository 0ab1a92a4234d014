// Package submission submits a command's one transition, and explains a rejection.
//
//	err := request.Run(ctx, a, transition, func(r *pb.Receipt) error { ... })
package submission

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A command that changes the order book submits one transition, in a session of its own. If the cluster rejects the
// transition, the command ends with status 1 and names the code.

// Request has the name of one transition in messages, and the head that its command waits for.
type Request struct {
	What string // for messages: "the order", "market 3"
	wait string

	movesMoney, allowRepeat bool

	Size, Price units.Amount // of an order, as they were typed
	Amended     *pb.Order    // the order that an amendment with symbols changes
}

// Add adds --until.
func (s *Request) Add(flags *pflag.FlagSet) {
	flags.StringVar(&s.wait, "until", "applied", "head to wait for: applied, "+arg.BatchHeadsText())
}

// AddForMoney is Add for a transition that a second run must not repeat by accident. It also adds --allow-repeat.
func (s *Request) AddForMoney(flags *pflag.FlagSet) {
	s.Add(flags)
	s.movesMoney = true
	arg.AddAllowRepeat(flags, &s.allowRepeat)
}

// Run submits t and calls show with the receipt.
func (s *Request) Run(ctx context.Context, a *app.App, t command.Transition, show func(r *pb.Receipt) error) error {
	head, err := arg.WaitHead(s.wait)
	if err != nil {
		return err
	}
	if err = guardLease(ctx, a, t.Kind); err != nil {
		return err
	}
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		return s.submit(ctx, a, c, t, head, show)
	})
}

// Print submits t and prints its receipt.
func (s *Request) Print(
	ctx context.Context, a *app.App, t command.Transition, table func(w io.Writer, r *pb.Receipt),
) error {
	return s.Run(ctx, a, t, func(r *pb.Receipt) error {
		return a.Print(output.Document(r), func(w io.Writer) { table(w, r) })
	})
}

// submit shows the receipt of an accepted transition that has reached the head. It returns an error at once while
// a halt keeps the transition out.
func (s *Request) submit(
	ctx context.Context, a *app.App, c *client.Client, t command.Transition, head pb.Head, show func(*pb.Receipt) error,
) error {
	if err := remote.CheckIntake(ctx, c, t); err != nil {
		return err
	}
	x, err := s.begin(ctx, a, c, t)
	if err != nil {
		return err
	}
	r, _, err := x.SubmitAndWait(ctx, t, head)
	if r == nil && errors.Is(err, client.ErrUnknownOutcome) {
		x.end(ctx, false)
		at := x.State()
		return fmt.Errorf("%w; `holdfast batch finality submission/%d/%d` shows the outcome", err, at.ID, at.Next)
	}
	if r == nil {
		x.end(ctx, !x.continued)
		return err
	}
	if err = s.explain(ctx, c, t, head, r, err); err == nil {
		err = show(r)
	}
	if left := r.GetRemainingOrders(); err == nil && left > 0 {
		err = fmt.Errorf("%d orders are left: run the command again, and reopen a halted market to cancel its orders", left)
	}
	// A script repeats a command that failed, even if only the wait for the head did.
	x.end(ctx, err == nil || !client.Accepted(r) || !x.guarded)
	return err
}

// explain returns the error for a receipt that is a rejection, or whose wait for the head has failed with err.
func (s *Request) explain(
	ctx context.Context, c *client.Client, t command.Transition, head pb.Head, r *pb.Receipt, err error,
) error {
	switch {
	case r.GetRemainingOrders() > 0 && !client.Accepted(r):
		return fmt.Errorf("the cluster rejected %s: %s; orders left in halted markets: %d",
			s.What, r.GetCodeName(), r.GetRemainingOrders())
	case !client.Accepted(r) && r.GetOrderId() != 0:
		return fmt.Errorf("the cluster rejected %s: %s; order %d has used the id",
			s.What, r.GetCodeName(), r.GetOrderId())
	case r.GetCode() == uint32(state.LeaseRequired):
		return fmt.Errorf("the cluster rejected %s: %s; `holdfast cluster core status` shows who may trade",
			s.What, r.GetCodeName())
	case !client.Accepted(r):
		reason := r.GetCodeName()
		if advice := s.advise(ctx, c, t, state.Code(r.GetCode())); advice != "" {
			reason += "; " + advice
		}
		return fmt.Errorf("the cluster rejected %s: %s", s.What, reason)
	case err != nil:
		return &exitcode.Error{Code: exitcode.Failed, Err: fmt.Errorf("%s is accepted, but has not reached %s: %w; "+
			"`holdfast batch finality transition/%d --until %s` waits longer",
			s.What, output.NameOf(head), err, r.GetAcceptedSequence(), output.NameOf(head))}
	}
	return nil
}
