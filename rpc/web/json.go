package web

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"connectrpc.com/vanguard"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// jsonCodec writes every number and list, so that a reader need not know defaults. It refuses a field that does not
// exist, because an order with a misspelled field would be a different order.
type jsonCodec struct{ *vanguard.JSONCodec }

func newJSONCodec(types connectproto.TypeResolver) vanguard.RESTCodec {
	return jsonCodec{&vanguard.JSONCodec{
		MarshalOptions:   protojson.MarshalOptions{Resolver: types, EmitDefaultValues: true},
		UnmarshalOptions: protojson.UnmarshalOptions{Resolver: types},
	}}
}

// UnmarshalRead implements connect.Codec.
func (c jsonCodec) UnmarshalRead(_ context.Context, src io.Reader, m any) error {
	text, err := io.ReadAll(src)
	if err != nil {
		return err
	}
	if err = countValues(text); err != nil {
		return err
	}
	return invalid(c.UnmarshalOptions.Unmarshal(text, m.(proto.Message)))
}

// UnmarshalField implements vanguard.RESTCodec.
func (c jsonCodec) UnmarshalField(
	ctx context.Context, text []byte, m proto.Message, field protoreflect.FieldDescriptor,
) error {
	if err := countValues(text); err != nil {
		return err
	}
	return invalid(c.JSONCodec.UnmarshalField(ctx, text, m, field))
}

// maxCommas bounds the values of a request, because three bytes of a list can take a hundred in memory. A request within
// the limits of its lists and texts has fewer.
const maxCommas = 4 * wire.MaxText

func countValues(text []byte) error {
	if n := bytes.Count(text, []byte(",")); n > maxCommas {
		return invalid(fmt.Errorf("the request has %d commas, so a list or text in it is too long; at most %d", n, maxCommas))
	}
	return nil
}

// invalid marks an error as the caller's fault, not the replica's.
func invalid(err error) error {
	if err == nil {
		return nil
	}
	return connect.NewError(connect.CodeInvalidArgument, err.Error())
}
