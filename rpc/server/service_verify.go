package server

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// maxProveRange is the most records in the proof of a range.
const maxProveRange = 10_000

type verifyService struct {
	pb.UnimplementedVerifyServiceServer
	*Server
}

// recordKey returns the raw key of the record that k names.
func recordKey(k *pb.RecordKey) ([]byte, error) {
	switch r := k.GetRecord().(type) {
	case *pb.RecordKey_Raw:
		if len(r.Raw) == 0 || len(r.Raw) > tree.MaxKey {
			return nil, &wire.FieldError{Field: "raw", Problem: fmt.Sprintf("has %d bytes; must have 1 to %d", len(r.Raw), tree.MaxKey)}
		}
		return r.Raw, nil
	case *pb.RecordKey_Asset:
		return state.AppendAssetKey(nil, r.Asset), nil
	case *pb.RecordKey_Market:
		return state.AppendMarketKey(nil, r.Market), nil
	case *pb.RecordKey_Account:
		return state.AppendAccountKey(nil, r.Account), nil
	case *pb.RecordKey_Balance:
		return state.AppendBalanceKey(nil, r.Balance.GetAccount(), r.Balance.GetAsset()), nil
	case *pb.RecordKey_Order:
		if s := r.Order.GetSide(); s != pb.Side_SIDE_BID && s != pb.Side_SIDE_ASK {
			return nil, &wire.FieldError{Field: "order.side", Problem: "must be BID or ASK"}
		}
		return state.AppendOrderKey(nil, state.OrderKey{
			Market: r.Order.GetMarket(), Side: command.Side(r.Order.GetSide() - 1), Price: r.Order.GetPrice(), ID: r.Order.GetOrderId(),
		}), nil
	default:
		return nil, &wire.FieldError{Field: "record", Problem: "must be given"}
	}
}

func (v *verifyService) Prove(ctx context.Context, req *pb.ProveRequest) (*pb.ProveResponse, error) {
	if (len(req.GetKeys()) == 0) == (req.GetRange() == nil) {
		return nil, &wire.FieldError{Field: "keys", Problem: "give either keys or a range"}
	}
	if req.GetFirstOnly() && req.GetRange() == nil {
		return nil, &wire.FieldError{Field: "first_only", Problem: "needs a range"}
	}
	if n := len(req.GetKeys()); n > wire.MaxProofKeys {
		return nil, &wire.FieldError{Field: "keys", Problem: fmt.Sprintf("has %d; at most %d", n, wire.MaxProofKeys)}
	}
	keys := make([][]byte, len(req.GetKeys()))
	for i, k := range req.GetKeys() {
		var err error
		if keys[i], err = recordKey(k); err != nil {
			return nil, fmt.Errorf("keys[%d]: %w", i, err)
		}
	}
	var resp *pb.ProveResponse
	err := v.reader.atHead(req.GetHead(), req.GetBatch(), func(n uint64) (failed error) {
		resp, failed = v.proveAt(ctx, n, keys, req)
		return failed
	})
	return resp, err
}

func (v *verifyService) proveAt(
	ctx context.Context, n uint64, keys [][]byte, req *pb.ProveRequest,
) (_ *pb.ProveResponse, err error) {
	resp := &pb.ProveResponse{}
	if sealed, released := v.cfg.Machine.SealedHeader(n); released == nil { // now, because the proof may have to wait
		resp.Header, resp.HeaderHash = sealed.Header.Append(nil), hashBytes(sealed.Hash)
	}
	err = v.reader.readBatch(ctx, n, true, func(src source) error {
		resp.Position = positionProto(src.position)
		span := req.GetRange()
		if req.GetFirstOnly() {
			if span, err = upToFirst(src.view, span); err != nil {
				return err
			}
		}
		resp.Proof, err = prove(src, keys, span)
		return err
	})
	if err != nil || n == 0 || resp.GetHeaderHash() != nil { // the genesis has no header
		return resp, err
	}
	header, err := v.reader.header(ctx, n)
	if err != nil {
		return nil, err
	}
	resp.Header, resp.HeaderHash = header.Append(nil), hashBytes(header.Hash())
	return resp, nil
}

