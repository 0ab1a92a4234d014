package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// settingsInterval is the time between two polls of the settings.
const settingsInterval = 250 * time.Millisecond

// followSettings keeps the log at the cluster's level until ctx ends.
func followSettings(ctx context.Context, o Options, m *fsm.Machine, log *slog.Logger) {
	tick := time.NewTicker(settingsInterval)
	defer tick.Stop()
	own := o.Config.Settings()[cursor.SettingLogLevel]
	level := own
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
	}
}
