package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A request is decoded only after its size and its lists are known to be within limits.
// This holds for every method, because all services are registered here.

// registrar registers services on a gRPC server, with decode in front of each unary method. For streams, guardedStream calls
// decode.
type registrar struct {
	*grpc.Server
	to *Server
}

// RegisterService implements grpc.ServiceRegistrar.
func (r registrar) RegisterService(d *grpc.ServiceDesc, impl any) {
	checked := *d
	checked.Methods = slices.Clone(d.Methods)
	for i := range checked.Methods {
		m := &checked.Methods[i]
		handle, name := m.Handler, "/"+d.ServiceName+"/"+m.MethodName
		m.Handler = func(srv any, ctx context.Context, receive func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
			resp, err := handle(srv, ctx, func(req any) error { return r.to.decode(ctx, name, req, receive) }, interceptor)
			return resp, statusError(err)
		}
	}
	r.Server.RegisterService(&checked, impl)
}

// A request longer than receiveWindow is a large proof or a mistake. gRPC has received it before the server can refuse it, so
// the server delays the answer: such requests get bulkShare of one CPU.
const (
	bulkShare    = 1. / 32
	bulkByteCost = time.Nanosecond
)

// decode receives a request in its encoded form, and decodes it if it is within limits. The handler of a *wire.Raw decodes it
// by itself.
func (s *Server) decode(ctx context.Context, method string, req any, receive func(any) error) error {
	raw, stays := req.(*wire.Raw)
	if !stays {
		raw = new(wire.Raw)
	}
	if err := receive(raw); err != nil {
		return err
	}
	size := len(*raw)
	if size > receiveWindow {
		meter.CallOf(ctx).AddKept(size) // the copy in raw
		defer meter.CallOf(ctx).AddKept(-size)
		if err := s.longRequests.Turn(ctx, turnKey(ctx), time.Duration(size)*bulkByteCost); err != nil {
			return err
		}
	}
	if stays {
		return nil
	}
	if !s.rules[method].large && size > SmallRequest {
		return &wire.FieldError{Field: "(request)", Problem: fmt.Sprintf("has %d bytes; this method takes %d", size, SmallRequest)}
	}
	return wire.Unmarshal(*raw, req.(proto.Message))
}
