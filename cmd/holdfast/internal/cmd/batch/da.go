package batchcmd

// These commands fetch and check each payload themselves. They take its references from L1, and its header from the
// archive or from the call data of the commit. They compare the header with the hash on L1.

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newDA(a *app.App) *cobra.Command {
	c := cli.Group("da", "Check payloads at their DA providers, fetch one, and keep the archive small",
		newDACheck(a), newDAFetch(a), newDASpace(a), newDAPrune(a))
	c.Annotations = cli.Traits(cli.TakesL1)
	return c
}

// batchEvidence is the answer of L1 and of the DA providers about one batch.
type batchEvidence struct {
	Batch      uint64            `json:"batch"`
	Committed  bool              `json:"committed"`
	Verified   bool              `json:"verified"`
	Finalized  bool              `json:"finalized"` // whether its commit is in a finalized block
	Matches    bool              `json:"matches"`   // whether L1 has the same header hash as the replica
	HeaderHash string            `json:"header_hash,omitempty"`
	CommitTx   string            `json:"commit_transaction,omitempty"`
	Block      uint64            `json:"commit_block,omitempty"`
	NamedBy    string            `json:"provider_named_by_l1,omitempty"`
	Holders    []string          `json:"holders"`          // providers that returned the right payload
	Failed     map[string]string `json:"failed,omitempty"` // the other providers, with their reasons

	err error // why no provider returned the payload
}

func (e *batchEvidence) table(w io.Writer) {
	output.Row(w, "L1 says", fmt.Sprintf("committed %s, commit finalized %s, verified %s, the same %s",
		output.YesNo(e.Committed), output.YesNo(e.Finalized), output.YesNo(e.Verified), output.YesNo(e.Matches)))
	if !e.Committed {
		return
	}
	output.Row(w, "L1's transaction", fmt.Sprintf("%s in block %d, payload by %s", e.CommitTx, e.Block, e.NamedBy))
	output.Row(w, "held by", strings.Join(e.Holders, ", "))
	for _, name := range slices.Sorted(maps.Keys(e.Failed)) {
		output.Row(w, "not given by "+name, e.Failed[name])
	}
}

// askProviders fetches the payload from each provider, and fills in the rest of e.
func (e *batchEvidence) askProviders(
	ctx context.Context, h *offline.DAReader, header batch.Header, event layer1.CommitEvent,
) {
	e.HeaderHash, e.CommitTx = hex.EncodeToString(event.HeaderHash[:]), hex.EncodeToString(event.TxHash[:])
	e.Block, e.NamedBy, e.Finalized = event.Block, da.ProviderID(event.Ref.Provider).String(), event.Block <= h.Final
	refs := h.Places(header, event)
	census := h.Set.Reader.Census(ctx, header, refs)
	e.Holders, e.err = append([]string{}, census.Holders...), census.Err()
	e.Failed = map[string]string{}
	for _, f := range census.Failed {
		e.Failed[f.Provider] = f.Err.Error()
	}
	if len(census.Holders)+len(census.Failed) < len(refs) {
		e.Failed[e.NamedBy] = "not configured in section da"
	}
}

// askEvidence asks L1 and the DA providers about batch n, which a replica showed. If no replica keeps the batch, it fills
// in shown from L1 and the archive.
func askEvidence(
	ctx context.Context, a *app.App, file string, n uint64, shown *pb.GetBatchResponse,
) (*batchEvidence, error) {
	h, err := offline.OpenDAReader(ctx, a, file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = h.Close() }() // it only read
	var header batch.Header
	if shown.GetBatch() == nil {
		if header, _, err = h.Committed(ctx, n); err != nil {
			return nil, err
		}
		shown.Batch = wire.BatchProto(&header, header.Hash())
	} else if header, err = batch.DecodeHeader(shown.GetBatch().GetHeader()); err != nil {
		return nil, fmt.Errorf("header of batch %d: %w", n, err)
	}
	e := &batchEvidence{Batch: header.Number, Holders: []string{}}
	seen, err := h.Contract.Inspect(ctx, header.Number, layer1.Latest)
	if err != nil {
		return nil, err
	}
	e.Committed, e.Verified, e.Matches = seen.Committed(), seen.Verified(), seen.Committed() && seen.HeaderHash == header.Hash()
	if !e.Committed {
		return e, nil
	}
	if b := shown.GetBatch(); b.GetHead() == pb.Head_HEAD_UNSPECIFIED { // no replica knows the batch
		if b.Head, err = h.HeadOnL1(ctx, header.Number, e.Verified); err != nil {
			return nil, err
		}
	}
	event, err := h.Contract.CommitOf(ctx, seen)
	if err != nil {
		return nil, err
	}
	e.askProviders(ctx, h, header, event)
	return e, nil
}

