package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

const (
	threeEndpoints = `l1:
  endpoints: ["http://a", "http://b", "http://c"]
  contract: "0x1111111111111111111111111111111111111111"
`
	// everyKey stands for the rest of a file that init of release 0.1.0 wrote. It continues the section l1.
	everyKey = `  blob_patience: 250
node: {shutdown_timeout: 15s}
raft: {clean_up_voters: 3}
rpc: {keepalive_timeout: 10s, fill_history: 65536}
tls: {reload_interval: 10s}
intake: {slow_rate: 1000}
da: {max_calldata_bytes: 100000}
recovery: {automatic: false}
zkvm:
  executor: run
`
)

func loadWithSettings(t *testing.T, text string, set ...string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "holdfast.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(config.Sources{File: file, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestOnlyAChoiceLowersTheQuorum(t *testing.T) {
	printed := strings.Replace(everyKey, "recovery: {", "recovery: {confirm_decisions: false, ", 1)
	for name, c := range map[string]struct {
		more, set string
		want      int
	}{
		"no key":                        {"", "", 2},
		"chosen":                        {"  quorum: 1\n", "", 1},
		"written by release 0.1.0":      {"  quorum: 1\n" + everyKey, "", 2},
		"printed by release 0.5.0":      {"  quorum: 1\n" + printed, "", 1},
		"changed in that file":          {"  quorum: 3\n" + everyKey, "", 3},
		"chosen on top of such a file":  {"  quorum: 1\n" + everyKey, "l1.quorum=1", 1},
		"two endpoints must both agree": {"", "l1.endpoints=[http://a,http://b]", 2},
	} {
		cfg := loadWithSettings(t, threeEndpoints+c.more, strings.Fields(c.set)...)
		if got := cfg.L1.EffectiveQuorum(); got != c.want {
			t.Errorf("%s: quorum %d, want %d", name, got, c.want)
		}
	}
}
