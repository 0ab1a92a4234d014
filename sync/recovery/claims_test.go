package recovery_test

import (
	"errors"
	"os"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// withoutPayloads is a state that has released all payloads, as it does with those of committed batches.
type withoutPayloads struct{ *fsm.Machine }

func (m withoutPayloads) SealedHeader(n uint64) (*fsm.SealedBatch, error) {
	b, err := m.Machine.SealedHeader(n)
	if err != nil {
		return nil, err
	}
	return &fsm.SealedBatch{Header: b.Header, Hash: b.Hash, FirstWithdrawal: b.FirstWithdrawal}, nil
}

// A reorg has taken a batch off L1 after the state released its payload. The archive still has it.
func TestAWithdrawalOffL1IsProvable(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.withdraw("")
	b := w.batch(0)
	for _, want := range []int{0, 1} {
		got, err := archive.NewClaims(w.contract, w.set.Archive()).Unprovable(t.Context(), withoutPayloads{w.m})
		if len(got) != want || err != nil {
			t.Errorf("unprovable: %v, %v; want %d", got, err, want)
		}
		w.check(os.RemoveAll(w.objectOf(b)))
	}
}

// All withdrawals are alike, and the archive has holes, and batches that were rolled back.
func TestClaimsFindEveryWithdrawal(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	seal := func(withdrawals int) *fsm.SealedBatch {
		for range withdrawals {
			w.withdraw("")
		}
		return w.batch(0)
	}
	for range 5 {
		seal(1)
	}
	w.rollBack(1)
	var want []uint64
	for _, count := range []int{3, 2, 1, 2, 1} {
		b := seal(count)
		for range count {
			want = append(want, b.Header.Number)
		}
	}
	w.anchor(6)
	w.verify(1, 6)
	hole, err := w.m.Sealed(3)
	w.check(errors.Join(err, os.Remove(w.objectOf(hole))))
	view, err := w.m.View(6)
	w.check(err)
	defer view.Close()
	claims := archive.NewClaims(w.contract, w.set.Archive())
	for index, n := range want {
		got, failed := claims.BatchOf(t.Context(), view, uint64(index))
		if n == 3 && !errors.Is(failed, archive.ErrUnprovable) || n != 3 && got != n {
			t.Errorf("withdrawal %d of batch %d: %d, %v", index, n, got, failed)
		}
	}

	// A state that has released its batches depends on the archive.
	w.checkpoint()
	_, dir, err := w.run("latest", "", func(c *recovery.Config) { c.Genesis.Limits.RecentVersions = 1 })
	w.check(err)
	w.m = w.recovered(dir)
	for _, unprovable := range []int{2, 0} {
		b, _ := w.backUp(t.TempDir(), false)
		made, err := b.CheckClaims(t.Context(), fsm.Config{}, w.contract)
		w.check(err)
		offline, err := b.CheckClaims(t.Context(), fsm.Config{}, nil)
		if made.Unprovable != unprovable || offline != made {
			t.Errorf("%+v, without L1 %+v, %v; want %d", made, offline, err, unprovable)
		}
		_, err = w.set.Archive().Publish(t.Context(), hole.Header, hole.Content())
		w.check(err)
	}
}

func TestRecoveryArchivesWhatItFetches(t *testing.T) {
	t.Parallel()
	w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
	b := w.batch(5)
	w.anchor(1)
	w.loseArchive()
	w.recoverBy("l1", copies{})
	_, err := w.set.Archive().Load(t.Context(), b.Hash)
	w.check(err)
}
