package counterpart

// Geth's pool sorts transactions in, and follows the head, after geth has answered. So the driver waits for it.

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// poolTip is geth's least tip in wei, by default and here.
const poolTip = 1_000_000

// settleFor is how long the pool may take to sort in accepted transactions: geth does
// so after it has answered.
const settleFor = 5 * time.Second

// stampKey is the key of an account that only stamp pays, and that never spends.
var stampKey = crypto.ToECDSAUnsafe(crypto.Keccak256([]byte("holdfast stamp")))

// stamp returns the withdrawals of a new block: a random amount for the account of stampKey. So the balance of that account tells
// the state after this block from every other.
func stamp() types.Withdrawals {
	return types.Withdrawals{{Address: crypto.PubkeyToAddress(stampKey.PublicKey), Amount: 1 + rand.Uint64N(1<<32)}}
}

type geth struct{ consensus }

func startGeth(ctx context.Context, cfg embedded.Config) (Chain, error) {
	path, err := find(GethEnv, "geth")
	if err != nil {
		return nil, err
	}
	g := &geth{}
	err = g.start(ctx, cfg, Geth, g, func() error {
		store := []string{"--datadir", g.dir, "--state.scheme", "hash"}
		args := append([]string{"init"}, append(store, filepath.Join(g.dir, "genesis.json"))...)
		if out, failed := exec.CommandContext(ctx, path, args...).CombinedOutput(); failed != nil {
			return fmt.Errorf("counterpart: geth init: %w: %s", failed, out)
		}
		return g.launch(path, append(store,
			"--cache", "32", "--networkid", fmt.Sprint(cfg.ChainID), "--syncmode", "full", "--gcmode", "archive", "--engine.maxreorgdepth", "0",
			"--http", "--http.port", g.plain, "--http.api", "eth,net,web3,txpool,miner,testing",
			"--authrpc.port", g.auth, "--authrpc.jwtsecret", filepath.Join(g.dir, "jwt"),
			"--nodiscover", "--maxpeers", "0", "--port", "0", "--ipcdisable", "--nat", "none",
			"--txpool.nolocals", "--txpool.journal", "", "--miner.gasprice", fmt.Sprint(poolTip))...)
	})
	if err != nil {
		return nil, err
	}
	return g, nil
}

// follow only waits, because geth returns the transactions to its pool by itself. No method states the pool's head. But the pool
// refuses a payment that is too large with the sender's balance in the state that it has reached, and stamp makes that unique.
func (g *geth) follow([][]byte) error {
	var balance hexutil.Big
	if err := g.call(&balance, "eth_getBalance", crypto.PubkeyToAddress(stampKey.PublicKey), "latest"); err != nil {
		return err
	}
	payment := types.MustSignNewTx(stampKey, types.LatestSignerForChainID(new(big.Int).SetUint64(g.cfg.ChainID)), &types.LegacyTx{
		To: new(common.Address), Gas: params.TxGas, GasPrice: big.NewInt(params.GWei), Value: new(big.Int).Lsh(big.NewInt(1), 200),
	})
	raw, err := payment.MarshalBinary()
	if err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < callTimeout; time.Sleep(2 * time.Millisecond) {
		err = g.call(nil, "eth_sendRawTransaction", hexutil.Bytes(raw))
		if err != nil && strings.Contains(err.Error(), fmt.Sprintf("balance %s,", balance.ToInt())) {
			return nil
		}
	}
	return fmt.Errorf("counterpart: geth's pool does not reach block %d: %w", g.head.Number, err)
}

// DropPending empties the pool: geth drops transactions below the least tip, and
// DropPending sets that above every tip for a moment.
func (g *geth) DropPending() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, tip := range []*big.Int{new(big.Int).Lsh(big.NewInt(1), 200), big.NewInt(poolTip)} {
		var ok bool
		if err := g.call(&ok, "miner_setGasPrice", (*hexutil.Big)(tip)); err != nil {
			g.cfg.Logger.Error("counterpart cannot clear geth's pool", "error", err)
		}
	}
}

// settle waits until the pool has made every transaction pending that can be mined.
func (g *geth) settle() error {
	type sender map[common.Address]map[string]json.RawMessage
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()
	for began := time.Now(); ; <-ticker.C {
		var pool struct{ Pending, Queued sender }
		if err := g.call(&pool, "txpool_content"); err != nil {
			return err
		}
		waits := false
		for account := range pool.Queued {
			var next hexutil.Uint64
			if err := g.call(&next, "eth_getTransactionCount", account, "pending"); err != nil {
				return err
			}
			_, promotable := pool.Queued[account][fmt.Sprint(uint64(next))]
			waits = waits || promotable
		}
		if !waits || time.Since(began) > settleFor {
			return nil
		}
	}
}
