package server

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func (s *stateService) GetBatch(ctx context.Context, req *pb.GetBatchRequest) (*pb.GetBatchResponse, error) {
	resp := &pb.GetBatchResponse{}
	newest, err := s.reader.newest(ctx, req.GetRead(), req.GetNumber(), &resp.Position)
	if err != nil {
		return nil, err
	}
	header, err := s.reader.header(ctx, newest)
	if err != nil {
		return nil, err
	}
	resp.Batch = s.batch(&header)
	return resp, s.completeBatches(ctx, resp.GetBatch())
}

// completeBatches adds the L1 transactions that the cursor has forgotten to batches, the newest first. A batch that the
// replica still keeps is worth an answer without them, as while L1 and the archive are down.
func (s *stateService) completeBatches(ctx context.Context, batches ...*pb.Batch) error {
	i := slices.IndexFunc(batches, func(b *pb.Batch) bool {
		return b.GetHead() == pb.Head_HEAD_FINALIZED && (len(b.GetCommitTx()) == 0 || len(b.GetVerifyTx()) == 0)
	})
	if i < 0 {
		return nil
	}
	if _, released := s.cfg.Machine.SealedHeader(batches[0].GetNumber()); released != nil {
		return s.reader.addAnchorings(ctx, batches[i:])
	}
	ctx, cancel := context.WithTimeout(ctx, beforeDeadline(ctx, detailTimeout))
	defer cancel()
	_ = s.reader.addAnchorings(ctx, batches[i:])
	return nil
}

// batch describes a batch by its header and the cursor's record.
func (s *stateService) batch(h *batch.Header) *pb.Batch {
	n, b := h.Number, wire.BatchProto(h, h.Hash())
	c := s.cfg.Machine.Cursor()
	valid := c.ValidHeads()
	b.Head = furthestHead(valid, n)
	if rec, ok := c.Batch(n); ok {
		if valid.Committed < min(n, c.Heads().Committed) { // L1 no longer holds what these transactions brought
			rec.Commit, rec.Verify = nil, nil
		}
		for _, r := range rec.Refs {
			b.Da = append(b.Da, &pb.DaReference{
				Provider: uint32(r.Provider), Codec: uint32(r.Codec), Commitment: hashBytes(r.Commitment), Length: uint64(r.Bytes), Extra: r.Extra,
			})
		}
		if rec.Commit != nil {
			b.CommitTx, b.CommitBlock = hashBytes(rec.Commit.TxHash), rec.Commit.Block.Number
			if hash := rec.Commit.Block.Hash; hash != ([32]byte{}) { // a watcher does not know it
				b.CommitBlockHash = hashBytes(hash)
			}
		}
		if rec.Verify != nil {
			b.VerifyTx, b.VerifyBlock = hashBytes(rec.Verify.TxHash), rec.Verify.Block.Number
			b.VerifyBlockHash = hashBytes(rec.Verify.Block.Hash)
		}
		if r, p := c.ProofOf(n); p != nil {
			b.Proof = &pb.BatchProof{
				System: p.System.String(), Program: hashBytes(p.Program), Prover: p.Prover, Proof: p.Proof, RecordedTimeMs: p.TimeMs,
				FirstBatch: r.First, LastBatch: r.Last,
			}
		}
		for _, r := range rec.Reports {
			b.ReportedBy = append(b.ReportedBy, r.Node)
		}
	}
	return b
}

func (s *stateService) ListBatches(ctx context.Context, req *pb.ListBatchesRequest) (*pb.ListBatchesResponse, error) {
	count, err := pageSize("limit", req.GetLimit())
	if err != nil {
		return nil, err
	}
	resp := &pb.ListBatchesResponse{}
	newest, err := s.reader.newest(ctx, req.GetRead(), req.GetNewest(), &resp.Position)
	if reasonOf(err) == wire.ReasonNotSealed {
		return resp, nil
	}
	if err != nil {
		return nil, err
	}
	past := req.GetNewest() != 0 // consoles poll the newest page, which must cost L1 no request
	for n := newest; n > 0 && len(resp.GetBatches()) < count; n-- {
		if _, released := s.cfg.Machine.SealedHeader(n); released != nil && !past {
			break
		}
		header, err := s.reader.header(ctx, n)
		if errors.Is(err, fsm.ErrVersionReleased) || err != nil && n < newest { // the next page has the error
			break
		}
		if err != nil {
			return nil, err
		}
		resp.Batches = append(resp.Batches, s.batch(&header))
	}
	if !past {
		return resp, nil
	}
	return resp, s.completeBatches(ctx, resp.GetBatches()...)
}

func (s *stateService) GetRoot(ctx context.Context, req *pb.GetRootRequest) (*pb.GetRootResponse, error) {
	resp := &pb.GetRootResponse{}
	n, err := s.reader.newest(ctx, req.GetRead(), req.GetNumber(), &resp.Position)
	if err != nil {
		return nil, err
	}
	header, err := s.reader.header(ctx, n)
	if err != nil {
		return nil, err
	}
	resp.Number, resp.Root = n, hashBytes(header.PostRoot)
	return resp, nil
}
