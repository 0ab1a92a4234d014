//go:build !nodevnet

package devnetcmd

import (
	"cmp"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/conformance"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
)

func newConformance(a *app.App) *cobra.Command {
	play := conformance.Options{Mode: sidecar.Following}
	var engine string
	var basePort int
	c := &cobra.Command{
		Use: "conformance CORE", Short: "Check that your trading core follows the matching rules",
		Args: cli.ExactArgs("CORE"), Annotations: cli.Traits(cli.TakesNothing),
		Long: `Conformance starts an empty devnet, and waits for the trading core that attests under the
name CORE. It plays the conformance kit's file of rules, with deposits, exits, a handover, a
rollback, a snapshot, a failover and the policies. The verdict names the first rule that the
core gets wrong, and what could not be checked.

A core that follows sees no rejections. To check a core in checked mode, give --orders: each
transition is then posted there as JSON. The core matches and submits it, and answers 200 if
it is accepted, 400 or 422 if it is not, and 503 while the core does not lead.

With --engine, conformance drives an engine itself, as ` + "`holdfast cluster core run`" + ` does.
--mode checked then takes the place of --orders.

The exit status is 5 if a rule differs.`,
		Example: "  holdfast devnet conformance a\n" +
			"  holdfast devnet conformance a --orders http://127.0.0.1:8001/orders\n" +
			"  holdfast devnet conformance a --engine ./engine --mode checked",
		RunE: func(cmd *cobra.Command, args []string) error {
			play.Core = args[0]
			if err := cmp.Or(checkConformance(&play, basePort), checkEngine(&play, engine)); err != nil {
				return err
			}
			if engine != "" {
				o := sidecar.Options{Timeout: play.Wait, Stderr: output.Raw(a.Stderr)}
				e, err := sidecar.Start(cmd.Context(), engine, o)
				if err != nil {
					return err
				}
				defer e.Close()
				play.Engine = e
			}
			play.Agreed = func(r *conformance.Rule) { a.Progress("agrees: %s", r.Name) }
			ready := func(e devnet.Endpoint) {
				a.Progress("waiting for the core %s: gRPC %s, JSON http://%s", play.Core, e.RPC, e.HTTP)
			}
			v, err := devnet.Conformance(cmd.Context(), cmp.Or(basePort, devnet.FreePorts), play, ready)
			if err != nil {
				return err
			}
			if err = a.Print(v, v.WriteTable); err == nil && v.Difference != nil {
				err = exitcode.Inconsistentf("the core %s differs in the rule %s", v.Core, v.Difference.Rule)
			}
			return err
		},
	}
	f := c.Flags()
	f.StringVar(&play.Orders, "orders", "",
		"URL at which a core in checked mode takes transitions (default: it follows)")
	f.StringVar(&engine, "engine", "", sidecar.Usage)
	f.Var(arg.Choice[sidecar.Mode]{Value: &play.Mode, All: sidecar.Modes()}, "mode",
		"with --engine: following, attested or checked")
	f.DurationVar(&play.Wait, "wait", time.Minute, "how long to wait for the core to connect, and for each answer")
	f.IntVar(&basePort, "base-port", devnet.DefaultBasePort,
		"replica N of 3 uses this +N (Raft), +100+N (RPC) and +200+N (HTTP); 0 for free ports")
	return cli.EndsOnHangup(c)
}

func checkConformance(play *conformance.Options, basePort int) error {
	if err := arg.CheckCoreName(play.Core); err != nil {
		return err
	}
	u, err := url.Parse(play.Orders)
	switch {
	case play.Orders != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https"):
		return exitcode.Usagef("--orders is %q; must be a URL such as http://127.0.0.1:8001/orders", play.Orders)
	case play.Wait <= 0:
		return exitcode.Usagef("--wait is %v; must be positive", play.Wait)
	case basePort < 0 || basePort > 65535-201:
		return exitcode.Usagef("--base-port is %d; must be at most 65334, or 0 for free ports", basePort)
	}
	return nil
}

func checkEngine(play *conformance.Options, engine string) error {
	switch err := sidecar.Check(engine); {
	case engine == "" && play.Mode != sidecar.Following:
		return exitcode.Usagef("--mode is only for --engine; a core that connects by itself chooses its mode")
	case engine != "" && play.Orders != "":
		return exitcode.Usagef("--orders is not for --engine; use --mode checked")
	case engine != "" && err != nil:
		return exitcode.Usagef("--engine: %v", err)
	}
	return nil
}
