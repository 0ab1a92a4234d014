package doctor

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestOverriddenKeysAreFaults(t *testing.T) {
	cfg := config.Default()
	cfg.Sessions.MaxSessions, cfg.L1.DailyBudgetGwei, cfg.Core.Name, cfg.Log.Level = 7, 5, "my engine", "warn"
	cfg.Versions.Recent = 9
	const write = "write the cluster's value into the file"
	for _, c := range []struct{ key, value, source, want string }{
		{"sessions.max_sessions", "7", "genesis", ""},
		{"sessions.max_sessions", "8", "genesis", write + ", or run `holdfast config set sessions.max_sessions 7`"},
		{"sessions.max_in_flight", "8", "operator", ""},
		{"l1.daily_budget_gwei", "6", "operator", write + ", or run `holdfast config set l1.daily_budget_gwei 5`"},
		{"l1.daily_budget_gwei", "6", "file", ""}, // the comparison of the replicas' configurations reports that
		{"core.name", "none", "genesis", write + ", or run `holdfast config set core.name 'my engine'`"},
		{"versions.recent", "8", "genesis", write},
		{"risk.deposit_depth", "2", "genesis", write + ", or run `holdfast config set risk.deposit_depth 0`"},
		{"log.level", "debug", "operator", ""},
	} {
		got := ""
		for _, f := range overridden(&cfg, []*pb.Setting{{Name: c.key, Value: c.value, Source: c.source}}) {
			got += f.Next
		}
		if got != c.want {
			t.Errorf("%s is %s by %s: %q, want %q", c.key, c.value, c.source, got, c.want)
		}
	}
}
