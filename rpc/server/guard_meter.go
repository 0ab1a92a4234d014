package server

import (
	"context"

	"google.golang.org/grpc/tap"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
)

// Limits of connections, calls and memory. A caller is an identity, or without TLS a host.
const (
	// MaxConnections is how many connections may be open at a time. Further ones are closed at once.
	MaxConnections = meter.MaxConnections
	// CallerConnections is how many of them one caller may have.
	CallerConnections = meter.CallerConnections
	// MaxCalls is how many calls may be open at a time.
	MaxCalls = meter.MaxCalls
	// CallerCalls is how many of them one caller may have.
	CallerCalls = meter.CallerCalls
	// MaxHeldBytes bounds the unanswered requests and unread answers of all callers.
	MaxHeldBytes = meter.MaxHeldBytes
	// CallerHeldBytes bounds those of one caller.
	CallerHeldBytes = meter.CallerHeldBytes
	// RequestPatience is the timeout for the rest of a request.
	RequestPatience = meter.RequestTimeout
	// AnswerPatience is the timeout for an answer of which the caller reads nothing.
	AnswerPatience = meter.AnswerTimeout
)

// beginCall is gRPC's tap handle. It runs before the interceptors, so it turns a refusal into a status itself.
func beginCall(ctx context.Context, _ *tap.Info) (context.Context, error) {
	ctx, err := meter.BeginCall(ctx)
	return ctx, statusError(err)
}
