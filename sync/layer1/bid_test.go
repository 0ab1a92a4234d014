package layer1

import (
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/params"
)

// However the market moves below the caps, the newest bid pays its base fees, and none exceeds a cap.
func TestNoBidIsStuckBelowTheCaps(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	gwei := func(n int64) *big.Int { return big.NewInt(n * params.GWei) }
	below := func(n int64) *big.Int { return big.NewInt(1 + r.Int64N(n*params.GWei-1)>>r.IntN(8)) }
	for range 500 {
		a := Auction{Call: Content{Gas: 300_000, Hashes: make([]common.Hash, r.IntN(3))}}
		a.Caps = Bid{Tip: gwei(10), Fee: gwei(200), Blob: gwei(100)}
		for range 10 {
			a.Market = Bid{Tip: below(20), Fee: below(200), Blob: below(100)}
			if f, err := a.bid(); err == nil {
				if highest, needed := a.atCaps(f); needed {
					f = highest
				}
				a.Earlier = append(a.Earlier, a.Call.Transaction(big.NewInt(1), 0, f))
			}
			tx := a.Earlier[len(a.Earlier)-1]
			if BelowMarket(tx, a.Market.Fee, a.Market.Blob) || tx.GasTipCapIntCmp(a.Caps.Tip) > 0 ||
				tx.GasFeeCapIntCmp(a.Caps.Fee) > 0 || a.Call.HasBlobs() && tx.BlobGasFeeCapIntCmp(a.Caps.Blob) > 0 {
				t.Fatalf("base fees %s and %s; attempt %d bids %s, %s and a tip of %s",
					a.Market.Fee, a.Market.Blob, len(a.Earlier), tx.GasFeeCap(), tx.BlobGasFeeCap(), tx.GasTipCap())
			}
		}
	}
}
