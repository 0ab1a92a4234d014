package depositcmd

import (
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
)

// recipient is the address that a deposit credits.
type recipient struct {
	address [20]byte
	lineage []byte // of the cluster that gave the address for an id; nil if the user gave it
}

// findRecipient reads --account. The contract knows only addresses, so an id must be that of the account which receives
// the deposits of its address.
func findRecipient(ctx context.Context, a *app.App, text string) (to recipient, err error) {
	account, err := arg.ParseAccount(text)
	if err != nil || account.ID == 0 {
		err = arg.Address("--account", text, &to.address)
		return to, err
	}
	found, err := remote.FindAccount(ctx, a.Cluster, text)
	if err != nil {
		return to, err
	}
	copy(to.address[:], found.GetAccount().GetAddress())
	to.lineage = found.GetPosition().GetLineage()
	credited, err := a.AccountID(ctx, arg.Account{Address: output.AddressText(to.address)})
	if err == nil && credited != account.ID {
		err = exitcode.Usagef("deposits to the address of account %d go to account %d: deposit there, "+
			"and use `holdfast account transfer`", account.ID, credited)
	}
	return to, err
}
