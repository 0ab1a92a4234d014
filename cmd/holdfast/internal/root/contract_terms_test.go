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
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

func devAddress(i int) string { return output.AddressText(embedded.DevAddress(i)) }

// A new contract has version 2, and spare verifiers are scheduled, shown and retired by the commands
// for program versions. A dry run needs an account and no key.
func TestContractVersion2ByCommand(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond})
	l1, key := []string{"--l1", chain.URL()}, []string{"--key-file", writeKey(t, embedded.DevKey(0))}
	deploy := func(args ...string) []string {
		return slices.Concat([]string{"contract", "deploy", "--submitter", devAddress(1), "--prover", devAddress(2)}, l1, args)
	}
	on := func(deployed map[string]any, args ...string) []string {
		return slices.Concat([]string{"contract"}, args, l1, []string{"--contract", deployed["contract"].(string)})
	}
	mustRefuse(t, exitcode.Usage, "contract 1 has no exits", deploy(append(key, "--program", "1")...)...)
	mustRefuse(t, exitcode.Usage, "this build has", deploy(append(key, "--program", "9")...)...)
	mustRefuse(t, exitcode.Usage, "whole seconds",
		deploy(append(key, "--program", "2", "--exit-deadline", "1.5s")...)...)
	mustRefuse(t, exitcode.Usage, "must name one of", deploy("--signer-address", devAddress(0))...)
	mustRun(t, deploy("--signer-address", devAddress(0), "--program", "2", "--dry-run")...)

	if doc := mustRun(t, on(mustRun(t, deploy(key...)...), "inspect")...); doc["version"] != 2.0 {
		t.Errorf("the default contract: %v", doc)
	}
	old := deployFirstContract(t, chain, 0, "")
	first := map[string]any{"contract": output.AddressText(old.Contract), "verifier": output.AddressText(old.Verifier)}
	if doc := mustRun(t, on(first, "inspect")...); doc["version"] != 1.0 || doc["rollup"] != false || doc["treasury"] != nil {
		t.Errorf("contract 1: %v", doc)
	}
	dryPause := on(first, "pause", "--dry-run", "--signer-address", devAddress(0))
	if doc := mustRun(t, dryPause...); doc["call_data"] != "0x8456cb59" {
		t.Errorf("a dry run without a key: %v", doc)
	}
	mustRefuse(t, exitcode.Failed, "NotGuardian", on(first, "pause", "--dry-run", "--signer-address", devAddress(3))...)
	mustRefuse(t, exitcode.Usage, "needs contract version 2",
		append(on(first, "program", "retire", "--version", "1", "--verifier", first["verifier"].(string)), key...)...)

	adapter := mustRun(t, slices.Concat([]string{"contract", "verifier", "--proofs", "development", "--program", "2"}, l1, key)...)["adapter"].(string)
	mustRefuse(t, exitcode.Usage, "that of version 2",
		deploy(append(key, "--verifier", adapter, "--program", "1")...)...)
	second := mustRun(t, deploy(append(key, "--verifier", adapter, "--rollup", "--exit-deadline", "1h", "--treasury", devAddress(4))...)...)
	if doc := mustRun(t, on(second, "inspect")...); doc["version"] != 2.0 || doc["rollup"] != true || doc["frozen"] != false ||
		doc["exit_deadline_seconds"] != 3600.0 || doc["treasury"] != devAddress(4) {
		t.Errorf("a contract with the adapter of version 2: %v", doc)
	}
	program := func(verb, verifier string) []string {
		return append(on(second, "program", verb, "--version", "2", "--verifier", verifier), key...)
	}
	shown := func() map[string]any {
		return mustRun(t, on(second, "program", "show")...)["programs"].([]any)[1].(map[string]any)
	}
	spare := first["verifier"].(string)
	mustRefuse(t, exitcode.Usage, "only adapter", program("retire", adapter)...)
	mustRefuse(t, exitcode.Failed, "the spare takes execution proofs", program("schedule", spare)...)
	mustRun(t, append(program("schedule", spare), "--force")...)
	mustRefuse(t, exitcode.Failed, "refused: VerifierExists", append(program("schedule", spare), "--force")...)
	if doc := shown(); doc["adapter"] != adapter || doc["spares"].([]any)[0].(map[string]any)["adapter"] != spare {
		t.Errorf("with a spare: %v", doc)
	}
	mustRun(t, program("retire", adapter)...)
	if doc := shown(); doc["adapter"] != spare || doc["spares"] != nil {
		t.Errorf("after the first adapter was retired: %v", doc)
	}
}

