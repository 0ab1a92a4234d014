package history

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Batch is one batch as L1 and the archive have it, with its decoded payload.
type Batch struct {
	Header  batch.Header
	Payload []command.Transition
}

// Anchored reads the batches of all commits on L1 from the archive in dir. It checks that they form one chain, each
// once and in order (invariants 3 and 5). If the cluster was recovered, the lineage may change between two batches.
func Anchored(ctx context.Context, commits []layer1.CommitEvent, dir string, recovered bool) ([]Batch, error) {
	archive, err := da.OpenArchive(ctx, (&url.URL{Scheme: "file", Path: dir}).String(), da.ArchiveOptions{})
	if err != nil {
		return nil, err
	}
	defer archive.Close() //nolint:errcheck // only read from
	chain := make([]Batch, len(commits))
	for i, e := range commits {
		if e.Number != uint64(i)+1 {
			return nil, fmt.Errorf("commit %d on L1 is of batch %d: a batch is missing, doubled or out of order", i+1, e.Number)
		}
		if chain[i], err = load(ctx, archive, e); err != nil {
			return nil, fmt.Errorf("batch %d on L1: %w", e.Number, err)
		}
		if i == 0 {
			continue
		}
		follows := chain[i].Header.Follows
		if recovered {
			follows = chain[i].Header.Continues
		}
		if err = follows(chain[i-1].Header); err != nil {
			return nil, fmt.Errorf("batch %d does not follow batch %d: %w", e.Number, i, err)
		}
	}
	return chain, nil
}

func load(ctx context.Context, archive *da.Archive, e layer1.CommitEvent) (Batch, error) {
	object, err := archive.Load(ctx, e.HeaderHash)
	if err != nil {
		return Batch{}, fmt.Errorf("load it from the archive: %w", err)
	}
	h := object.Header
	if h.Number != e.Number || h.PostRoot != e.PostRoot {
		return Batch{}, fmt.Errorf("in the archive it is batch %d, or has another root", h.Number)
	}
	payload, err := batch.DecodePayload(object.Payload, batch.DefaultLimits())
	if err != nil {
		return Batch{}, fmt.Errorf("decode its payload: %w", err)
	}
	if len(payload) != int(h.Transitions) || h.LastSequence-h.FirstSequence+1 != uint64(len(payload)) {
		return Batch{}, fmt.Errorf("it has %d transitions, its header says %d", len(payload), h.Transitions)
	}
	return Batch{h, payload}, nil
}

// MatchPayloads checks that accepted submissions and the transitions of the payloads match one to one (invariants 6
// and 8).
func MatchPayloads(accepted []Submission, chain []Batch) error {
	if len(chain) == 0 {
		return errors.New("no batch is anchored")
	}
	last := chain[len(chain)-1].Header.LastSequence
	sequence := uint64(0) // accounted for
	for _, s := range accepted {
		r, at := s.Receipt, s.Receipt.GetAcceptedSequence()
		if at > last {
			return fmt.Errorf("lost: %v was acknowledged, the last anchored sequence is %d", r, last)
		}
		for chain[0].Header.LastSequence < at {
			chain = chain[1:]
		}
		in := chain[0]
		if r.GetBatch() != in.Header.Number {
			return fmt.Errorf("%v names batch %d, its sequence is in batch %d", r, r.GetBatch(), in.Header.Number)
		}
		if at <= sequence || (at != sequence+1 && s.Transition.Kind != command.CancelAll) {
			return fmt.Errorf("%v: the accepted sequence before it is %d", r, sequence)
		}
		if err := sameTransition(s.Transition, in.Payload[at-in.Header.FirstSequence], r); err != nil {
			return fmt.Errorf("session %d, sequence %d, accepted as %d: %w", r.GetSession(), r.GetSequence(), at, err)
		}
		sequence = at
	}
	if sequence != last {
		return fmt.Errorf("%d transitions are anchored, receipts account for %d", last, sequence)
	}
	return nil
}

// sameTransition compares a submitted transition with its normalised form in the payload.
func sameTransition(sent, recorded command.Transition, r *pb.Receipt) error {
	var same bool
	switch sent.Kind {
	case command.Place:
		same = recorded.Kind == command.Place && recorded.Market == sent.Market && recorded.Account == sent.Account &&
			recorded.Side == sent.Side && recorded.Size == sent.Size && recorded.Price == sent.Price
	case command.Cancel:
		same = recorded.Kind == command.Cancel && recorded.Order == r.GetOrderId()
	case command.CancelAll:
		same = recorded.Kind == command.Cancel
	case command.Amend:
		same = recorded.Kind == command.Amend && recorded.Size == sent.Size
	default:
		same = recorded.Kind == sent.Kind && recorded.Account == sent.Account && recorded.Asset == sent.Asset &&
			recorded.Amount == sent.Amount && recorded.Recipient() == sent.Recipient()
	}
	if !same {
		return fmt.Errorf("submitted %+v, recorded %+v", sent, recorded)
	}
	return nil
}
