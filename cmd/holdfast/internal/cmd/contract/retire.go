package contractcmd

// A contract without an active adapter verifies nothing. If that lasts until an exit request is late, anybody can end
// the exchange.

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// proofMargin is the time to commit, prove and verify a batch once an adapter is active.
const proofMargin = 24 * time.Hour

func newProgramRetire(a *app.App) *cobra.Command {
	var verifier string
	var version uint32
	var accept bool
	c := newVersionOrder(a, &version, "retire", "End a program version or one of its verifiers, at once (the owner)",
		"Retire ends a version whose verifier or key turned out to be wrong, for good. Its unverified batches can only be\n"+
			"reverted, so a version that is still in use needs --force.\n"+
			"Halt intake (`holdfast cluster halt --reason WHY`). Then run `holdfast contract revert`, "+
			"`holdfast recover reconcile --batch`, and\n"+
			"`holdfast cluster upgrade activate --program` with the version for later batches. "+
			"End with `holdfast cluster resume --scope all --cause operator --reason WHY`.\n\n"+
			"On contract version 2, --verifier ends only that adapter, and the version continues with its others. "+
			"Retire refuses to leave that contract without an active adapter until an exit request can be late.",
		func(ctx context.Context, x *onchain.Wallet) (layer1.Order, error) {
			var address [20]byte
			o, err := x.Contract.RetireProgramOrder(version), arg.Address("--verifier", verifier, &address)
			if err == nil && verifier != "" {
				o, err = retireVerifierOrder(ctx, a.Printer, x, version, address)
			}
			if err == nil && verifier == "" {
				err = a.Pass(app.Guard{Refusal: "nothing was retired", Problems: versionInUse(ctx, x, version)})
			}
			if err == nil && !accept {
				err = checkNoFreeze(ctx, x.Contract, version, address)
			}
			return o, err
		})
	c.Flags().StringVar(&verifier, "verifier", "", "address of the one adapter to retire (default: the whole version)")
	c.Flags().BoolVar(&accept, "accept-freeze", false, "retire although anybody may then freeze the contract for good")
	a.AddForce(c.Flags(), "retire a version that is still in use, whose unverified batches must then be reverted")
	return c
}

// versionInUse says why batches of a program version may still need verification. Versions never fall from one batch to
// the next, so the oldest unverified batch and the newest one tell. A cluster continues with the newest one's version.
func versionInUse(ctx context.Context, x *onchain.Wallet, version uint32) []string {
	last := x.Now.State.LastCommitted
	if last == 0 {
		return nil
	}
	first := min(x.Now.State.LastVerified+1, last)
	oldest, errOldest := x.Contract.HeaderOf(ctx, first)
	newest, errNewest := x.Contract.HeaderOf(ctx, last)
	if err := cmp.Or(errOldest, errNewest); err != nil {
		return []string{fmt.Sprintf("L1 does not show whether version %d is still in use: %v", version, err)}
	}
	if version < oldest.ProgramVersion || version > newest.ProgramVersion {
		return nil
	}
	return []string{fmt.Sprintf("version %d is still in use, and its unverified batches would be lost: "+
		"wait until L1 has verified a batch of a later version", version)}
}

func retireVerifierOrder(
	ctx context.Context, out *output.Printer, x *onchain.Wallet, version uint32, address [20]byte,
) (layer1.Order, error) {
	all, spares, err := x.Contract.Adapters(ctx, version)
	switch {
	case err != nil:
		return layer1.Order{}, err
	case !spares:
		return layer1.Order{}, exitcode.Usagef(
			"--verifier needs contract version 2; this contract can only retire a whole program version")
	case len(all) == 0 || all[0].Adapter != address: // a spare, or something that the contract refuses
	case len(all) == 1:
		return layer1.Order{}, exitcode.Usagef("%s is the only adapter of version %d, which would end for good: "+
			"schedule a spare first", output.AddressText(address), version)
	case int64(all[1].ActiveFrom)*1000 > x.Now.Block.TimeMs:
		out.Progress("warning: no batch of version %d can be committed or verified until its spare is active, at %s",
			version, output.TimeText(int64(all[1].ActiveFrom)*1000))
	}
	return x.Contract.RetireVerifierOrder(version, address), nil
}

// checkNoFreeze refuses to retire an adapter of a version, or for zero all of them, unless another adapter is active
// before an exit request can be late.
func checkNoFreeze(ctx context.Context, c *layer1.Contract, version uint32, adapter [20]byte) error {
	r, err := payout.Read(ctx, c)
	if err != nil || r.Version == layer1.ContractVersion1 || r.Frozen {
		return err
	}
	var before, after int64 = math.MaxInt64, math.MaxInt64 // from when the contract verifies anything
	// The contract has no list of versions. A later release would prove the one after this build's.
	for _, v := range slices.Concat(zkvm.Versions(), []uint32{zkvm.NewestVersion + 1, version, version + 1}) {
		all, _, failed := c.Adapters(ctx, v)
		if failed != nil {
			return failed
		}
		for _, p := range all {
			fromMs := max(int64(p.ActiveFrom)*1000, r.Block.TimeMs)
			if before = min(before, fromMs); v != version || adapter != [20]byte{} && p.Adapter != adapter {
				after = min(after, fromMs)
			}
		}
	}
	if after == before {
		return nil
	}
	queue, err := r.Queue(ctx)
	if err != nil {
		return err
	}
	lateMs := r.Block.TimeMs + r.ExitDeadline.Milliseconds()
	for _, e := range queue {
		if e.IsExit() {
			lateMs = min(lateMs, e.DeadlineMs)
		}
	}
	if after < lateMs-min(proofMargin, r.ExitDeadline/4).Milliseconds() {
		return nil
	}
	return exitcode.Usagef("no other adapter is active well before %s, from when anybody could freeze the contract for good: "+
		"schedule one first and wait for it (`holdfast contract program show`), or add --accept-freeze", output.TimeText(lateMs))
}
