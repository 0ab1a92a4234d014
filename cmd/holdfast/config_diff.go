package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newConfigDiff(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "diff", Short: "Show the keys in which the running replicas' configurations differ", Args: noArgs,
		Annotations: traits(onlyReads),
		Long: "Diff compares the configurations that the replicas started with. It leaves out addresses, directories and other\n" +
			"keys of a host. It exits with status 1 if a key differs, and with 3 if a replica does not answer.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				of, silent, err := runningValues(ctx, a.remote, c)
				if err != nil {
					return err
				}
				drift := driftOf(of)
				ids := slices.Sorted(maps.Keys(of))
				err = a.print(map[string]any{"replicas": ids, "differences": drift}, func(w io.Writer) { driftTable(w, ids, drift) })
				switch {
				case err != nil:
					return err
				case len(drift) > 0:
					return errors.New("the cluster behaves differently under each leader: give all replicas the same values, and restart the changed ones")
				case len(silent) > 0:
					return &exitError{exitUnreachable, fmt.Errorf("no answer, and so not compared: %v", silent)}
				}
				return nil
			})
		},
	}
}

// runningValues returns the configuration of each replica by its name, and the endpoints that do not answer.
func runningValues(
	ctx context.Context, rem *remote, c *client.Client,
) (of map[string]config.Values, silent []string, err error) {
	of = map[string]config.Values{}
	for _, rs := range collectStatus(ctx, rem, c).Replicas {
		if rs.Error != "" {
			silent = append(silent, rs.Endpoint)
			continue
		}
		resp, failed := client.AskAt(ctx, c, rs.Endpoint, pb.NewAdminServiceClient, pb.AdminServiceClient.Config, &pb.ConfigRequest{})
		if failed != nil {
			return nil, nil, failed
		}
		if of[rs.reply.GetId()], err = config.ReadValues(resp.GetYaml()); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", rs.Endpoint, err)
		}
	}
	if len(of) == 0 {
		return nil, nil, &exitError{exitUnreachable, errors.New("no replica answered when it was asked for its configuration")}
	}
	return of, silent, nil
}

// driftOf returns each shared key that has several values, with its value by replica. A replica of another release may not
// know a key, which is no difference.
func driftOf(of map[string]config.Values) map[string]map[string]string {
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
		row(w, fmt.Sprintf("no key differs among %v", ids))
		return
	}
	line := func(first string, cell func(id string) string) {
		cells := []any{first}
		for _, id := range ids {
			cells = append(cells, cell(id))
		}
		row(w, cells...)
	}
	line("KEY", func(id string) string { return id })
	for _, key := range slices.Sorted(maps.Keys(drift)) {
		line(key, func(id string) string { return orDash(drift[key][id]) })
	}
}
