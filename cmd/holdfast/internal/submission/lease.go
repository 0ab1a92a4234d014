package submission

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// AddForce adds --force to a command whose transition needs no lease, and so can end one.
func AddForce(a *app.App, flags *pflag.FlagSet) {
	a.AddForce(flags, "submit although that ends a lease in checked mode")
}

// guardLease refuses a transition that would end a lease in checked mode. The kinds that need the lease are rejected
// instead, which ends nothing.
func guardLease(ctx context.Context, a *app.App, kind command.Kind) error {
	if fsm.NeedsLease(kind) {
		return nil
	}
	holder, err := remote.Obtain(ctx, a.Cluster, remote.CheckedHolder)
	if err != nil {
		return err
	}
	if holder == "" {
		return nil
	}
	return a.Pass(app.Guard{
		Problems: []string{fmt.Sprintf("%s holds the lease in checked mode, and this command would end it: all "+
			"markets stop until a sequencer has reloaded. To avoid that, have the sequencer submit the %s", holder, kind)},
		Refusal: "nothing was submitted",
	})
}
