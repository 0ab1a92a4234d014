package layer1_test

import (
	"context"
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// sendPending gives the pool a transaction of the owner at nonce 0, with a tip and a fee cap of wei.
func sendPending(t *testing.T, client *layer1.Client, wei uint64, blob bool) {
	t.Helper()
	chain, fee := new(big.Int).SetUint64(client.ChainID()), uint256.NewInt(wei)
	tx := types.NewTx(&types.DynamicFeeTx{
		ChainID: chain, GasTipCap: fee.ToBig(), GasFeeCap: fee.ToBig(), Gas: params.TxGas, To: &common.Address{7, 7},
	})
	if blob {
		version, err := client.SidecarVersion(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		sidecar, err := kzg.NewProver().Sidecar(t.Context(), version, make([]da.Blob, 1))
		if err != nil {
			t.Fatal(err)
		}
		tx = types.NewTx(&types.BlobTx{
			ChainID: uint256.MustFromBig(chain), GasTipCap: fee, GasFeeCap: fee, Gas: params.TxGas,
			To: common.Address{7, 7}, BlobFeeCap: uint256.NewInt(10), BlobHashes: sidecar.BlobHashes(), Sidecar: sidecar,
		})
	}
	signed, err := devSigner(t, ownerKey).Sign(t.Context(), tx, client.ChainID())
	if err != nil {
		t.Fatal(err)
	}
	raw, err := signed.MarshalBinary()
	if err == nil {
		err = client.SendRaw(t.Context(), raw)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnEmergencyReplacesAStuckTransaction(t *testing.T) {
	t.Parallel()
	orders := layer1.NewContract(nil, [20]byte{})
	for name, c := range map[string]struct {
		order        layer1.Order
		wei          uint64
		blob, hidden bool
	}{
		"pause":                   {order: orders.PauseOrder(), wei: 1},
		"revert":                  {order: orders.RevertOrder(1, nil), wei: 1},
		"pause, high fees":        {order: orders.PauseOrder(), wei: 90 * params.GWei},
		"pause, a hidden pool":    {order: orders.PauseOrder(), wei: 90 * params.GWei, hidden: true},
		"pause, behind some blob": {order: orders.PauseOrder(), wei: 20 * params.GWei, blob: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			chain, e, client := miningChain(t)
			chain.Stall(c.wei > 1) // otherwise the base fee keeps the transaction out
			sendPending(t, client, c.wei, c.blob)
			e.With(quirk.Edited(sendRaw, func(_ quirk.Request, accepted []byte) []byte {
				chain.Stall(false)
				return accepted
			}))
			e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
				if c.hidden && q.Method == "eth_getTransactionCount" && q.Param(1) == "pending" {
					return quirk.Result(`"0x0"`)
				}
				return nil
			}))
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			owner := devSigner(t, ownerKey)
			if _, err := layer1.NewContract(client, [20]byte{9, 9}).Send(ctx, owner, c.order); err != nil {
				t.Fatal(err)
			}
			if mined, err := client.Nonce(ctx, owner.Address(), layer1.Latest); err != nil || mined != 1 {
				t.Errorf("%d transactions are mined, want only the emergency: %v", mined, err)
			}
		})
	}
}

// The transaction that a pause was to replace is mined first.
func TestAnOvertakenPauseIsSentAgain(t *testing.T) {
	t.Parallel()
	chain, e, client := miningChain(t)
	chain.Stall(true)
	sendPending(t, client, 2*params.GWei, false)
	e.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method == sendRaw {
			if _, err := chain.Mine(1); err != nil {
				t.Error(err)
			}
			chain.Stall(false)
		}
		return nil
	}))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	to := layer1.NewContract(client, [20]byte{9, 9})
	if _, err := to.Send(ctx, devSigner(t, ownerKey), to.PauseOrder()); err != nil {
		t.Fatal(err)
	}
}

// An old unpause must not pass for a new one, and a repeated command must not silently end a newer pause.
func TestALateSecondRunOfAnOrderFailsOnce(t *testing.T) {
	t.Parallel()
	chain, e, client := miningChain(t)
	to, owner := layer1.NewContract(client, [20]byte{9, 9}), devSigner(t, ownerKey)
	send := func(ctx context.Context) error {
		_, err := to.Send(ctx, owner, to.UnpauseOrder())
		return err
	}
	chain.Stall(true)
	ctx := interrupt(t, e, send)
	if _, err := chain.Mine(30); err != nil {
		t.Fatal(err)
	}
	chain.Stall(false)
	for run, want := range []uint64{1, 2} {
		failed := send(ctx)
		mined, err := client.Nonce(ctx, owner.Address(), layer1.Latest)
		if err != nil || mined != want || (failed != nil) != (run == 0) {
			t.Errorf("run %d: %v; %d transactions, want %d: %v", run+2, failed, mined, want, err)
		}
	}
}