// Init writes configurations that fit the contract, whether it deploys it or is given it.
func TestInitOfVersion2(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond})
	base := []string{
		"init", "--replicas", "1", "--l1", chain.URL(), "--base-port", strconv.Itoa(basePort(t)),
		"--submitter-key", writeKey(t, embedded.DevKey(0)), "--prover-key", writeKey(t, embedded.DevKey(1)),
	}
	initialize := func(args ...string) []string {
		return slices.Concat(base, []string{"--dir", filepath.Join(t.TempDir(), "c")}, args)
	}
	configured := func(args ...string) (map[string]any, *config.Config) {
		report := mustRun(t, initialize(args...)...)
		cfg, err := config.Load(config.Sources{File: report["configs"].([]any)[0].(string)})
		if err != nil {
			t.Fatal(err)
		}
		return report, cfg
	}
	mustRefuse(t, exitcode.Usage, "contract 1 has no exits", initialize("--program", "1")...)
	report, deployed := configured("--rollup", "--owner", devAddress(2), "--guardian", devAddress(3))
	address := report["contract"].(string)
	_, joined := configured("--contract", address)
	for _, cfg := range []*config.Config{deployed, joined} {
		if cfg.ZKVM.GenesisVersion != 2 || cfg.DA.Primary != "calldata" {
			t.Errorf("program version %d, data in %s", cfg.ZKVM.GenesisVersion, cfg.DA.Primary)
		}
	}
	doc := mustRun(t, "contract", "inspect", "--l1", chain.URL(), "--contract", address)
	if doc["rollup"] != true || doc["guardian"] != devAddress(3) || doc["treasury"] != devAddress(2) {
		t.Errorf("the contract: %v", doc)
	}
	mustRefuse(t, exitcode.Usage, "no verifier for program version 1",
		initialize("--contract", address, "--program", "1")...)
	mustRefuse(t, exitcode.Usage, "without --contract", initialize("--contract", address, "--rollup")...)

	t.Run("version 1 keeps working", func(t *testing.T) {
		_, cfg := configured("--contract", output.AddressText(deployFirstContract(t, chain, 0, "").Contract))
		if got := node.Genesis(cfg).ProgramVersion; got != 1 {
			t.Errorf("a cluster that joins contract 1 begins with program %d", got)
		}
		cfg.ZKVM.GenesisVersion = 2
		contract := layer1.NewContract(dialChain(t, chain), cfg.ContractAddress())
		if _, err := node.FirstProgram(t.Context(), contract, cfg); err == nil {
			t.Error("a history of program 2 may begin on a contract that does not verify it")
		}
	})

	t.Run("a gateway gets a spare", func(t *testing.T) {
		all := specimen.All(t)
		s := all[slices.IndexFunc(all, func(s specimen.Specimen) bool { return s.System == "risc0" && s.Name == "V2_1" })]
		proofs := []string{"--proofs", "risc0", "--proof-key", s.KeyFile}
		mustRefuse(t, exitcode.Usage, "--program 2:KEY", initialize(append(proofs, "--program", "2")...)...)
		proofs = append(proofs, "--program", "2:0x"+strings.Repeat("ab", 32))
		first, _ := configured(proofs...)
		made, cfg := configured(append(proofs, "--verifier", first["verifier"].(map[string]any)["verifier"].(string))...)
		spares, err := layer1.NewContract(dialChain(t, chain), cfg.ContractAddress()).Spares(t.Context(), 2)
		if err != nil || len(spares) != 1 ||
			output.AddressText(spares[0].Adapter) != made["verifier"].(map[string]any)["spare_adapter"] ||
			spares[0].Key[0] != 0xab || cfg.ZKVM.Program[0].Version != 2 {
			t.Errorf("spares %+v, %v; report %v", spares, err, made)
		}
	})
}
