// Package initcmd is `holdfast init`, which writes the configurations of a new cluster.
package initcmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/setup"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// New returns `holdfast init`.
func New(a *app.App) *cobra.Command {
	var f setup.Options
	c := &cobra.Command{
		Use: "init", Short: "Write the configurations of a cluster, ready to start", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		Long: `Init writes one directory per replica with its configuration, and a context for the other
commands (` + "`holdfast config context --help`" + `). By default all replicas
are on one machine. If --host names a host for each replica, copy each replica's
directory to its own machine. Then --archive must name a place that all of them reach,
such as a bucket.

Off loopback, or with --tls, it makes an authority in ca/, a certificate for each replica,
and one for a client of each role in clients/. The context has the operator's; give another
to --credentials. Keep ca/ and clients/ off the replicas' machines.

With --l1 it also uses or makes the submitter's and the prover's key. Unless --contract
names a contract, it deploys one from the submitter's account, which needs funds. Without
--l1 the cluster runs and anchors nothing.

--proofs names the proofs that finality needs. For a proof system, init reads the published
verifying key and deploys the system's verifier (or uses the one at --verifier) and the
adapter for --program. It probes the adapter with a false proof, and creates the contract
only if the verifier gets as far as its pairing check. A key or a circuit of SP1 that this
build cannot prove needs --custom-prover. The replicas check each proof with the same key
and program before they send it.

A new contract is of version 2, from which users can get their money out without the
operator. With --rollup it refuses batches whose data is not on L1, and the replicas publish
in call data, or with --beacon in cheaper blobs. With blobs or a book, init also makes the
account that pays for a rollup's checkpoints on L1, and funds it from the submitter's.

With --book the cluster begins with an existing order book, in the form that
` + "`holdfast market book check --help`" + ` describes. Init writes the book to each replica's data directory
and creates the contract with its root. The archive keeps the book as the checkpoint of
batch 0. Without this checkpoint a cluster cannot be recovered from L1.

On a real chain, which is any --chain-id but 1337 and 31337, TLS and --proofs sp1 are the
defaults, imports are closed, and the settings suit 12-second blocks. Init then needs --host for
several replicas, --owner, --guardian, signers other than plain keys, and --rollup or
--off-chain-data. It lists what is unsafe, and then deploys nothing.
deploy/manual/operate/production.md leads through it.
On a development chain, --production --proofs development is a rehearsal of all that: its
waits are 60 times shorter, and --exit-deadline may be short.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.Production = f.Production || !layer1.IsDevelopmentChain(f.ChainID)
			if !cmd.Flags().Changed("tls") {
				f.TLS = f.Production || f.OffLoopback()
			}
			f.DirNamed, f.HostNamed, f.Proofs.Pass = cmd.Flags().Changed("dir"), cmd.Flags().Changed("host"), a.Pass
			if f.Production {
				takeProductionDefaults(&f, cmd)
			}
			a.WillWriteSecrets(f.Dir)
			return setup.Run(cmd.Context(), a, f)
		},
	}
	addFlags(&f, c)
	a.AddForce(c.Flags(), "create the contract although its verifier cannot be tested")
	return c
}

func addFlags(f *setup.Options, c *cobra.Command) {
	c.Flags().BoolVar(&f.Production, "production", false,
		"rehearse on a development chain, with the values and refusals that a real chain always has")
	c.Flags().StringVar(&f.Beacon, "beacon", "",
		"Beacon APIs of consensus clients, with commas (URL, env:NAME or file:PATH); the replicas then publish in blobs")
	c.Flags().StringVar(&f.Dir, "dir", "holdfast", "directory to write to; must not hold a cluster yet")
	c.Flags().IntVar(&f.Replicas, "replicas", 3, "number of replicas: 1, 3 or 5")
	c.Flags().StringVar(&f.Host, "host", "127.0.0.1",
		"name or address of all replicas, or one for each, separated by commas, with the ports of replica 1")
	c.Flags().IntVar(&f.BasePort, "base-port", 7000, "replica N uses this +N (Raft), +100+N (RPC) and +200+N (HTTP)")
	c.Flags().StringVar(&f.Archive, "archive", "",
		"URL or directory for payloads and checkpoints, which all replicas must reach (default: a directory in --dir)")
	c.Flags().BoolVar(&f.Once, "once", false, "exit with status 0 and change nothing if --dir holds a cluster already")
	c.Flags().BoolVar(&f.TLS, "tls", false, "mutual TLS, with a new authority (default: on, except on loopback); "+
		"with --tls=false, whoever reaches a replica may do everything")
	c.Flags().StringVar(&f.L1, "l1", "",
		"L1 JSON-RPC URLs (URL, env:NAME or file:PATH), separated by commas; a majority of them must agree")
	c.Flags().DurationVar(&f.Wait, "wait", 0, "how long to wait until the L1 answers")
	c.Flags().Uint64Var(&f.ChainID, "chain-id", 1337, "chain id of the L1; 1337 and 31337 are development chains")
	c.Flags().StringVar(&f.Contract, "contract", "", "address of an existing contract")
	f.Proofs.Add(c.Flags())
	f.Terms.Add(c.Flags())
	c.Flags().StringVar(&f.Book, "book", "",
		"file with the order book to begin with (default: none, the cluster begins empty)")
	c.Flags().StringVar(&f.Owner, "owner", "",
		"owner of the new contract (default on a development chain: the submitter)")
	c.Flags().StringVar(&f.Guardian, "guardian", "",
		"guardian of the new contract (default on a development chain: the owner)")
	c.Flags().StringVar(&f.Keys[0], "submitter-key", "", "signer of commits: "+setup.SignerForms+
		", or a development key's file, or env:NAME for a variable that every replica has too (default: a new key)")
	c.Flags().StringVar(&f.Keys[1], "prover-key", "", "the same for the key that signs verifications")
}

// takeProductionDefaults changes the defaults of the flags that were not given.
func takeProductionDefaults(f *setup.Options, c *cobra.Command) {
	if !c.Flags().Changed("proofs") {
		f.Proofs.System = string(proof.SP1)
	}
}
