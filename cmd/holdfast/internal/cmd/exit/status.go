package exitcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payer"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// exitStatus is what the contract owes an address. Its fields are those of -o json.
type exitStatus struct {
	Address         string `json:"address"`
	ContractVersion uint32 `json:"contract_version"`
	Rollup          bool   `json:"rollup"`
	Frozen          bool   `json:"frozen"`
	CanFreeze       bool   `json:"can_freeze"`
	Verified        uint64 `json:"verified"`
	Committed       uint64 `json:"committed"`
	PausedSince     uint64 `json:"paused_since"` // seconds since the Unix epoch; 0 while it runs
	Block           uint64 `json:"block"`        // of L1, at which all was read
	BlockTimeMs     int64  `json:"block_time_ms"`
	Items           []item `json:"items"`
	RebuildNeeds    string `json:"rebuild_needs"` // without the operator, in words
	// Complete is false if the state could not be read. Items then lacks balances and withdrawals.
	Complete bool `json:"complete"`
}

// item is a balance, an unclaimed withdrawal, a deposit that is not credited, or a pending exit request.
type item struct {
	Kind       string `json:"kind"`
	ID         uint64 `json:"id"` // the account of a balance or a request; otherwise the index
	Asset      uint32 `json:"asset"`
	Token      string `json:"token"`            // empty if the contract does not list the asset
	Amount     uint64 `json:"amount"`           // in listed units
	Tokens     string `json:"tokens,omitempty"` // the same in whole tokens, if the token states its decimals
	DeadlineMs int64  `json:"deadline_ms,omitempty"`
	Next       string `json:"next"`
}

func newExitStatus(a *app.App) *cobra.Command {
	var chain onchain.Flags
	var data history.Flags
	c := &cobra.Command{
		Use: "status [ADDRESS]", Short: "Show what the contract owes an address, and how to get it",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return cli.ExactArgs("ADDRESS")(c, args)
		},
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Status lists an address's balances at the last verified batch, its unclaimed withdrawals, its
deposits that are not credited, and its pending exit requests, each with the next step.
The address defaults to that of the context's key.

The state comes from the watcher or replica at --endpoints. If none answers, the command
rebuilds it from L1 and its data.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := addressOrSigner(a, args)
			if err != nil {
				return err
			}
			return chain.WithChain(cmd.Context(), a, true,
				func(_ context.Context, l1 *layer1.Client, c *layer1.Contract) error {
					return runExitStatus(cmd.Context(), a, &data, &chain,
						&onchain.Wallet{Client: l1, Contract: c}, address)
				})
		},
	}
	chain.Add(c.Flags(), true)
	data.AddFallback(c.Flags())
	return c
}

// addressOrSigner returns the address in args, or without one that of the context's key.
func addressOrSigner(a *app.App, args []string) (address [20]byte, err error) {
	if len(args) > 0 {
		err = arg.Address("ADDRESS", cmp.Or(args[0], "none"), &address)
		return address, err
	}
	if !a.SigningKey.Given() {
		return address, exitcode.Usagef("name an ADDRESS, or use a context with a key")
	}
	signer, err := node.Signer(a.SigningKey)
	if err != nil {
		return address, fmt.Errorf("%w; with an ADDRESS this command needs no key", err)
	}
	return signer.Address(), nil
}

