package layer1_test

import (
	"bytes"
	"context"
	"errors"
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// blobRig is a rig whose commits carry their envelopes in blobs.
func blobRig(t *testing.T) *rig {
	t.Helper()
	if testing.Short() {
		t.Skip("computes KZG proofs")
	}
	r := newRig(t)
	r.blobs(nil)
	return r
}

var errNoPayload = errors.New("no payload")

// blobs makes new managers that know only the source of blobs, as after a failover.
func (r *rig) blobs(edit func(*anchoring.TxConfig)) {
	r.t.Helper()
	r.prover = prover
	r.failover(edit)
}

// rebuild gives the blobs of a recorded transaction.
func (r *rig) rebuild(_ context.Context, first, last uint64, _ [][32]byte) ([]da.Blob, error) {
	if last > uint64(len(r.rep.headers)) {
		return nil, errNoPayload
	}
	return r.cargo(first, last).Blobs, nil
}

// cargo returns the cargo of a commit of these batches. Their payload hashes stand in for the payloads. If there are several
// batches, the first one's hash is repeated until it fills more than a blob.
func (r *rig) cargo(first, last uint64) da.Cargo {
	r.t.Helper()
	var envelopes []da.Envelope
	for n := first; n <= last; n++ {
		h := r.rep.headers[n-1]
		data := h.PayloadHash[:]
		if n == first && last > first {
			data = bytes.Repeat(data, da.BlobCapacity/32+1)
		}
		envelopes = append(envelopes, da.Envelope{Codec: da.CodecRaw, Size: uint32(len(data)), Data: data})
	}
	c, err := da.LoadBlobs(envelopes, da.MaxBlobs, r.prover.Hash)
	if err != nil {
		r.t.Fatal(err)
	}
	return c
}

func (r *rig) commitBlobs(first, last uint64) error {
	return r.commits.Commit(r.t.Context(), r.rep.cursors().Epoch().Counter, r.rep.headers[first-1:last], r.cargo(first, last))
}

func (r *rig) mustCommitBlobs(first, last uint64) {
	r.t.Helper()
	if err := r.commitBlobs(first, last); err != nil {
		r.t.Fatalf("commit %d to %d: %v", first, last, err)
	}
}

func decodeRaw(t *testing.T, raw []byte) *types.Transaction {
	t.Helper()
	var tx types.Transaction
	if err := tx.UnmarshalBinary(raw); err != nil {
		t.Fatal(err)
	}
	return &tx
}

// One transaction commits several batches, with their envelopes in its blobs. The cursor holds the transaction without the
// blobs, and any replica sends the same bytes again after a crash.
func TestBlobCommit(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 3)
	r.setFence(func() error { return errCrash })
	if err := r.commitBlobs(1, 3); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatalf("commit: %v", err)
	}
	r.setFence(nil)
	recorded := r.anchorAt(0).Attempts[0]
	tx := decodeRaw(t, recorded.RawTx)
	if len(tx.BlobHashes()) != 2 || tx.BlobTxSidecar() != nil || len(recorded.RawTx) > 8<<10 {
		t.Fatalf("recorded %d bytes with %d blobs", len(recorded.RawTx), len(tx.BlobHashes()))
	}
	r.blobs(nil)
	r.settle("committed", committed(3))
	if a := r.anchorAt(0); a.TxHash != recorded.TxHash {
		t.Errorf("landed %x, recorded was %x", a.TxHash, recorded.TxHash)
	}
	events, err := layer1.NewContract(r.client, r.contract).Commits(t.Context(), 0, r.chain.Head().Number)
	if err != nil || len(events) != 3 {
		t.Fatalf("%d commits, %v", len(events), err)
	}
	for i, want := range r.cargo(1, 3).Refs {
		if got := events[i].Ref; got.Provider != want.Provider || got.Commitment != want.Commitment || !bytes.Equal(got.Extra, want.Extra) {
			t.Errorf("L1 says %+v of batch %d, want %+v", got, i+1, want)
		}
	}
	r.noAlarms()
}

