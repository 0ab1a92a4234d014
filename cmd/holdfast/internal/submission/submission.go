// Package submission submits a command's one transition, and explains a rejection.
//
//	err := request.Run(ctx, a, transition, func(r *pb.Receipt) error { ... })
package submission

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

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
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A command that changes the order book submits one transition, in a session of its own. If the cluster rejects the
// transition, the command ends with status 1 and names the code.

// Request has the name of one transition in messages, and the head that its command waits for.
type Request struct {
	What string // for messages: "the order", "market 3"
	wait string

	Size, Price units.Amount // of an order, as they were typed
	Amended     *pb.Order    // the order that an amendment with symbols changes
}

// Add adds --until.
func (s *Request) Add(flags *pflag.FlagSet) {
	flags.StringVar(&s.wait, "until", "applied", "head to wait for: applied, "+arg.BatchHeadsText())
}

// Run submits t and calls show with the receipt.
func (s *Request) Run(ctx context.Context, a *app.App, t command.Transition, show func(r *pb.Receipt) error) error {
	head, err := arg.WaitHead(s.wait)
	if err != nil {
		return err
	}
	if err = s.checkBarePrice(ctx, a, &t); err != nil {
		return err
	}
	if err = guardLease(ctx, a, t.Kind); err != nil {
		return err
	}
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		r, err := s.submit(ctx, c, t, head)
		if err != nil {
			return err
		}
		return show(r)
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

// submit returns the receipt of an accepted transition that has reached the head. It returns an error at once while
// intake is halted, because the client would retry for as long as the halt lasts.
func (s *Request) submit(
	ctx context.Context, c *client.Client, t command.Transition, head pb.Head,
) (*pb.Receipt, error) {
	halts, err := remote.IntakeHalts(ctx, c)
	if err != nil {
		return nil, err
	}
	if len(halts) > 0 {
		return nil, remote.HaltedError(halts)
	}
	session, err := c.OpenSession(ctx, wire.CommandLine)
	if err != nil {
		return nil, err
	}
	r, _, err := session.SubmitAndWait(ctx, t, head)
	if r == nil && errors.Is(err, client.ErrUnknownOutcome) {
		at := session.State()
		return nil, fmt.Errorf("%w; `holdfast batch finality submission/%d/%d` shows the outcome", err, at.ID, at.Next)
	}
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = session.Close(closing) // if this fails, the session expires
	switch {
	case r.GetRemainingOrders() > 0 && !client.Accepted(r):
		return nil, fmt.Errorf("the cluster rejected %s: %s; orders left in halted markets: %d",
			s.What, r.GetCodeName(), r.GetRemainingOrders())
	case r != nil && !client.Accepted(r) && r.GetOrderId() != 0:
		return nil, fmt.Errorf("the cluster rejected %s: %s; order %d has used the id",
			s.What, r.GetCodeName(), r.GetOrderId())
	case r.GetCode() == uint32(state.LeaseRequired):
		return nil, fmt.Errorf("the cluster rejected %s: %s; `holdfast cluster core status` shows who may trade",
			s.What, r.GetCodeName())
	case r != nil && !client.Accepted(r):
		reason := r.GetCodeName()
		if advice := s.advise(ctx, c, t, state.Code(r.GetCode())); advice != "" {
			reason += "; " + advice
		}
		return nil, fmt.Errorf("the cluster rejected %s: %s", s.What, reason)
	case r != nil && err != nil:
		return nil, &exitcode.Error{Code: exitcode.Failed, Err: fmt.Errorf("%s is accepted, but has not reached %s: %w; "+
			"`holdfast batch finality transition/%d --until %s` waits longer",
			s.What, output.NameOf(head), err, r.GetAcceptedSequence(), output.NameOf(head))}
	}
	return r, err
}
