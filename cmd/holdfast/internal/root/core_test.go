package root

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestOperatorSeesAndReleasesTheLease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	made := mustRun(t, "init", "--dir", filepath.Join(dir, "c"), "--replicas", "1", "--base-port",
		strconv.Itoa(basePort(t)))
	endpoint := made["endpoints"].([]any)[0].(string)
	runNode(t, made["configs"].([]any)[0].(string), filepath.Join(dir, "data"))
	mustRun(t, "cluster", "members", "list", "--wait", "1m", "--endpoints", endpoint)
	expect := func(args string, code int, want string) {
		t.Helper()
		var said strings.Builder
		got := run(t.Context(), append(strings.Fields(args), "--timeout=1m", "--endpoints", endpoint), &said, &said)
		if got != code || !strings.Contains(said.String(), want) {
			t.Errorf("%s: status %d, want %d and %q:\n%s", args, got, code, want, &said)
		}
	}
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	expect("cluster core status", 0, "free at epoch 0")
	lease, err := c.Lead(t.Context(), &pb.LeadRequest{
		Holder: "primary", DurationMs: command.MaxLeaseMs,
		DeadMansSwitch: pb.DeadMansSwitch_DEAD_MANS_SWITCH_CANCEL_ALL,
	})
	if err != nil {
		t.Fatal(err)
	}
	expect("status", 0, "lease: primary holds epoch 1, in attested mode")
	expect("cluster core status", 0, "cancel_all, 10s after the end")
	expect("cluster sessions end --owner primary", 0, " 0")
	expect("cluster sessions end 1", exitcode.Failed, "belongs to a lease")
	expect("market asset register --asset 1 --token eth --decimals 9", 0, "")
	expect("withdraw 1 --account 1 --asset 1 --to 0x"+strings.Repeat("01", 20), exitcode.Failed,
		"`holdfast cluster core status`")
	if err = lease.Resign(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect("status", 0, "nobody trades: epoch 1 of primary has ended (resigned")
	expect("cluster core release", exitcode.Usage, "--reason")
	expect("cluster core release --reason migration", 0, "free at epoch 1")
	expect("cluster audit", 0, `CoreService/Release reason="migration"`)

	cramped := "market asset register --asset 2 --token 0x" + strings.Repeat("02", 20) + " --decimals 18"
	expect(cramped, exitcode.Failed, "more than 9 tokens")
	expect(cramped+" --force", 0, "more than 9 tokens")
	expect("market create 1 --base 1 --quote 2 --lot 1000000000 --maker-fee 0.01% --taker-fee 400", 0, "finest price")
	expect("market update 1 --maker-fee 0.00001%", exitcode.Usage, "at most four decimals")
	expect("market update 1 --maker-fee 7%", exitcode.Usage, "at most 6.5535%")
	if _, err = c.Lead(t.Context(), &pb.LeadRequest{
		ExpectedEpoch: 1, Holder: "primary", DurationMs: command.MaxLeaseMs, Mode: pb.CoreMode_CORE_MODE_CHECKED,
		Protocol: command.Protocol2,
	}); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"market update 1 --status cancel-only", "order cancel --account 1 --all",
		"account open 9 0x" + strings.Repeat("03", 20),
	} {
		expect(line, exitcode.Failed, "primary holds the lease in checked mode, and this command would end it")
	}
	expect("status", 0, "lease: primary holds epoch 2, in checked mode")
	expect("market update 1 --status cancel-only --force", 0, "would end it")
	expect("market list", 0, "0.01%      0.04%      cancel_only")
	expect("cluster core run a --engine false", exitcode.Failed, "the engine has ended: exit status 1")
	expect("cluster core run a --engine ./absent", exitcode.Usage, "--engine")
	expect("cluster core run a --engine false --standby", exitcode.Usage, "needs --mode")
}
