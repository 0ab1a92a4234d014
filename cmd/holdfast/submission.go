package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A command that changes the order book submits one transition, in a session of its own. If the cluster rejects the
// transition, the command ends with status 1 and names the code.

// submission has the name of one transition in messages, and the head that its command waits for.
type submission struct {
	what string // for messages: "the order", "market 3"
	wait string

	size, price units.Amount // of an order, as they were typed
}

func (s *submission) add(c *cobra.Command) {
	c.Flags().StringVar(&s.wait, "until", "applied", "head to wait for: applied, "+batchHeadsText())
}

// run submits t and calls show with the receipt.
func (s *submission) run(ctx context.Context, a *app, t command.Transition, show func(r *pb.Receipt) error) error {
	head, err := waitHead(s.wait)
	if err != nil {
		return err
	}
	return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		r, err := s.submit(ctx, c, t, head)
		if err != nil {
			return err
		}
		return show(r)
	})
}

// print submits t and prints its receipt.
func (s *submission) print(ctx context.Context, a *app, t command.Transition, table func(w io.Writer, r *pb.Receipt)) error {
	return s.run(ctx, a, t, func(r *pb.Receipt) error {
		return a.print(document(r), func(w io.Writer) { table(w, r) })
	})
}

// submit returns the receipt of an accepted transition that has reached the head. It returns an error at once while
// intake is halted, because the client would retry for as long as the halt lasts.
func (s *submission) submit(ctx context.Context, c *client.Client, t command.Transition, head pb.Head) (*pb.Receipt, error) {
	halts, err := intakeHalts(ctx, c)
	if err != nil {
		return nil, err
	}
	if len(halts) > 0 {
		return nil, haltedError(halts)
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
			s.what, r.GetCodeName(), r.GetRemainingOrders())
	case r != nil && !client.Accepted(r) && r.GetOrderId() != 0:
		return nil, fmt.Errorf("the cluster rejected %s: %s; order %d has used the id", s.what, r.GetCodeName(), r.GetOrderId())
	case r.GetCode() == uint32(state.LeaseRequired):
		return nil, fmt.Errorf("the cluster rejected %s: %s; `holdfast cluster core status` shows who may trade",
			s.what, r.GetCodeName())
	case r != nil && !client.Accepted(r):
		reason := r.GetCodeName()
		if advice := s.advise(ctx, c, t, state.Code(r.GetCode())); advice != "" {
			reason += "; " + advice
		}
		return nil, fmt.Errorf("the cluster rejected %s: %s", s.what, reason)
	case r != nil && err != nil:
		return nil, &exitError{exitFailed, fmt.Errorf("%s is accepted, but has not reached %s: %w; "+
			"`holdfast batch finality transition/%d --until %s` waits longer",
			s.what, nameOf(head), err, r.GetAcceptedSequence(), nameOf(head))}
	}
	return r, err
}
