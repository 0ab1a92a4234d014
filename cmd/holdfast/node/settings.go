package node

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// The genesis and the operators' settings override a replica's configuration. A replica with other limits in its
// configuration follows the cluster and logs a warning.

// settingsInterval is the time between two polls of the settings.
const settingsInterval = 250 * time.Millisecond

// followSettings keeps the log at the cluster's level until ctx ends. It compares the limits once, when the replica has caught
// up: before that it may lack a change.
func followSettings(ctx context.Context, o Options, m *fsm.Machine, ready func(context.Context) bool, log *slog.Logger) {
	tick := time.NewTicker(settingsInterval)
	defer tick.Stop()
	own := o.Config.Settings()[cursor.SettingLogLevel]
	level, compared := own, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if now, _ := m.Cursor().Setting(cursor.SettingLogLevel, own); now != level && o.LogLevel != nil {
			level = now
			name := cursor.LogLevels()[level]
			log.InfoContext(ctx, "log level changed", "to", name)
			_ = o.LogLevel.UnmarshalText([]byte(name)) // slog knows all these names
		}
		if !compared && m.Status().Genesis.Lineage != ([16]byte{}) && ready(ctx) {
			compared = true
			compareLimits(m, o.Config, log)
		}
	}
}

// compareLimits warns of each configured limit that is not in force. It does not warn of a default that an operator has
// overridden.
func compareLimits(m *fsm.Machine, cfg *config.Config, log *slog.Logger) {
	differs := func(key string, configured, inForce any) {
		if configured != inForce {
			log.Warn("configured limit has no effect: the cluster's value overrides it", "setting", key, "configured", configured, "in_force", inForce)
		}
	}
	genesis, standard := m.Status().Genesis, config.Default()
	differs("versions.recent", uint32(cfg.Versions.Recent), genesis.Limits.RecentVersions)
	differs("versions.max_bytes", cfg.Versions.MaxBytes, genesis.Limits.RetainedBytes)
	depth, changed := m.Cursor().Setting(cursor.SettingDepositDepth, uint64(genesis.DepositDepth))
	if !changed {
		differs("risk.deposit_depth", uint64(cfg.Risk.DepositDepth), depth)
	}
	if _, given := m.Cursor().Setting(cursor.SettingCoreRequired, 0); !given || cfg.Core.Required {
		differs("core.required", cfg.Core.Required, m.Cursor().CoreRequired())
	}
	if name, given := m.Cursor().TextSetting(cursor.SettingCoreName, genesis.CoreName); !given || cfg.Core.Name != "" {
		differs("core.name", cfg.Core.Name, name)
	}
	configured, defaults := cfg.Settings(), standard.Settings()
	for _, s := range cursor.Settings() {
		begun, ofGenesis := server.GenesisSetting(genesis.Limits, s)
		inForce, given := m.Cursor().Setting(s, begun)
		own := cmp.Or(cfg.Fractions()[s.Key()], server.SettingText(s, configured[s]))
		if given && own != server.SettingText(s, defaults[s]) || !given && ofGenesis {
			differs(s.Key(), own, server.SettingText(s, inForce)+server.FractionText(m.Cursor().Fraction(s)))
		}
	}
}
