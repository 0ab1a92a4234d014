package main

// The commands that get money out of the contract find what is due, and send one transaction for each item. L1
// estimates each transaction first, so one that the contract would refuse costs nothing.

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payout"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// payerFlags are the flags of those commands.
type payerFlags struct {
	orderFlags
	history     historyFlags
	address, to string
}

// addPayee adds the flags that say whose money is paid, and to whom.
func (f *payerFlags) addPayee(c *cobra.Command) {
	c.Flags().StringVar(&f.address, "address", "",
		"address whose money is paid; by default the signer's. Any account may pay the gas")
	c.Flags().StringVar(&f.to, "to", "", "address to pay to instead; only the owner of the money may sign for that")
}

// payer is the account that sends the transactions, with a reading of the contract.
type payer struct {
	*wallet
	*payout.Reading
	app   *app
	flags *payerFlags
	owner [20]byte // whose money it is
	to    [20]byte // zero to pay the owner
}

// run opens the signer and reads the contract. --wait limits each transaction and not the whole command, because
// rebuilding the state takes as long as the history is.
func (f *payerFlags) run(ctx context.Context, a *app, fn func(context.Context, *payer) error) error {
	p := &payer{app: a, flags: f}
	if err := cmp.Or(addressFlag("--address", f.address, &p.owner), addressFlag("--to", f.to, &p.to)); err != nil {
		return err
	}
	if f.to != "" && p.to == ([20]byte{}) {
		return usage("--to is the zero address, where the money would be lost")
	}
	return f.start(ctx, a, func(limited context.Context, x *wallet) (err error) {
		if p.wallet = x; f.address == "" {
			p.owner = x.signer.Address()
		}
		if p.Reading, err = payout.Read(limited, x.contract); err != nil {
			return err
		}
		if f.to != "" && (p.isToken(p.to) || p.to == x.contract.Address()) {
			return usage("--to is the address of the contract or of a token, where the money would be lost")
		}
		return fn(ctx, p)
	})
}

// names returns a replica's catalog. Without one that has symbols, L1 still tells which asset is ether.
func (p *payer) names() units.Catalog {
	const etherDecimals = 18
	known := p.app.known()
	for _, l := range p.Listings {
		if !known.HasSymbols() && l.Address == ([20]byte{}) && l.Scale <= etherDecimals {
			ether := &pb.Asset{Id: l.Asset, Symbol: "ETH", Decimals: etherDecimals - uint32(l.Scale)}
			return units.NewCatalog([]*pb.Asset{ether}, nil)
		}
	}
	return known
}

// isToken reports whether an address is that of a listed token.
func (p *payer) isToken(address [20]byte) bool {
	for _, l := range p.Listings {
		if l.Address == address {
			return true
		}
	}
	return false
}

// recipient returns the address to which money of an owner is paid.
func (p *payer) recipient(owner [20]byte) ([20]byte, error) {
	if p.flags.to == "" || p.to == owner {
		return owner, nil
	}
	if p.signer.Address() != owner {
		return owner, fmt.Errorf("only %s can have its money paid to another address, and %s signs",
			addressText(owner), addressText(p.signer.Address()))
	}
	return p.to, nil
}

// withState is withVerifiedState for the payer, whose reading it renews.
func (p *payer) withState(ctx context.Context, fn func(context.Context, *client.Client) error) error {
	return withVerifiedState(ctx, p.app, &p.flags.history, &p.flags.chain, p.contract,
		func(ctx context.Context, c *client.Client, r *payout.Reading) error {
			p.Reading = r
			return fn(ctx, c)
		})
}

// withVerifiedState runs fn with a fresh reading of the contract, and a client of a server that has its verified batch.
// fn may take --wait.
func withVerifiedState(
	ctx context.Context, a *app, h *historyFlags, chain *chainFlags, contract *layer1.Contract,
	fn func(context.Context, *client.Client, *payout.Reading) error,
) error {
	return h.withState(ctx, a, chain, func(rem *remote) error {
		return rem.allowing(chain.timeout).withClient(ctx, func(ctx context.Context, c *client.Client) error {
			r, err := payout.Read(ctx, contract)
			if err == nil {
				err = awaitBatch(ctx, c, r.State.LastVerified, rem.timeout)
			}
			if err == nil {
				err = r.CheckServer(ctx, c)
			}
			if err == nil {
				a.learn(ctx, c)
				err = fn(ctx, c, r)
			}
			if errors.Is(err, payout.ErrOtherState) {
				return inconsistent("%w; name a watcher of this contract with --endpoints, or none with --endpoints=",
					err)
			}
			return err
		})
	})
}

