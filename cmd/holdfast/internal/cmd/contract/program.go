package contractcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func newContractProgram(a *app.App) *cobra.Command {
	return cli.Group("program", "Show program versions; schedule or retire one (the owner)",
		newProgramShow(a), newProgramSchedule(a), newProgramRetire(a))
}

// scheduledDocument is a program version of this build, with the contract's adapters for it.
type scheduledDocument struct {
	deploy.ProgramDocument
	adapterDocument
	Spares []adapterDocument `json:"spares,omitempty"`
}

type adapterDocument struct {
	Verifies   layer1.AdapterKind `json:"verifies"`
	Adapter    string             `json:"adapter,omitempty"`
	ActiveFrom uint64             `json:"active_from,omitempty"` // seconds since the Unix epoch
	Key        string             `json:"key,omitempty"`         // of the program that the adapter takes proofs of
	Selector   string             `json:"selector,omitempty"`
}

func newProgramShow(a *app.App) *cobra.Command {
	var chain onchain.Flags
	c := &cobra.Command{
		Use: "show", Short: "Show each program version's key for SP1, and how the contract verifies the version",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Show lists the program versions of this build. For each it prints the key under which SP1
proves it, and the contract's adapter: none, execution (takes batches without proofs), sp1
(also for Ziren and development proofs) or risc0.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return chain.WithChain(cmd.Context(), a, true,
				func(ctx context.Context, _ *layer1.Client, contract *layer1.Contract) error {
					programs, err := scheduledPrograms(ctx, contract)
					if err != nil {
						return err
					}
					return a.Print(map[string]any{"programs": programs}, func(w io.Writer) {
						for i := range programs {
							programs[i].write(w)
						}
					})
				})
		},
	}
	chain.Add(c.Flags(), true)
	return c
}

func scheduledPrograms(ctx context.Context, c *layer1.Contract) ([]scheduledDocument, error) {
	programs, err := deploy.BuiltPrograms()
	if err != nil {
		return nil, err
	}
	var docs []scheduledDocument
	for _, built := range programs {
		all, _, err := c.Adapters(ctx, built.Version)
		if err != nil {
			return nil, err
		}
		doc := scheduledDocument{ProgramDocument: built, Verifies: layer1.AdapterNone}
		for i, p := range all {
			adapter := adapterDocument{
				Verifies: p.Kind, Adapter: output.AddressText(p.Adapter), ActiveFrom: p.ActiveFrom,
			}
			if p.Key != ([32]byte{}) {
				adapter.Key, adapter.Selector = fmt.Sprintf("%#x", p.Key), fmt.Sprintf("%#x", p.Selector)
			}
			if i == 0 {
				doc.adapterDocument = adapter
			} else {
				doc.Spares = append(doc.Spares, adapter)
			}
		}
		docs = append(docs, doc)
	}
	return docs, nil
}

func (d *scheduledDocument) write(w io.Writer) {
	output.Row(w, "version", d.Version)
	output.Row(w, "key for SP1", d.SP1Key)
	if d.Verifies == layer1.AdapterNone {
		output.Row(w, "adapter", "none: the version is not scheduled, or retired")
		return
	}
	d.adapterDocument.write(w, "adapter", d.SP1Key)
	for i := range d.Spares {
		d.Spares[i].write(w, "spare adapter", d.SP1Key)
	}
}

func (d *adapterDocument) write(w io.Writer, name, sp1Key string) {
	output.Row(w, name,
		fmt.Sprintf("%s at %s, from %s", d.Verifies, d.Adapter, output.TimeText(int64(d.ActiveFrom)*1000)))
	switch d.Key {
	case "":
	case sp1Key:
		output.Row(w, "takes proofs of", "the key for SP1, with selector "+d.Selector)
	default:
		output.Row(w, "takes proofs of", fmt.Sprintf("another key, %s, with selector %s", d.Key, d.Selector))
	}
}

const forceSchedule = "schedule an adapter that cannot be tested, or a spare that takes other proofs than the first one"

func newProgramSchedule(a *app.App) *cobra.Command {
	var verifier string
	var version uint32
	c := newVersionOrder(a, &version, "schedule", "Schedule the verifier of a new program version, or a spare one (the owner)",
		`Schedule names the verifier's adapter of a new program version. The version is in use once
the contract's program delay is over. A new key needs a new version.

On contract version 2, a version that is scheduled already gets the adapter as a spare, after
the same delay. A proof is then valid if any of the version's adapters accepts it. Schedule
a spare in advance: the delay is longer than the exit deadline.`,
		func(ctx context.Context, x *onchain.Wallet) (layer1.Order, error) {
			address, err := config.ParseAddress(verifier)
			if err != nil {
				return layer1.Order{}, exitcode.Usagef("--verifier must be the address of the verifier's adapter: %v",
					err)
			}
			return scheduleOrder(ctx, a, x, version, address)
		})
	c.Flags().StringVar(&verifier, "verifier", "", "address of the verifier's adapter")
	a.AddForce(c.Flags(), forceSchedule)
	return c
}

func scheduleOrder(
	ctx context.Context, a *app.App, x *onchain.Wallet, version uint32, address [20]byte,
) (layer1.Order, error) {
	adapter, err := x.Contract.Adapter(ctx, address)
	if err != nil {
		return layer1.Order{}, err
	}
	if err = deploy.CheckAdapter("--verifier", adapter, version, x.Client.ChainID()); err != nil {
		return layer1.Order{}, err
	}
	guard := app.Guard{Refusal: "nothing was scheduled"}
	if guard.Problems, err = deploy.ProbeAdapter(ctx, x.Client, adapter); err != nil {
		return layer1.Order{}, err
	}
	if !layer1.IsDevelopmentChain(x.Client.ChainID()) {
		if _, err = deploy.ProgramVersionFor(version, adapter.Key); err != nil {
			return layer1.Order{}, err
		}
	}
	all, spares, err := x.Contract.Adapters(ctx, version)
	if err != nil {
		return layer1.Order{}, err
	}
	if !spares || len(all) == 0 {
		return x.Contract.ScheduleProgramOrder(version, address), a.Pass(guard)
	}
	if first := all[0]; first.Kind != adapter.Kind || first.Key != adapter.Key {
		guard.Problems = append(guard.Problems, fmt.Sprintf("the spare takes %s proofs of key %#x, the first adapter "+
			"%s proofs of key %#x, so they may be of different programs", adapter.Kind, adapter.Key, first.Kind, first.Key))
	}
	return x.Contract.ScheduleVerifierOrder(version, address), a.Pass(guard)
}

// newVersionOrder is a command that calls the contract about a program version.
func newVersionOrder(
	a *app.App, version *uint32, use, short, long string,
	order func(context.Context, *onchain.Wallet) (layer1.Order, error),
) *cobra.Command {
	var f onchain.OrderFlags
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmd.Flags().Changed("version") {
				return exitcode.Usagef("--version must name the program version")
			}
			return f.Run(cmd.Context(), a, order)
		},
	}
	f.Add(c.Flags())
	c.Flags().Uint32Var(version, "version", 0, "the program version, as headers state it")
	return c
}
