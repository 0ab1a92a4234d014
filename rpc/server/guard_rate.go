package server

import (
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Each identity has one rate limit at this replica, for all its connections together. Without TLS there are no
// identities and no rate limits.

// Rate limits each identity.
type Rate struct {
	// Messages per second, calls and messages of streams alike; 0 for no limit. A message of SubmitShared counts once
	// for each of its calls.
	Messages int
	// Bytes per second; 0 for no limit. A single message may always have the
	// largest size that the server accepts.
	Bytes int
}

// rateLimitOf returns a caller's rate limits; nil for a replica, and without TLS.
func (s *Server) rateLimitOf(c caller) *share.Limit {
	if !c.proven || c.node() {
		return nil
	}
	return s.rates.Of(c.who)
}

// sizeOf returns the size of a message in its encoded form, in bytes.
func sizeOf(req any) int {
	switch m := req.(type) {
	case *wire.Raw:
		return len(*m)
	case proto.Message:
		return proto.Size(m)
	default:
		return 0
	}
}
