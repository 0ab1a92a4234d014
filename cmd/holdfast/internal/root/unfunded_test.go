package root

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

func TestImportedAssetTakesDepositsOnceItIsFunded(t *testing.T) {
	t.Parallel()
	x := newBridgeFixture(t)
	mustRun(t, "market", "asset", "register", "--asset", "1", "--token", "eth", "--decimals", "9",
		"--endpoints", x.endpoint)
	s := openSession(t, x.endpoint)
	for _, imported := range []command.Transition{
		{Kind: command.ImportAccount, Account: 5, Address: command.Address{19: 0xaf}},
		{Kind: command.ImportBalance, Account: 5, Asset: 1, Amount: 700},
	} {
		if r, err := s.Submit(t.Context(), imported); err != nil || !client.Accepted(r) {
			t.Fatal(r, err)
		}
	}
	byOwner := func(line string) []string { return x.on(x.owner, strings.Fields(line)...) }
	open := func() any {
		doc := mustRun(t, "contract", "inspect", "--config", x.config)
		return doc["assets"].([]any)[0].(map[string]any)["open"]
	}
	dry := mustRun(t, byOwner("contract list-token --asset 1 --token eth --dry-run")...)
	if calls, _ := dry["calls"].([]any); len(calls) != 2 {
		t.Errorf("the dry run does not close the deposits: %v", dry)
	}
	mustRun(t, byOwner("contract list-token --asset 1 --token eth")...)
	if open() != false {
		t.Error("deposits are open, and would pay the imported balance")
	}
	mustRun(t, "batch", "synchronize", "--until", "sealed", "--endpoints", x.endpoint)
	runJSON(t, "verify", "layers", "--endpoints", x.endpoint) // the replica counts the import; its verdict is a shortfall
	mustRun(t, byOwner("contract fund --asset 1")...)
	if open() != true {
		t.Error("deposits are closed although the owner has funded the asset")
	}
}
