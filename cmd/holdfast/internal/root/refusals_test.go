package root

// Each test runs a command without an optional flag, in a situation in which it would lose money or mislead.

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// initialize returns the command line of init for a new contract. It names neither replicas nor hosts.
func (c *realChain) initialize(args ...string) []string {
	return slices.Concat([]string{
		"init", "--dir", filepath.Join(c.t.TempDir(), "c"), "--base-port", strconv.Itoa(basePort(c.t)),
	}, realChainFlags(c.t), c.l1, c.proofs, args)
}

// deploy returns the command line that deploys a contract with safe roles. Key 2 is its owner.
func (c *realChain) deploy(adapter any, args ...string) []string {
	return c.contract(append([]string{
		"deploy", "--verifier", adapter.(string), "--off-chain-data",
		"--submitter", devAddress(0), "--prover", devAddress(1), "--guardian", devAddress(3),
	}, args...)...)
}

func TestNoContractDependsOnAnUntestedVerifier(t *testing.T) {
	t.Parallel()
	c := startRealChain(t)
	e := quirk.Before(t, c.URL())
	e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == "eth_call" && strings.Contains(q.Param(0), hex.EncodeToString([]byte("probe"))) {
			return quirk.Error(3, "execution reverted") // without the reason
		}
		return nil
	}))
	c.l1[1] = e.URL
	adapter, spare := c.deployVerifier()["adapter"], c.deployVerifier()["adapter"].(string)
	contract := mustRun(t, c.deploy(adapter, "--force")...)["contract"].(string)
	for _, args := range [][]string{
		c.initialize("--replicas", "1"),
		c.deploy(adapter),
		c.contract("program", "schedule", "--contract", contract, "--version", "2", "--verifier", spare),
	} {
		mustRefuse(t, exitcode.Failed, "the verifier is untested", args...)
		mustRun(t, append(args, "--force")...)
	}
}

func TestARealChainKeepsRolesAndMachinesApart(t *testing.T) {
	t.Parallel()
	c := startRealChain(t)
	mustRefuse(t, exitcode.Usage, "name their machines with --host", c.initialize()...)

	adapter := c.deployVerifier()["adapter"].(string)
	contract := mustRun(t, c.deploy(adapter)...)["contract"].(string)
	on := func(args ...string) []string { return c.contract(append(args, "--contract", contract)...) }
	mustRefuse(t, exitcode.Usage, "that of version 2",
		on("program", "schedule", "--version", "3", "--verifier", adapter)...)
	mustRefuse(t, exitcode.Failed, "one account is owner and guardian", on("roles", "--guardian", devAddress(2))...)
	mustRefuse(t, exitcode.Failed, "the owner is a key", on("roles", "--offer-ownership", devAddress(0))...)
	mustRun(t, on("roles", "--guardian", devAddress(2), "--force")...)
	mustRun(t, on("roles", "--submitter", devAddress(4))...) // the old lack does not delay this
}

// The version decides whether the contract has exits, so it is not guessed. Nor does a development chain get a contract
// that nobody can prove for.
func TestAnUnknownProgramKeyIsRefused(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond})
	c := &realChain{Chain: chain, t: t, l1: []string{"--l1", chain.URL()}}
	c.proofs = []string{"--proofs", "sp1", "--proof-key", sp1KeyFile(t, "v6.1.0")}
	key := "0x00" + strings.Repeat("ab", 31)
	initialize := slices.Concat([]string{
		"init", "--dir", filepath.Join(t.TempDir(), "c"),
		"--submitter-key", writeKey(t, embedded.DevKey(0)), "--prover-key", writeKey(t, embedded.DevKey(1)),
	}, c.l1, c.proofs)
	mustRefuse(t, exitcode.Usage, "name its version", append(initialize, "--program", key, "--custom-prover")...)
	mustRefuse(t, exitcode.Usage, "could never prove", append(initialize, "--program", "2:"+key)...)

	adapter := c.deployVerifier("--program", "2:"+key, "--custom-prover")["adapter"]
	mustRefuse(t, exitcode.Usage, "name its version", c.deploy(adapter)...)
	contract := mustRun(t, c.deploy(adapter, "--program", "2")...)["contract"].(string)
	joined := mustRun(t, append(initialize, "--program", key, "--custom-prover", "--contract", contract)...)
	cfg, err := config.Load(config.Sources{File: joined["configs"].([]any)[0].(string)})
	if err != nil {
		t.Fatal(err)
	}
	if cfg.ZKVM.GenesisVersion != 2 {
		t.Errorf("a cluster that joins the contract begins with program %d", cfg.ZKVM.GenesisVersion)
	}
}

