package conformance

// For an engine the player is the sidecar too. It gives the steps to the lease, as the sidecar does with the engine's
// orders.

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// engineError is the cause for which an engine's loop has ended.
type engineError struct{ error }

// runEngine starts the loop. The returned context ends with it.
func (p *player) runEngine(parent context.Context) (_ context.Context, stop func()) {
	ctx, end := context.WithCancelCause(parent)
	var tenure atomic.Pointer[client.Tenure]
	cfg := client.CoreConfig{Name: p.Core, Checked: p.Mode == sidecar.Checked, LeaseDuration: min(p.Wait, longestLease)}
	if p.Mode != sidecar.Following {
		cfg.Trade = func(ctx context.Context, t *client.Tenure) error {
			tenure.Store(t)
			<-ctx.Done()
			return nil
		}
	}
	if cfg.Checked {
		p.post = func(_ context.Context, transition []byte) (answer, error) {
			return submit(tenure.Load(), transition), nil
		}
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		end(&engineError{p.Client.RunGroupCore(ctx, p.Engine, cfg)})
	}()
	return ctx, func() { end(nil); <-ended }
}

// submit answers a transition as a core's order entry does. t is the newest tenure, or nil.
func submit(t *client.Tenure, transition []byte) answer {
	m, result := &pb.Transition{}, make(chan client.Result, 1)
	var tr command.Transition
	err := protojson.Unmarshal(transition, m)
	if err == nil {
		tr, err = wire.Transition(m)
	}
	if err == nil && t != nil {
		err = t.Submit([]command.Transition{tr}, func(r client.Result) { result <- r })
	}
	if t == nil || errors.Is(err, client.ErrFenced) {
		return answer{status: http.StatusServiceUnavailable}
	}
	if err != nil {
		return answer{http.StatusBadRequest, []byte(err.Error())}
	}
	switch r := <-result; r.Outcome(0) {
	case client.OutcomeAcknowledged:
		return answer{status: http.StatusOK}
	case client.OutcomeRejected:
		return answer{http.StatusUnprocessableEntity, []byte(r.Receipts[0].GetCodeName())}
	default:
		return answer{http.StatusInternalServerError, []byte(r.Outcome(0))}
	}
}