func prove(src source, keys [][]byte, r *pb.KeyRange) (*pb.Proof, error) {
	if r != nil {
		if err := boundedRange(src.view, r); err != nil {
			return nil, err
		}
		to := r.GetTo()
		if len(to) == 0 {
			to = nil // without end, also if the request spells the empty field out
		}
		p, err := src.view.ProveRange(r.GetFrom(), to)
		return proofProto(pb.ProofKind_PROOF_KIND_RANGE, src.position, p, r.GetFrom(), r.GetTo()), err
	}
	if len(keys) == 1 {
		p, err := src.view.Prove(keys[0])
		return proofProto(pb.ProofKind_PROOF_KIND_SINGLE, src.position, p, keys[0]), err
	}
	p, err := src.view.ProveMulti(keys)
	return proofProto(pb.ProofKind_PROOF_KIND_MULTI, src.position, p, keys...), err
}

// upToFirst ends a range behind its first record, if it has a second one.
func upToFirst(view *tree.View, r *pb.KeyRange) (*pb.KeyRange, error) {
	var end []byte
	err := view.Ascend(nil, r.GetFrom(), func(key, _ []byte) bool {
		if end == nil {
			end = tree.PrefixEnd(key)
			return true
		}
		if to := r.GetTo(); len(to) == 0 || string(key) < string(to) {
			r = &pb.KeyRange{From: r.GetFrom(), To: end}
		}
		return false
	})
	return r, err
}

// boundedRange refuses a range with too many records before the proof is made.
func boundedRange(view *tree.View, r *pb.KeyRange) error {
	from, to := r.GetFrom(), r.GetTo()
	if len(from) > tree.MaxKey || len(to) > tree.MaxKey {
		return &wire.FieldError{Field: "range", Problem: fmt.Sprintf("keys have at most %d bytes", tree.MaxKey)}
	}
	if len(to) > 0 && string(from) >= string(to) {
		return &wire.FieldError{Field: "range", Problem: "from must be below to"}
	}
	count := 0
	err := view.Ascend(nil, from, func(key, _ []byte) bool {
		if len(to) > 0 && string(key) >= string(to) {
			return false
		}
		count++
		return count <= maxProveRange
	})
	if err != nil {
		return err
	}
	if count > maxProveRange {
		return &wire.FieldError{Field: "range", Problem: fmt.Sprintf("holds more than %d records", maxProveRange)}
	}
	return nil
}

func (v *verifyService) VerifyProof(ctx context.Context, req *pb.VerifyProofRequest) (*pb.VerifyProofResponse, error) {
	n := req.GetProof().GetBatch()
	if n == 0 {
		return nil, &wire.FieldError{Field: "proof.batch", Problem: "must not be 0"}
	}
	header, err := v.reader.header(ctx, n)
	if err != nil {
		return nil, err
	}
	root := header.PostRoot
	at := v.cfg.Machine.Position()
	at.Index, at.Batch, at.Root = 0, n, root
	resp := &pb.VerifyProofResponse{Position: positionProto(at)}
	var records []wire.Record
	var fault error
	if err := v.reader.readAside(ctx, func() error {
		records, fault = wire.CheckProof(root, req.GetProof())
		return nil
	}); err != nil {
		return nil, err
	}
	if fault != nil {
		resp.Reason = fault.Error()
		return resp, nil //nolint:nilerr // a proof that does not hold is a result, not an error
	}
	resp.Valid = true
	for _, r := range records {
		resp.Records = append(resp.Records, &pb.ProvenRecord{Key: r.Key, Present: r.Present, Value: r.Value})
	}
	return resp, nil
}

func (v *verifyService) VerifyAnchor(ctx context.Context, req *pb.VerifyAnchorRequest) (*pb.VerifyAnchorResponse, error) {
	if v.cfg.L1 == nil {
		return nil, fail(wire.ReasonUnavailableL1, "this replica is configured without L1 (l1.endpoints)")
	}
	n := req.GetBatch()
	if n == 0 {
		var err error
		if n, err = v.reader.batchOf(pb.Head_HEAD_COMMITTED, 0); err != nil {
			return nil, err
		}
	}
	header, err := v.reader.header(ctx, n)
	if err != nil {
		return nil, err
	}
	root, hash := header.PostRoot, header.Hash()
	a, err := v.cfg.L1.Anchored(ctx, n)
	if err != nil {
		return nil, fail(wire.ReasonUnavailableL1, "L1 could not be asked for batch %d: %v", n, err)
	}
	return &pb.VerifyAnchorResponse{
		Batch: n, Committed: a.Committed, Verified: a.Verified, Finalized: a.Finalized,
		Matches:      a.Committed && a.HeaderHash == hash && a.Root == root,
		L1HeaderHash: hashBytes(a.HeaderHash), L1Root: hashBytes(a.Root),
		LocalHeaderHash: hashBytes(hash), LocalRoot: hashBytes(root),
		L1Block: a.Block, Position: positionProto(v.cfg.Machine.Position()),
	}, nil
}

