package counterpart

// Geth's pool sorts transactions in after it has answered, so the driver waits for it.

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// poolTip is geth's least tip in wei, by default and here.
const poolTip = 1_000_000

// settleFor is how long the pool may take to sort in accepted transactions: geth does
// so after it has answered.
const settleFor = 5 * time.Second

// returnFor is how long the driver waits for the pool to take back the transactions of
// an abandoned branch. It is short, because the pool does not take back all of them.
const returnFor = time.Second

type geth struct{ consensus }

func startGeth(ctx context.Context, cfg embedded.Config) (Chain, error) {
	path, err := find(GethEnv, "geth")
	if err != nil {
		return nil, err
	}
	g := &geth{}
	err = g.start(ctx, cfg, Geth, g, func(dir, plain, auth string) (*program, error) {
		store := []string{"--datadir", dir, "--state.scheme", "hash"}
		args := append([]string{"init"}, append(store, filepath.Join(dir, "genesis.json"))...)
		if out, failed := exec.CommandContext(ctx, path, args...).CombinedOutput(); failed != nil {
			return nil, fmt.Errorf("counterpart: geth init: %w: %s", failed, out)
		}
		return launch(dir, path, append(store,
			"--cache", "32", "--networkid", fmt.Sprint(cfg.ChainID), "--syncmode", "full", "--gcmode", "archive", "--engine.maxreorgdepth", "0",
			"--http", "--http.port", plain, "--http.api", "eth,net,web3,txpool,miner,testing",
			"--authrpc.port", auth, "--authrpc.jwtsecret", filepath.Join(dir, "jwt"),
			"--nodiscover", "--maxpeers", "0", "--port", "0", "--ipcdisable", "--nat", "none",
			"--txpool.nolocals", "--txpool.journal", "", "--miner.gasprice", fmt.Sprint(poolTip))...)
	})
	if err != nil {
		return nil, err
	}
	return g, nil
}

// takeBack only waits, because geth returns the transactions to its pool by itself. After returnFor it gives up on the rest,
// which the pool has dropped.
func (g *geth) takeBack(abandoned [][]byte) error {
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()
	for began := time.Now(); len(abandoned) > 0 && time.Since(began) < returnFor; <-ticker.C {
		var tx *struct{ Hash common.Hash }
		if err := g.call(&tx, "eth_getTransactionByHash", crypto.Keccak256Hash(abandoned[0])); err != nil {
			return err
		}
		if tx != nil { // pending, or in the new branch
			abandoned = abandoned[1:]
		}
	}
	return nil
}

// DropPending empties the pool: geth drops transactions below the least tip, and
// DropPending sets that above every tip for a moment.
func (g *geth) DropPending() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, tip := range []*big.Int{new(big.Int).Lsh(big.NewInt(1), 200), big.NewInt(poolTip)} {
		var ok bool
		if err := g.call(&ok, "miner_setGasPrice", (*hexutil.Big)(tip)); err != nil && g.cfg.Logger != nil {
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
