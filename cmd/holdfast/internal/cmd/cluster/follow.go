package clustercmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func newFollow(a *app.App) *cobra.Command {
	var (
		after, fromTime string
		untilCaughtUp   bool
		req             pb.FollowRequest
	)
	c := &cobra.Command{
		Use: "follow", Short: "Print the state and then every accepted transition, as JSON lines", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Follow begins with a snapshot, unless a flag names another start. If a replica fails,
it continues at another one without a gap. It ends with ^C, or after --timeout if that
is given. A line is a FollowResponse in protobuf's JSON, which omits fields that are 0.
To continue later, pass the mark of the last line to --after-mark. A line with rolledBack
voids the transitions after its toSequence.`,
		Example: "  holdfast cluster follow --from-time 24h --receipts | jq -c " +
			"'.transitions.accepted[]?.receipt.fills[]?'\n" +
			"  holdfast cluster follow --after-mark \"$(tail -n 1 history.jsonl | jq -c .mark)\" >> history.jsonl",
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			given := cmd.Flags().Changed
			switch {
			case arg.CountGiven(given("after-mark"), given("from-sequence"), given("from-time")) > 1:
				return exitcode.Usagef("give only one of --after-mark, --from-sequence and --from-time")
			case given("from-sequence") && req.GetFromSequence() == 0:
				return exitcode.Usagef("--from-sequence is 0; the first transition has sequence 1")
			case given("after-mark"):
				req.After, err = parseStreamMark(after)
			case given("from-time"):
				req.FromTimeMs, err = parseStartTime(fromTime)
			}
			if err != nil {
				return err
			}
			ctx := cmd.Context()
			if given("timeout") {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, a.Timeout)
				defer cancel()
			}
			return runFollow(ctx, a, &req, untilCaughtUp)
		},
	}
	f := c.Flags()
	f.StringVar(&after, "after-mark", "", "continue after this mark, in JSON as a line has it")
	f.Uint64Var(&req.FromSequence, "from-sequence", 0, "begin with the transition of this accepted sequence")
	f.StringVar(&fromTime, "from-time", "",
		"begin with the batches sealed since this time: 2026-01-02T15:04:05Z, milliseconds, or an age such as 24h")
	f.BoolVar(&req.WithReceipts, "receipts", false, "add its receipt to each transition, with the fills")
	f.BoolVar(&untilCaughtUp, "until-caught-up", false, "exit after everything that was acknowledged before the start")
	return c
}

func parseStreamMark(text string) (*pb.StreamMark, error) {
	mark := &pb.StreamMark{}
	if err := protojson.Unmarshal([]byte(text), mark); err != nil || len(mark.GetLineage()) == 0 {
		return nil, exitcode.Usagef(
			"--after-mark is %.200q; must be the value of \"mark\" in a line that follow printed", text)
	}
	return mark, nil
}

// parseStartTime reads a time or an age. The result is never 0, which would ask for a snapshot.
func parseStartTime(text string) (int64, error) {
	ms, err := arg.Time("--from-time", text)
	return max(ms, 1), err
}

func runFollow(ctx context.Context, a *app.App, req *pb.FollowRequest, untilCaughtUp bool) error {
	began := false
	err := followUntil(ctx, a.Cluster, req, func(m *pb.FollowResponse) (bool, error) {
		began = true
		return untilCaughtUp && m.GetCaughtUp() != nil, a.PrintLine(m)
	})
	if began && !untilCaughtUp && ctx.Err() != nil {
		return nil //nolint:nilerr // ^C and --timeout are the usual ends of the stream
	}
	return err
}

var errFollowed = errors.New("the reader has what it wants")

// followUntil passes the items of the stream to take, until that is done or fails.
func followUntil(
	ctx context.Context, rem *remote.Cluster, req *pb.FollowRequest,
	take func(*pb.FollowResponse) (done bool, err error),
) (err error) {
	// The stream itself tries for ever, and its first item may take long. So a short call finds wrong endpoints first.
	if _, err = remote.Ask(ctx, rem, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
		&pb.StatusRequest{}); err != nil {
		return err
	}
	c, err := rem.NewClient()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Close()) }()
	err = c.Follow(ctx, req, func(m *pb.FollowResponse) error {
		if done, failed := take(m); failed != nil || !done {
			return failed
		}
		return errFollowed
	})
	switch {
	case errors.Is(err, errFollowed):
		return nil
	case ctx.Err() == nil && wire.ErrorDetails(err).Reason != "":
		return cmp.Or(errors.Unwrap(err), err) // the replica's answer, which is printed without gRPC's wording
	default:
		return err
	}
}