func (v *verifyService) Consistency(ctx context.Context, _ *pb.ConsistencyRequest) (*pb.ConsistencyResponse, error) {
	v.readiness.awaitReplay(ctx)
	resp := &pb.ConsistencyResponse{
		Consistent: true, ProofPolicy: v.cfg.ProofPolicy, Position: positionProto(v.cfg.Machine.Position()),
	}
	for _, r := range v.cfg.Machine.Cursor().Verdicts() {
		resp.Verdicts = append(resp.Verdicts, &pb.Verdict{
			Layers: r.Pair.String(), Batch: r.Batch, Kind: pb.VerdictKind(r.Finding), Detail: r.Detail,
			Cause: r.Cause.String(), Fatal: r.Cause.Fatal(),
			SinceMs: r.FirstMs, SinceIndex: r.FirstIndex, ChangedMs: r.TimeMs, ChangedIndex: r.Index,
		})
		if r.Finding.Stops() {
			resp.Consistent = false
		}
	}
	if m := v.cfg.Money; m != nil {
		report, solvent := solvencyProto(m.Solvency.Report())
		resp.Solvency, resp.Consistent = report, resp.GetConsistent() && solvent
		resp.ContractChanges = changesProto(m.Unreviewed(v.cfg.Machine.Cursor()))
		resp.ContractChanges.PausedSinceMs = int64(m.Changes.PausedSince()) * 1000
	}
	return resp, nil
}

func (v *verifyService) Layers(ctx context.Context, _ *pb.LayersRequest) (*pb.LayersResponse, error) {
	v.readiness.awaitReplay(ctx)
	c, at := v.cfg.Machine.Cursor(), v.cfg.Machine.Status()
	heads, follow := at.Heads, c.Follow()
	resp := &pb.LayersResponse{
		Heads: headsProto(heads), ProofPolicy: v.cfg.ProofPolicy, Position: positionProto(at.Position),
		L1Latest: blockProto(follow.Latest), L1Safe: blockProto(follow.Safe), L1Finalized: blockProto(follow.Finalized),
		L1Configured: v.cfg.L1 != nil, Cores: coreProto(c),
	}
	lagging := []pb.Head{
		pb.Head_HEAD_EXECUTED, pb.Head_HEAD_PUBLISHED, pb.Head_HEAD_COMMITTED,
		pb.Head_HEAD_PROVEN, pb.Head_HEAD_FINALIZED,
	}
	if c.HasAttestedHead() {
		lagging = append(lagging, pb.Head_HEAD_ATTESTED)
	}
	nowMs := agreedTimeMs(v.cfg.Cluster.Status().Clock)
	for _, h := range lagging {
		at, _ := headBatch(heads, h)
		l := &pb.Lag{Head: h, Batches: heads.Sealed - min(heads.Sealed, at)}
		if rec, ok := c.OldestAbove(at); ok && l.GetBatches() > 0 {
			l.AgeMs = max(0, nowMs-rec.SealedMs)
		}
		resp.Lags = append(resp.Lags, l)
	}
	for _, a := range c.InFlight() {
		resp.Anchors = append(resp.Anchors, anchorProto(&a))
	}
	return resp, nil
}

func blockProto(b cursor.BlockRef) *pb.BlockRef {
	return &pb.BlockRef{Number: b.Number, Hash: hashBytes(b.Hash), TimeMs: b.TimeMs}
}

func anchorProto(a *cursor.Anchor) *pb.Anchor {
	m := &pb.Anchor{
		Kind: a.Kind.String(), FirstBatch: a.First, LastBatch: a.Last, Nonce: a.Nonce,
		TxHash: hashBytes(a.TxHash), Block: a.Block.Number,
	}
	if a.Status == cursor.StatusPending && len(a.Attempts) > 0 {
		m.TxHash = hashBytes(a.Attempts[len(a.Attempts)-1].TxHash)
	}
	return m
}
