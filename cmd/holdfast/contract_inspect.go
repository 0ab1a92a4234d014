package main

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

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

	Solvency       string            `json:"solvency"` // a replica's verdict, at its own L1 block
	SolvencyDetail string            `json:"solvency_detail"`
	OwedFrom       string            `json:"owed_from,omitempty"` // fromReplica, fromBook or fromDeposits
	Assets         []holdingDocument `json:"assets"`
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
		doc.Treasury = addressText(t.Treasury)
	}
	if t.Frozen {
		doc.FrozenRoot = hex.EncodeToString(t.FrozenRoot[:])
	}
	return doc
}

func (d *termsDocument) write(w io.Writer) {
	if d.Version == layer1.ContractVersion1 {
		row(w, "version", "1: money leaves it only through the operator")
	} else {
		row(w, "version", fmt.Sprintf("%d: exit deadline %s, program delay %s",
			d.Version, time.Duration(d.ExitDeadline)*time.Second, time.Duration(d.ProgramDelay)*time.Second))
		row(w, "treasury", d.Treasury)
	}
	mode := "data may stay off chain"
	if d.Rollup {
		mode = "rollup: every batch's data is on L1"
	}
	row(w, "mode", mode)
	frozen := "no"
	if d.Frozen {
		frozen = "for good, at root " + d.FrozenRoot + ": only claims, exits and refunds are paid"
	}
	row(w, "frozen", frozen)
}

func newContractInspect(a *app) *cobra.Command {
	var chain chainFlags
	var level, path string
	c := &cobra.Command{
		Use: "inspect", Short: "Show the contract's state and roles, and the amounts that it holds and owes", Args: noArgs,
		Annotations: traits(onlyReads),
		Long: `Inspect reads the contract at one block. For each asset it shows the amount that the
contract holds, the amount that it can really pay, and the amount that it owes. Imported
balances are owed too, and L1 does not know them. So inspect asks a replica: one of
--endpoints, or else that of --config. Without one, give the book that the history began
with, if any: --book FILE. Otherwise the owed amount is only a lower bound, or absent.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			at := layer1.Tag(level)
			if at != layer1.Latest && at != layer1.Safe && at != layer1.Finalized {
				return usage("--level is %q; must be latest, safe or finalized", level)
			}
			book, err := readImports(a.output, path)
			if err != nil {
				return err
			}
			return chain.withChain(cmd.Context(), a, true, func(ctx context.Context, l1 *layer1.Client, c *layer1.Contract) error {
				report, unanswered := askSolvency(ctx, cmd, a, chain.config, l1.ChainID(), c.Address())
				if unanswered == nil {
					book.learn(report)
				}
				seen, err := c.Inspect(ctx, 0, at)
				if err != nil {
					return err
				}
				if err = book.check(ctx, c, seen.Block); err != nil {
					return err
				}
				reserves, _, err := c.Reserves(ctx, seen.Block)
				if err != nil {
					return err
				}
				assets, err := book.documents(reserves)
				if err != nil {
					return err
				}
				terms, err := c.Terms(ctx, layer1.AtNumber(seen.Block.Number))
				if err != nil {
					return err
				}
				if inBook := bookCatalog(book.assets); a.listed == nil {
					a.listed = &inBook
				}
				return printContract(a, c, seen, terms, book, assets, unanswered)
			})
		},
	}
	chain.add(c, true)
	c.Flags().StringVar(&level, "level", "latest", "block to read at: latest, safe or finalized")
	c.Flags().StringVar(&path, "book", "", "book that the history began with, to show the owed amounts")
	return c
}

// printContract prints the contract. unanswered says why no replica's verdict is known, or is nil.
func printContract(
	a *app, c *layer1.Contract, seen layer1.Inspection, terms layer1.Terms, book *imports,
	assets []holdingDocument, unanswered error,
) error {
	s := seen.State
	doc := contractDocument{
		Contract: addressText(c.Address()), Block: seen.Block.Number, GenesisRoot: hex.EncodeToString(book.root[:]), Lineage: hex.EncodeToString(s.Lineage[:]), Epoch: s.Epoch,
		LastCommitted: s.LastCommitted, LastVerified: s.LastVerified, LastHash: hex.EncodeToString(s.LastHash[:]),
		LastRoot: hex.EncodeToString(s.LastRoot[:]), InboxConsumed: s.InboxConsumed, InboxLength: s.InboxLength, PausedSince: s.PausedSince,
		Owner: addressText(s.Owner), Submitter: addressText(s.Submitter), Prover: addressText(s.Prover), Guardian: addressText(s.Guardian),
		termsDocument: termsDocumentOf(terms),
		Assets:        assets, OwedFrom: book.source,
		Solvency: nameOf(book.report.GetKind()), SolvencyDetail: book.report.GetDetail(),
	}
	if unanswered != nil {
		doc.Solvency = nameOf(pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN)
		doc.SolvencyDetail = "no replica gave its verdict: " + unanswered.Error()
	}
	return a.print(doc, func(w io.Writer) {
		row(w, "contract", doc.Contract)
		row(w, "L1 block", doc.Block)
		doc.write(w)
		if book.root != ([32]byte{}) {
			row(w, "genesis root", doc.GenesisRoot)
		}
		row(w, "lineage", doc.Lineage+", epoch "+fmt.Sprint(doc.Epoch))
		row(w, "committed", doc.LastCommitted)
		row(w, "verified", doc.LastVerified)
		row(w, "last header", doc.LastHash)
		row(w, "last root", doc.LastRoot)
		row(w, "deposits", fmt.Sprintf("%d queued, %d consumed", doc.InboxLength, doc.InboxConsumed))
		paused := "no"
		if s.PausedSince > 0 {
			paused = "since " + timeText(int64(s.PausedSince)*1000)
		}
		row(w, "paused", paused)
		row(w, "owner", doc.Owner)
		row(w, "submitter", doc.Submitter)
		row(w, "prover", doc.Prover)
		row(w, "guardian", doc.Guardian)
		row(w, solvencyName, doc.Solvency+": "+doc.SolvencyDetail)
		for i := range doc.Assets {
			asset := a.known().Asset(doc.Assets[i].Asset)
			row(w, fmt.Sprintf("asset %d", asset.ID), doc.Assets[i].text(book.source, asset.Format))
		}
	})
}
