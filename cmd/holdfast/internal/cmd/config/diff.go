package configcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newConfigDiff(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "diff", Short: "Show the keys in which the running replicas' configurations differ", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Diff compares the configurations that the replicas started with. It leaves out addresses, directories and other\n" +
			"keys of a host. It exits with status 1 if a key differs, and with 3 if a replica does not answer.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				of, silent, err := runningValues(ctx, a.Cluster, c)
				if err != nil {
					return err
				}
				drift := DriftOf(of)
				ids := slices.Sorted(maps.Keys(of))
				err = a.Print(map[string]any{"replicas": ids, "differences": drift},
					func(w io.Writer) { driftTable(w, ids, drift) })
				switch {
				case err != nil:
					return err
				case len(drift) > 0:
					return errors.New("the cluster behaves differently under each leader: give all replicas the same values, and restart the changed ones")
				case len(silent) > 0:
					return &exitcode.Error{
						Code: exitcode.Unreachable, Err: fmt.Errorf("no answer, and so not compared: %v", silent),
					}
				}
				return nil
			})
		},
	}
}

// runningValues returns the configuration of each replica by its name, and the endpoints that do not answer.
func runningValues(
	ctx context.Context, rem *remote.Cluster, c *client.Client,
) (of map[string]config.Values, silent []string, err error) {
	of = map[string]config.Values{}
	for _, rs := range health.Collect(ctx, rem, c).Replicas {
		if rs.Error != "" {
			silent = append(silent, rs.Endpoint)
			continue
		}
		resp, failed := client.AskAt(ctx, c, rs.Endpoint, pb.NewAdminServiceClient, pb.AdminServiceClient.Config, &pb.ConfigRequest{})
		if failed != nil {
			return nil, nil, failed
		}
		if of[rs.Reply.GetId()], err = config.ReadValues(resp.GetYaml()); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", rs.Endpoint, err)
		}
	}
	if len(of) == 0 {
		return nil, nil, &exitcode.Error{
			Code: exitcode.Unreachable, Err: errors.New("no replica answered when it was asked for its configuration"),
		}
	}
	return of, silent, nil
}

// DriftOf returns each shared key that has several values, with its value by replica. A replica of another release may
// not know a key, which is no difference.
func DriftOf(of map[string]config.Values) map[string]map[string]string {
	drift := map[string]map[string]string{}
	for _, key := range config.Paths() {
		byReplica, distinct := map[string]string{}, map[string]bool{}
		for id, values := range of {
			if value, known := values[key]; known {
				byReplica[id], distinct[value] = value, true
			}
		}
		if config.Shared(key) && len(distinct) > 1 {
			drift[key] = byReplica
		}
	}
	return drift
}

func driftTable(w io.Writer, ids []string, drift map[string]map[string]string) {
	if len(drift) == 0 {
		output.Row(w, fmt.Sprintf("no key differs among %v", ids))
		return
	}
	line := func(first string, cell func(id string) string) {
		cells := []any{first}
		for _, id := range ids {
			cells = append(cells, cell(id))
		}
		output.Row(w, cells...)
	}
	line("KEY", func(id string) string { return id })
	for _, key := range slices.Sorted(maps.Keys(drift)) {
		line(key, func(id string) string { return output.OrDash(drift[key][id]) })
	}
}
