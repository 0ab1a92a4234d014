package contractcmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/funding"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// contractDocument is the contract's state at one block.
type contractDocument struct {
	Contract      string `json:"contract"`
	Block         uint64 `json:"block"`
	GenesisRoot   string `json:"genesis_root"` // zeros if the history began empty
	Lineage       string `json:"lineage"`
	Epoch         uint64 `json:"epoch"`
	LastCommitted uint64 `json:"last_committed"`
	LastVerified  uint64 `json:"last_verified"`
	LastHash      string `json:"last_header_hash"`
	LastRoot      string `json:"last_root"`
	InboxConsumed uint64 `json:"inbox_consumed"`
	InboxLength   uint64 `json:"inbox_length"`
	PausedSince   uint64 `json:"paused_since"` // seconds since the Unix epoch; 0 while it runs
	Owner         string `json:"owner"`
	Submitter     string `json:"submitter"`
	Prover        string `json:"prover"`
	Guardian      string `json:"guardian"`
	termsDocument

	Solvency       string                    `json:"solvency"` // a replica's verdict, at its own L1 block
	SolvencyDetail string                    `json:"solvency_detail"`
	OwedFrom       string                    `json:"owed_from,omitempty"` // fromReplica, funding.FromBook or fromDeposits
	Assets         []funding.HoldingDocument `json:"assets"`
}

// termsDocument is the contract's version, and what version 2 adds.
type termsDocument struct {
	Version      uint32 `json:"version"`
	Rollup       bool   `json:"rollup"`
	Frozen       bool   `json:"frozen"`
	FrozenRoot   string `json:"frozen_root,omitempty"`
	ExitDeadline int64  `json:"exit_deadline_seconds,omitempty"`
	ProgramDelay int64  `json:"program_delay_seconds,omitempty"`
	Treasury     string `json:"treasury,omitempty"`
}

func termsDocumentOf(t layer1.Terms) termsDocument {
	doc := termsDocument{
		Version: t.Version, Rollup: t.Rollup, Frozen: t.Frozen,
		ExitDeadline: int64(t.ExitDeadline / time.Second), ProgramDelay: int64(t.ProgramDelay / time.Second),
	}
	if t.Version >= layer1.ContractVersion2 {
		doc.Treasury = output.AddressText(t.Treasury)
	}
	if t.Frozen {
		doc.FrozenRoot = hex.EncodeToString(t.FrozenRoot[:])
	}
	return doc
}

func (d *termsDocument) write(w io.Writer) {
	if d.Version == layer1.ContractVersion1 {
		output.Row(w, "version", "1: money leaves it only through the operator")
	} else {
		output.Row(w, "version", fmt.Sprintf("%d: exit deadline %s, program delay %s",
			d.Version, time.Duration(d.ExitDeadline)*time.Second, time.Duration(d.ProgramDelay)*time.Second))
		output.Row(w, "treasury", d.Treasury)
	}
	mode := "data may stay off chain"
	if d.Rollup {
		mode = "rollup: every batch's data goes to L1"
	}
	output.Row(w, "mode", mode)
	frozen := "no"
	if d.Frozen {
		frozen = "for good, at root " + d.FrozenRoot + ": only claims, exits and refunds are paid"
	}
	output.Row(w, "frozen", frozen)
}

