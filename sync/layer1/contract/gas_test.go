package contract_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto/kzg4844"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Each call stays within its gas goal under Amsterdam. "make gas" prints the table, and README.md has a copy.
func TestGas(t *testing.T) { eachVersion(t, testGas) }

func testGas(t *testing.T, on int) {
	t.Helper()
	w := newWorld(t, on, 0)
	g := &gasTable{t: t}
	w.listTokens()
	w.depositETH(w.stranger, addr(w.stranger), ether(1000))
	g.row("depositETH", w.depositETH(w.stranger, addr(w.stranger), ether(1)), 0)
	g.row("depositToken", w.depositToken(assetToken, w.stranger, addr(w.stranger), units(10)), 0)
	g.row("fundETH, the first", w.fund(assetETH, 0, 1), 0)
	g.row("fundToken, the first", w.fund(assetToken, 0, 1), 0)

	blob := sealBlob(t, kzg4844.Blob{0, 1})
	one, blobs := sidecar(blob), sidecar(blob, blob, blob, blob, blob, blob)
	hashes := blobs.BlobHashes()
	g.row("commit, the first of all, in the archive", w.commit(w.tip.run(1, 1)...), 0)
	commitBlobs := func(name string, batches, goal int, side *types.BlobTxSidecar, refs ...contract.DaRef) uint64 {
		hs := w.tip.run(batches, 2)
		r := w.do(w.submitter, w.binding.PackCommitBatches(epoch, packed(hs...), refs), sent{sidecar: side})
		w.tip, w.headers = after(hs[len(hs)-1]), append(w.headers, hs...)
		g.row(name, r, goal)
		return r.GasUsed
	}
	first := commitBlobs("commit, 1 batch in 1 blob", 1, 190_000, one, blobRef(0, 1, hashes))
	commitBlobs("commit, 1 batch in 6 blobs", 1, 190_000, blobs, blobRef(0, 6, hashes))
	shared := blobRef(0, 1, hashes)
	ten := commitBlobs("commit, 10 batches in 1 blob", 10, 0, one, shared, shared, shared, shared, shared, shared, shared, shared, shared, shared)
	g.figure("commit, each further batch", (ten-first)/9, 130_000)
	hs := w.tip.run(1, 3)
	g.row("commit, 1 batch in the archive", w.commit(hs...), 190_000)

	hs = w.tip.run(1, 3)
	g.row("the same under a new epoch", w.do(w.submitter, w.binding.PackCommitBatches(epoch+1, packed(hs...), archived(hs...))), 0)
	w.tip, w.headers = after(hs[0]), append(w.headers, hs...)

	g.row("verify, 1 batch", w.verify(w.headers[0]), 0)
	g.row("verify, 4 batches", w.verify(w.headers[1:5]...), 0)

	w.epoch++
	ws := make([]batch.Withdrawal, 1000)
	for i := range ws {
		ws[i] = batch.Withdrawal{Index: uint64(i), Asset: assetETH, Address: [20]byte(addr(w.stranger)), Amount: 5}
	}
	ws[1].Asset, ws[2].Asset = assetToken, assetToken
	if on == 2 {
		g.row("verify, a range of 9 batches", w.do(w.prover, w.packVerifyRange(w.headers[13], nil)), 70_000)
	}
	w.verify(w.headers[w.inspect(0).State.LastVerified:]...)
	h := w.withdraw(ws)
	g.row("claim of 1000, ether, first of its word", w.claim(w.stranger, h, ws, 0), 190_000)
	g.row("claim of 1000, ether", w.claim(w.stranger, h, ws, 3), 90_000)
	g.row("claim of 1000, token", w.claim(w.stranger, h, ws, 1), 110_000)
	if on == 2 {
		g.exits()
	}
	g.print(on)
}

// exits measures among 2^22 accounts with two balances each. Each payment is the dearest of its kind: the first exit of its
// asset, to an address that has nothing yet.
func (g *gasTable) exits() {
	const account = 1<<32 + 12345
	l := crowd(g.t, account, 22, false)
	w := newWorld(g.t, 2, 0, func(c *creation) { c.root = l.tree.Root() })
	w.listTokens()
	w.fund(assetETH, 0, 5000)
	w.fund(assetToken, 0, 5000)
	w.depositETH(w.stranger, common.Address{0xd1}, wei(assetETH, 5))
	g.row("requestExit", w.do(w.stranger, calls.RequestExitOrder(account, assetETH).Data), 0)
	w.later(exitDeadline + day)
	g.row("freeze", w.do(w.stranger, calls.FreezeOrder(1).Data), 0)
	for _, asset := range []uint32{assetETH, assetToken} {
		e := w.proveExit(l, account, asset)
		name := map[uint32]string{assetETH: "ether", assetToken: "token"}[asset]
		g.row("exit among 4 million accounts, "+name, w.do(w.stranger, calls.ExitOrder(e, e.Holder).Data), 420_000)
	}
	g.row("refund, ether", w.do(w.stranger, w.added.PackRefund(0, common.Address{}, common.Address{0xd1}, 5, common.Address{0xd1})), 0)
}

type gasTable struct {
	t    *testing.T
	rows []string
}

func (g *gasTable) row(name string, r *types.Receipt, goal int) { g.figure(name, r.GasUsed, goal) }

func (g *gasTable) figure(name string, used uint64, goal int) {
	g.t.Helper()
	limit := ""
	if goal != 0 {
		limit = fmt.Sprint(goal)
		if used > uint64(goal) {
			g.t.Errorf("%s: %d gas, goal %d", name, used, goal)
		}
	}
	g.rows = append(g.rows, gasLine(name, fmt.Sprint(used), limit))
}

func (g *gasTable) print(version int) {
	if !testing.Verbose() {
		return
	}
	if _, err := os.Stdout.WriteString(gasLine(fmt.Sprint("call, version ", version), "gas", "goal") + strings.Join(g.rows, "")); err != nil {
		g.t.Error(err)
	}
}

func gasLine(call, gas, goal string) string { return fmt.Sprintf("%-42s%8s%8s\n", call, gas, goal) }
