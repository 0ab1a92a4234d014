package contractcmd

// The contract pays the withdrawals of a listed asset from whatever it holds of it. While imported balances are not
// funded, that is the depositors' money. So the commands keep such an asset's deposits closed.

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// depositGate opens and closes the deposits of one asset.
type depositGate struct {
	app    *app.App
	flags  *pflag.FlagSet
	order  *onchain.OrderFlags
	wallet *onchain.Wallet
	asset  uint32
}

// unfunded returns how many imported units of the asset nobody has paid in. A replica knows what was imported.
func (g depositGate) unfunded(ctx context.Context) (uint64, error) {
	x := g.wallet
	report, err := app.AskSolvency(ctx, g.flags, g.app, g.order.Chain.Config, x.Client.ChainID(), x.Contract.Address())
	if err != nil {
		return 0, err
	}
	listings, err := x.Contract.Listings(ctx, x.Now.Block)
	var imported, funded uint64
	assets := report.GetAssets()
	if at := slices.IndexFunc(assets, func(s *pb.AssetSolvency) bool { return s.GetAsset() == g.asset }); at >= 0 {
		imported = assets[at].GetImported()
	}
	if at := slices.IndexFunc(listings, func(l layer1.Listing) bool { return l.Asset == g.asset }); at >= 0 {
		funded = listings[at].Funded
	}
	return imported - min(imported, funded), err
}

// problems says what speaks against taking deposits. A history that began without a book has no imports, except on a
// development chain, so it needs no replica's answer.
func (g depositGate) problems(ctx context.Context) ([]string, error) {
	missing, unknown := g.unfunded(ctx)
	if unknown == nil && missing == 0 {
		return nil, nil
	}
	if unknown == nil {
		return []string{fmt.Sprintf("%d imported units of asset %d are not funded, so deposits would pay their "+
			"withdrawals: run `holdfast contract fund` first", missing, g.asset)}, nil
	}
	root, err := g.wallet.Contract.GenesisRoot(ctx, g.wallet.Now.Block)
	if err != nil || root == [32]byte{} {
		return nil, err
	}
	return []string{fmt.Sprintf("no replica says whether the book's balances are funded: %v", unknown)}, nil
}

// leftOpen reports whether the asset takes deposits although it is known not to be funded, as after a list-token that
// was interrupted between its two calls.
func (g depositGate) leftOpen(ctx context.Context) bool {
	now, err := g.wallet.Contract.Token(ctx, g.asset, layer1.Latest)
	if err != nil || !now.Open || g.order.Dry {
		return false
	}
	missing, err := g.unfunded(ctx)
	return err == nil && missing > 0
}

// send sends one of the owner's calls, through a delayed owner if the contract has one.
func (g depositGate) send(ctx context.Context, out *output.Printer, o layer1.Order) error {
	to, o, err := g.wallet.Contract.Route(ctx, g.wallet.Now, o)
	if err != nil {
		return err
	}
	return g.order.Send(ctx, out, to, g.wallet.Signer, o)
}

// close closes the deposits after a listing. The listing is the command's result, so this prints only progress.
func (g depositGate) close(ctx context.Context) error {
	quiet := output.NewPrinter(io.Discard, g.app.Stderr)
	if err := g.send(ctx, quiet, g.wallet.Contract.OpenDepositsOrder(g.asset, false)); err != nil {
		return fmt.Errorf("asset %d is listed and not funded, but may still take deposits: %w; "+
			"run `holdfast contract deposits close --asset %d` now", g.asset, err, g.asset)
	}
	g.app.Progress("asset %d takes no deposits until its imported balances are funded: run `holdfast contract fund`",
		g.asset)
	return nil
}

// listClosed lists the asset and closes its deposits. The contract has no call that does both.
func (g depositGate) listClosed(ctx context.Context, list layer1.Order) error {
	if g.order.Dry {
		return g.printCalls(ctx, list, g.wallet.Contract.OpenDepositsOrder(g.asset, false))
	}
	if err := g.send(ctx, g.app.Printer, list); err != nil {
		return fmt.Errorf("%w; if the listing lands all the same, close its deposits at once: "+
			"`holdfast contract deposits close --asset %d`", err, g.asset)
	}
	return g.close(ctx)
}

// printCalls is the dry run of calls that a multisig must send together. Its document has no call_data of its own, so
// that no script takes the first call for all of them.
func (g depositGate) printCalls(ctx context.Context, orders ...layer1.Order) error {
	type call struct {
		Order    string `json:"order"`
		To       string `json:"to"`
		CallData string `json:"call_data"`
	}
	var calls []call
	for _, order := range orders {
		to, o, err := g.wallet.Contract.Route(ctx, g.wallet.Now, order)
		if err != nil {
			return err
		}
		calls = append(calls, call{o.Name, output.AddressText(to.Address()), "0x" + hex.EncodeToString(o.Data)})
	}
	return g.app.Print(map[string]any{"calls": calls}, func(w io.Writer) {
		output.Row(w, "the asset is not funded, so send these calls in one transaction (dry run, nothing was sent)")
		for _, c := range calls {
			output.Row(w)
			output.Row(w, "call", c.Order)
			output.Row(w, "to", c.To)
			output.Row(w, "call data", c.CallData)
		}
	})
}

// openFunded opens the deposits that list-token has kept closed, now that fund has paid. before are the listings before
// the payment. Only the owner can open deposits, so any other signer gets the owner's command. So does a run that finds
// the asset funded already: an earlier run may have been interrupted, or the owner may have closed the deposits since.
func openFunded(
	ctx context.Context, a *app.App, x *onchain.Wallet, before []layer1.Listing, imported map[uint32]uint64,
) error {
	var after []layer1.Listing
	head, err := x.Client.Block(ctx, layer1.Latest)
	if err == nil {
		after, err = x.Contract.Listings(ctx, head)
	}
	if err != nil {
		return fmt.Errorf("the payments are made; read whether deposits can open: %w", err)
	}
	for i, old := range before { // the contract only appends listings
		// An asset that holds more than its funds has had deposits, so the owner has closed it for another reason.
		supply, keptClosed := imported[old.Asset], !old.Open && old.Held <= old.Funded
		if i >= len(after) || !keptClosed || supply == 0 || after[i].Funded < supply {
			continue
		}
		line := fmt.Sprintf("`holdfast contract deposits open --asset %d`", old.Asset)
		if x.Signer.Address() != x.Now.State.Owner || old.Funded >= supply {
			a.Progress("asset %d is funded, and its deposits are closed: the owner opens them with %s", old.Asset, line)
		} else if _, err = onchain.SendOrder(ctx, a.Printer, x, x.Contract.OpenDepositsOrder(old.Asset, true)); err != nil {
			return fmt.Errorf("asset %d is funded, but its deposits are still closed: %w; run %s", old.Asset, err, line)
		}
	}
	return nil
}
