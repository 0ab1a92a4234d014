package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	statuspb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A call is relayed to the replica's gRPC server in memory. The libraries' own bridges to gRPC would skip the server's
// interceptors, or decode a binary request before the server has checked the lengths of its lists.

// requestKey is the context's key of the *http.Request that a call came in.
type requestKey struct{}

// relay serves one method, which takes a single request.
type relay struct {
	backend         http.Handler
	request, answer protoreflect.MessageType
}

// relayedMethods returns the methods of a service, except those that take a stream of requests.
func relayedMethods(backend http.Handler, service string) (methods []connect.Method, _ error) {
	d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
	if err != nil {
		return nil, fmt.Errorf("find the service %s: %w", service, err)
	}
	all := d.(protoreflect.ServiceDescriptor).Methods()
	for i := range all.Len() {
		m, r := all.Get(i), relay{backend: backend}
		if m.IsStreamingClient() {
			continue
		}
		if r.request, err = protoregistry.GlobalTypes.FindMessageByName(m.Input().FullName()); err == nil {
			r.answer, err = protoregistry.GlobalTypes.FindMessageByName(m.Output().FullName())
		}
		if err != nil {
			return nil, fmt.Errorf("find the messages of %s: %w", m.FullName(), err)
		}
		spec := connect.Spec{Schema: m, Procedure: procedure(m)}
		if m.IsStreamingServer() {
			spec.StreamType = connect.StreamTypeServer
		}
		methods = append(methods, connect.Method{Spec: spec, Handler: r.serve})
	}
	return methods, nil
}

// procedure returns the path of a method in gRPC and Connect.
func procedure(m protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name())
}

// serve implements connect.ServerFunc.
func (r relay) serve(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
	info, _ := connect.CallInfoForServerContext(ctx)
	request, err := r.receive(info, stream)
	if err != nil {
		return err
	}
	// The server gets the deadline as a header and not in the context, where it would end the call before the server
	// can answer. That answer may say that the outcome is unknown.
	original := ctx.Value(requestKey{}).(*http.Request)
	calling, cancel := context.WithCancel(original.Context())
	defer cancel()
	call := original.Clone(calling)
	call.Method, call.ProtoMajor, call.URL = http.MethodPost, 2, &url.URL{Path: spec.Procedure}
	call.Header.Set("Content-Type", "application/grpc+proto")
	if deadline, ok := ctx.Deadline(); ok {
		call.Header.Set("Grpc-Timeout", grpcTimeout(time.Until(deadline)))
	}
	call.Body = io.NopCloser(bytes.NewReader(envelope(request)))
	w := &relayWriter{relay: r, info: info, stream: stream, cancel: cancel, header: http.Header{}}
	r.backend.ServeHTTP(w, call)
	if w.failed != nil {
		return w.failed
	}
	if failure := w.status(); failure.Code() != codes.OK {
		return connectError(failure.Err())
	}
	return nil
}

// receive returns the call's request in its binary form.
func (r relay) receive(info *connect.CallInfo, stream connect.ServerStream) (request wire.Raw, err error) {
	if info.Codec == connect.CodecNameProto {
		err = stream.Receive(&request)
		return request, err
	}
	m := r.request.New().Interface()
	if err = stream.Receive(m); err != nil {
		if ofCodec, ok := errors.AsType[*connect.Error](errors.Unwrap(err)); ok {
			return nil, ofCodec // without the library's prefix
		}
		return nil, err
	}
	request, err = proto.Marshal(m)
	return request, invalid(err)
}

// grpcTimeout writes a timeout in gRPC's form, which has at most eight digits. It rounds up.
func grpcTimeout(d time.Duration) string {
	const most = 99_999_999
	if ms := max(d.Milliseconds(), 0) + 1; ms <= most {
		return fmt.Sprintf("%dm", ms)
	}
	return fmt.Sprintf("%dS", min(int64(d.Seconds())+1, most))
}

