package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// The genesis and `holdfast config set` override a replica's file. An operator who edits such a key in the file
// believes in a limit that the cluster does not have.

// settings compares the configuration with the values that the cluster replicates.
func (x *examination) settings(ctx context.Context) []Finding {
	const check = "settings"
	for _, m := range append([]*member{x.view.own}, x.view.others...) {
		if m.status.GetState() != "leader" {
			continue
		}
		resp, err := client.AskAt(ctx, x.view.api, m.rpc,
			pb.NewAdminServiceClient, pb.AdminServiceClient.ListSettings, &pb.ListSettingsRequest{})
		if err != nil {
			return []Finding{wrong(check, "run doctor again, with the operator's --credentials if the call was denied",
				"the cluster's settings cannot be read: %s", status.Convert(err).Message())}
		}
		if out := overridden(x.cfg, resp.GetSettings()); len(out) > 0 {
			return out
		}
		return []Finding{good(check, "the cluster overrides no value of this configuration")}
	}
	return nil // the part about the members reports a running cluster without a leader
}

// overridden returns a fault for each key whose value in the configuration is not the cluster's. A key at its
// default may yield to `holdfast config set`, but not to the genesis: it may have been removed to undo a choice.
func overridden(cfg *config.Config, inForce []*pb.Setting) (out []Finding) {
	configured, defaults := settingTexts(cfg), settingTexts(new(config.Default()))
	for _, s := range inForce {
		key := s.GetName()
		own, inFile := configured[key]
		if !inFile || s.GetSource() == "file" || own == s.GetValue() {
			continue
		}
		if s.GetSource() == "operator" && own == defaults[key] {
			continue
		}
		next := "write the cluster's value into the file"
		if slices.Contains(cursor.SettingKeys(), key) {
			next += fmt.Sprintf(", or run `holdfast config set %s %s`", key, shell.Word(own))
		}
		out = append(out, wrong(key, next, "it is %s here, which has no effect: the cluster has %s", own, s.GetValue()))
	}
	return out
}

// settingTexts returns the configuration's values of the keys that the cluster can override, as the API writes them.
// It leaves out log.level, which operators raise for a while.
func settingTexts(cfg *config.Config) map[string]string {
	texts := map[string]string{
		"versions.recent":                strconv.Itoa(cfg.Versions.Recent),
		"versions.max_bytes":             strconv.FormatUint(cfg.Versions.MaxBytes, 10),
		cursor.SettingCoreRequired.Key(): strconv.FormatBool(cfg.Core.Required),
		cursor.SettingCoreName.Key():     cmp.Or(cfg.Core.Name, cursor.NoCore),
	}
	for s, value := range cfg.Settings() {
		if s != cursor.SettingLogLevel {
			texts[s.Key()] = cmp.Or(cfg.Fractions()[s.Key()], server.SettingText(s, value))
		}
	}
	return texts
}