// payment is one transaction and what it is for. Its fields are those of -o json.
type payment struct {
	Order   string  `json:"order"`
	Index   *uint64 `json:"index,omitempty"` // of a withdrawal, or in the L1 queue
	Batch   uint64  `json:"batch,omitempty"`
	Account *uint64 `json:"account,omitempty"`
	Asset   uint32  `json:"asset,omitempty"`
	Amount  uint64  `json:"amount,omitempty"` // in listed units
	PaidTo  string  `json:"paid_to,omitempty"`

	Transaction string `json:"transaction,omitempty"`
	Block       uint64 `json:"block,omitempty"`

	// A dry run has these instead of a transaction.
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	CallData string `json:"call_data,omitempty"`
	Gas      uint64 `json:"gas,omitempty"`
	Wei      string `json:"wei,omitempty"`

	order layer1.Order
	what  string // for people
}

// send sends one transaction and waits for its block, or in a dry run only estimates it.
func (p *payer) send(ctx context.Context, x *payment) error {
	ctx, cancel := context.WithTimeout(ctx, p.flags.chain.timeout)
	defer cancel()
	x.Order = x.order.Name
	estimate, prices, err := p.contract.Estimate(ctx, p.signer.Address(), x.order)
	if err != nil {
		return fmt.Errorf("%s: %w", x.what, err)
	}
	if p.flags.dry {
		x.From, x.To = addressText(p.signer.Address()), addressText(p.contract.Address())
		x.CallData, x.Gas, x.Wei = "0x"+hex.EncodeToString(x.order.Data), estimate.Gas, estimate.Wei(prices).String()
		return nil
	}
	p.app.progress("%s: %d gas, %s ether", x.what, estimate.Gas, cost.Ether(estimate.Wei(prices)))
	receipt, err := p.contract.Send(ctx, p.signer, x.order)
	if err != nil {
		return fmt.Errorf("%s: %w", x.what, err)
	}
	x.Transaction, x.Block = "0x"+hex.EncodeToString(receipt.TxHash[:]), receipt.Block
	return nil
}

// sendAll sends transactions in order, and prints those that succeeded. It continues after one that the contract
// refuses, so that a single blocked token does not hold up the others.
func (p *payer) sendAll(ctx context.Context, payments []payment) error {
	done := []payment{}
	var failed error
	for _, x := range payments {
		err := p.send(ctx, &x)
		if err == nil {
			done = append(done, x)
		} else if failed = errors.Join(failed, err); !is[*layer1.RevertError](err) {
			break
		}
	}
	return errors.Join(failed, p.app.print(map[string]any{"orders": done}, func(w io.Writer) {
		for i, x := range done {
			if i > 0 {
				row(w)
			}
			row(w, x.Order, x.what)
			x.rows(w)
		}
	}))
}

// rows prints the transaction of a payment.
func (x *payment) rows(w io.Writer) {
	if x.PaidTo != "" {
		row(w, "paid to", x.PaidTo)
	}
	if x.CallData == "" {
		row(w, "L1 block", x.Block)
		row(w, "transaction", x.Transaction)
		return
	}
	row(w, "from", x.From+" (dry run, nothing was sent)")
	row(w, "to", x.To)
	row(w, "gas", x.Gas)
	row(w, "call data", x.CallData)
}

// deadlineText says when an exit request's deadline is, and how far that is from the time of L1's newest block.
func deadlineText(r *payout.Reading, deadlineMs int64) string {
	left := time.Duration(deadlineMs-r.Block.TimeMs) * time.Millisecond
	at := time.UnixMilli(deadlineMs).UTC().Format(time.RFC3339)
	if left < 0 {
		return fmt.Sprintf("%s, %v ago", at, -left)
	}
	return fmt.Sprintf("%s, in %v", at, left)
}
