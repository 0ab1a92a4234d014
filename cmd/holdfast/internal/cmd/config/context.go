package configcmd

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

const contextHelp = `A context is a file that names a cluster, your credentials and the L1, so that commands need no
flags for them. Init and devnet write one, context.yaml, into their --dir. Select that file or
its directory with --context or HOLDFAST_CONTEXT; "none" selects none. Otherwise, while a devnet
runs at the default address, commands that name no L1 or credentials use its context.

  endpoints: [a.example:7101, b.example:7101]
  credentials: clients/operator      # paths begin at the file's directory
  config: node1/holdfast.yaml        # or l1, chain-id, contract, beacon, altda, archive
  key: {keystore: me.json, passphrase: me.txt}   # written like l1.submitter_key

Flags and their environment variables override the context. If they name none of its endpoints,
its L1 and its key are not used, and its credentials only with replicas whose certificates are
of the same authority. Commands that run, check or recover one replica always need --config.
Errors, and commands that change something, name the context on standard error.`

func newConfigContext(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "context", Short: "Show the context that commands use", Long: contextHelp, Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		RunE: func(*cobra.Command, []string) error {
			c := a.Context
			if c == nil {
				return exitcode.NotFoundf("no context is in use, so commands ask %s; see `holdfast config context --help`",
					strings.Join(a.Endpoints, ","))
			}
			doc := map[string]any{
				"context": c.Path, "endpoints": a.Endpoints, "credentials": a.Credentials, "config": c.Config,
				"contract": c.Contract, "has_key": c.Key.Given(),
			}
			return a.Print(doc, func(w io.Writer) {
				for _, r := range [][2]string{
					{"context", c.Path},
					{"endpoints", strings.Join(a.Endpoints, ",")},
					{"credentials", a.Credentials},
					{"config", c.Config},
					{"contract", c.Contract},
					{"key", output.YesNo(c.Key.Given())},
				} {
					if r[1] != "" {
						output.Row(w, r[0], r[1])
					}
				}
			})
		},
	}
}
