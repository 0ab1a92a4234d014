package state

import "github.com/holdfast-rollup/holdfast/fsm/command"

// Rules is the state-transition function of one program version, as a batch's header names it. A version above the
// newest has the newest rules. A genesis may name version 0, which has the rules of version 1.
type Rules uint32

// The rules of the programs.
const (
	Version1 Rules = 1
	Version2 Rules = 2 // adds transfers, opened accounts, returned deposits and forced exits, and changes no result
)

// kindSince is the first program version that allows each kind of transition. No version allows a kind without a row.
var kindSince = [command.NewestKind + 1]Rules{
	command.Place:         Version1,
	command.Cancel:        Version1,
	command.CancelAll:     Version1,
	command.Amend:         Version1,
	command.Deposit:       Version1,
	command.Withdraw:      Version1,
	command.RegisterAsset: Version1,
	command.CreateMarket:  Version1,
	command.UpdateMarket:  Version1,
	command.ImportAccount: Version1,
	command.ImportBalance: Version1,
	command.ImportOrder:   Version1,
	command.EndImport:     Version1,
	command.Transfer:      Version2,
	command.OpenAccount:   Version2,
	command.Return:        Version2,
	command.InboxExit:     Version2,
}

// Allows reports whether a kind of transition exists in this version. Any other kind is rejected as Malformed, which is
// also the answer of an older replica that has never heard of it.
func (v Rules) Allows(k command.Kind) bool {
	return k <= command.NewestKind && kindSince[k] != 0 && kindSince[k] <= max(v, Version1)
}
