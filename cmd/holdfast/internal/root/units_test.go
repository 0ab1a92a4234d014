package root

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// realToken has a token's decimals and its rough supply and price, with the units that it must get.
type realToken struct {
	symbol, price, supply string
	decimals              uint8
	asset                 string
	assetDecimals         float64
	address               [20]byte
}

func (r *realToken) units(tokens string) *big.Int {
	n, _ := new(big.Int).SetString(tokens+strings.Repeat("0", int(r.decimals)), 10)
	return n
}

// The trader deposits each token's whole supply, trades a cheap one, withdraws a little, and forces the rest out.
func TestRealTokensFromDepositToExit(t *testing.T) {
	t.Parallel()
	tokens := []*realToken{
		{"ETH", "3000", "5", 18, "ETH", 9, [20]byte{}}, // the chain's accounts have too little ether for its supply
		{"WBTC", "60000", "130000", 8, "WBTC", 8, [20]byte{}},
		{"USDC", "1", "60000000000", 6, "USDC", 6, [20]byte{}},
		{"DAI", "$0.9998", "5000000000", 18, "DAI", 6, [20]byte{}},
		{"SHIB", "0.000009", "999000000000000", 18, "1000000SHIB", 7, [20]byte{}},
		{"PEPE", "0.00001234", "420690000000000", 18, "1000PEPE", 4, [20]byte{}},
	}
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x, l1 := initReplica(t, chain, "--owner", devAddress(ownerKey)), dialChain(t, chain)
	startNode(t, x.config)
	at := func(args ...string) []string { return append(args, "--endpoints", x.endpoint, "--timeout=1m") }
	by := func(key int, args ...string) []string {
		return append(at(args...), "--config", x.config, "--key-file", writeKey(t, embedded.DevKey(key)))
	}
	mustRefuse(t, exitcode.Failed, "more than 9 tokens; choose at most 10 decimals",
		at("market", "asset", "register", "--asset", "1", "--token", "eth", "--decimals", "18")...)
	for i, r := range tokens {
		if r.symbol != "ETH" {
			code := slices.Concat(common.FromHex(contract.DevelopmentTokenMetaData.Bin),
				contract.NewDevelopmentToken().PackConstructor(r.decimals, r.units(r.supply), common.Address{}))
			receipt, err := layer1.Transact(t.Context(), l1, signerOf(t, traderKey), nil, nil, code)
			if err != nil {
				t.Fatal(err)
			}
			r.address = receipt.Contract
		}
		token := output.TokenText(r.address)
		got := mustRun(t, at("market", "asset", "register", "--asset", fmt.Sprint(i+1), "--token", token,
			"--symbol", r.symbol, "--price", r.price)...)
		if got["symbol"] != r.asset || got["decimals"] != r.assetDecimals {
			t.Fatalf("%s is registered as %v", r.symbol, got)
		}
		list := by(ownerKey, "contract", "list-token", "--asset", r.asset, "--token", token)
		if r.symbol == "PEPE" {
			mustRefuse(t, exitcode.Failed, "for which the scale is 17",
				slices.Concat(list, []string{"--scale", "14"})...)
		}
		mustRun(t, list...)
		whole := r.supply[:len(r.supply)-strings.Count(r.asset, "0")]
		mustRun(t, by(traderKey, "deposit", whole+" "+r.asset, "--wait-account", "3m")...)
	}
	const account = "4294967296"
	mustRefuse(t, exitcode.Usage, "traded in thousands",
		at("market", "create", "1", "--base", "1000PEPE", "--quote", "USDC", "--tick", "0.00000001USDC")...)
	mustRun(t, at("market", "create", "1", "--base", "1000PEPE", "--quote", "USDC", "--tick", "0.000001USDC",
		"--lot", "1 1000PEPE")...)
	eventuallyHolds(t, "the last deposit is credited", func() bool {
		_, code, _ := runJSON(t, at("order", "place", "sell", "5 1000PEPE", "--market", "1", "--account", account,
			"--price", "0.01234USDC")...)
		return code == 0
	})
	for _, r := range tokens {
		mustRun(t, at("withdraw", "1 "+r.asset, "--account", account, "--to", devAddress(traderKey))...)
		mustRun(t, by(traderKey, "exit", "request", "--account", account, "--asset", r.asset)...)
	}
	eventuallyHolds(t, "the contract has paid everything", func() bool {
		runJSON(t, by(traderKey, "claim", "all")...)
		return !slices.ContainsFunc(tokens, func(r *realToken) bool {
			held, err := l1.TokenBalance(t.Context(), r.address, common.HexToAddress(x.contract), layer1.Latest)
			return err != nil || held.Sign() != 0
		})
	})
	for _, r := range tokens[1:] {
		held, err := l1.TokenBalance(t.Context(), r.address, embedded.DevAddress(traderKey), layer1.Latest)
		if err != nil || held.Cmp(r.units(r.supply)) != 0 {
			t.Errorf("the trader has %s of %s: %v", held, r.symbol, err)
		}
	}
	eventuallyHolds(t, "no units mismatch", func() bool {
		_, code, _ := runJSON(t, at("verify", "consistency")...)
		return code == 0
	})
}