// relayWriter takes the gRPC server's response, and sends its messages to the caller. It holds the server back while
// the caller does not read.
type relayWriter struct {
	relay  relay
	info   *connect.CallInfo
	stream connect.ServerStream
	cancel context.CancelFunc

	header  http.Header // and the trailers, at the end
	code    int         // of HTTP; 0 until the header is complete
	pending bytes.Buffer
	failed  error // of the first send that failed
}

// Header implements http.ResponseWriter.
func (w *relayWriter) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter. The server calls it to tell the caller that a watch has begun.
func (w *relayWriter) WriteHeader(code int) {
	if w.begin(code); code == http.StatusOK {
		w.check(w.stream.SendHeaders())
	}
}

// begin passes the metadata on. The libraries leave out the headers of the protocol.
func (w *relayWriter) begin(code int) {
	if w.code == 0 {
		w.code = code
		for key, values := range w.header {
			w.info.ResponseHeader().SetValues(key, values)
		}
	}
}

// Write implements io.Writer.
func (w *relayWriter) Write(b []byte) (int, error) {
	w.begin(http.StatusOK)
	return w.pending.Write(b)
}

// Flush implements http.Flusher. The server calls it after each message.
func (w *relayWriter) Flush() {
	for w.code == http.StatusOK {
		_, message, ok := nextEnvelope(&w.pending)
		if !ok {
			return
		}
		if w.failed == nil {
			w.check(w.send(message))
		}
	}
}

func (w *relayWriter) send(message wire.Raw) error {
	if w.info.Codec == connect.CodecNameProto {
		return w.stream.Send(&message)
	}
	m := w.relay.answer.New().Interface()
	if err := proto.Unmarshal(message, m); err != nil {
		return connect.Errorf(connect.CodeInternal, "decode the answer: %v", err)
	}
	return w.stream.Send(m)
}

// check ends the call if a send has failed.
func (w *relayWriter) check(err error) {
	if err != nil {
		w.failed = cmp.Or(w.failed, err)
		w.cancel()
	}
}

// status reads the call's status from the trailers.
func (w *relayWriter) status() *status.Status {
	if w.code > http.StatusOK { // the server could not read a header of the request
		return status.New(codes.InvalidArgument, string(bytes.TrimSpace(w.pending.Bytes())))
	}
	code, err := strconv.ParseUint(w.header.Get("Grpc-Status"), 10, 32)
	if err != nil {
		return status.New(codes.Canceled, "the call has ended without a status")
	}
	whole := &statuspb.Status{}
	if details, err := connect.DecodeBinaryHeader(w.header.Get("Grpc-Status-Details-Bin")); err == nil &&
		len(details) > 0 && proto.Unmarshal(details, whole) == nil {
		return status.FromProto(whole)
	}
	message, _ := url.PathUnescape(w.header.Get("Grpc-Message")) // the server has escaped it
	return status.New(codes.Code(code), message)
}

// envelope returns a message in an envelope without flags.
func envelope(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
}

// nextEnvelope takes the first envelope from pending, if that is whole. message is valid until the next write.
func nextEnvelope(pending *bytes.Buffer) (flags byte, message []byte, ok bool) {
	if pending.Len() < envelopeHead {
		return 0, nil, false
	}
	size := envelopeHead + int(binary.BigEndian.Uint32(pending.Bytes()[1:]))
	if pending.Len() < size {
		return 0, nil, false
	}
	whole := pending.Next(size)
	return whole[0], whole[envelopeHead:], true
}

// rawCodec is the codec of binary messages, which lets a *wire.Raw pass as it is.
type rawCodec struct{ connect.Codec }

func newRawCodec() rawCodec { return rawCodec{connectproto.NewBinaryCodec()} }

// MarshalWrite implements connect.Codec.
func (c rawCodec) MarshalWrite(ctx context.Context, dst io.Writer, m any) error {
	if raw, ok := m.(*wire.Raw); ok {
		_, err := dst.Write(*raw)
		return err
	}
	return c.Codec.MarshalWrite(ctx, dst, m) // the status of gRPC-Web
}

// UnmarshalRead implements connect.Codec.
func (rawCodec) UnmarshalRead(_ context.Context, src io.Reader, m any) (err error) {
	*m.(*wire.Raw), err = io.ReadAll(src)
	return err
}
