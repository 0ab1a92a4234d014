package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A state that has its most records takes no transition that exists to add one. All others go on, so traders can still trade
// with the book, cancel and withdraw, and L1's deposits are credited. Records are counted at the newest seal, where every
// replica has the same number. A rejected transition is in no payload, so the zkVM program knows nothing of this rule.

// maxRecords returns the effective limit: an operator's, or else the one that follows the replicas' memory.
func (r *replica) maxRecords() uint64 {
	most, _ := r.cursor.Setting(cursor.SettingRecords, r.cursor.DefaultRecords())
	return most
}

// addsRecord reports whether a transition is meant to leave a new record.
func addsRecord(t *command.Transition) bool {
	switch t.Kind { //nolint:exhaustive // the others change or remove records, or must never be refused
	case command.Place:
		return t.Type == command.Limit && (t.TIF == command.GTC || t.TIF == command.PostOnly)
	case command.RegisterAsset, command.CreateMarket, command.ImportAccount, command.ImportBalance, command.ImportOrder,
		command.OpenAccount:
		return true
	}
	return false
}
