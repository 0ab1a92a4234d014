package layer1_test

import (
	"errors"
	"math/big"
	"regexp"
	"slices"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

func attemptFees(t *testing.T, a cursor.Attempt) (tip, fee *big.Int) {
	t.Helper()
	var tx types.Transaction
	if err := tx.UnmarshalBinary(a.RawTx); err != nil {
		t.Fatal(err)
	}
	return tx.GasTipCap(), tx.GasFeeCap()
}

// The manager does not replace an anchor above the hard fee cap. It keeps the anchor alive and raises an alarm.
func TestFeeCap(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 1)
	r.mustCommit(1, 1)
	_, fee := attemptFees(t, r.anchorAt(0).Attempts[0])
	r.failover(func(c *anchoring.TxConfig) { c.MaxFeePerGas = fee })
	r.maintain()
	r.mineEmpty(3)
	r.maintain()
	if len(r.anchorAt(0).Attempts) != 1 {
		t.Error("replaced above the cap")
	}
	if len(r.alarms) == 0 || !errors.Is(r.alarms[0], layer1.ErrFeeCap) {
		t.Errorf("alarms: %v, want the fee cap", r.alarms)
	}
	if !r.commits.Capped() || r.verifies.Capped() {
		t.Error("only the commit's bid is capped")
	}
	r.chain.DropPending()
	r.maintain()
	r.settle("committed", committed(1))

	r.failover(func(c *anchoring.TxConfig) { c.MaxFeePerGas = big.NewInt(1) })
	r.rep.seal(t, 1)
	if err := r.commit(2, 2); !errors.Is(err, layer1.ErrFeeCap) {
		t.Errorf("commit on a market above the cap: %v", err)
	}
	if r.rep.intents != 1 {
		t.Error("an intent was recorded for what cannot be sent")
	}
	if err := r.rep.record(t.Context(), cursor.Configured{Setting: cursor.SettingMaxFee, Value: 200}); err != nil {
		t.Fatal(err)
	}
	r.mustCommit(2, 2) // an operator's cap overrides the configured one
}

func TestAnOperatorsCapMayHaveAFraction(t *testing.T) {
	c := cursor.New()
	fraction := cursor.Configured{Setting: cursor.SettingMaxTip, Value: 1, Wei: 5}
	err := errors.Join(c.Genesis([16]byte{1}, cursor.Context{}), c.Apply(fraction, cursor.Context{}))
	if got := anchoring.Cap(c, cursor.SettingMaxTip, big.NewInt(7)); err != nil || got.Int64() != 1_000_000_005 {
		t.Errorf("the cap is %v wei, %v", got, err)
	}
}

// spike multiplies the base fees. It leaves the tips, because the client does not believe a suggested tip far above recent
// ones.
func spike(p *quirk.Endpoint, times int64) {
	for method, price := range map[string]string{
		"eth_getBlockByNumber": `"baseFeePerGas":"(0x[0-9a-f]+)"`, "eth_blobBaseFee": `"(0x[0-9a-f]+)"`,
	} {
		expr := regexp.MustCompile(price)
		p.With(quirk.Edited(method, func(_ quirk.Request, result []byte) []byte {
			at := expr.FindSubmatchIndex(result)
			if at == nil {
				return result
			}
			v, err := hexutil.DecodeBig(string(result[at[2]:at[3]]))
			if err != nil {
				return result
			}
			return slices.Concat(result[:at[2]], []byte(hexutil.EncodeBig(v.Mul(v, big.NewInt(times)))), result[at[3]:])
		}))
	}
}

// Fees rise 100 times. Below the hard cap, the manager pays the market's price at once. Above the cap it sends no new anchor
// and keeps those in flight. Anchoring goes on after the spike.
func TestFeeSpike(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 3)
	r.mustCommit(1, 1)
	before, err := r.client.Block(t.Context(), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	r.failover(func(c *anchoring.TxConfig) { c.MaxFeePerGas = new(big.Int).Mul(before.BaseFee, big.NewInt(20)) })
	r.maintain()
	spike(r.proxy, 100)
	r.mineEmpty(3)
	r.maintain()
	if err = r.commit(2, 2); !errors.Is(err, layer1.ErrFeeCap) || r.rep.intents != 1 {
		t.Errorf("commit above the cap: %v, %d intents", err, r.rep.intents)
	}
	if len(r.anchorAt(0).Attempts) != 1 || len(r.alarms) == 0 || !errors.Is(r.alarms[0], layer1.ErrFeeCap) {
		t.Errorf("replaced above the cap: %s, alarms %v", describe(r.rep.cursors()), r.alarms)
	}
	r.failover(nil) // a cap above the spike
	r.maintain()
	r.mineEmpty(3)
	r.maintain()
	a := r.anchorAt(0)
	if len(a.Attempts) != 2 {
		t.Fatalf("not replaced: %s", describe(r.rep.cursors()))
	}
	market, err := r.client.Block(t.Context(), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	if tip, fee := attemptFees(t, a.Attempts[1]); fee.Cmp(market.BaseFee) <= 0 || tip.Cmp(fee) > 0 {
		t.Errorf("bid %s with a tip of %s on a base fee of %s", fee, tip, market.BaseFee)
	}
	r.proxy.Mend()
	r.failover(nil)
	r.finish()
}

// The manager keeps a large transaction's fees within the limit of nodes. Otherwise no pool would accept it, no replacement
// could outbid it, and it would block its nonce for good.
func TestFeesThatNodesLetPay(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.rep.seal(t, 16)
	market, err := r.client.Block(t.Context(), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	spike(r.proxy, 250e9/market.BaseFee.Int64()) // gwei, half of the hard cap
	r.mustCommit(1, 16)
	r.noAlarms()
	r.proxy.Mend()
	r.settle("committed", committed(16))
}
