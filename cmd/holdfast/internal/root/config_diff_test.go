package root

import (
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	configcmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Status and config diff report a shared key that differs. They ignore the keys of a host, and keys that an older release does
// not have.
func TestDriftIsShown(t *testing.T) {
	t.Parallel()
	of, report := map[string]config.Values{}, &health.Report{}
	add := func(id, version string, change func(*config.Config)) string {
		cfg := config.Default()
		cfg.Node.ID = id
		change(&cfg)
		text, err := cfg.YAML()
		if err == nil {
			of[id], err = config.ReadValues(text)
		}
		if err != nil {
			t.Fatal(err)
		}
		if version == "old" {
			delete(of[id], "l1.max_tip_gwei")
		}
		report.Replicas = append(report.Replicas,
			&health.Replica{Reply: &pb.StatusResponse{Id: id, Version: version, ConfigDigest: of[id].Digest()}})
		var out strings.Builder
		health.Table(&out, report)
		return out.String()
	}
	add("a", "new", func(*config.Config) {})
	add("b", "old", func(*config.Config) {})
	if said := add("c", "new", func(c *config.Config) { c.RPC.Bind = "127.0.0.1:1" }); strings.Contains(said,
		"config diff") || len(configcmd.DriftOf(of)) > 0 {
		t.Errorf("without drift: %v\n%s", configcmd.DriftOf(of), said)
	}
	said := add("d", "new", func(c *config.Config) { c.L1.MaxTipGwei = 7 })
	want := map[string]map[string]string{"l1.max_tip_gwei": {"a": "50", "c": "50", "d": "7"}}
	if !strings.Contains(said, "a and d are configured differently") ||
		!reflect.DeepEqual(configcmd.DriftOf(of), want) {
		t.Errorf("with drift: %v\n%s", configcmd.DriftOf(of), said)
	}
}
