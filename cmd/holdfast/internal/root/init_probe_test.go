package root

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

// sp1KeyFile returns the file with the published key of an SP1 release.
func sp1KeyFile(t *testing.T, release string) string {
	t.Helper()
	return filepath.Join(specimen.Directory(t), "sp1_"+release+"_groth16_vk.hex")
}

// findings runs doctor, and returns the texts of its findings in one part that have this state.
func findings(t *testing.T, part, state string, args ...string) string {
	t.Helper()
	doc, _, text := runJSON(t, append([]string{"doctor"}, args...)...)
	all, ok := doc["findings"].([]any)
	if !ok {
		t.Fatalf("doctor: %s", text)
	}
	var out strings.Builder
	for _, each := range all {
		if f := each.(map[string]any); f["part"] == part && f["state"] == state {
			out.WriteString(f["check"].(string) + ": " + f["found"].(string) + "\n")
		}
	}
	return out.String()
}

// No command makes a contract depend on a verifier that cannot verify this build's proofs, and doctor finds one that
// stops later.
func TestUnprovableDeploymentsAreRefused(t *testing.T) {
	t.Parallel()
	sp1 := []string{"--proofs", "sp1", "--proof-key", sp1KeyFile(t, "v6.1.0")}
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, ChainID: 5, FinalizedDepth: 2})
	l1, key := []string{"--l1", chain.URL(), "--chain-id", "5"}, writeKey(t, embedded.DevKey(0))
	signers := realChainFlags(t)
	initialize := func(args ...string) []string {
		return slices.Concat([]string{
			"init", "--replicas", "1", "--dir", filepath.Join(t.TempDir(), "c"), "--base-port", strconv.Itoa(basePort(t)),
		}, signers, l1, args)
	}
	configOf := func(report map[string]any) string { return report["configs"].([]any)[0].(string) }
	own, err := zkvm.SP1Key(zkvm.ProgramVersion)
	if err != nil {
		t.Fatal(err)
	}
	made := mustRun(t, initialize(append(sp1, "--proof-version", "v6.1")...)...)["verifier"].(map[string]any)
	if made["program"] != own || made["version"] != "sp1 v6.1" {
		t.Errorf("by default: %v", made)
	}

	mistyped := append(slices.Clip(sp1), "--program", own[:len(own)-2]+"zz")
	mustRefuse(t, exitcode.Usage, "64 hex digits", initialize(mistyped...)...)
	mistyped[len(mistyped)-1] = "2:0x01" + own[4:]
	mustRefuse(t, exitcode.Usage, "this build's key of version 2 is "+own, initialize(mistyped...)...)
	mustRefuse(t, exitcode.Usage, "circuit v5",
		initialize("--proofs", "sp1", "--proof-key", sp1KeyFile(t, "v5.0.0"))...)
	custom := configOf(mustRun(t, initialize(append(mistyped, "--custom-prover")...)...))
	if got := findings(t, "verifiers", "wrong", "--config", custom); !strings.Contains(got, "cannot prove") {
		t.Errorf("doctor about another key: %q", got)
	}

	// Contract 1 has no spare for a gateway.
	chain = startChain(t, embedded.Config{Interval: 50 * time.Millisecond, FinalizedDepth: 2})
	l1 = []string{"--l1", chain.URL()}
	signers = []string{"--submitter-key", key, "--prover-key", writeKey(t, embedded.DevKey(1))}
	made = mustRun(t, initialize(sp1...)...)["verifier"].(map[string]any)
	client := dialChain(t, chain)
	verifier, _ := config.ParseAddress(made["verifier"].(string))
	gateway, err := layer1.Transact(t.Context(), client, signerOf(t, 2), nil, nil, testdata.Gateway(verifier))
	if err != nil {
		t.Fatal(err)
	}
	routed := append(slices.Clip(sp1), "--program", "1", "--verifier", output.AddressText(gateway.Contract))
	deployed := mustRun(t, slices.Concat([]string{"contract", "verifier", "--key-file", key}, l1, routed)...)
	adapter := deployed["adapter"].(string)
	first := output.AddressText(deployFirstContract(t, chain, 0, adapter).Contract)
	report := mustRun(t, initialize(append(slices.Clip(sp1), "--contract", first)...)...)
	file := configOf(report)
	if got := findings(t, "verifiers", "good", "--config", file); !strings.Contains(got, adapter) {
		t.Errorf("doctor about an open route: %q", got)
	}
	asOwner := []string{"--config", file, "--key-file", key}
	scheduleNext := slices.Concat([]string{"contract", "verifier", "--schedule", "--custom-prover"}, routed, asOwner)
	mustRefuse(t, exitcode.Usage, "one adapter for each", scheduleNext...)
	scheduleNext = append(scheduleNext, "--program", "2:0x00"+strings.Repeat("ab", 31))
	mustRefuse(t, exitcode.Usage, "needs the contract's owner",
		append(scheduleNext, "--key-file", writeKey(t, embedded.DevKey(2)))...)
	next := mustRun(t, scheduleNext...)["adapter"].(string)

	stop := testdata.StopGateway(testdata.RouteIsFrozen())
	if _, err = layer1.Transact(t.Context(), client, signerOf(t, 2), &gateway.Contract, nil, stop); err != nil {
		t.Fatal(err)
	}
	if got := findings(t, "verifiers", "wrong", "--config", file); !strings.Contains(got, adapter) || !strings.Contains(got, next) {
		t.Errorf("doctor about a frozen route: %q", got)
	}
	for _, args := range [][]string{
		initialize(append(slices.Clip(routed), "--program", "2")...),
		initialize(append(sp1, "--contract", report["contract"].(string))...),
		slices.Concat([]string{"contract", "verifier"}, routed, asOwner),
		slices.Concat([]string{"contract", "program", "schedule", "--version", "3", "--verifier", adapter}, asOwner),
		slices.Concat([]string{"contract", "deploy", "--verifier", adapter, "--submitter", devAddress(0), "--prover", devAddress(1)}, asOwner),
	} {
		mustRefuse(t, exitcode.Usage, "RouteIsFrozen", args...)
	}
}
