package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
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
	return nil, usage("--scope is %q; must be intake, anchoring or all", text)
}

func newHalt(a *app) *cobra.Command {
	var scope, reason, drain string
	var wait time.Duration
	c := &cobra.Command{
		Use: "halt", Short: "Stop taking transitions, bring the accepted ones to L1, and stop anchoring", Args: noArgs,
		Long: `Halt stops intake: the cluster answers submissions with "halted", clients retry them, and
deposits wait. Then it drains: it waits until all accepted transitions have reached the
layer of --drain. With --scope all it then stops anchoring as well, and the cluster sends
nothing more to L1. The replicas keep serving reads. An interrupt ends only the wait,
not the halt. ` + "`holdfast cluster resume`" + ` ends the halt.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			which, err := parseScopes(scope)
			if err != nil {
				return err
			}
			if strings.TrimSpace(reason) == "" {
				return usage("--reason must say why; the audit trail keeps it, and `holdfast status` shows it")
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
	c.Flags().StringVar(&drain, "drain", "auto", "layer that all accepted transitions must reach: "+
		strings.Join(batchHeads(), ", ")+", none, or auto for finalized (without an L1: executed)")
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
	head, ok := layerFlag(text)
	if !ok {
		return 0, usage("--drain is %q; must be %s, auto or none", text, strings.Join(batchHeads(), ", "))
	}
	return head, nil
}

func runHalt(ctx context.Context, a *app, which []pb.HaltScope, reason string, until pb.Head, wait time.Duration) error {
	r := haltReport{Halted: []string{}}
	for _, scope := range which {
		if err := haltScope(ctx, a, scope, reason, &r); err != nil {
			return err
		}
		if scope == pb.HaltScope_HALT_SCOPE_INTAKE && until != drainNone {
			heads, err := drainLayers(ctx, a, until, wait)
			if err != nil {
				return fmt.Errorf("intake is halted, but the drain has not finished: %w; the replicas keep draining: "+
					"run the same command to wait again, or `holdfast cluster resume --scope intake --reason WHY` to "+
					"end the halt", err)
			}
			r.Heads = document(heads)
		}
	}
	return a.print(r, func(w io.Writer) {
		for _, scope := range r.Halted {
			row(w, scope+" is halted")
		}
		for _, h := range r.Halts {
			row(w, h)
		}
		if r.Heads != nil {
			row(w, "sealed", r.Heads["sealed"])
			row(w, "executed", r.Heads["executed"])
			row(w, "finalized", r.Heads["finalized"])
		}
	})
}

func haltScope(ctx context.Context, a *app, scope pb.HaltScope, reason string, r *haltReport) error {
	// A repeated halt is harmless, so any replica may answer.
	resp, err := ask(ctx, a.remote, pb.NewAdminServiceClient, pb.AdminServiceClient.Halt,
		&pb.HaltRequest{Scope: scope, Reason: reason})
	if err != nil {
		return err
	}
	r.Halts = resp.GetHalts()
	if resp.GetHalted() {
		r.Halted = append(r.Halted, nameOf(scope))
	}
	a.progress("%s is halted", nameOf(scope))
	return nil
}

// drainLayers waits until the accepted transitions have reached a head.
func drainLayers(ctx context.Context, a *app, until pb.Head, wait time.Duration) (*pb.Heads, error) {
	return obtain(ctx, a.allowing(wait), func(ctx context.Context, c *client.Client) (*pb.Heads, error) {
		if until == drainAuto {
			layers, err := client.Ask(ctx, c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
			if err != nil {
				return nil, err
			}
			until = pb.Head_HEAD_FINALIZED
			if !hasL1(layers) {
				until = pb.Head_HEAD_EXECUTED
			}
		}
		return awaitHead(ctx, a.output, c, until)
	})
}

// haltsIntake reports whether the text of a halt is about intake.
func haltsIntake(halt string) bool { return strings.HasPrefix(halt, "intake") }

// intakeHalts asks some replica for the halts of intake.
func intakeHalts(ctx context.Context, c *client.Client) ([]string, error) {
	resp, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	return slices.DeleteFunc(resp.GetHalts(), func(h string) bool { return !haltsIntake(h) }), err
}

// haltedError returns the error of a command that cannot submit because of these halts of intake.
func haltedError(halts []string) error {
	return errors.New("the cluster takes no transitions: " + textfile.Printable(strings.Join(halts, "; ")))
}

// hasL1 reports whether the cluster anchors. A replica of the first release shows that only by the L1 block that it follows.
func hasL1(layers *pb.LayersResponse) bool {
	return layers.GetL1Configured() || layers.GetL1Latest().GetNumber() > 0
}
