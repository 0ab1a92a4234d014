package batchcmd

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

const subjectHelp = `SUBJECT is submission/SESSION/SEQUENCE, transition/NUMBER (the number of an accepted
transition, from its receipt), order/ID, withdrawal/INDEX or batch/NUMBER. It may be of any age.`

func newFinality(a *app.App) *cobra.Command {
	var wait string
	c := &cobra.Command{
		Use: "finality SUBJECT", Short: "Show which head a transition or a batch has reached, or wait for one",
		Args:        cli.ExactArgs("SUBJECT, the name of a transition or batch"),
		Annotations: cli.Traits(cli.OnlyReads),
		Long: subjectHelp + `
With --until the command returns when that head is reached. It exits with status 1 if a
rollback has removed the subject, or after --timeout. It exits with status 4 for a submission
whose receipt its client has acknowledged: the cluster then forgets whether it was rejected.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			of, withdrawal, err := subjectNamed(args[0])
			if err != nil {
				return err
			}
			head, err := arg.WaitHead(wait)
			if err != nil {
				return err
			}
			return a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				if withdrawal != nil {
					if of, err = batchOfWithdrawal(ctx, c, *withdrawal); err != nil {
						return err
					}
				}
				resp, err := c.WaitFor(ctx, of, head)
				if err == nil && of.GetSubmission() != nil && resp.GetFinality().GetAcceptedSequence() == 0 {
					return &exitcode.Error{Code: exitcode.Unknown, Err: fmt.Errorf("%s was executed, but only its "+
						"receipt says whether it was accepted: ask for transition/NUMBER with the receipt's number", args[0])}
				}
				return printFinality(cmd.Context(), a, args[0], head, resp, err)
			})
		},
	}
	c.Flags().StringVar(&wait, "until", "applied", "head to wait for: applied, "+arg.BatchHeadsText())
	return c
}

// subjectNamed returns the request for a subject, or else the index of a withdrawal.
func subjectNamed(name string) (of *pb.FinalityRequest, withdrawal *uint64, _ error) {
	parts := strings.Split(name, "/")
	var numbers []uint64
	for _, part := range parts[1:] {
		n, err := literal.Uint(part, 64)
		if err != nil || n == 0 && parts[0] != "withdrawal" {
			return nil, nil, exitcode.Usagef("%q names nothing: %q is not a number above 0\n%s", name, part, subjectHelp)
		}
		numbers = append(numbers, n)
	}
	switch {
	case parts[0] == "submission" && len(numbers) == 2:
		return client.OfSubmission(numbers[0], numbers[1]), nil, nil
	case len(numbers) != 1:
	case parts[0] == "transition", parts[0] == "order": // an order's id is the number of the transition that placed it
		return client.OfAccepted(numbers[0]), nil, nil
	case parts[0] == "batch":
		return client.OfBatch(numbers[0]), nil, nil
	case parts[0] == "withdrawal":
		return nil, &numbers[0], nil
	}
	return nil, nil, exitcode.Usagef("%q names nothing\n%s", name, subjectHelp)
}

// batchOfWithdrawal returns the request for the batch that holds a withdrawal.
func batchOfWithdrawal(ctx context.Context, c *client.Client, index uint64) (*pb.FinalityRequest, error) {
	claim, err := c.ProveWithdrawal(ctx, index, 0)
	if err != nil {
		return nil, err
	}
	return client.OfBatch(claim.Header.Number), nil
}

// printFinality prints the known finality, even if the wait failed.
func printFinality(
	ctx context.Context, a *app.App, name string, head pb.Head, resp *pb.FinalityResponse, err error,
) error {
	f := resp.GetFinality()
	if f != nil {
		perr := a.Print(output.Document(resp), func(w io.Writer) {
			output.Row(w, name, output.NameOf(f.GetOutcome()))
			output.Row(w, "head", a.HeadNamer(ctx)(f.GetHead()))
			output.Row(w, "batch", output.DashZero(f.GetBatch()))
			if len(f.GetHeaderHash()) > 0 {
				output.Row(w, "header hash", hex.EncodeToString(f.GetHeaderHash()))
			} else if f.GetHead() == pb.Head_HEAD_FINALIZED && f.GetBatch() > 0 {
				output.Row(w, "header hash",
					fmt.Sprintf("not found in time: `holdfast batch show %d` waits for L1",
						f.GetBatch()))
			}
			if at := resp.GetHeads().GetAttested(); at > 0 && f.GetBatch() > 0 {
				output.Row(w, "attested", output.YesNo(at >= f.GetBatch()))
			}
			if f.GetRemovals() > 0 {
				output.Row(w, "rollbacks that removed this number", f.GetRemovals())
			}
		})
		if perr != nil {
			return perr
		}
	}
	switch {
	case errors.Is(err, client.ErrUnknownTransition):
		return &exitcode.Error{Code: exitcode.NotFound, Err: err}
	case errors.Is(err, context.DeadlineExceeded) && f != nil:
		return fmt.Errorf("%s has not reached %s within --timeout; it is at %s",
			name, output.NameOf(head), output.NameOf(f.GetHead()))
	default:
		return err
	}
}
