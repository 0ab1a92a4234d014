package recovery_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

func (w *world) board() archive.Board {
	return archive.Board{Archive: w.set.Archive(), ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
}

func (w *world) wantNotices(count int, when string) {
	w.t.Helper()
	if all, err := w.board().Read(w.t.Context()); len(all) != count || err != nil {
		w.t.Fatalf("%s: %+v, %v; want %d notices", when, all, err, count)
	}
}

func TestOnlyATakeOverLeavesANotice(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderArchive, batch.PayloadTransitions)
	w.batch(0)
	w.anchor(1)
	_, _, err := w.run("latest", "", func(c *recovery.Config) { c.TakeOver = nil })
	w.check(err)
	_, _, err = w.run("latest", "", func(c *recovery.Config) { c.TakeOver = w.signer(prover) })
	if err == nil {
		t.Fatal("the prover took the contract over")
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	c := w.config(filepath.Join(t.TempDir(), "data"))
	c.Progress = func(p recovery.Progress) {
		if p.Stage == recovery.StageTakeOver && p.Total > 0 { // it waits for finality
			interrupt()
		}
	}
	plan, err := recovery.PlanL1(ctx, c, recovery.Target{Kind: recovery.ToLatest}, "")
	w.check(err)
	w.check(plan.Check(ctx))
	plan.DryRun()
	w.wantNotices(0, "without a take-over")
	if _, err = plan.Run(ctx); err == nil {
		t.Fatal("the recovery was not interrupted")
	}
	w.wantNotices(1, "after an interrupted recovery")

	quorum, err := recovery.NewPlan(t.Context(), w.config(filepath.Join(t.TempDir(), "data")), stateOf(w.survivor(0)))
	w.check(err)
	defer quorum.Close()
	_, err = quorum.Run(t.Context())
	w.check(err)
	w.wantNotices(2, "after a recovery from a survivor")

	dir := filepath.Join(w.archive, "lineages")
	w.check(os.RemoveAll(dir))
	w.check(os.WriteFile(dir, nil, 0o600))
	if _, _, err = w.run("latest", "", nil); err != nil {
		t.Errorf("with an archive that takes no notice: %v", err)
	}
}

func TestOtherObjectsAreNoNotices(t *testing.T) {
	t.Parallel()
	w := newContract(t, da.ProviderArchive, [32]byte{})
	ctx, board, lineage := t.Context(), w.board(), [16]byte{7}
	signed := func(b archive.Board, of [16]byte) []byte {
		w.check(b.Write(ctx, w.signer(guardian), of, layer1.Block{Number: 9}))
		raw, err := b.Archive.Get(ctx, b.Name(of), 1<<20)
		w.check(err)
		return raw
	}
	otherContract, otherChain := board, board
	otherContract.Contract[0]++
	otherChain.ChainID++
	unsigned, _, err := layer1.OpenStatement(signed(board, lineage), board.ChainID, board.Contract)
	w.check(err)
	otherKind := append([]byte("HFDC"), unsigned[4:]...) // the statement of decisions has the same length
	otherKind, err = layer1.SignStatement(ctx, w.signer(guardian), board.ChainID, board.Contract, otherKind)
	w.check(err)
	for name, raw := range map[string][]byte{
		"empty": nil, "large": make([]byte, 1<<20), "unsigned": unsigned, "of another kind": otherKind,
		"of another contract": signed(otherContract, lineage), "of another chain": signed(otherChain, lineage),
		"a copy of the one valid notice": signed(board, [16]byte{8}),
	} {
		w.check(board.Archive.Put(ctx, board.Name(lineage), raw))
		w.wantNotices(1, name)
	}
}
