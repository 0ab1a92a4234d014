package configcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newConfigLogLevel(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "log-level LEVEL", Short: "Change how much single replicas log, also without a leader",
		Args: cli.ExactArgs("LEVEL"),
		Long: "Log-level gives every replica of --endpoints another log level: debug, info, warn or error. The change ends when the replica\n" +
			"restarts. `config set log.level` changes the level of the whole cluster, and lasts.",
		RunE: func(cmd *cobra.Command, args []string) error {
			before := map[string]string{}
			err := a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				for _, endpoint := range a.Endpoints {
					resp, failed := client.AskAt(ctx, c, endpoint, pb.NewAdminServiceClient, pb.AdminServiceClient.SetLogLevel, &pb.SetLogLevelRequest{Level: args[0]})
					if failed != nil {
						err = errors.Join(err, &exitcode.Error{
							Code: exitcode.Of(failed), Err: fmt.Errorf("change the log level of %s: %s",
								endpoint, status.Convert(failed).Message()),
						})
						continue
					}
					before[endpoint] = resp.GetBefore()
				}
				return err
			})
			if len(before) == 0 {
				return err
			}
			return errors.Join(a.Print(map[string]any{"level": args[0], "before": before}, func(w io.Writer) {
				output.Row(w, "REPLICA", "LEVEL", "BEFORE")
				for _, endpoint := range a.Endpoints {
					if was, changed := before[endpoint]; changed {
						output.Row(w, endpoint, args[0], was)
					}
				}
			}), err)
		},
	}
}