// runExitStatus prints what L1 alone shows even if the state cannot be read, and then returns that error.
func runExitStatus(
	ctx context.Context, a *app.App, h *history.Flags, chain *onchain.Flags, x *onchain.Wallet, address [20]byte,
) error {
	r, err := payout.Read(ctx, x.Contract)
	if err != nil {
		return err
	}
	s := exitStatus{Address: output.AddressText(address), Items: []item{}}
	unread := history.WithVerifiedState(ctx, a, h, chain, x.Contract,
		func(ctx context.Context, c *client.Client, now *payout.Reading) error {
			r = now
			return s.addState(ctx, c, r, address)
		})
	if err = s.addQueue(ctx, r, address); err == nil {
		err = s.addTokens(ctx, r, x.Client)
	}
	if err != nil {
		return errors.Join(unread, err)
	}
	s.ContractVersion, s.Rollup, s.Frozen, s.Complete = r.Version, r.Rollup, r.Frozen, unread == nil
	s.Verified, s.Committed = r.State.LastVerified, r.State.LastCommitted
	s.PausedSince, s.Block, s.BlockTimeMs = r.State.PausedSince, r.Block.Number, r.Block.TimeMs
	s.RebuildNeeds = h.RebuildNeeds(ctx, a, chain, x.Contract)
	return errors.Join(a.Print(s, func(w io.Writer) { s.table(w, a.Known()) }), unread)
}

// addState adds the balances and the withdrawals.
func (s *exitStatus) addState(ctx context.Context, c *client.Client, r *payout.Reading, address [20]byte) error {
	balances, err := r.Balances(ctx, c, address)
	if err != nil {
		return err
	}
	next := "withdraw through the operator, or force it: holdfast exit request"
	if r.Frozen {
		next = "holdfast exit withdraw"
	} else if r.Version == layer1.ContractVersion1 {
		next = "withdraw through the operator"
	}
	for _, b := range balances {
		s.Items = append(s.Items, item{Kind: "balance", ID: b.Account, Asset: b.Asset, Amount: b.Amount, Next: next})
	}
	s.noteVoidRequests(ctx, c, r, address)
	withdrawals, err := r.Withdrawals(ctx, c, address)
	for _, w := range withdrawals {
		if next = fmt.Sprintf("holdfast claim %d", w.GetIndex()); !r.Claimable(w) {
			next = fmt.Sprintf("wait until batch %d is verified; until then it is part of a balance or a deposit",
				w.GetBatch())
		}
		s.Items = append(s.Items,
			item{Kind: "withdrawal", ID: w.GetIndex(), Asset: w.GetAsset(), Amount: w.GetAmount(), Next: next})
	}
	return err
}

// firstRenumbered is the lowest id that a deposit gives an account after a rollback.
const firstRenumbered = 2 << 32

// noteVoidRequests says so if a balance is still there because its request named an account that a rollback has given
// another id. It is only a hint, so a failed read leaves it out.
func (s *exitStatus) noteVoidRequests(ctx context.Context, c *client.Client, r *payout.Reading, address [20]byte) {
	if r.Frozen || !slices.ContainsFunc(s.Items, func(x item) bool { return x.ID >= firstRenumbered }) {
		return
	}
	accounts, unknown := payout.Accounts(ctx, c, address)
	served, unread := r.ServedRequests(ctx, address)
	if unknown != nil || unread != nil {
		return
	}
	for i, x := range s.Items {
		for _, e := range slices.Backward(served) {
			if e.Asset != x.Asset {
				continue
			}
			if !slices.Contains(accounts, e.Account) {
				s.Items[i].Next = fmt.Sprintf(
					"your request for account %d had no effect, because that id is not yours: holdfast exit request", e.Account)
			}
			break // only the newest request for the asset counts
		}
	}
}

// addQueue adds the deposits and the exit requests.
func (s *exitStatus) addQueue(ctx context.Context, r *payout.Reading, address [20]byte) error {
	queue, err := r.Queue(ctx)
	if err != nil {
		return err
	}
	deposits, err := r.Deposits(ctx, queue, address)
	next := "wait until a verified batch credits it"
	if r.Frozen {
		next = "holdfast exit refund"
	} else if r.Version != layer1.ContractVersion1 {
		next += ", or force it: holdfast exit request"
	}
	for _, d := range deposits {
		s.Items = append(s.Items, item{Kind: "deposit", ID: d.Index, Asset: d.Asset, Amount: d.Amount, Next: next})
	}
	for _, e := range queue {
		if !e.IsExit() || r.Frozen {
			continue
		}
		s.CanFreeze = s.CanFreeze || r.Late(e)
		if next = "wait: the deadline is " + payer.DeadlineText(r, e.DeadlineMs); r.Late(e) {
			next = "late since " + payer.DeadlineText(r, e.DeadlineMs) + ": holdfast exit freeze"
		}
		if e.Address == address {
			s.referToRequest(e)
			s.Items = append(s.Items,
				item{Kind: "request", ID: e.Account, Asset: e.Asset, DeadlineMs: e.DeadlineMs, Next: next})
		}
	}
	return err
}