func newContractInspect(a *app.App) *cobra.Command {
	var chain onchain.Flags
	var level, path string
	c := &cobra.Command{
		Use: "inspect", Short: "Show the contract's state and roles, and the amounts that it holds and owes",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Inspect reads the contract at one block. For each asset it shows the amount that the
contract holds, the amount that it can really pay, and the amount that it owes. Imported
balances are owed too, and L1 does not know them. So inspect asks a replica: one of
--endpoints, or else that of --config. Without one, give the book that the history began
with, if any: --book FILE. Otherwise the owed amount is only a lower bound, or absent.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			at := layer1.Tag(level)
			if at != layer1.Latest && at != layer1.Safe && at != layer1.Finalized {
				return exitcode.Usagef("--level is %q; must be latest, safe or finalized", level)
			}
			book, err := funding.ReadImports(a.Printer, path)
			if err != nil {
				return err
			}
			return chain.WithChain(cmd.Context(), a, true,
				func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
					report, unanswered := app.AskSolvency(ctx, cmd.Flags(), a, chain.Config, l1.ChainID(), c.Address())
					if unanswered == nil {
						book.Learn(report)
					}
					seen, err := c.Inspect(ctx, 0, at)
					if err != nil {
						return err
					}
					if err = book.Check(ctx, c, seen.Block); err != nil {
						return err
					}
					reserves, _, err := c.Reserves(ctx, seen.Block)
					if err != nil {
						return err
					}
					assets, err := book.Documents(reserves)
					if err != nil {
						return err
					}
					terms, err := c.Terms(ctx, seen.Block.View())
					if err != nil {
						return err
					}
					if inBook := bookfile.Catalog(book.Assets); a.Listed == nil {
						a.Listed = &inBook
					}
					return printContract(a, c, seen, terms, book, assets, unanswered)
				})
		},
	}
	chain.Add(c.Flags(), true)
	c.Flags().StringVar(&level, "level", "latest", "block to read at: latest, safe or finalized")
	c.Flags().StringVar(&path, "book", "", "book that the history began with, to show the owed amounts")
	return c
}

// printContract prints the contract. unanswered says why no replica's verdict is known, or is nil.
func printContract(
	a *app.App, c *layer1.Contract, seen layer1.Inspection, terms layer1.Terms, book *funding.Imports,
	assets []funding.HoldingDocument, unanswered error,
) error {
	s := seen.State
	doc := contractDocument{
		Contract: output.AddressText(c.Address()), Block: seen.Block.Number,
		GenesisRoot: hex.EncodeToString(book.Root[:]), Lineage: hex.EncodeToString(s.Lineage[:]), Epoch: s.Epoch,
		LastCommitted: s.LastCommitted, LastVerified: s.LastVerified, LastHash: hex.EncodeToString(s.LastHash[:]),
		LastRoot: hex.EncodeToString(s.LastRoot[:]), InboxConsumed: s.InboxConsumed, InboxLength: s.InboxLength, PausedSince: s.PausedSince,
		Owner: output.AddressText(s.Owner), Submitter: output.AddressText(s.Submitter),
		Prover: output.AddressText(s.Prover), Guardian: output.AddressText(s.Guardian),
		termsDocument: termsDocumentOf(terms),
		Assets:        assets, OwedFrom: book.Source,
		Solvency: output.NameOf(book.Report.GetKind()), SolvencyDetail: book.Report.GetDetail(),
	}
	if unanswered != nil {
		doc.Solvency = output.NameOf(pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN)
		doc.SolvencyDetail = "no replica gave its verdict: " + unanswered.Error()
	}
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "contract", doc.Contract)
		output.Row(w, "L1 block", doc.Block)
		doc.write(w)
		if book.Root != ([32]byte{}) {
			output.Row(w, "genesis root", doc.GenesisRoot)
		}
		output.Row(w, "lineage", doc.Lineage+", epoch "+fmt.Sprint(doc.Epoch))
		output.Row(w, "committed", doc.LastCommitted)
		output.Row(w, "verified", doc.LastVerified)
		output.Row(w, "last header", doc.LastHash)
		output.Row(w, "last root", doc.LastRoot)
		output.Row(w, "deposits", fmt.Sprintf("%d queued, %d consumed", doc.InboxLength, doc.InboxConsumed))
		paused := "no"
		if s.PausedSince > 0 {
			paused = "since " + output.TimeText(int64(s.PausedSince)*1000)
		}
		output.Row(w, "paused", paused)
		output.Row(w, "owner", doc.Owner)
		output.Row(w, "submitter", doc.Submitter)
		output.Row(w, "prover", doc.Prover)
		output.Row(w, "guardian", doc.Guardian)
		output.Row(w, app.SolvencyName, doc.Solvency+": "+doc.SolvencyDetail)
		for i := range doc.Assets {
			asset := a.Known().Asset(doc.Assets[i].Asset)
			output.Row(w, fmt.Sprintf("asset %d", asset.ID), doc.Assets[i].Text(book.Source, asset.Format))
		}
	})
}
