package root

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// Ether has 18 decimals on L1 and 9 in the rollup. A whole unit is the same on both, and a replica that describes the
// asset otherwise than the contract moves no money.
func TestDepositInWholeUnits(t *testing.T) {
	t.Parallel()
	x, other := newBridgeFixture(t), newBridgeFixture(t)
	register := func(at *bridgeFixture, asset, token, decimals, symbol string, more ...string) {
		t.Helper()
		mustRun(t, append([]string{
			"market", "asset", "register", "--asset", asset, "--token", token, "--decimals", decimals,
			"--symbol", symbol, "--endpoints", at.endpoint,
		}, more...)...)
	}
	register(x, "1", "eth", "9", "ETH")
	mustRun(t, x.on(x.owner, "contract", "list-token", "--asset", "ETH", "--token", "eth", "--scale", "9")...)
	mustRun(t, x.on(x.trader, "deposit", "1.5ETH")...)

	register(other, "1", "eth", "12", "ETH", "--force")
	at := func(endpoint string, args ...string) []string {
		return append(args, "--config", x.config, "--endpoints", endpoint, "--key-file", x.trader)
	}
	mustRefuse(t, exitcode.Inconsistent, "12 decimals in the rollup, but 9", at(other.endpoint, "deposit", "1.5ETH")...)
	mustRefuse(t, exitcode.Inconsistent, "12 decimals", at(other.endpoint, "contract", "fund", "--amount", "1ETH")...)
	mustRefuse(t, exitcode.Unreachable, "look up the symbol ETH",
		at(freeAddress(t), "deposit", "1ETH", "--timeout", "100ms")...)
	mustRun(t, at(freeAddress(t), "deposit", "7", "--asset", "1", "--timeout", "100ms")...)

	asset := mustRun(t, "contract", "inspect", "--config", x.config)["assets"].([]any)[0].(map[string]any)
	if asset["held"] != "1500000007" || asset["unit"] != "1000000000" {
		t.Errorf("the contract has %v", asset)
	}
}
