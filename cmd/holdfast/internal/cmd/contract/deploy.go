package contractcmd

import (
	"cmp"
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/production"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// deployFlags are the flags of `contract deploy`.
type deployFlags struct {
	chain    onchain.Flags
	sign     onchain.SignerFlags
	terms    deploy.TermsFlags
	roles    [4]string // owner, submitter, prover, guardian
	program  string
	verifier string
	spare    string
	root     string
	delay    time.Duration
}

func newContractDeploy(a *app.App) *cobra.Command {
	var f deployFlags
	c := &cobra.Command{
		Use: "deploy", Short: "Deploy the contract", Args: cli.NoArgs,
		Long: `Deploy creates the contract. On a development chain without --verifier it also creates
the execution-only adapter. Submitter and prover must be two accounts, because each
needs nonces of its own. Owner and guardian default to the account that deploys.

On a real chain it needs --rollup or --off-chain-data, and refuses the roles and terms that
` + "`holdfast init`" + ` refuses.`,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), a) },
	}
	f.chain.Add(c.Flags(), false)
	f.sign.Add(c.Flags())
	f.terms.Add(c.Flags())
	for i, role := range []string{"owner", "submitter", "prover", "guardian"} {
		c.Flags().StringVar(&f.roles[i], role, "", "address of the "+role)
	}
	c.Flags().StringVar(&f.program, "program", "",
		"first program version; needed if this build does not know --verifier's key (default: that key's, or else 2)")
	c.Flags().StringVar(&f.verifier, "verifier", "", "address of the verifier's adapter; without one, development chains get the execution-only adapter")
	c.Flags().StringVar(&f.spare, "spare-verifier", "", "address of a second adapter, which takes over if the first one's verifier is withdrawn")
	c.Flags().StringVar(&f.root, "genesis-root", "", "root of the book that the cluster begins with, "+
		"from holdfast market book check; without it the cluster begins empty")
	c.Flags().DurationVar(&f.delay, "program-delay", 0, "delay between scheduling a program version and its use; it cannot be changed later "+
		"(default: none on development chains, elsewhere 30 days)")
	c.Flags().BoolVar(&f.sign.Dry, "dry-run", false,
		"print call data and estimate, and send nothing; --signer-address is then enough")
	a.AddForce(c.Flags(), "deploy although a verifier cannot be tested")
	return c
}

func (f *deployFlags) run(ctx context.Context, a *app.App) error {
	signer, err := f.sign.Open(a.SigningKey)
	if err != nil {
		return err
	}
	p := layer1.DeployParams{Owner: signer.Address(), Guardian: signer.Address(), ProgramDelay: f.delay}
	for i, into := range []*[20]byte{&p.Owner, &p.Submitter, &p.Prover, &p.Guardian} {
		if err = arg.Address([]string{"--owner", "--submitter", "--prover", "--guardian"}[i],
			f.roles[i], into); err != nil {
			return err
		}
	}
	if err = cmp.Or(arg.Address("--verifier", f.verifier, &p.Verifier), rootFlag(f.root, &p.GenesisRoot)); err != nil {
		return err
	}
	if err = p.Validate(); err != nil { // what can be checked before L1 is asked
		return exitcode.Usagef("%v", err)
	}
	if p.ProgramVersion, err = deploy.ParseProgramVersion(f.program); err != nil {
		return err
	}
	if err = arg.Address("--spare-verifier", f.spare, &p.Spare); err != nil {
		return err
	}
	return f.chain.WithChain(ctx, a, false, func(ctx context.Context, client *layer1.Client, _ *layer1.Contract) error {
		untested, err := f.checkAdapters(ctx, client, &p)
		if err != nil {
			return err
		}
		if err = f.checkTerms(ctx, a.Printer, client, p); err != nil {
			return err
		}
		if err = a.Pass(app.Guard{Refusal: "nothing was deployed", Problems: untested}); err != nil {
			return err
		}
		return deployContract(ctx, a.Printer, client, signer, p, f.sign.Dry)
	})
}

