package devnet

// The audit trusts L1 and the payloads from the provider that L1 names. It only compares the replicas' answers with
// these.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// audited is the result of the audit of L1 and the DA providers.
type audited struct {
	committed     uint64
	duplicated    uint64 // commit events that repeat or skip a batch
	transitions   uint64
	envelopeBytes uint64
	payloadBytes  uint64
	lost          uint64         // acknowledged transitions that are missing
	pending       uint64         // acknowledged transitions behind the last one on L1 that the replicas have
	last          uint64         // the newest accepted sequence on L1
	headers       []batch.Header // of all committed batches
	root          [32]byte
	genesis       [32]byte          // the root before batch 1
	byProvider    map[string]uint64 // number of batches by the provider that returned the payload, which is the one that L1 names
	disputed      []string          // what L1 has although a drill's core disputed it
}

// audit looks for every acknowledged transition. applied is the newest accepted sequence that the replicas have.
func audit(ctx context.Context, chain *l1, cfg *config.Config, l *load, applied uint64) (_ audited, err error) {
	a := audited{byProvider: map[string]uint64{}}
	contract := layer1.NewContract(chain.client, chain.contract)
	head, err := contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return a, err
	}
	a.committed = head.State.LastCommitted
	if a.genesis, err = contract.GenesisRoot(ctx, head.Block); err != nil {
		return a, err
	}
	events, err := contract.Commits(ctx, chain.deployed, head.Block.Number)
	if err != nil {
		return a, err
	}
	events = withoutReverted(events, l.reverts)
	a.duplicated = duplicated(events)
	providers, err := node.DAConfig(cfg)
	if err != nil {
		return a, err
	}
	set, err := da.Open(ctx, providers, contract, kzg.NewProver().Hash)
	if err != nil {
		return a, err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	fingerprints := map[uint64]uint64{} // by accepted sequence
	for _, e := range events {
		// The header comes from the archive, under the hash on L1. The payload comes from the place that L1 names.
		object, err := set.Archive().Load(ctx, e.HeaderHash)
		if err != nil {
			return a, fmt.Errorf("batch %d of L1: %w", e.Number, err)
		}
		fetched, err := set.Reader.Fetch(ctx, object.Header, []cursor.Ref{e.Ref})
		if chain.expired(e.Block, head.Block.Number) && errors.Is(err, da.ErrAbsent) {
			fetched, err = da.Fetched{Payload: object.Payload, Provider: set.Archive().Name()}, nil
		}
		if err != nil {
			return a, fmt.Errorf("batch %d of L1: %w", e.Number, err)
		}
		if err := a.batch(object.Header, e.Block, fetched.Payload, l, fingerprints); err != nil {
			return a, err
		}
		a.headers = append(a.headers, object.Header)
		a.envelopeBytes += uint64(e.Ref.Bytes)
		a.byProvider[fetched.Provider]++
		a.root, a.last = e.PostRoot, object.Header.LastSequence
	}
	for _, ack := range l.accepted {
		if ack.sequence > a.last && ack.sequence <= applied {
			a.pending++
		} else if held, ok := fingerprints[ack.sequence]; !ok || held != ack.fingerprint {
			a.lost++
		}
	}
	return a, nil
}

// withoutReverted drops the commits that a drill's guardian has reverted. reverts has the first batch of each revert.
func withoutReverted(events []layer1.CommitEvent, reverts []uint64) (standing []layer1.CommitEvent) {
	for _, e := range events {
		if len(reverts) > 0 && e.Number == reverts[0] && e.Number <= uint64(len(standing)) && duplicated(standing) == 0 {
			standing, reverts = standing[:e.Number-1], reverts[1:]
		}
		standing = append(standing, e)
	}
	return standing
}

// duplicated counts the events that do not continue the sequence 1, 2, 3 and so on.
func duplicated(events []layer1.CommitEvent) uint64 {
	var n, last uint64
	for _, e := range events {
		if e.Number != last+1 {
			n++
			continue
		}
		last = e.Number
	}
	return n
}

// batch audits a batch that was committed in a block of L1.
func (a *audited) batch(
	header batch.Header, block uint64, payload []byte, l *load, fingerprints map[uint64]uint64,
) error {
	ts, err := batch.DecodePayload(payload, batch.DefaultLimits())
	if err != nil {
		return fmt.Errorf("payload of batch %d: %w", header.Number, err)
	}
	a.transitions += uint64(len(ts))
	a.payloadBytes += uint64(len(payload))
	for i := range ts {
		fingerprints[header.FirstSequence+uint64(i)] = l.fingerprint(&ts[i])
		for _, d := range l.disputes {
			if d.forbids(&ts[i], block) {
				a.disputed = append(a.disputed, fmt.Sprintf("batch %d on L1 has a disputed order", header.Number))
			}
		}
	}
	return nil
}

// rootsEqual asks every replica that is not down for its root of a batch, and reports whether all state this root.
func (r *run) rootsEqual(ctx context.Context, number uint64, root [32]byte) (bool, error) {
	if number == 0 { // the flow was so short that no transition was acknowledged
		return true, nil
	}
	for _, m := range r.replicas.up() {
		addr := m.config.RPC.Bind
		req := &pb.GetRootRequest{Number: number, Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL}}
		resp, err := client.AskAt(ctx, r.client, addr, pb.NewStateServiceClient, pb.StateServiceClient.GetRoot, req)
		if wire.ErrorDetails(err).Reason == wire.ReasonNotSealed {
			continue // a slow replica has no root of the batch yet
		}
		if err != nil {
			return false, fmt.Errorf("root of batch %d at %s: %w", number, addr, err)
		}
		if !bytes.Equal(resp.GetRoot(), root[:]) {
			return false, nil
		}
	}
	return true, nil
}

// writeBook writes the final book to a file. Each order is proved under the batch's root on L1.
func writeBook(ctx context.Context, c *client.Client, number uint64, path string) error {
	var orders []models.Order
	for _, side := range []command.Side{command.Bid, command.Ask} {
		prefix := state.AppendBookPrefix(nil, workload.BitstampMarket, side)
		proved, err := c.ProveRange(ctx, client.At{Batch: number}, anchor.Latest, prefix, tree.PrefixEnd(prefix))
		if err != nil {
			return fmt.Errorf("prove the book: %w", err)
		}
		for _, r := range proved.Records {
			key, err := state.DecodeOrderKey(r.Key)
			if err != nil {
				return err
			}
			o, err := state.DecodeOrder(r.Value)
			if err != nil {
				return err
			}
			orders = append(orders, models.Order{ClientID: o.ClientID, Side: key.Side, Price: key.Price, Remaining: o.Remaining})
		}
	}
	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write the book: %w", err)
	}
	return errors.Join(models.WriteCSV(file, workload.FinalBook(orders)), file.Close())
}
