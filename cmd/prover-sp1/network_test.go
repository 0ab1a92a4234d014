package prover_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path"
	"slices"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// Values of SP1's protocol.
const (
	requested, assigned, fulfilled, unfulfillable = 1, 2, 3, 4 // the status of a request
	reservedCapacity, auction                     = 2, 3       // its strategy
)

// network stands in for SP1's prover network. A proof costs a base fee of 2 PROVE, and 1 wei for a unit of gas.
type network struct {
	env     string // for the prover
	storage string // URL of inputs and proofs

	mu       sync.Mutex // guards the fields below
	calls    []string
	requests []request // a request's id is its index, in each of 32 bytes
	listed   bool      // whether the account's requests can be found
	denials  int       // further status calls that fail
	fates    []uint64  // the statuses of the next requests; those after them are fulfilled
	broke    bool      // whether the account cannot pay
}

type request struct {
	strategy, cycles, status uint64
	bidder                   string // the first one on its whitelist
}

const reliableProver = "a prover's 20 bytes."

// startNetwork starts a network that answers each request with the same artifact.
func startNetwork(t *testing.T, artifact []byte) *network {
	t.Helper()
	storage := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = w.Write(artifact)
	}))
	t.Cleanup(storage.Close)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	n := &network{env: " NETWORK_RPC_URL=http://" + listener.Addr().String(), storage: storage.URL}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		message := &emptypb.Empty{}
		if failed := stream.RecvMsg(message); failed != nil {
			return failed
		}
		answer, failed := n.answer(path.Base(method), message.ProtoReflect().GetUnknown())
		if failed != nil {
			return failed
		}
		message.ProtoReflect().SetUnknown(answer)
		return stream.SendMsg(message)
	}))
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return n
}

func (n *network) answer(method string, in []byte) ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calls = append(n.calls, method)
	id := func(i int) string { return string(bytes.Repeat([]byte{byte(i)}, 32)) }
	switch method {
	case "GetProofRequestParams":
		address := string(make([]byte, 20))
		return encode(fields{2: address, 3: address, 4: address, 5: "1", 6: "2000000000000000000", 7: address}), nil
	case "GetProgram", "GetNonce":
		return nil, nil
	case "GetProversByUptime":
		if onlyReliable := field(in, 1); onlyReliable != nil {
			return encode(fields{1: reliableProver}), nil
		}
		return nil, nil
	case "CancelRequest":
		n.requests[len(n.requests)-1].status = unfulfillable
		return encode(fields{1: id(0)}), nil
	case "CreateArtifact":
		return encode(fields{1: "input", 2: n.storage}), nil
	case "RequestProof":
		if n.broke {
			return nil, status.Error(codes.FailedPrecondition, "insufficient balance")
		}
		body, fate := field(in, 3), uint64(fulfilled)
		if len(n.fates) > 0 {
			fate, n.fates = n.fates[0], n.fates[1:]
		}
		strategy, _ := protowire.ConsumeVarint(field(body, 5))
		cycles, _ := protowire.ConsumeVarint(field(body, 8))
		n.requests = append(n.requests, request{strategy, cycles, fate, string(field(body, 11))})
		return encode(fields{1: id(0), 2: string(encode(fields{1: id(len(n.requests) - 1)}))}), nil
	case "GetFilteredProofRequests":
		list := encode(fields{1: string(encode(fields{1: id(99), 9: uint64(1), 11: uint64(assigned)}))}) // another job's
		for i, r := range n.requests {
			if n.listed {
				list = append(list, encode(fields{1: string(encode(fields{1: id(i), 9: r.cycles, 11: r.status}))})...)
			}
		}
		return list, nil
	case "GetProofRequestStatus":
		i := int(field(in, 1)[0])
		if n.denials--; n.denials >= 0 || i >= len(n.requests) {
			return nil, status.Error(codes.ResourceExhausted, "too many calls")
		}
		return encode(fields{1: n.requests[i].status, 4: uint64(math.MaxInt64), 6: n.storage}), nil
	default:
		return nil, status.Error(codes.Unimplemented, method)
	}
}

// with calls f under the network's lock.
func (n *network) with(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

// fields are those of a protobuf message: a string or a uint64 by number.
type fields map[protowire.Number]any

func encode(f fields) (b []byte) {
	for number, value := range f {
		switch v := value.(type) {
		case string:
			b = protowire.AppendString(protowire.AppendTag(b, number, protowire.BytesType), v)
		case uint64:
			b = protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), v)
		}
	}
	return b
}

// field returns the content of a field, or its varint.
func field(b []byte, want protowire.Number) []byte {
	for len(b) > 0 {
		number, kind, tag := protowire.ConsumeTag(b)
		size := protowire.ConsumeFieldValue(number, kind, b[tag:])
		value := b[tag : tag+size]
		if number == want {
			if kind == protowire.BytesType {
				value, _ = protowire.ConsumeBytes(value)
			}
			return value
		}
		b = b[tag+size:]
	}
	return nil
}

