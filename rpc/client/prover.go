package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Every call of a worker may be repeated: a worker holds at most one lease, and each proof is recorded once.

// LeaseJob leases a batch to prove. Settlement stops if the provers' endpoints die, so from the first call on the
// client learns the members even without Config.LearnMembers. It then uses them only for calls to the leader.
func (c *Client) LeaseJob(ctx context.Context, req *pb.LeaseJobRequest) (*pb.LeaseJobResponse, error) {
	c.learnMembers()
	resp, err := ask(ctx, c.write, pb.NewProverServiceClient, pb.ProverServiceClient.LeaseJob, req)
	return resp, withAction("lease a job", err)
}

// ExtendLease tells the leader that the worker is alive.
func (c *Client) ExtendLease(ctx context.Context, lease *pb.ProofLease) (*pb.ExtendLeaseResponse, error) {
	resp, err := ask(ctx, c.write, pb.NewProverServiceClient, pb.ProverServiceClient.ExtendLease, &pb.ExtendLeaseRequest{Lease: lease})
	return resp, withAction("extend the lease", err)
}

// ReleaseLease returns a job without a proof.
func (c *Client) ReleaseLease(ctx context.Context, lease *pb.ProofLease) error {
	_, err := ask(ctx, c.write, pb.NewProverServiceClient, pb.ProverServiceClient.ReleaseLease, &pb.ReleaseLeaseRequest{Lease: lease})
	return withAction("release the lease", err)
}

// FailLease returns a job that the prover failed to prove. The leader counts the failure and shows the reason.
func (c *Client) FailLease(ctx context.Context, lease *pb.ProofLease, reason string) error {
	req := &pb.ReleaseLeaseRequest{Lease: lease, Failure: reason}
	_, err := ask(ctx, c.write, pb.NewProverServiceClient, pb.ProverServiceClient.ReleaseLease, req)
	return withAction("release the lease", err)
}

// RevokeLeases ends the leases on the job that contains a batch. It is not repeated, because a second call could end the
// lease of the prover that has taken over.
func (c *Client) RevokeLeases(ctx context.Context, batch uint64) (*pb.RevokeLeasesResponse, error) {
	req := &pb.RevokeLeasesRequest{Batch: batch}
	resp, err := Order(ctx, c, pb.NewProverServiceClient, pb.ProverServiceClient.RevokeLeases, req)
	return resp, withAction("revoke the leases", err)
}

// SubmitProof submits the proof of the leased batch.
func (c *Client) SubmitProof(ctx context.Context, lease *pb.ProofLease, proof []byte) (*pb.SubmitProofResponse, error) {
	resp, err := ask(ctx, c.write, pb.NewProverServiceClient, pb.ProverServiceClient.SubmitProof, &pb.SubmitProofRequest{Lease: lease, Proof: proof})
	return resp, withAction("submit the proof", err)
}

// ProofQueue returns the leader's queue.
func (c *Client) ProofQueue(ctx context.Context) (*pb.ProofQueueResponse, error) {
	resp, err := ask(ctx, c.write, pb.NewProverServiceClient, pb.ProverServiceClient.ProofQueue, &pb.ProofQueueRequest{})
	return resp, withAction("ask for the prover queue", err)
}

// ErrInputDamaged says that an input does not match the length or the hash that the replica gave, or is too long.
var ErrInputDamaged = errors.New("the input is damaged")

// FetchInput reads the guest's input of a batch, at most limit bytes, from the first replica that has it. Without
// a header hash it reads the batch that the replica has under this number.
func (c *Client) FetchInput(ctx context.Context, batch uint64, headerHash []byte, limit int) ([]byte, error) {
	addrs := slices.Concat([]string{c.target(true)}, c.cfg.Endpoints, c.Members())
	var errs []error
	for i, addr := range addrs {
		if i > 0 && addr == addrs[0] {
			continue
		}
		input, err := c.fetchInput(ctx, addr, &pb.FetchInputRequest{Batch: batch, HeaderHash: headerHash}, limit)
		if err == nil {
			return input, nil
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		errs = append(errs, fmt.Errorf("%s: %w", addr, err))
	}
	return nil, fmt.Errorf("no replica gives the input of batch %d: %w", batch, errors.Join(errs...))
}

func (c *Client) fetchInput(ctx context.Context, addr string, req *pb.FetchInputRequest, limit int) ([]byte, error) {
	conn, err := c.conn(addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := pb.NewProverServiceClient(conn).FetchInput(ctx, req)
	if err != nil {
		return nil, err
	}
	first, err := stream.Recv()
	if err != nil {
		return nil, err
	}
	if first.GetSize() > uint64(limit) {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrInputDamaged, first.GetSize(), limit)
	}
	input := append(make([]byte, 0, first.GetSize()), first.GetChunk()...)
	for uint64(len(input)) <= first.GetSize() {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		input = append(input, m.GetChunk()...)
	}
	if digest := sha256.Sum256(input); uint64(len(input)) != first.GetSize() || !bytes.Equal(digest[:], first.GetSha256()) {
		return nil, fmt.Errorf("%w: %d of %d bytes", ErrInputDamaged, len(input), first.GetSize())
	}
	return input, nil
}

// LeaseEnded says how a lease ended: "stale", "expired", "gone", "released", "refused", "revoked" or "unknown", or
// for a proof that was refused, "invalid" or "malformed". For every other error it is "".
func LeaseEnded(err error) string {
	d := wire.ErrorDetails(err)
	switch d.Reason {
	case wire.ReasonLeaseLost:
		return d.Metadata[wire.MetaEnd]
	case wire.ReasonProofRefused:
		return d.Metadata[wire.MetaProof]
	default:
		return ""
	}
}

// withAction adds to err the action that was attempted. The gRPC status stays readable.
func withAction(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}
