package recovery_test

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	l1cost "github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func (w *world) publisher() *recovery.Publisher {
	return &recovery.Publisher{
		Contract: w.contract, Set: w.set, Machine: w.m, Within: recovery.PublishWithin, Spacing: recovery.PublishSpacing,
		Caps: caps(1e12, 1e12),
	}
}

func caps(base, blob int64) func() l1cost.Prices {
	return func() l1cost.Prices { return l1cost.Prices{BaseFee: big.NewInt(base), BlobFee: big.NewInt(blob)} }
}

// expectPublication runs a publisher once. Its outcome is the batches that it paid for, and then its error.
func (w *world) expectPublication(p *recovery.Publisher, signer layer1.Signer, finalized uint64, want string) {
	w.t.Helper()
	var got string
	err := p.PublishIfDue(w.t.Context(), signer, finalized, func(c *layer1.Posting, _ int) {
		got += fmt.Sprintf("paid for %d;", c.Batch)
	})
	if err != nil {
		got += err.Error()
	}
	if !regexp.MustCompile("^" + want + "$").MatchString(got) {
		w.t.Fatalf("%q, want %q", got, want)
	}
}

func TestPublisherKeepsARebuildPossible(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	p, payer := w.publisher(), w.signer(stranger)
	poor, err := signer.NewKey([32]byte{1})
	w.check(err)
	w.expectPublication(p, poor, 0, "it costs at least .* has 0.000000000")
	p.Caps = caps(0, 1e12)
	w.expectPublication(p, payer, 0, "the base fee is above .*")
	p.Caps = caps(1e12, 0)
	w.expectPublication(p, payer, 0, "the blob fee is above .*")
	p = w.publisher()
	w.expectPublication(p, payer, 0, "paid for 0;")
	w.expectPublication(p, payer, 0, "")

	w.finalize(2)
	w.batches(1)
	p = w.publisher()
	p.Within = 30 * 24 * time.Hour // every blob counts as about to expire
	w.expectPublication(p, payer, 2, "the checkpoint of .* is not enough.*")
	p.Spacing = 0
	w.expectPublication(p, payer, 2, "paid for 2;")
	w.expectPublication(p, payer, 2, "paid for 2;") // an idle exchange renews the same state
	if needs := w.needs(); needs.From != 2 || needs.BlobsMs == 0 {
		t.Errorf("%+v", needs)
	}
}

// refusing is a signer that fails while it is told to.
type refusing struct {
	layer1.Signer
	refuses bool
}

func (s *refusing) Sign(ctx context.Context, tx *types.Transaction, chain uint64) (*types.Transaction, error) {
	if s.refuses {
		return nil, errors.New("refused")
	}
	return s.Signer.Sign(ctx, tx, chain)
}

func TestPublisherFinishesTheCheckpointThatItBegan(t *testing.T) {
	t.Parallel()
	w, _ := newBookWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	p, payer := w.publisher(), &refusing{w.signer(stranger), true}
	w.expectPublication(p, payer, 0, ".*refused")
	w.finalize(1)
	payer.refuses = false
	w.expectPublication(p, payer, 1, "paid for 0;")
}

func TestPublisherWithDoubtfulSources(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.finalize(2)
	other := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	other.batches(2)
	w.emptyArchive()
	p, payer := w.publisher(), w.signer(stranger)
	w.expectPublication(p, payer, 1, "a checkpoint gains no time .*")
	p.Machine = other.m
	w.expectPublication(p, payer, 2, "this replica's batch 2 is not the contract's")
	p.Machine = w.m
	w.expectPublication(p, payer, 2, "paid for 2;.* last resort.*")
	w.expectPublication(p, payer, 2, "the checkpoint of .* is not enough.*")
}

func TestPublisherDoesNotWaitForLostLogs(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	w.finalize(1)
	e := quirk.Before(t, w.chain.URL())
	e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_getLogs" {
			return quirk.Result("[]")
		}
		return nil
	}))
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{e.URL}, ChainID: w.chain.ChainID()})
	w.check(err)
	t.Cleanup(client.Close)
	p, payer := w.publisher(), w.signer(stranger)
	p.Contract = layer1.NewContract(client, w.contract.Address())
	for range 5 {
		w.expectPublication(p, payer, 1, "[^;]*event.*")
	}
	w.expectPublication(p, payer, 1, "paid for 1;")
}
