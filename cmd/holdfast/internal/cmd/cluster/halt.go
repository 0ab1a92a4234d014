package clustercmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// haltReport lists the halts, and the heads that the layers reached before anchoring was halted.
type haltReport struct {
	Halted []string       `json:"halted"` // scopes that this command halted
	Halts  []string       `json:"halts"`  // everything that is halted
	Heads  map[string]any `json:"heads,omitempty"`
}

// parseScopes reads --scope. Intake comes before anchoring.
func parseScopes(text string) ([]pb.HaltScope, error) {
	switch text {
	case "intake":
		return []pb.HaltScope{pb.HaltScope_HALT_SCOPE_INTAKE}, nil
	case "anchoring":
		return []pb.HaltScope{pb.HaltScope_HALT_SCOPE_ANCHORING}, nil
	case "all":
		return []pb.HaltScope{pb.HaltScope_HALT_SCOPE_INTAKE, pb.HaltScope_HALT_SCOPE_ANCHORING}, nil
	}
	return nil, exitcode.Usagef("--scope is %q; must be intake, anchoring or all", text)
}

func newHalt(a *app.App) *cobra.Command {
	var scope, reason, drain string
	var wait time.Duration
	c := &cobra.Command{
		Use: "halt", Short: "Stop taking transitions, and stop sending to L1, at once",
		Args: cli.NoArgs,
		Long: `Halt stops anchoring and intake at once, or the one that --scope names. While anchoring is
halted, the cluster commits and proves no batch on L1, though a transaction that it has
sent already can still land. While intake is halted, the cluster answers submissions
with "halted", clients retry them, and deposits wait. The replicas keep serving reads.
` + "`holdfast cluster resume --scope all --reason WHY`" + ` ends the halt.

For planned work, an operator can give --drain. Halt then stops intake, hurries all
accepted transitions to that layer, and only then stops anchoring. L1 pays the
withdrawals of a proven batch. An interrupt ends only the wait, not the halt of intake.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			which, err := parseScopes(scope)
			if err != nil {
				return err
			}
			if strings.TrimSpace(reason) == "" {
				return exitcode.Usagef(
					"--reason must say why; the audit trail keeps it, and `holdfast status` shows it")
			}
			until, err := parseDrain(drain)
			if err != nil {
				return err
			}
			return runHalt(cmd.Context(), a, which, reason, until, wait)
		},
	}
	c.Flags().StringVar(&scope, "scope", "all", "part to halt: intake, anchoring or all")
	c.Flags().StringVar(&reason, "reason", "", "why; kept in the audit trail")
	c.Flags().StringVar(&drain, "drain", "none", "first bring all accepted transitions to this layer: "+
		strings.Join(arg.BatchHeads(), ", ")+", none, or auto for finalized (without an L1: executed)")
	c.Flags().DurationVar(&wait, "wait", time.Hour, "how long to wait for the drain")
	return c
}

// Values of --drain that are not heads.
const (
	drainAuto = pb.Head_HEAD_UNSPECIFIED
	drainNone = pb.Head_HEAD_APPLIED
)

func parseDrain(text string) (pb.Head, error) {
	switch text {
	case "auto":
		return drainAuto, nil
	case "none":
		return drainNone, nil
	}
	head, ok := arg.Layer(text)
	if !ok {
		return 0, exitcode.Usagef("--drain is %q; must be %s, auto or none", text, strings.Join(arg.BatchHeads(), ", "))
	}
	return head, nil
}

func runHalt(
	ctx context.Context, a *app.App, which []pb.HaltScope, reason string, until pb.Head, wait time.Duration,
) error {
	r := haltReport{Halted: []string{}}
	var err error
	if until == drainNone {
		err = haltAtOnce(ctx, a, which, reason, &r)
	} else {
		err = haltDrained(ctx, a, which, reason, until, wait, &r)
	}
	if err != nil {
		return err
	}
	return a.Print(r, func(w io.Writer) {
		for _, scope := range r.Halted {
			output.Row(w, scope+" is halted")
		}
		for _, h := range r.Halts {
			output.Row(w, h)
		}
		if r.Heads != nil {
			output.Row(w, "sealed", r.Heads["sealed"])
			output.Row(w, "executed", r.Heads["executed"])
			output.Row(w, "finalized", r.Heads["finalized"])
		}
	})
}

// haltAtOnce halts anchoring first, because a batch that L1 has verified cannot be reverted, while an accepted
// transition can be rolled back.
func haltAtOnce(ctx context.Context, a *app.App, which []pb.HaltScope, reason string, r *haltReport) error {
	for _, scope := range slices.Backward(which) {
		if err := haltScope(ctx, a, scope, reason, r); err != nil {
			return err
		}
	}
	slices.Reverse(r.Halted)
	return nil
}

// haltDrained halts intake, waits until the accepted transitions have reached a head, and then halts anchoring.
func haltDrained(
	ctx context.Context, a *app.App, which []pb.HaltScope, reason string, until pb.Head, wait time.Duration,
	r *haltReport,
) error {
	for _, scope := range which {
		if err := haltScope(ctx, a, scope, reason, r); err != nil {
			return err
		}
		if scope != pb.HaltScope_HALT_SCOPE_INTAKE {
			continue
		}
		heads, err := drainLayers(ctx, a, until, wait)
		if err != nil {
			return fmt.Errorf("intake is halted, but anchoring is not, because the drain has not finished: %w; "+
				"run the same command to wait again, run it without --drain to halt at once, "+
				"or end the halt with `holdfast cluster resume --scope intake --reason WHY`", err)
		}
		r.Heads = output.Document(heads)
	}
	return nil
}

func haltScope(ctx context.Context, a *app.App, scope pb.HaltScope, reason string, r *haltReport) error {
	// A repeated halt is harmless, so any replica may answer.
	resp, err := remote.Ask(ctx, a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.Halt,
		&pb.HaltRequest{Scope: scope, Reason: reason})
	if err != nil {
		return err
	}
	r.Halts = resp.GetHalts()
	if resp.GetHalted() {
		r.Halted = append(r.Halted, output.NameOf(scope))
	}
	a.Progress("%s is halted", output.NameOf(scope))
	return nil
}

// drainLayers waits until the accepted transitions have reached a head.
func drainLayers(ctx context.Context, a *app.App, until pb.Head, wait time.Duration) (*pb.Heads, error) {
	return remote.Obtain(ctx, a.Allowing(wait), func(ctx context.Context, c *client.Client) (*pb.Heads, error) {
		if until == drainAuto {
			layers, err := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
			if err != nil {
				return nil, err
			}
			until = pb.Head_HEAD_FINALIZED
			if !layers.GetL1Configured() {
				until = pb.Head_HEAD_EXECUTED
			}
		}
		return remote.AwaitHead(ctx, a.Printer, c, until)
	})
}
