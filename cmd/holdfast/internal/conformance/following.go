package conformance

// A rule for a core that follows. Each accepted step ends a batch, so that a later step cannot undo a mistake before it
// is seen. The player waits only for the rule's last attestation, because clients send those that agree at intervals.

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// sealedStep is a step and the newest batch after it.
type sealedStep struct {
	*Step
	batch uint64
}

// follow submits a rule's steps, and waits for the core's attestation.
func (p *player) follow(ctx context.Context, rule *Rule) error {
	if err := p.takeLease(ctx); err != nil {
		return err
	}
	var done []sealedStep
	for i := range rule.Steps {
		s := &rule.Steps[i]
		if !s.playable() || s.Code == invalid || s.Code == state.NotSubmittable.String() {
			continue // outside checked mode, a submitted deposit is invalid too
		}
		err := p.cause(ctx, s)
		if errors.Is(err, client.ErrFenced) { // an attestation that differs ends the lease
			return errors.Join(p.awaitAttestation(ctx, append(done, sealedStep{s, math.MaxUint64})), err)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", s.Line, err)
		}
		if s.Code == accepted {
			batch, err := p.seal(ctx)
			if err != nil {
				return err
			}
			done = append(done, sealedStep{s, batch})
		}
	}
	return p.awaitAttestation(ctx, done)
}

// cause has the cluster execute a step, and checks that it does so as the file says.
func (p *player) cause(ctx context.Context, s *Step) error {
	do := p.submit
	if s.From == FromL1 {
		do = p.queue
	}
	if err := do(ctx, s); err != nil {
		return err
	}
	now, err := p.Client.GetLease(ctx)
	if difference := s.differsFrom(now); err == nil && difference != "" {
		err = fmt.Errorf("%s; has another client written to it?", difference)
	}
	return err
}

func (p *player) submit(ctx context.Context, s *Step) (err error) {
	var last *pb.Receipt
	stream := p.own.Session.Stream(ctx, client.StreamConfig{}, func(r client.Result) {
		last = r.Receipts[len(r.Receipts)-1]
	})
	t := s.Transition
	if t.Kind == command.Amend { // the steps are written for checked mode, where an amend may always add size
		t.Status = command.AddSize
	}
	for group := range slices.Chunk(slices.Repeat([]command.Transition{t}, s.Times), wire.MaxGroup) {
		if err == nil {
			err = stream.Send(ctx, group)
		}
	}
	if err = errors.Join(err, stream.Close(ctx)); err == nil && last.GetCodeName() != s.Code {
		err = fmt.Errorf("the cluster answers %s instead of %s", last.GetCodeName(), s.Code)
	}
	return err
}

// awaitAttestation waits until the core has attested the last of the steps. It returns a *Difference if the core states
// other checksums, or none.
func (p *player) awaitAttestation(ctx context.Context, done []sealedStep) error {
	if len(done) == 0 {
		return nil
	}
	last := done[len(done)-1]
	attested, err := await(ctx, p.Wait, func() (bool, error) {
		now, err := client.Ask(ctx, p.Client, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
			&pb.StatusRequest{})
		for _, h := range now.GetActiveHalts() {
			if h.GetCause() == "core_dispute" {
				i := slices.IndexFunc(done, func(s sealedStep) bool { return s.batch >= h.GetBatch() })
				return false, done[max(i, 0)].difference("%s", h.GetReason())
			}
		}
		return now.GetHeads().GetAttested() >= last.batch, err
	})
	if err == nil && !attested {
		return last.silence("it has not attested batch %d within %v", last.batch, p.Wait)
	}
	return err
}
