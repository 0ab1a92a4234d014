package root

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The command line deploys the contract, changes roles, pauses, reverts and takes over. A dry run sends nothing, and an order
// of the wrong role is refused.
func TestContractByCommand(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	owner, other := writeKey(t, embedded.DevKey(0)), writeKey(t, embedded.DevKey(3))
	l1 := []string{"--l1", chain.URL()}
	deploy := append([]string{
		"contract", "deploy", "--key-file", owner, "--submitter", output.AddressText(embedded.DevAddress(1)),
		"--prover", output.AddressText(embedded.DevAddress(2)),
	}, l1...)
	dry := mustRun(t, append(deploy, "--dry-run")...)
	if dry["gas"].(float64) < 100_000 || !strings.HasPrefix(dry["call_data"].(string), contract.Holdfast2MetaData.Bin) {
		t.Errorf("dry run: %.200v", dry)
	}
	deployed := mustRun(t, deploy...)
	at := append(l1, "--contract", deployed["contract"].(string))
	on := func(key string, args ...string) []string {
		return append(append(append([]string{"contract"}, args...), "--key-file", key), at...)
	}
	inspect := func() map[string]any { return mustRun(t, append([]string{"contract", "inspect"}, at...)...) }
	if doc := mustRun(t, on(owner, "pause", "--dry-run")...); doc["gas"].(float64) == 0 || inspect()["paused_since"].(float64) != 0 {
		t.Errorf("a dry run sent something: %v", doc)
	}
	mustRun(t, on(owner, "pause")...)
	if inspect()["paused_since"].(float64) == 0 {
		t.Error("not paused")
	}
	mustRefuse(t, exitcode.Failed, "NotOwner", on(other, "unpause")...)
	mustRun(t, on(owner, "unpause")...)
	mustRun(t, on(owner, "roles", "--guardian", output.AddressText(embedded.DevAddress(3)))...)
	mustRefuse(t, exitcode.Usage, "share an account",
		on(owner, "roles", "--prover", output.AddressText(embedded.DevAddress(1)))...)
	if doc := inspect(); doc["guardian"] != output.AddressText(embedded.DevAddress(3)) ||
		doc["prover"] != output.AddressText(embedded.DevAddress(2)) {
		t.Errorf("roles %v", doc)
	}
	mustRefuse(t, exitcode.Failed, "NotGuardian", on(owner, "pause")...)
	mustRun(t, on(owner, "roles", "--offer-ownership", output.AddressText(embedded.DevAddress(3)))...)
	mustRun(t, on(other, "roles", "--accept-ownership")...)
	if doc := inspect(); doc["owner"] != output.AddressText(embedded.DevAddress(3)) {
		t.Errorf("owner %v", doc["owner"])
	}
	zero := strings.Repeat("00", 32)
	lineage := strings.Repeat("ab", 16)
	takeOver := on(other, "take-over", "--lineage", lineage, "--header-hash", zero)
	mustRefuse(t, exitcode.Usage, "only a replica's --config", append(takeOver, "--last", "0")...)
	mustRefuse(t, exitcode.Failed, "NumberMismatch", append(takeOver, "--last", "7", "--force")...)
	mustRun(t, append(takeOver, "--last", "0", "--force")...)
	if doc := inspect(); doc["lineage"] != lineage {
		t.Errorf("lineage %v", doc["lineage"])
	}
	wantNoticeOfTakeOver(t, chain.URL(), deployed["contract"].(string), other)
	mustRefuse(t, exitcode.Failed, "NotCommitted", on(other, "revert", "--from", "1")...)
	mustRefuse(t, exitcode.NotFound, "no batch 4", on(other, "revert", "--from", "5")...)
	mustRefuse(t, exitcode.NotFound, "check --contract", "contract", "inspect", "--l1", chain.URL(),
		"--contract", output.AddressText(embedded.DevAddress(5)))
	mustRefuse(t, exitcode.Usage, "--chain-id", "contract", "inspect", "--l1", chain.URL(),
		"--chain-id", "7", "--contract", deployed["contract"].(string))
}

// Program versions are scheduled and retired by the owner.
func TestProgramsByCommand(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	owner := writeKey(t, embedded.DevKey(0))
	l1 := []string{"--l1", chain.URL(), "--key-file", owner}
	deployed := mustRun(t, append([]string{
		"contract", "deploy", "--submitter", output.AddressText(embedded.DevAddress(1)),
		"--prover", output.AddressText(embedded.DevAddress(2)),
	}, l1...)...)
	program := func(args ...string) []string {
		return append(append([]string{"contract", "program"}, args...), append(l1, "--contract", deployed["contract"].(string))...)
	}
	schedule := program("schedule", "--version", "9", "--verifier", deployed["verifier"].(string))
	mustRun(t, schedule...)
	mustRefuse(t, exitcode.Failed, "VerifierExists", schedule...)
	mustRun(t, program("retire", "--version", "9")...)
	mustRefuse(t, exitcode.Failed, "ProgramUnknown", program("retire", "--version", "10")...)
	mustRefuse(t, exitcode.Usage, "--verifier", program("schedule", "--version", "10")...)
	mustRefuse(t, exitcode.Usage, "--version", program("retire")...)
}

// An L1 that stops answering after it got a transaction may still mine it. So the status is 4, not 3: an operator who tries
// again could pay twice.
func TestSentAndNeverSeen(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{SafeDepth: 2, FinalizedDepth: 4}) // without blocks
	died := whenSent(t, chain, 0, func() error { chain.SetFault(embedded.FaultRefuse); return nil })
	mustRefuse(t, exitcode.Unknown, "may still be mined", "contract", "deploy", "--l1",
		chain.URL(), "--key-file", writeKey(t, embedded.DevKey(0)),
		"--submitter", output.AddressText(embedded.DevAddress(1)), "--prover", output.AddressText(embedded.DevAddress(2)), "--wait", "10s")
	died()
}

// wantNoticeOfTakeOver checks that a take-over leaves a notice in the configured archive, unless it is a dry run.
func wantNoticeOfTakeOver(t *testing.T, url, address, guardianKey string) {
	t.Helper()
	archive, file, lineage := t.TempDir(), filepath.Join(t.TempDir(), "holdfast.yaml"), strings.Repeat("cd", 16)
	text := fmt.Sprintf("da: {archive: %q}\nl1: {endpoints: [%q], contract: %q, submitter_key: {file: %q}, "+
		"prover_key: {file: %q}}\n",
		"file://"+archive, url, address, writeKey(t, embedded.DevKey(1)), writeKey(t, embedded.DevKey(2)))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, dry := range []string{"--dry-run=true", "--dry-run=false"} {
		mustRun(t, "contract", "take-over", "--config", file, "--key-file", guardianKey, dry,
			"--lineage", lineage, "--last", "0", "--header-hash", strings.Repeat("00", 32))
		if found, _ := filepath.Glob(filepath.Join(archive, "lineages", "*", lineage)); len(found) != want {
			t.Errorf("with %s, the notices are %q", dry, found)
		}
	}
}