// referToRequest changes the next step of the balance that an exit request names, and of the deposits before it in the
// queue, so that the user does not request again.
func (s *exitStatus) referToRequest(e cursor.Deposit) {
	for i, x := range s.Items {
		if x.Kind == "balance" && x.ID == e.Account && x.Asset == e.Asset || x.Kind == "deposit" && x.ID < e.Index {
			s.Items[i].Next = "see the request below"
		}
	}
}

// addTokens names each item's token, and converts its amount to whole tokens.
func (s *exitStatus) addTokens(ctx context.Context, r *payout.Reading, l1 *layer1.Client) error {
	wholes := map[uint32]*big.Int{} // of a whole token; nil if it does not state its decimals
	for i := range s.Items {
		x := &s.Items[i]
		l, listed := r.Listing(x.Asset)
		if !listed {
			x.Next = "the contract does not list this asset, and cannot pay it"
			continue
		}
		if _, asked := wholes[x.Asset]; !asked {
			decimals, known, err := l1.TokenDecimals(ctx, l.Address, r.Block.View())
			if err != nil {
				return err
			}
			if wholes[x.Asset] = nil; known {
				wholes[x.Asset] = new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(decimals)), nil)
			}
		}
		if x.Token = output.TokenText(l.Address); wholes[x.Asset] != nil && x.Amount > 0 {
			whole := new(big.Rat).SetFrac(l.Amount(x.Amount), wholes[x.Asset])
			digits, _ := whole.FloatPrec()
			x.Tokens = whole.FloatString(digits)
		}
	}
	return nil
}

func (s *exitStatus) table(w io.Writer, names units.Catalog) {
	contract := []string{fmt.Sprintf("version %d", s.ContractVersion), "its data may be off chain"}
	if s.Rollup {
		contract[1] = "every batch's data goes to L1"
	}
	switch {
	case s.ContractVersion == layer1.ContractVersion1:
		contract = append(contract, "no exits")
	case s.Frozen:
		contract = append(contract, "FROZEN")
	case s.CanFreeze:
		contract = append(contract, "an exit request is late, so anybody can freeze it")
	}
	if s.PausedSince != 0 && !s.Frozen {
		contract = append(contract, "PAUSED since "+output.TimeText(int64(s.PausedSince)*1000))
	}
	output.Row(w, "address", s.Address)
	output.Row(w, "contract", strings.Join(contract, "; "))
	output.Row(w, "a rebuild needs", s.RebuildNeeds)
	output.Row(w, "batches", fmt.Sprintf("%d verified, %d committed", s.Verified, s.Committed))
	output.Row(w, "L1 block", fmt.Sprintf("%d of %s", s.Block, output.TimeText(s.BlockTimeMs)))
	if warning := layer1.AgeWarning(s.BlockTimeMs); warning != "" {
		output.Row(w, "warning", warning)
	}
	output.Row(w)
	if len(s.Items) > 0 {
		output.Row(w, "KIND", "ID", "ASSET", "UNITS", "AMOUNT", "TOKEN", "NEXT")
	}
	for _, x := range s.Items {
		output.Row(w, x.Kind, x.ID, names.Asset(x.Asset), output.DashZero(x.Amount),
			output.OrDash(x.Tokens), output.OrDash(x.Token), x.Next)
	}
	if !s.Complete {
		output.Row(w, "balances and withdrawals are not shown, because the state could not be read")
	} else if len(s.Items) == 0 {
		output.Row(w, "the contract owes this address nothing at the last verified batch")
	}
}
