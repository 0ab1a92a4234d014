package server

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/effects"
)

// A note is found after a restart. It does not count for another withdrawal of its index, after a rollback of its
// batch, or if it is damaged.
func TestNotesOfWithdrawals(t *testing.T) {
	path := filepath.Join(t.TempDir(), "withdrawals")
	open := func() *withdrawalIndex {
		w, err := openWithdrawalIndex(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = w.close() })
		return w
	}
	of := func(kind command.Kind, index, account uint64) effects.Withdrawal {
		return effects.WithdrawalOf(&command.Transition{Kind: kind, Account: account, Asset: 1, Amount: 5}, index)
	}
	fees, exit, returned := of(command.Withdraw, 7, 0), of(command.InboxExit, 8, 1<<63), of(command.Return, 9, 0)
	if err := open().note(4, 1, []effects.Withdrawal{fees, exit, returned}); err != nil {
		t.Fatal(err)
	}
	w, earlier := open(), cursor.RollbackRecord{To: 1, From: 4}
	for _, x := range []effects.Withdrawal{fees, exit, returned} {
		s := w.find(x.Withdrawal, []cursor.RollbackRecord{earlier, {To: 4, From: 6}})
		if debits := x != returned; s.batch != 4 || !s.whole || (s.account != nil) != debits || debits && *s.account != x.Account {
			t.Errorf("withdrawal %d has the source %+v", x.Index, s)
		}
	}
	other := fees.Withdrawal
	other.Amount++
	raw, err := os.ReadFile(path)
	if raw[8*noteBytes+7] ^= 1; err != nil || os.WriteFile(path, raw[:len(raw)-5], 0o600) != nil {
		t.Fatal(err)
	}
	for name, s := range map[string]withdrawalSource{
		"rolled back": w.find(fees.Withdrawal, []cursor.RollbackRecord{earlier, {To: 3, From: 4}}),
		"another one": w.find(other, nil),
		"in a gap":    w.find(of(command.Withdraw, 2, 0).Withdrawal, nil),
		"damaged":     w.find(exit.Withdrawal, nil),
		"cut off":     w.find(returned.Withdrawal, nil),
	} {
		if s != (withdrawalSource{}) {
			t.Errorf("%s: %+v", name, s)
		}
	}
}