// The replacement of a blob transaction doubles all three fees. If a reorganization or a restarted node drops the transaction,
// the manager sends it again with its blobs.
func TestBlobReplacementAndReorg(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 1)
	r.mustCommitBlobs(1, 1)
	r.maintain()
	r.mineEmpty(3)
	r.maintain()
	a := r.anchorAt(0)
	if len(a.Attempts) != 2 {
		t.Fatalf("not replaced: %s, alarms %v", describe(r.rep.cursors()), r.alarms)
	}
	first, second := decodeRaw(t, a.Attempts[0].RawTx), decodeRaw(t, a.Attempts[1].RawTx)
	for _, pair := range [][2]*big.Int{
		{first.GasTipCap(), second.GasTipCap()}, {first.GasFeeCap(), second.GasFeeCap()}, {first.BlobGasFeeCap(), second.BlobGasFeeCap()},
	} {
		if pair[1].Cmp(new(big.Int).Lsh(pair[0], 1)) < 0 {
			t.Errorf("bumped from %s to %s: less than 100 %%", pair[0], pair[1])
		}
	}
	r.mine(1)
	r.poll()
	if got := r.anchorAt(0).TxHash; got != a.Attempts[1].TxHash {
		t.Fatalf("landed %x, want the replacement: %s", got, describe(r.rep.cursors()))
	}
	if _, err := r.chain.Reorg(1, 2); err != nil {
		t.Fatal(err)
	}
	r.chain.DropPending()
	r.blobs(nil)
	r.settle("committed", committed(1))
	if r.nonce(submitterKey) != 1 {
		t.Errorf("%d transactions for one batch", r.nonce(submitterKey))
	}
	r.noAlarms()
}

// After a rollback, a cancellation with a blob replaces the old content, and new content replaces the cancellation, all at one
// nonce.
func TestBlobRollback(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 2)
	r.mustCommitBlobs(1, 1)
	r.mustCommitBlobs(2, 2)
	r.rollBack(1)
	r.maintain()
	a := r.anchorAt(1)
	cancel := decodeRaw(t, a.Attempts[len(a.Attempts)-1].RawTx)
	if len(a.Attempts) != 2 || !a.Attempts[1].Cancel || len(cancel.BlobHashes()) != 1 || len(cancel.Data()) != 0 {
		t.Fatalf("not cancelled in the blob pool: %s", describe(r.rep.cursors()))
	}
	r.rep.seal(t, 1)
	r.mustCommitBlobs(2, 2)
	r.settle("committed", committed(2))
	r.checkContract(2)
	if r.nonce(submitterKey) != 2 {
		t.Errorf("%d transactions for two batches", r.nonce(submitterKey))
	}
	r.noAlarms()
}

// The manager never has blob and plain transactions of one account in flight together. If another program's transaction blocks
// the pool, anchoring waits with an alarm and goes on afterwards.
func TestPoolConflict(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 3)
	r.mustCommitBlobs(1, 1)
	if err := r.commit(2, 2); !errors.Is(err, anchoring.ErrPoolConflict) {
		t.Errorf("a plain commit beside a blob commit: %v", err)
	}
	r.settle("committed", committed(1))
	r.mustCommit(2, 2) // nothing else in flight any more
	if err := r.commitBlobs(3, 3); !errors.Is(err, anchoring.ErrPoolConflict) {
		t.Errorf("a blob commit beside a plain commit: %v", err)
	}
	r.settle("committed", committed(2))
	r.noAlarms()
	skipOn(t, r.chain, "this L1 has one pool for all transactions", counterpart.Anvil, counterpart.Ethrex)
	r.foreignTxAt(submitterKey, 5) // a gap below: it waits in the plain pool and keeps the account there
	r.mustCommitBlobs(3, 3)
	var answer *layer1.AnswerError
	if len(r.alarms) == 0 || !errors.As(r.alarms[0], &answer) {
		t.Fatalf("alarms: %v, want the pool's refusal", r.alarms)
	}
	r.mine(1)
	if r.nonce(submitterKey) != 2 {
		t.Fatal("the chain takes what its pool refused")
	}
	r.chain.DropPending()
	r.settle("committed", committed(3))
	r.checkContract(3)
}

// The chain's fork decides the sidecar's version: cell proofs from Osaka on, one proof per blob before.
func TestBothSidecarVersions(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 2)
	var sent []byte
	r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_sendRawTransaction" {
			raw, err := hexutil.Decode(q.Param(0))
			if err != nil {
				t.Error(err)
			}
			sent = append(sent, decodeRaw(t, raw).BlobTxSidecar().Version)
		}
		return nil
	}))
	r.mustCommitBlobs(1, 1)
	mend := r.proxy.With(quirk.Instead(func(q quirk.Request) *quirk.Answer { // before Osaka
		if q.Method == "eth_call" && bytes.Contains(q.Params[0], []byte(`"0x0000000000000000000000000000000000000100"`)) {
			return quirk.Result(`"0x"`)
		}
		return nil
	}))
	r.mustCommitBlobs(2, 2)
	if !bytes.Equal(sent, []byte{kzg.Version1, kzg.Version0}) {
		t.Errorf("sent sidecars of versions %v", sent)
	}
	if r.chain.Kind() == counterpart.Ethrex { // it does not convert an old sidecar: the same transaction goes out with a new one
		if _, refused := alarmed[*layer1.AnswerError](r); !refused {
			t.Error("no alarm about the refused sidecar")
		}
		r.alarms = nil
		mend()
	}
	r.settle("committed", committed(2))
	r.noAlarms()
}

