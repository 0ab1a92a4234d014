// Bench has the benchmarks that developers need, and operators do not. `make bench` runs most of them.
//
//	go run ./jepsen/bench tree --leaves 10000000
//	go run ./jepsen/bench duties -o json   # after `make build`, because its replicas are processes of bin/holdfast
//
// Where a benchmark has rounds, a time is the median of the rounds, and compared parts take turns in each. The loads
// duties and beside compare two conditions in short slices, because one long run of each would also compare two moments
// of a shared machine.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// program has the global flags and the outputs.
type program struct {
	format, holdfast string
	stdout, stderr   io.Writer
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	p := &program{stdout: stdout, stderr: stderr}
	root := &cobra.Command{
		Use: "bench", Short: "Measure the parts of Holdfast", SilenceUsage: true, SilenceErrors: true,
		PersistentPreRunE: func(*cobra.Command, []string) error {
			if p.format != "table" && p.format != "json" {
				return fmt.Errorf("--output is %q; must be table or json", p.format)
			}
			return nil
		},
	}
	root.PersistentFlags().StringVarP(&p.format, "output", "o", "table", "table or json")
	root.PersistentFlags().StringVar(&p.holdfast, "holdfast", "bin/holdfast", "the program that a load runs as its replicas")
	root.AddCommand(newState(p), newViews(p), newTree(p), newCodec(p), newReplicate(p), newRestore(p), newStalls(p),
		newDuties(p), newBeside(p), newCareless(p))
	root.SetArgs(args)
	root.SetOut(stdout)
	return root.ExecuteContext(ctx)
}

func (p *program) progress(format string, args ...any) {
	_, _ = fmt.Fprintf(p.stderr, format+"\n", args...)
}

// print writes a report as JSON, or as a table.
func (p *program) print(report any, table func(io.Writer)) error {
	if p.format == "json" {
		text, err := exactjson.MarshalIndent(report)
		if err == nil {
			_, err = fmt.Fprintf(p.stdout, "%s\n", text)
		}
		return err
	}
	w := tabwriter.NewWriter(p.stdout, 0, 4, 2, ' ', 0)
	table(w)
	return w.Flush()
}

// row writes one line of a table.
func row(w io.Writer, cells ...any) {
	text := make([]string, len(cells))
	for i, c := range cells {
		text[i] = fmt.Sprint(c)
	}
	figures.Line(w, text...)
}

// figure runs a measurement and prints its report.
func figure[O any, R interface{ WriteTable(w io.Writer) }](
	p *program, measure func(context.Context, O, figures.Progress) (R, error), o *O,
) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		report, err := measure(cmd.Context(), *o, p.progress)
		if err != nil {
			return err
		}
		return p.print(report, report.WriteTable)
	}
}

// env is that of a load on a new cluster in plaintext.
func (p *program) env() bench.Env {
	return bench.Env{
		Executable: func() (string, error) { return filepath.Abs(p.holdfast) }, Progress: p.progress,
		Dial: func(string) ([]grpc.DialOption, error) { return nil, nil },
		Halted: func(ctx context.Context, c *client.Client) error {
			status, _ := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
			for _, h := range status.GetActiveHalts() {
				if h.GetScope() == pb.HaltScope_HALT_SCOPE_INTAKE {
					return fmt.Errorf("intake is halted: %s", h.GetReason())
				}
			}
			return nil
		},
	}
}