// checkTerms holds a contract for a real chain against the rules of package production.
func (f *deployFlags) checkTerms(
	ctx context.Context, out *output.Printer, client *layer1.Client, p layer1.DeployParams,
) error {
	realChain := !layer1.IsDevelopmentChain(client.ChainID())
	if err := f.terms.CheckData(realChain); err != nil || !realChain {
		return err
	}
	d, err := production.Planned(ctx, client, nil, p.WithDefaults(client.ChainID()))
	if err != nil {
		return err
	}
	if p.Verifier != ([20]byte{}) && p.Spare == ([20]byte{}) {
		reader := layer1.NewContract(client, [20]byte{}) // it asks the adapter alone
		first, failed := reader.Adapter(ctx, p.Verifier)
		if failed == nil {
			d.NoSpare, failed = reader.Withdrawable(ctx, first)
		}
		if failed != nil {
			return failed
		}
	}
	return deploy.Check(out, d)
}

// checkAdapters probes the adapters, and says which are untested. It settles the program version by their keys, and the
// terms by that version.
func (f *deployFlags) checkAdapters(
	ctx context.Context, client *layer1.Client, p *layer1.DeployParams,
) (untested []string, err error) {
	reader := layer1.NewContract(client, [20]byte{}) // Adapter asks the adapter alone
	var first layer1.Program
	if p.Verifier != ([20]byte{}) {
		if first, err = reader.Adapter(ctx, p.Verifier); err != nil {
			return nil, err
		}
	}
	if untested, err = deploy.ProbeAdapter(ctx, client, first); err != nil {
		return nil, err
	}
	if p.ProgramVersion, err = deploy.ProgramVersionFor(p.ProgramVersion, first.Key); err != nil {
		return nil, err
	}
	if err = f.terms.Apply(p); err != nil {
		return nil, err
	}
	if p.Verifier != ([20]byte{}) {
		err = deploy.CheckAdapter("--verifier", first, p.ProgramVersion, client.ChainID())
	}
	if err != nil || p.Spare == ([20]byte{}) {
		return untested, err
	}
	spare, err := reader.Adapter(ctx, p.Spare)
	if err != nil {
		return nil, err
	}
	if err = deploy.CheckAdapter("--spare-verifier", spare, p.ProgramVersion, client.ChainID()); err != nil {
		return nil, err
	}
	more, err := deploy.ProbeAdapter(ctx, client, spare)
	return append(untested, more...), err
}

// rootFlag reads --genesis-root. Without it the history begins empty.
func rootFlag(text string, into *[32]byte) error {
	b, ok := arg.Hex(text, len(into))
	if !ok && text != "" {
		return exitcode.Usagef("--genesis-root is not %d hexadecimal digits", 2*len(into))
	}
	copy(into[:], b)
	return nil
}

// deployed is the result of a deployment.
type deployed struct {
	Contract string `json:"contract"`
	Verifier string `json:"verifier"`
	Block    uint64 `json:"block"`
}

func deployContract(
	ctx context.Context, out *output.Printer, client *layer1.Client,
	signer layer1.Signer, p layer1.DeployParams, dry bool,
) error {
	if dry {
		o, e, prices, err := layer1.EstimateDeploy(ctx, client, signer.Address(), p)
		if err != nil {
			return err
		}
		return onchain.PrintDryRun(out, o, "", signer.Address(), e, prices)
	}
	out.Progress("deploying from %s", output.AddressText(signer.Address()))
	d, err := layer1.Deploy(ctx, client, signer, p)
	if err != nil {
		return err
	}
	doc := deployed{output.AddressText(d.Contract), output.AddressText(d.Verifier), d.Block}
	return out.Print(doc, func(w io.Writer) {
		output.Row(w, "contract", doc.Contract)
		output.Row(w, "verifier", doc.Verifier)
		output.Row(w, "block", doc.Block)
		output.Row(w, "then", "set l1.contract in every replica's configuration")
	})
}