// If the blobs of a transaction cannot be rebuilt, the manager raises an alarm and does not send it. It sends it once they can.
func TestBlobsThatCannotBeHad(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 1)
	r.setFence(func() error { return errCrash })
	if err := r.commitBlobs(1, 1); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatal(err)
	}
	r.setFence(nil)
	for name, blobs := range map[string]anchoring.Blobs{
		"no source": nil,
		"no payload": func(context.Context, uint64, uint64, [][32]byte) ([]da.Blob, error) {
			return nil, errNoPayload
		},
		"other blobs": func(context.Context, uint64, uint64, [][32]byte) ([]da.Blob, error) {
			return make([]da.Blob, 1), nil
		},
	} {
		r.alarms = nil
		r.blobs(func(c *anchoring.TxConfig) { c.Blobs = blobs })
		r.maintain()
		if e, ok := alarmed[*anchoring.SidecarError](r); !ok || e.TxHash != r.anchorAt(0).Attempts[0].TxHash {
			t.Errorf("%s: alarms %v", name, r.alarms)
		}
		r.mine(1)
		if r.nonce(submitterKey) != 0 {
			t.Fatalf("%s: sent", name)
		}
	}
	r.blobs(nil)
	r.settle("committed", committed(1))
}

// A transaction whose blobs are lost for good is cancelled, and its batch is committed anew.
func TestBlobsThatAreLostAreCancelled(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 1)
	r.setFence(func() error { return errCrash })
	if err := r.commitBlobs(1, 1); !errors.Is(err, anchoring.ErrFenced) {
		t.Fatal(err)
	}
	r.setFence(nil)
	r.blobs(func(c *anchoring.TxConfig) {
		c.Blobs = func(context.Context, uint64, uint64, [][32]byte) ([]da.Blob, error) { return nil, da.ErrRebuild }
	})
	r.maintain()
	if _, ok := alarmed[*anchoring.SidecarError](r); !ok {
		t.Errorf("alarms %v", r.alarms)
	}
	if attempts := r.anchorAt(0).Attempts; len(attempts) != 2 || !attempts[1].Cancel {
		t.Fatalf("%d attempts, and no cancellation", len(attempts))
	}
	r.settle("cancelled", func(cursor.Heads) bool { return r.anchorAt(0).Status == cursor.StatusFailed })
	r.mustCommitBlobs(1, 1)
	r.settle("committed", committed(1))
}

// When the blob fee rises, the manager replaces all anchors in flight at once. One after the other, each would wait for
// ReplaceAfter blocks.
func TestBlobFeeSpike(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 2)
	r.mustCommitBlobs(1, 1)
	r.mustCommitBlobs(2, 2)
	r.maintain()
	r.proxy.With(fixedResult("eth_blobBaseFee", "0x3b9aca00"))
	r.mineEmpty(3)
	r.maintain()
	for nonce := range uint64(2) {
		a := r.anchorAt(nonce)
		if len(a.Attempts) != 2 {
			t.Fatalf("nonce %d has %d attempts", nonce, len(a.Attempts))
		}
		if fee := decodeRaw(t, a.Attempts[1].RawTx).BlobGasFeeCap(); fee.Int64() != 2e9 {
			t.Errorf("nonce %d pays %s for blobs", nonce, fee)
		}
	}
	r.proxy.Mend()
	r.settle("committed", committed(2))
	r.checkContract(2)
}

// To find out why a blob transaction failed, the follower repeats it as a call with its blob hashes. Otherwise it would report
// missing blobs as the reason.
func TestReasonOfAFailedBlobTransaction(t *testing.T) {
	t.Parallel()
	r := blobRig(t)
	r.rep.seal(t, 1)
	r.mustCommitBlobs(1, 1)
	r.pause(true) // lands before the commit, in the same block
	r.mine(1 + depth)
	r.poll()
	if a := r.anchorAt(0); a.Status != cursor.StatusFailed || a.Reason != "status 0" {
		t.Errorf("status %d, reason %q", a.Status, a.Reason)
	}
}