// bincode appends a string as SP1's files have it.
func bincode(b []byte, s string) []byte {
	return append(binary.LittleEndian.AppendUint64(b, uint64(len(s))), s...)
}

// groth16Artifact returns a proof as a variant of one of SP1's enums.
func groth16Artifact(variant uint32, proof []byte) []byte {
	b := binary.LittleEndian.AppendUint32(nil, variant)
	for _, s := range []string{"", "", "", "", "", hex.EncodeToString(proof[4:]), ""} {
		b = bincode(b, s)
	}
	return slices.Concat(b, proof[:4], make([]byte, 28))
}

const account = " NETWORK_PRIVATE_KEY=1111111111111111111111111111111111111111111111111111111111111111"

// The prover tells a proof's highest cost, and orders no proof above --max-cost.
func TestNetworkCostComesFirst(t *testing.T) {
	r, n := newRig(t, 1), startNetwork(t, nil)
	input, _ := r.batch(1)
	line := "groth16 SP1_PROVER=network --requests " + r.dir + n.env
	r.refuses(line, input, "give --max-cost")
	r.refuses(line+" --max-cost 1.5", input, "needs NETWORK_PRIVATE_KEY")
	r.refuses(line+" --max-cost 1.5"+account, input, "may cost 2.0000 PROVE, and --max-cost is 1.5")
	n.with(func() {
		if !slices.Equal(n.calls, []string{"GetProofRequestParams"}) {
			t.Errorf("the network was called for %v", n.calls)
		}
	})
}

// A proof is ordered again only after the network has given its request up.
func TestNetworkIsPaidOnce(t *testing.T) {
	r := newRig(t, 1)
	input, journal := r.batch(1)
	public, err := hex.DecodeString(journal)
	must(t, err)
	proof := []byte("selector and proof")
	n := startNetwork(t, bincode(bincode(groth16Artifact(3, proof), string(public)), "v6.1.0"))
	line, here := "groth16 SP1_PROVER=network --max-cost 3"+n.env+account, " --requests "+t.TempDir()
	gets := func(what, line string, strategies ...uint64) {
		t.Helper()
		got := r.output(line, input)
		n.with(func() {
			same := slices.EqualFunc(n.requests, strategies, func(r request, s uint64) bool { return r.strategy == s })
			if !bytes.Equal(got, proof) || !same {
				t.Fatalf("%s: the proof %q after the requests %+v", what, got, n.requests)
			}
		})
	}
	n.with(func() { n.denials = 6 }) // one more than a run tolerates
	r.refuses(line+here, input, "the next attempt waits for it")
	gets("after a restart", line+here, auction)
	n.with(func() { n.listed = true })
	gets("on another machine", line+" --requests "+t.TempDir(), auction)
	n.with(func() { n.requests[0].status = unfulfillable })
	gets("after the request failed", "groth16 SP1_PROVER=reserved"+n.env+account+here, auction, reservedCapacity)
}

// A request without a prover goes to a second auction. Only a job that provers took and did not finish is a failure.
func TestNetworkFailures(t *testing.T) {
	r := newRig(t, 1)
	input, journal := r.batch(1)
	public, err := hex.DecodeString(journal)
	must(t, err)
	artifact := bincode(bincode(groth16Artifact(3, []byte("selector and proof")), string(public)), "v6.1.0")
	const proved, failed, unavailable = 0, 1, 75
	for _, c := range []struct {
		name, limit string
		broke       bool
		fates       []uint64
		status      int
		bidders     []string
	}{
		{"nobody bids", "3", false, []uint64{requested}, proved, []string{"", reliableProver}},
		{"no reliable prover bids", "3", false, []uint64{unfulfillable, requested}, unavailable, []string{"", reliableProver}},
		{"two provers give up", "3", false, []uint64{unfulfillable, unfulfillable}, failed, []string{"", reliableProver}},
		{"the account is empty", "3", true, nil, unavailable, nil},
		{"the base fee is too high", "1", false, nil, unavailable, nil},
		{"a smaller job would be cheap enough", "2", false, nil, failed, nil},
	} {
		n := startNetwork(t, artifact)
		n.with(func() { n.broke, n.fates = c.broke, c.fates })
		_, _, err = r.run("groth16 SP1_PROVER=network --max-cost "+c.limit+" --requests "+t.TempDir()+n.env+account, input)
		got := proved
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			got = exit.ExitCode()
		} else {
			must(t, err)
		}
		n.with(func() {
			same := slices.EqualFunc(n.requests, c.bidders, func(r request, bidder string) bool { return r.bidder == bidder })
			if got != c.status || !same {
				t.Errorf("%s: exit status %d after the requests %+v", c.name, got, n.requests)
			}
		})
	}
}