func newDACheck(a *app.App) *cobra.Command {
	var file string
	var from, to uint64
	c := &cobra.Command{
		Use: "check", Short: "Ask every DA provider for a range of batches, and show which ones have the right content",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Check reads from L1 where the payloads of a range of batches are. It fetches each payload
from every provider of the configuration, and compares it with the header. The exit
status is 5 if no provider has a batch.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if to != 0 && from > to {
				return exitcode.Usagef("--first %d is above --last %d", from, to)
			}
			return runDACheck(cmd.Context(), a, file, from, to)
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose sections l1 and da are used")
	c.Flags().Uint64Var(&from, "first", 0, "first batch (default: the last 10)")
	c.Flags().Uint64Var(&to, "last", 0, "last batch (default: the last that L1 holds)")
	return c
}

// checkedByDefault is how many batches the command checks without --first.
const checkedByDefault = 10

func runDACheck(ctx context.Context, a *app.App, file string, from, to uint64) error {
	h, err := offline.OpenDAReader(ctx, a, file)
	if err != nil {
		return err
	}
	defer func() { _ = h.Close() }() // it only read
	seen, err := h.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	last := seen.State.LastCommitted
	to = cmp.Or(to, last)
	if from == 0 {
		from = max(1, to-min(to, checkedByDefault)+1)
	}
	if last == 0 || to > last || from > to {
		return exitcode.NotFoundf("L1 holds batches 1 to %d, asked for %d to %d", last, from, to)
	}
	checked := []batchEvidence{}
	lost, unreachable := 0, error(nil)
	printed := time.Now()
	for n := from; n <= to; n++ {
		if time.Since(printed) > 2*time.Second {
			a.Progress("%d of %d batches", n-from, to-from+1)
			printed = time.Now()
		}
		e := batchEvidence{Batch: n, Committed: true, Matches: true, Verified: n <= seen.State.LastVerified}
		header, event, cerr := h.Committed(ctx, n)
		if cerr != nil {
			return cerr
		}
		e.askProviders(ctx, h, header, event)
		if ctx.Err() != nil {
			return fmt.Errorf("interrupted at batch %d: %w", n, context.Cause(ctx))
		}
		if errors.Is(e.err, da.ErrAbsent) {
			lost++
		} else if e.err != nil {
			unreachable = fmt.Errorf("batch %d: %w", n, e.err)
		}
		checked = append(checked, e)
	}
	err = a.Print(map[string]any{"batches": checked}, func(w io.Writer) {
		output.Row(w, "BATCH", "L1 NAMES", "HELD BY", "NOT GIVEN BY")
		for _, e := range checked {
			var failed []string
			for _, name := range slices.Sorted(maps.Keys(e.Failed)) {
				failed = append(failed, name+": "+e.Failed[name])
			}
			output.Row(w, e.Batch, e.NamedBy, strings.Join(e.Holders, ", "), strings.Join(failed, "; "))
		}
	})
	if err == nil && lost > 0 {
		err = exitcode.Inconsistentf("%d of %d batches: no provider has their content", lost, len(checked))
	}
	if err == nil && unreachable != nil {
		err = &exitcode.Error{Code: exitcode.Unreachable, Err: unreachable}
	}
	return err
}

func newDAFetch(a *app.App) *cobra.Command {
	var file, out, provider string
	c := &cobra.Command{
		Use: "fetch NUMBER", Short: "Fetch a batch's payload to a file, checked against L1",
		Args:        cli.ExactArgs("NUMBER"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Fetch writes the payload of a batch that L1 holds to a new file: the canonical
columns, whose SHA-256 is the header's payload hash.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := arg.BatchNumber(args[0])
			if err != nil {
				return err
			}
			if n == 0 {
				return exitcode.Usagef("name the batch by number")
			}
			if out == "" {
				return exitcode.Usagef("--out must name the file to write")
			}
			if provider != "" {
				if _, err := da.ParseProvider(provider); err != nil {
					return exitcode.Usagef("--provider: %v", err)
				}
			}
			return runDAFetch(cmd.Context(), a, file, n, provider, out)
		},
	}
	c.Flags().StringVar(&file, "config", "", "a replica's configuration, whose sections l1 and da are used")
	c.Flags().StringVar(&out, "out", "", "file to write, which must not exist")
	c.Flags().StringVar(&provider, "provider", "", "ask this provider alone: archive, blob, calldata or altda (default: all, the archive first)")
	return c
}

func runDAFetch(ctx context.Context, a *app.App, file string, n uint64, provider, out string) error {
	h, err := offline.OpenDAReader(ctx, a, file)
	if err != nil {
		return err
	}
	defer func() { _ = h.Close() }() // it only read
	header, event, err := h.Committed(ctx, n)
	if err != nil {
		return err
	}
	refs := slices.DeleteFunc(h.Places(header, event), func(r cursor.Ref) bool {
		return provider != "" && da.ProviderID(r.Provider).String() != provider
	})
	if len(refs) == 0 {
		return exitcode.NotFoundf("L1 does not name %s as the provider of batch %d, but %s",
			provider, n, da.ProviderID(event.Ref.Provider))
	}
	fetched, err := h.Set.Reader.Fetch(ctx, header, refs)
	if errors.Is(err, da.ErrAbsent) {
		return &exitcode.Error{Code: exitcode.NotFound, Err: err}
	}
	if err != nil {
		return err
	}
	f, err := os.OpenFile(out, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	_, err = f.Write(fetched.Payload)
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", out, errors.Join(err, os.Remove(out)))
	}
	doc := map[string]any{
		"batch": n, "provider": fetched.Provider, "bytes": len(fetched.Payload), "payload_hash": hex.EncodeToString(header.PayloadHash[:]), "file": out,
	}
	return a.Print(doc, func(w io.Writer) {
		output.Row(w, "batch", n)
		output.Row(w, "served by", fetched.Provider)
		output.Row(w, "bytes", len(fetched.Payload))
		output.Row(w, "SHA-256", doc["payload_hash"])
		output.Row(w, "file", out)
	})
}
