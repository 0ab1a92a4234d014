package root

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// awaitText runs a command until the presence of a text in all that it prints is as wanted.
func awaitText(t *testing.T, text string, present bool, args ...string) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		doc, _, said := runJSON(t, args...)
		if said += fmt.Sprint(doc); strings.Contains(said, text) == present {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%v: has %q: %t, in %s", args, text, !present, said)
		}
	}
}

// An import that nobody funded shows in every command, halts nothing, and ends with `contract fund`.
func TestShortfallShowsEverywhere(t *testing.T) {
	t.Parallel()
	x := newBridgeFixture(t)
	at := func(args ...string) []string { return append(args, "--endpoints", x.endpoint) }
	register := func(id, token, decimals string) []string {
		return at("market", "asset", "register", "--asset", id, "--token", token, "--decimals", decimals)
	}
	mustRun(t, register("1", "eth", "9")...)
	mustRefuse(t, exitcode.Failed, "asset 1 has the same token", register("2", "eth", "9")...)
	mustRefuse(t, exitcode.Failed, "there is no code", register("2", output.AddressText([20]byte{9}), "6")...)
	mustRun(t, x.on(x.owner, "contract", "list-token", "--asset", "1", "--token", "eth", "--scale", "9")...)
	s, importer := openSession(t, x.endpoint), command.Address{19: 0xaf}
	for _, forged := range []command.Transition{
		{Kind: command.ImportAccount, Account: 5, Address: importer},
		{Kind: command.ImportBalance, Account: 5, Asset: 1, Amount: 700},
		{Kind: command.Withdraw, Account: 5, Asset: 1, Amount: 700, Address: importer},
	} {
		if r, err := s.Submit(t.Context(), forged); err != nil || !client.Accepted(r) {
			t.Fatalf("%v: %v, %v", forged.Kind, r, err)
		}
	}
	mustRun(t, at("backup", "checkpoint", "create")...)
	mustRun(t, x.on(x.trader, "deposit", "1000", "--asset", "1")...)
	x.awaitWithdrawal(t, "proven", "finalized")
	awaitText(t, "paid:false", true, at("claim", "list")...)
	mustRun(t, x.on(x.trader, "claim", "0")...)
	awaitText(t, "paid:true", true, at("claim", "list")...)
	awaitText(t, "on_l1:no", false, "backup", "checkpoint", "list", "--config", x.config)
	awaitText(t, "on_l1:yes", true, "backup", "checkpoint", "list", "--config", x.config)

	const missing = "700 of 1000 owed units are missing"
	mustRefuse(t, exitcode.Inconsistent, missing, at("verify", "layers")...)
	mustRefuse(t, exitcode.Inconsistent, missing, at("verify", "consistency")...)
	awaitText(t, "HoldfastShortfall", true, at("cluster", "top", "--count", "1")...)
	awaitText(t, "runbooks/HoldfastShortfall", true, "doctor", "--config", x.config)
	inspect := func(args ...string) string {
		doc := mustRun(t, append([]string{"contract", "inspect"}, args...)...)
		a := doc["assets"].([]any)[0].(map[string]any)
		return fmt.Sprintln(doc["solvency"], doc["owed_from"], a["owed"], a["missing"])
	}
	if got := inspect("--config", x.config); got != "shortfall replica 1000 700\n" {
		t.Errorf("with the configuration's replica: %s", got)
	}
	if got := inspect("--l1", x.chain.URL(), "--contract", x.contract); got != "unknown deposits 300 0\n" {
		t.Errorf("without a replica: %s", got)
	}

	for _, want := range []int{1, 0} {
		paid := mustRun(t, x.on(x.trader, "contract", "fund", "--asset", "1")...)["funded"].([]any)
		if len(paid) != want {
			t.Errorf("paid %v, want %d payments", paid, want)
		}
	}
	mustRun(t, at("verify", "layers")...)
	if got := inspect("--config", x.config); got != "solvent replica 1000 0\n" {
		t.Errorf("after the funds: %s", got)
	}

	mustRun(t, x.on(x.owner, "contract", "roles", "--guardian", output.AddressText(embedded.DevAddress(traderKey)))...)
	changed := fmt.Sprint(x.chain.Head().Number)
	awaitText(t, "HoldfastContractChanged", true, at("cluster", "top", "--count", "1")...)
	mustRefuse(t, exitcode.Usage, "L1 is at block", at("config", "set", "l1.reviewed_block", "99999999")...)
	awaitText(t, "source:operator", true, at("config", "set", "l1.reviewed_block", changed)...)
	awaitText(t, "HoldfastContractChanged", false, at("cluster", "top", "--count", "1")...)
}
