package simulation

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

func TestAnUnansweredTransitionMatchesOnlyItsOwnEntry(t *testing.T) {
	history := []command.Transition{
		{Kind: command.Place, Account: 1, ClientID: 7, Price: 10, Size: 5},
		{Kind: command.Amend, Order: 1, Price: 11, Size: 5},
		{Kind: command.Amend, Order: 2, Price: 12, Size: 5},
		{Kind: command.Amend, Order: 3, Price: 12, Size: 6},
		{Kind: command.Cancel, Order: 4},
	}
	for i, sent := range history {
		sent.Order, sent.ClientID = 0, 7
		for _, sent.Account = range []uint64{1, 2} {
			for j, entry := range history {
				if got := mayBecome(sent, entry, history); got != (i == j && sent.Account == 1) {
					t.Errorf("transition %d, sent by account %d, matches entry %d: %t", i+1, sent.Account, j+1, got)
				}
			}
		}
	}
}
