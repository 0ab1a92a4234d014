package root

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// No command ends with status 0 after it has done or shown only a part.
func TestNoPartPassesForTheWhole(t *testing.T) {
	t.Parallel()
	endpoint := startAlone(t)
	at := func(line string) []string { return append(strings.Fields(line), "--endpoints", endpoint) }
	s := openSession(t, endpoint)
	submit := func(ts ...command.Transition) {
		stream := s.Stream(t.Context(), client.StreamConfig{}, func(client.Result) {})
		for part := range slices.Chunk(ts, 1000) {
			if err := stream.Send(t.Context(), part); err != nil {
				t.Fatal(err)
			}
		}
		if err := stream.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	submit(
		command.Transition{Kind: command.RegisterAsset, Asset: 1}, command.Transition{Kind: command.RegisterAsset, Asset: 2},
		command.Transition{Kind: command.CreateMarket, Market: 1, Asset: 1, Quote: 2, Tick: 1, Lot: 1},
		command.Transition{Kind: command.ImportAccount, Account: 1, Address: command.Address{1}},
		command.Transition{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 10_000},
	)
	withdrawal := command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 1, Address: command.Address{2}}
	submit(slices.Repeat([]command.Transition{withdrawal}, 1001)...)
	mustRun(t, at("batch synchronize --until sealed")...)
	for flags, want := range map[string]int{"": 1001, "--limit 1000": 1000, "--first 1": 1000, "--limit 7": 7} {
		if got := len(mustRun(t, at("claim list "+flags)...)["withdrawals"].([]any)); got != want {
			t.Errorf("claim list %s has %d withdrawals, want %d", flags, got, want)
		}
	}

	rejected := s.State().Next
	withdrawal.Amount = 1 << 40
	submit(withdrawal)
	ask := command.Transition{Kind: command.Place, Market: 1, Account: 1, Side: command.Ask, Price: 5, Size: 1}
	submit(slices.Repeat([]command.Transition{ask}, 4097)...)
	mustRefuse(t, exitcode.Unknown, "only its receipt says",
		at(fmt.Sprintf("batch finality submission/%d/%d", s.State().ID, rejected))...)

	mustRefuse(t, exitcode.Failed, "1 orders are left", at("order cancel --account 1 --all")...)
	mustRun(t, at("order cancel --account 1 --all")...)
}
