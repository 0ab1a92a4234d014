package payplan

import (
	"errors"
	"reflect"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

var alice, bob = [20]byte{1}, [20]byte{2}

func same[T any](t *testing.T, name string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: %+v, want %+v", name, got, want)
	}
}

func TestClaims(t *testing.T) {
	same(t, "verified", StandingOf(5, 5, true), Claimable)
	same(t, "not verified", StandingOf(6, 5, false), Waiting)
	same(t, "never verified", StandingOf(6, 5, true), Void)
	same(t, "the owner's", CheckOwner("it", alice, alice), nil)
	same(t, "another's", errors.Is(CheckOwner("it", bob, alice), ErrOtherState), true)
	for name, c := range map[string]struct {
		signer, to, want [20]byte
		allowed          bool
	}{
		"by default":              {bob, [20]byte{}, alice, true},
		"to the owner":            {bob, alice, alice, true},
		"redirected by the owner": {alice, bob, bob, true},
		"redirected by another":   {bob, bob, bob, false},
	} {
		to, allowed := Recipient(alice, c.signer, c.to)
		same(t, name, []any{to, allowed}, []any{c.want, c.allowed})
	}
}

func TestBalancesNeedTheVerifiedRoot(t *testing.T) {
	s := Statement{Root: []byte{1}, Balances: []Balance{{7, 1, 0}, {7, 2, 3}}}
	for name, root := range map[string][]byte{"any root": nil, "its root": {1}} {
		got, _ := s.Under(root)
		same(t, name, got, s.Balances[1:])
	}
	_, err := s.Under([]byte{2})
	same(t, "another root", errors.Is(err, ErrOtherState), true)
}

func TestSelection(t *testing.T) {
	a, b, c := Balance{7, 1, 1}, Balance{7, 9, 1}, Balance{8, 1, 1}
	all := Requestable([]Balance{c, b, {state.FeeAccount, 1, 1}, a, c})
	for f, want := range map[Filter][2][]Balance{
		{}: {{a, c}, {b}}, {Account: 7}: {{a}, {b}}, {Asset: 1}: {{a, c}}, {8, 9}: {},
	} {
		payable, unlisted := f.Select(all, []uint32{1})
		same(t, "payable and unlisted", [2][]Balance{payable, unlisted}, want)
	}
}

func exit(owner [20]byte, account uint64, asset uint32, deadlineMs int64) cursor.Deposit {
	return cursor.Deposit{Address: owner, Account: account, Asset: asset, DeadlineMs: deadlineMs}
}

func TestRequests(t *testing.T) {
	type queue = []cursor.Deposit
	one, deposit := []Balance{{7, 1, 0}}, queue{{Address: alice, Asset: 4, Amount: 1}}
	others := queue{exit(bob, 7, 1, 5), exit(alice, 8, 1, 5), exit(alice, 7, 2, 5)}
	for name, c := range map[string]struct {
		filter        Filter
		wanted, send  []Balance
		queue, queued queue
	}{
		"nothing":           {},
		"other requests":    {wanted: one, queue: others, send: one},
		"requested already": {wanted: one, queue: queue{exit(alice, 7, 1, 5)}, queued: queue{exit(alice, 7, 1, 5)}},
		"only a deposit":    {queue: deposit, send: []Balance{{state.FeeAccount, 4, 0}}},
		"and a filter":      {queue: deposit, filter: Filter{Asset: 1}},
	} {
		send, queued := c.filter.Requests(c.wanted, c.queue, alice)
		same(t, name, []any{send, queued}, []any{c.send, c.queued})
	}
}

func TestFreezeAndRefunds(t *testing.T) {
	queue := []cursor.Deposit{
		{Address: alice, Amount: 1},
		{Address: bob, Amount: 1},
		exit(alice, 7, 1, 9), exit(bob, 8, 1, 5), exit(bob, 8, 2, 5),
	}
	first, _ := FirstDue(queue)
	same(t, "first due", first, queue[3])
	_, found := FirstDue(queue[:2])
	same(t, "due without requests", found, false)
	same(t, "late", []bool{Late(first, 5), Late(first, 6), Late(queue[0], 6)}, []bool{false, true, false})
	same(t, "deposits", Deposits(queue, alice), queue[:1])
}