func TestMoneyMovesOnlyWithTheRightAccounts(t *testing.T) {
	t.Parallel()
	x := newFundFixture(t)
	for role, key := range map[string]int{"submitter": 0, "prover": 1} {
		signer := writeKey(t, embedded.DevKey(key))
		mustRefuse(t, exitcode.Usage, role+"'s key", x.command("fund", "--book", x.book, "--key-file", signer)...)
		mustRefuse(t, exitcode.Usage, role+"'s key",
			x.command("sweep", "--book", x.book, "--key-file", signer, "--endpoints", freeAddress(t))...)
	}
	mistyped := "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAee" // the checksum is that of another last digit
	mustRefuse(t, exitcode.Usage, "EIP-55", "contract", "inspect", "--l1", x.chain.URL(), "--contract", mistyped)
}

// A run that was interrupted between the payment and the opening leaves a funded asset closed.
func TestASecondFundingNamesClosedDeposits(t *testing.T) {
	t.Parallel()
	x := newFundFixture(t)
	address, _ := config.ParseAddress(x.contract)
	c := layer1.NewContract(x.client, address)
	for _, o := range []layer1.Order{
		c.ListTokenOrder(1, [20]byte{}, 9), c.OpenDepositsOrder(1, false),
		c.ListTokenOrder(2, x.token, 0),
	} {
		if _, err := c.Send(t.Context(), x.owner, o); err != nil {
			t.Fatal(err)
		}
	}
	mustRun(t, x.fund("--book", x.book, "--asset", "1")...)
	again := x.command("fund", "--book", x.book, "--asset", "1", "--key-file", writeKey(t, embedded.DevKey(ownerKey)))
	_, code, said := runJSON(t, again...)
	if code != exitcode.OK || !strings.Contains(said, "deposits open --asset 1") {
		t.Errorf("status %d: %s", code, said)
	}
	if token, err := c.Token(t.Context(), 1, layer1.Latest); err != nil || token.Open {
		t.Errorf("a run that paid nothing opened deposits that the owner may have closed on purpose: %v", err)
	}
}

// A contract that is in use keeps its program, takes no excess, and does not share its book with another.
func TestAContractInUseIsNotEndedByMistake(t *testing.T) {
	t.Parallel()
	x := &bridgeFixture{
		anchoredReplica: initReplica(t, startChain(t, embedded.Config{Interval: 100 * time.Millisecond})),
		trader:          writeKey(t, embedded.DevKey(traderKey)),
	}
	x.owner = x.keys[0]
	startNode(t, x.config)
	at := func(line string) []string { return append(strings.Fields(line), "--endpoints", x.endpoint) }
	by := func(key, line string) []string { return x.on(key, strings.Fields(line)...) }
	mustRun(t, at("market asset register --asset 1 --token eth --decimals 9")...)
	mustRun(t, at("batch synchronize --until proven")...)
	name := mustRun(t, at("backup checkpoint create")...)["checkpoint"].(map[string]any)["name"].(string)
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	mustRun(t, "backup", "checkpoint", "export", name, "--config", x.config, "--out", snapshot)
	export := func(out string, args ...string) []string {
		return append([]string{"market", "book", "export", "--file", snapshot, "--out", snapshot + out}, args...)
	}
	mustRefuse(t, exitcode.Failed, "the contract may be frozen", export(".1")...)
	mustRun(t, export(".1", "--config", x.config)...) // the contract holds nothing yet

	mustRun(t, by(x.owner, "contract list-token --asset 1 --token eth")...)
	mustRun(t, by(x.trader, "deposit 5 --asset 1")...)
	mustRefuse(t, exitcode.Failed, "contract sweep --out", export(".2", "--config", x.config)...)
	if _, err := os.Stat(snapshot + ".2"); err == nil {
		t.Error("a refused export has left a book")
	}
	mustRun(t, export(".3", "--config", x.config, "--force")...)

	mustRun(t, at("verify layers")...) // the replica then has a count of the imports
	mustRefuse(t, exitcode.Failed, "only 0 units are missing", by(x.trader, "contract fund --asset 1 --amount 5")...)

	retire := "contract program retire --version 2 --accept-freeze --dry-run"
	mustRefuse(t, exitcode.Failed, "version 2 is still in use", by(x.owner, retire)...)
	mustRun(t, by(x.owner, retire+" --force")...)
	adapter := mustRun(t, "contract", "program", "show", "--config", x.config)["programs"].([]any)[1]
	verifier := adapter.(map[string]any)["adapter"].(string)
	mustRun(t, by(x.owner, "contract program schedule --version 3 --verifier "+verifier)...)
	mustRun(t, by(x.owner, "contract program retire --version 3")...) // no batch has it
}
