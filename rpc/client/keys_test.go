package client_test

import (
	"context"
	"encoding/hex"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func TestAKeyIsResentForTwoMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := client.New(client.Config{Endpoints: []string{"127.0.0.1:1"}}) // never dialed
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		began := time.Now()
		var last time.Duration
		outage := func(
			pb.SequencerServiceClient, context.Context, *pb.SubmitOnceRequest, ...grpc.CallOption,
		) (*pb.SubmitOnceResponse, error) {
			if last = time.Since(began); last < 6*time.Minute {
				return nil, status.Error(codes.Unavailable, "the connection broke")
			}
			return &pb.SubmitOnceResponse{}, nil
		}
		_, err = client.Ask(t.Context(), c, pb.NewSequencerServiceClient, outage, &pb.SubmitOnceRequest{Key: "k"})
		if !errors.Is(err, client.ErrUnknownOutcome) || last < time.Minute || last > 2*time.Minute {
			t.Errorf("last sent after %v: %v", last, err)
		}
	})
}

// forgetful answers once that a submission is pending, and then only knows its numbers.
type forgetful struct {
	pb.UnimplementedFinalityServiceServer
	pending chan *pb.Finality
	lineage string // after the first answer
}

func (f forgetful) Finality(_ context.Context, req *pb.FinalityRequest) (*pb.FinalityResponse, error) {
	resp := &pb.FinalityResponse{
		Finality: &pb.Finality{Outcome: pb.FinalityOutcome_FINALITY_OUTCOME_UNKNOWN},
		Position: &pb.Position{Lineage: []byte(f.lineage)},
	}
	if len(f.pending) > 0 {
		resp.Finality, resp.Position.Lineage = <-f.pending, []byte("first")
	} else if req.GetAcceptedSequence() == 7 || req.GetBatch() == 3 {
		resp.Finality.Outcome = pb.FinalityOutcome_FINALITY_OUTCOME_REACHED
	}
	return resp, nil
}

func TestAWaitOutlastsTheRecordOfItsSubmission(t *testing.T) {
	for lineage, want := range map[string]error{"first": nil, "recovered": client.ErrUnknownTransition} {
		for _, pending := range []*pb.Finality{{AcceptedSequence: 7}, {Batch: 3}} {
			pending.Outcome = pb.FinalityOutcome_FINALITY_OUTCOME_PENDING
			fake := forgetful{pending: make(chan *pb.Finality, 1), lineage: lineage}
			fake.pending <- pending
			c, _ := clientOfFake(t, client.Config{}, &pb.FinalityService_ServiceDesc, fake)
			of := client.OfReceipt(&pb.Receipt{Session: 1, Sequence: 2, Index: 9})
			if _, err := c.WaitFor(t.Context(), of, pb.Head_HEAD_FINALIZED); !errors.Is(err, want) {
				t.Errorf("%v, then lineage %s: %v, want %v", pending, lineage, err, want)
			}
		}
	}
}

// Without a key each try that arrives would be executed.
func TestATransitionWithoutAKeyGetsOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := client.New(client.Config{Endpoints: []string{"127.0.0.1:1"}}) // never dialed
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		failures, tries := []string{"connection error: refused", "the connection broke"}, 0
		keys := map[string]bool{}
		flaky := func(
			_ pb.SequencerServiceClient, _ context.Context, req *pb.SubmitOnceRequest, _ ...grpc.CallOption,
		) (*pb.SubmitOnceResponse, error) {
			keys[req.GetKey()] = true
			if tries++; tries <= len(failures) {
				return nil, status.Error(codes.Unavailable, failures[tries-1])
			}
			return &pb.SubmitOnceResponse{}, nil
		}
		_, err = client.Ask(t.Context(), c, pb.NewSequencerServiceClient, flaky, &pb.SubmitOnceRequest{})
		if err != nil || tries != len(failures)+1 || len(keys) != 1 || keys[""] {
			t.Errorf("%d tries with the keys %v: %v", tries, keys, err)
		}
	})
}

// The first transition is executed, and its answer is lost with the cluster.
func TestAKeyIsNotResentToARecoveredCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := client.New(client.Config{Endpoints: []string{"127.0.0.1:1"}}) // never dialed
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		lineage, executed := [16]byte{1}, ""
		replica := func(
			_ pb.SequencerServiceClient, _ context.Context, req *pb.SubmitOnceRequest, _ ...grpc.CallOption,
		) (*pb.SubmitOnceResponse, error) {
			if named := req.GetLineage(); len(named) > 0 && [16]byte(named) != lineage {
				refusal, _ := status.New(codes.FailedPrecondition, "").WithDetails(&errdetails.ErrorInfo{
					Domain: wire.Domain, Reason: string(wire.ReasonLineageChanged),
					Metadata: map[string]string{wire.MetaLineage: hex.EncodeToString(lineage[:])},
				})
				return nil, refusal.Err()
			}
			if executed += req.GetKey(); executed == "a" {
				lineage[0]++
				return nil, status.Error(codes.Unavailable, "the connection broke")
			}
			return &pb.SubmitOnceResponse{}, nil
		}
		_, lost := client.Ask(t.Context(), c, pb.NewSequencerServiceClient, replica, &pb.SubmitOnceRequest{Key: "a"})
		_, err = client.Ask(t.Context(), c, pb.NewSequencerServiceClient, replica, &pb.SubmitOnceRequest{Key: "b"})
		if !errors.Is(lost, client.ErrUnknownOutcome) || err != nil || executed != "ab" {
			t.Errorf("executed %q: %v, then %v", executed, lost, err)
		}
		_, err = client.Ask(t.Context(), c, pb.NewSequencerServiceClient, replica, &pb.SubmitOnceRequest{Key: "a"})
		if !errors.Is(err, client.ErrUnknownOutcome) || executed != "ab" {
			t.Errorf("the caller's own retry: executed %q: %v", executed, err)
		}
	})
}

// A client's first try names no lineage that a cluster has, so it cannot have run.
func TestAFirstCallOutlastsAFailover(t *testing.T) {
	c := newClient(t, client.Config{Endpoints: []string{"127.0.0.1:1"}}) // never dialed
	own, tries := [16]byte{1}, 0
	replica := func(
		_ pb.SequencerServiceClient, _ context.Context, req *pb.SubmitOnceRequest, _ ...grpc.CallOption,
	) (*pb.SubmitOnceResponse, error) {
		if tries++; tries == 1 {
			return nil, status.Error(codes.Unavailable, "the connection broke")
		}
		if [16]byte(req.GetLineage()) == own {
			return &pb.SubmitOnceResponse{}, nil
		}
		refusal, _ := status.New(codes.FailedPrecondition, "").WithDetails(&errdetails.ErrorInfo{
			Domain: wire.Domain, Reason: string(wire.ReasonLineageChanged),
			Metadata: map[string]string{wire.MetaLineage: hex.EncodeToString(own[:])},
		})
		return nil, refusal.Err()
	}
	_, err := client.Ask(t.Context(), c, pb.NewSequencerServiceClient, replica, &pb.SubmitOnceRequest{Key: "k"})
	if err != nil || tries != 3 {
		t.Errorf("%v, after %d tries", err, tries)
	}
}
