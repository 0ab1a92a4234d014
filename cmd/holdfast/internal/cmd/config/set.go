package configcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

func newConfigList(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "Show the keys that the cluster replicates, and their values",
		Args:        cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "List shows each effective value at the leader, and its source: an operator's `config set`, the cluster's genesis,\n" +
			"the replica's own file, or the default of a key that no file has. The keys versions.* cannot be changed.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			resp,
				err := remote.Ask(cmd.Context(), a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.ListSettings,
				&pb.ListSettingsRequest{})
			if err != nil {
				return err
			}
			return printSettings(cmd.Context(), a, resp)
		},
	}
}

func printSettings(ctx context.Context, a *app.App, list *pb.ListSettingsResponse) error {
	return a.Print(output.Document(list), func(w io.Writer) {
		output.Row(w, "KEY", "VALUE", "SOURCE")
		for _, s := range list.GetSettings() {
			key, value := showSetting(ctx, a, s)
			output.Row(w, key, value, s.GetSource())
		}
	})
}

func newConfigSet(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "set KEY VALUE", Short: "Change a limit, the log level or a key of the core while the cluster runs",
		Args: cli.ExactArgs("KEY", "VALUE"),
		Long: "Set gives a key of `config list` a replicated value. It applies at once on every replica, overrides their\n" +
			"files, and survives restarts until `config unset`. A lower limit ends no session, but a shorter expiry does.\n\n" +
			"The key raft.preferred_leaders names the replicas that should lead, such as node1,node2.\n\n" +
			"The key " + server.WithdrawalLimitKey + "ASSET limits the withdrawals of an asset within 24 hours." +
			arg.AmountHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkLiveKey(args[0]); err != nil {
				return err
			}
			value, err := config.PlainValue(args[0], args[1])
			if err != nil {
				return exitcode.Usagef("%v", err)
			}
			if value == "" {
				return exitcode.Usagef("the value is empty; `holdfast config unset %s` removes a value",
					shell.Word(args[0]))
			}
			return changeSetting(cmd.Context(), a, args[0], value)
		},
	}
}

func newConfigUnset(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "unset KEY", Short: "Remove a value that config set gave", Args: cli.ExactArgs("KEY"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkLiveKey(args[0]); err != nil {
				return err
			}
			return changeSetting(cmd.Context(), a, args[0], "")
		},
	}
}

// checkLiveKey refuses a key that cannot be changed while the cluster runs.
func checkLiveKey(key string) error {
	if slices.Contains(cursor.SettingKeys(), key) || strings.HasPrefix(key, server.WithdrawalLimitKey) {
		return nil
	}
	return exitcode.Usagef("%q is not a key that can be changed while the cluster runs; those are %s, %sASSET",
		key, strings.Join(cursor.SettingKeys(), ", "), server.WithdrawalLimitKey)
}

// plainSetting returns a withdrawal limit with its asset's id and in base units, and any other setting as it is.
func plainSetting(ctx context.Context, a *app.App, key, value string) (string, string, error) {
	text, isLimit := strings.CutPrefix(key, server.WithdrawalLimitKey)
	if !isLimit {
		return key, value, nil
	}
	asset, err := a.ArgumentID(ctx, text, false)
	if key = fmt.Sprint(server.WithdrawalLimitKey, asset); err != nil || value == "" {
		return key, "", err
	}
	typed, err := units.Parse(value)
	if err != nil {
		return "", "", exitcode.Usagef("%v", err)
	}
	_, limit, err := a.AssetAmount(ctx, arg.Reference(text), typed)
	return key, fmt.Sprint(limit), err
}

// showSetting is the inverse of plainSetting.
func showSetting(ctx context.Context, a *app.App, s *pb.Setting) (key, value string) {
	id, err := literal.Uint(strings.TrimPrefix(s.GetName(), server.WithdrawalLimitKey), 32)
	if err != nil {
		return s.GetName(), s.GetValue()
	}
	asset := a.Shown(ctx).Asset(uint32(id))
	key, value = server.WithdrawalLimitKey+asset.String(), s.GetValue()
	if limit, unlimited := literal.Uint(value, 64); unlimited == nil {
		value = asset.Format(limit)
	}
	return key, value
}

func changeSetting(ctx context.Context, a *app.App, key, value string) error {
	key, value, err := plainSetting(ctx, a, key, value)
	if err != nil {
		return err
	}
	resp, err := remote.Ask(ctx, a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting,
		&pb.ChangeSettingRequest{Name: key, Value: value})
	if err != nil {
		return err
	}
	return a.Print(output.Document(resp), func(w io.Writer) {
		output.Row(w, "KEY", "VALUE", "SOURCE", "BEFORE")
		shown, after := showSetting(ctx, a, resp.GetAfter())
		_, before := showSetting(ctx, a, resp.GetBefore())
		output.Row(w, shown, after, resp.GetAfter().GetSource(), before)
	})
}
