package configcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func newConfigExport(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "export", Short: "Print the values that config set gave, for config apply", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "Export prints the replicated settings and withdrawal limits as a JSON object. " +
			"It names assets by id and\n" +
			"amounts in base units, so the result also applies to a cluster that has lost its symbols.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp, err := remote.Ask(cmd.Context(), a.Cluster, pb.NewAdminServiceClient,
				pb.AdminServiceClient.ListSettings, &pb.ListSettingsRequest{})
			if err != nil {
				return err
			}
			values := map[string]string{}
			for _, s := range resp.GetSettings() {
				if s.GetSource() == "operator" {
					values[s.GetName()] = s.GetValue()
				}
			}
			return writeEncoded(a.Printer, func() ([]byte, error) {
				raw, failed := json.MarshalIndent(values, "", "  ")
				return append(raw, '\n'), failed
			})
		},
	}
}

func newConfigApply(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "apply FILE", Short: "Set the values that config export printed", Args: cli.ExactArgs("FILE"),
		Long: "Apply sets each key of the file, and leaves the other keys as they are. " +
			"If the cluster refuses a value,\n" +
			"it still sets the others, and then fails. It is safe to repeat.",
		RunE: func(cmd *cobra.Command, args []string) error {
			values, err := readExported(args[0])
			if err != nil {
				return err
			}
			return applySettings(cmd.Context(), a, values)
		},
	}
}

func readExported(file string) (map[string]string, error) {
	const maxFile = 16 << 20
	var written map[string]json.RawMessage
	raw, err := textfile.Read(file, maxFile)
	if err == nil {
		err = json.Unmarshal(raw, &written)
	}
	if err != nil {
		return nil, exitcode.Usagef("read the output of `holdfast config export`: %v", err)
	}
	values := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(written)) {
		if err = checkLiveKey(key); err != nil {
			return nil, err
		}
		var text string
		if value := written[key]; json.Unmarshal(value, &text) != nil {
			if value[0] == '[' || value[0] == '{' {
				return nil, exitcode.Usagef("the value of %s must be a string, a number or a boolean", key)
			}
			text = string(value)
		}
		if values[key] = text; text == "" {
			return nil, exitcode.Usagef("the value of %s is empty", key)
		}
	}
	return values, nil
}

func applySettings(ctx context.Context, a *app.App, values map[string]string) (refused error) {
	applied := &pb.ListSettingsResponse{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		resp, err := remote.Ask(ctx, a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting,
			&pb.ChangeSettingRequest{Name: key, Value: values[key]})
		if err == nil {
			applied.Settings = append(applied.Settings, resp.GetAfter())
			continue
		}
		refused = errors.Join(refused, fmt.Errorf("set %s: %w", key, err))
		if wire.ErrorDetails(err).Reason == "" { // no replica answers
			break
		}
	}
	return errors.Join(refused, printSettings(ctx, a, applied))
}
