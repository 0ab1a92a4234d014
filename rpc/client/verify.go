package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor/record"
)

// The root comes from L1, and the key from the caller. Only the proof comes from a replica. Nothing else that a
// replica says takes part in the decision.

// AnchorReader is the client's own view of L1; *anchor.Reader is one.
type AnchorReader interface {
	Batch(ctx context.Context, n uint64, level record.Level) (record.Batch, error)
}

var (
	// ErrNoL1 says that the client has no L1 endpoint of its own.
	ErrNoL1 = errors.New("no L1 endpoint was given: nothing can be verified")
	// ErrProofFailed says that a replica's proof does not hold. The replica lies or is broken.
	ErrProofFailed = errors.New("proof does not hold")
)

// Verified is the result of a verification.
type Verified struct {
	// Records are the records that the proof shows.
	Records []wire.Record
	// Anchor is L1's record of the batch.
	Anchor record.Batch
	// Range has no other records than these; nil for a proof of single keys.
	Range *pb.KeyRange
}

// Record returns the verified record of key, or present false if the proof shows that it is absent.
func (v *Verified) Record(key []byte) (value []byte, present bool, err error) {
	for _, r := range v.Records {
		if bytes.Equal(r.Key, key) {
			return r.Value, r.Present, nil
		}
	}
	return nil, false, fmt.Errorf("%w: it is not about the key %x", ErrProofFailed, key)
}

// VerifyProof checks a proof from any source. The root is the one that L1 has, at the level, for the batch that the
// proof names.
func (c *Client) VerifyProof(ctx context.Context, p *pb.Proof, level record.Level) (*Verified, error) {
	if c.cfg.L1 == nil {
		return nil, ErrNoL1
	}
	if p.GetBatch() == 0 {
		return nil, fmt.Errorf("%w: it names no batch", ErrProofFailed)
	}
	a, err := c.cfg.L1.Batch(ctx, p.GetBatch(), level)
	if err != nil {
		return nil, fmt.Errorf("read batch %d from L1: %w", p.GetBatch(), err)
	}
	records, err := wire.CheckProof(a.PostRoot, p)
	if err != nil {
		return nil, fmt.Errorf("%w under the root %x that L1 holds for batch %d: %w", ErrProofFailed, a.PostRoot, p.GetBatch(), err)
	}
	return &Verified{Records: records, Anchor: a, Range: wire.ProofRange(p)}, nil
}

// At names a batch: the newest one at a head, or batch number Batch if that is not 0. The replica says how far a head
// is, so one that lies can name an older batch. Verified.Anchor says which batch it was. A batch that is named by its
// number is always the one that is proved.
type At struct {
	Head  pb.Head
	Batch uint64
}

// Prove asks a replica for a proof and verifies it against L1. The keys are raw; package fsm/state has the functions
// that make them.
func (c *Client) Prove(ctx context.Context, at At, level record.Level, keys ...[]byte) (*Verified, error) {
	req := &pb.ProveRequest{Head: at.Head, Batch: at.Batch}
	for _, k := range keys {
		req.Keys = append(req.Keys, &pb.RecordKey{Record: &pb.RecordKey_Raw{Raw: k}})
	}
	p, err := c.askProof(ctx, req)
	if err != nil {
		return nil, err
	}
	v, err := c.VerifyProof(ctx, p, level)
	if err != nil {
		return nil, err
	}
	for _, k := range keys {
		if _, _, err := v.Record(k); err != nil {
			return nil, err
		}
	}
	return v, nil
}

func (c *Client) askProof(ctx context.Context, req *pb.ProveRequest) (*pb.Proof, error) {
	resp, err := Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Prove, req)
	if err != nil {
		return nil, fmt.Errorf("ask for proof: %w", err)
	}
	if p := resp.GetProof(); req.GetBatch() != 0 && p.GetBatch() != req.GetBatch() {
		return nil, fmt.Errorf("%w: it is of batch %d, batch %d was asked for", ErrProofFailed, p.GetBatch(), req.GetBatch())
	}
	return resp.GetProof(), nil
}

// ProveRange is Prove for all records with keys in [from, to). The proof shows that there are no others.
func (c *Client) ProveRange(ctx context.Context, at At, level record.Level, from, to []byte) (*Verified, error) {
	p, err := c.askProof(ctx, &pb.ProveRequest{Head: at.Head, Batch: at.Batch, Range: &pb.KeyRange{From: from, To: to}})
	if err != nil {
		return nil, err
	}
	if r := wire.ProofRange(p); r == nil || !bytes.Equal(r.GetFrom(), from) || !bytes.Equal(r.GetTo(), to) {
		return nil, fmt.Errorf("%w: it is not about the range that was asked for", ErrProofFailed)
	}
	return c.VerifyProof(ctx, p, level)
}

// ProveFirst is ProveRange for the first record of the range: Records begins with it, or is empty if the range has none.
// The first record under state.AppendBookPrefix is the best order of that side.
func (c *Client) ProveFirst(ctx context.Context, at At, level record.Level, from, to []byte) (*Verified, error) {
	p, err := c.askProof(ctx, &pb.ProveRequest{Head: at.Head, Batch: at.Batch, Range: &pb.KeyRange{From: from, To: to}, FirstOnly: true})
	if err != nil {
		return nil, err
	}
	v, err := c.VerifyProof(ctx, p, level)
	if err != nil {
		return nil, err
	}
	end := v.Range.GetTo()
	shortened := len(v.Records) > 0 && len(end) > 0 && (len(to) == 0 || bytes.Compare(end, to) < 0)
	if v.Range == nil || !bytes.Equal(v.Range.GetFrom(), from) || !shortened && !bytes.Equal(end, to) {
		return nil, fmt.Errorf("%w: it does not show the first record of the range that was asked for", ErrProofFailed)
	}
	return v, nil
}

// Balance returns an account's verified balance of an asset. It is zero if L1's root shows that there is none.
func (c *Client) Balance(ctx context.Context, account uint64, asset uint32, at At, level record.Level) (state.Balance, *Verified, error) {
	key := state.AppendBalanceKey(nil, account, asset)
	v, err := c.Prove(ctx, at, level, key)
	if err != nil {
		return state.Balance{}, nil, err
	}
	value, present, err := v.Record(key)
	if err != nil || !present {
		return state.Balance{}, v, err
	}
	b, err := state.DecodeBalance(value)
	return b, v, err
}

// Balances returns all verified balances of an account.
func (c *Client) Balances(ctx context.Context, account uint64, at At, level record.Level) (map[uint32]state.Balance, *Verified, error) {
	prefix := state.AppendBalancePrefix(nil, account)
	v, err := c.ProveRange(ctx, at, level, prefix, tree.PrefixEnd(prefix))
	if err != nil {
		return nil, nil, err
	}
	out := make(map[uint32]state.Balance, len(v.Records))
	for _, r := range v.Records {
		_, asset, err := state.DecodeBalanceKey(r.Key)
		if err != nil {
			return nil, nil, err
		}
		if out[asset], err = state.DecodeBalance(r.Value); err != nil {
			return nil, nil, err
		}
	}
	return out, v, nil
}
