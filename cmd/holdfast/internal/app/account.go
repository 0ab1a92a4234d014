package app

import (
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
)

// AccountID returns the id of an account; 0 if none is named. Only an address needs a replica. It may own several
// accounts and then stands for the one that receives its deposits, so the user is told which one that is.
func (a *App) AccountID(ctx context.Context, account arg.Account) (uint64, error) {
	if account.Address == "" {
		return account.ID, nil
	}
	found, err := remote.FindAccount(ctx, a.Cluster, account.Address)
	if err != nil {
		return 0, err
	}
	a.Progress("%s is account %d", account.Address, found.GetAccount().GetId())
	return found.GetAccount().GetId(), nil
}
