package main

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

func newContractDeploy(a *app) *cobra.Command {
	var chain chainFlags
	var sign signerFlags
	var roles [4]string // owner, submitter, prover, guardian
	var verifier, root string
	var delay time.Duration
	var dry bool
	c := &cobra.Command{
		Use: "deploy", Short: "Deploy the contract", Args: noArgs,
		Long: `Deploy creates the contract. On a development chain without --verifier it also creates
the execution-only adapter. Submitter and prover must be two accounts, because each
needs nonces of its own. Owner and guardian default to the account that deploys.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			signer, err := sign.open()
			if err != nil {
				return err
			}
			p := layer1.DeployParams{
				Owner: signer.Address(), Guardian: signer.Address(), ProgramVersion: zkvm.ProgramVersion, ProgramDelay: delay,
			}
			for i, into := range []*[20]byte{&p.Owner, &p.Submitter, &p.Prover, &p.Guardian} {
				if err := addressFlag([]string{"--owner", "--submitter", "--prover", "--guardian"}[i], roles[i], into); err != nil {
					return err
				}
			}
			if err := addressFlag("--verifier", verifier, &p.Verifier); err != nil {
				return err
			}
			if err := rootFlag(root, &p.GenesisRoot); err != nil {
				return err
			}
			if err := p.Validate(); err != nil {
				return usage("%v", err)
			}
			return chain.withChain(cmd.Context(), a, false, func(ctx context.Context, client *layer1.Client, _ *layer1.Contract) error {
				return deployContract(ctx, a.output, client, signer, p, dry)
			})
		},
	}
	chain.add(c, false)
	sign.add(c)
	for i, role := range []string{"owner", "submitter", "prover", "guardian"} {
		c.Flags().StringVar(&roles[i], role, "", "address of the "+role)
	}
	c.Flags().StringVar(&verifier, "verifier", "", "address of the verifier's adapter; without one, development chains get the execution-only adapter")
	c.Flags().StringVar(&root, "genesis-root", "", "root of the book that the cluster begins with, from holdfast book check; without it the cluster begins empty")
	c.Flags().DurationVar(&delay, "program-delay", 0, "delay between scheduling a program version and its use; it cannot be changed later (default: none on development chains, elsewhere seven days)")
	c.Flags().BoolVar(&dry, "dry-run", false, "print call data and estimate, and send nothing")
	return c
}

// rootFlag reads --genesis-root. Without it the history begins empty.
func rootFlag(text string, into *[32]byte) error {
	b, ok := hexOf(text, len(into))
	if !ok && text != "" {
		return usage("--genesis-root is not %d hexadecimal digits", 2*len(into))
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
	ctx context.Context, out *output, client *layer1.Client, signer layer1.Signer, p layer1.DeployParams, dry bool,
) error {
	if dry {
		o, e, prices, err := layer1.EstimateDeploy(ctx, client, signer.Address(), p)
		if err != nil {
			return err
		}
		return printDryRun(out, o, "", signer.Address(), e, prices)
	}
	out.progress("deploying from %s", addressText(signer.Address()))
	d, err := layer1.Deploy(ctx, client, signer, p)
	if err != nil {
		return err
	}
	doc := deployed{addressText(d.Contract), addressText(d.Verifier), d.Block}
	return out.print(doc, func(w io.Writer) {
		row(w, "contract", doc.Contract)
		row(w, "verifier", doc.Verifier)
		row(w, "block", doc.Block)
		row(w, "then", "set l1.contract in every replica's configuration")
	})
}
