package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newContractProgram(a *app) *cobra.Command {
	return group("program", "Show program versions; schedule or retire one (the owner)", newProgramShow(a), newProgramSchedule(a), newProgramRetire(a))
}

// scheduledDocument is a program version of this build, with the contract's adapter for it.
type scheduledDocument struct {
	programDocument
	Verifies   layer1.AdapterKind `json:"verifies"`
	Adapter    string             `json:"adapter,omitempty"`
	ActiveFrom uint64             `json:"active_from,omitempty"` // seconds since the Unix epoch
	Key        string             `json:"key,omitempty"`         // of the program that the adapter takes proofs of
	Selector   string             `json:"selector,omitempty"`
}

func newProgramShow(a *app) *cobra.Command {
	var chain chainFlags
	c := &cobra.Command{
		Use: "show", Short: "Show each program version's key for SP1, and how the contract verifies the version", Args: noArgs,
		Long: `Show lists the program versions of this build. For each it prints the key under which SP1
proves it, and the contract's adapter: none, execution (takes batches without proofs), sp1
(also for Ziren and development proofs) or risc0.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return chain.withChain(cmd.Context(), a, true, func(ctx context.Context, _ *layer1.Client, contract *layer1.Contract) error {
				programs, err := scheduledPrograms(ctx, contract)
				if err != nil {
					return err
				}
				return a.print(map[string]any{"programs": programs}, func(w io.Writer) {
					for i := range programs {
						programs[i].write(w)
					}
				})
			})
		},
	}
	chain.add(c, true)
	return c
}

func scheduledPrograms(ctx context.Context, c *layer1.Contract) ([]scheduledDocument, error) {
	programs, err := builtPrograms()
	if err != nil {
		return nil, err
	}
	var docs []scheduledDocument
	for _, built := range programs {
		var p layer1.Program
		if p, err = c.Program(ctx, built.Version); err != nil {
			return nil, err
		}
		doc := scheduledDocument{programDocument: built, Verifies: p.Kind}
		if p.Kind != layer1.AdapterNone {
			doc.Adapter, doc.ActiveFrom = addressText(p.Adapter), p.ActiveFrom
		}
		if p.Key != ([32]byte{}) {
			doc.Key, doc.Selector = fmt.Sprintf("%#x", p.Key), fmt.Sprintf("%#x", p.Selector)
		}
		docs = append(docs, doc)
	}
	return docs, nil
}

func (d *scheduledDocument) write(w io.Writer) {
	row(w, "version", d.Version)
	row(w, "key for SP1", d.SP1Key)
	if d.Verifies == layer1.AdapterNone {
		row(w, "adapter", "none: the version is not scheduled, or retired")
		return
	}
	row(w, "adapter", fmt.Sprintf("%s at %s, from %s", d.Verifies, d.Adapter, timeText(int64(d.ActiveFrom)*1000)))
	switch d.Key {
	case "":
	case d.SP1Key:
		row(w, "takes proofs of", "the key for SP1, with selector "+d.Selector)
	default:
		row(w, "takes proofs of", fmt.Sprintf("another key, %s, with selector %s", d.Key, d.Selector))
	}
}

func newProgramSchedule(a *app) *cobra.Command {
	var verifier string
	var version uint32
	c := newVersionOrder(a, &version, "schedule", "Schedule the verifier of a new program version (the owner)",
		"Schedule names the verifier's adapter of a new program version. The version is in use once the contract's program\ndelay is over. The adapter of a version is never replaced: a new key needs a new version.",
		func(ctx context.Context, x *wallet) (layer1.Order, error) {
			adapter, err := config.ParseAddress(verifier)
			if err != nil {
				return layer1.Order{}, usage("--verifier must be the address of the verifier's adapter: %v", err)
			}
			found, err := x.contract.Adapter(ctx, adapter)
			if err == nil && found.Kind == layer1.AdapterExecution && !layer1.IsDevelopmentChain(x.client.ChainID()) {
				err = usage("--verifier is %s, which is no adapter for proofs, and version %d could never get another one: give the adapter that `holdfast contract verifier` printed",
					addressText(adapter), version)
			}
			return x.contract.ScheduleProgramOrder(version, adapter), err
		})
	c.Flags().StringVar(&verifier, "verifier", "", "address of the verifier's adapter")
	return c
}

func newProgramRetire(a *app) *cobra.Command {
	var version uint32
	return newVersionOrder(a, &version, "retire", "End a program version, at once and for good (the owner)",
		"Retire ends a version whose verifier or key turned out to be wrong. Its unverified batches can only be\n"+
			"reverted. Halt intake (`holdfast halt`). Then run `holdfast contract revert`, `holdfast reconcile --to`, and\n"+
			"`holdfast upgrade activate --program` with the version for later batches. End with `holdfast resume`.",
		func(_ context.Context, x *wallet) (layer1.Order, error) {
			return x.contract.RetireProgramOrder(version), nil
		})
}

// newVersionOrder is a command for an order about a program version.
func newVersionOrder(
	a *app, version *uint32, use, short, long string, order func(context.Context, *wallet) (layer1.Order, error),
) *cobra.Command {
	var f orderFlags
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmd.Flags().Changed("version") {
				return usage("--version must name the program version")
			}
			return f.run(cmd.Context(), a, order)
		},
	}
	f.add(c)
	c.Flags().Uint32Var(version, "version", 0, "the program version, as headers state it")
	return c
}
