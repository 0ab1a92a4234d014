package layer1

// Operators, depositors and claimants send single transactions, without an intent and without a manager.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
)

const (
	receiptPoll = 100 * time.Millisecond // between two requests for a receipt
	resendAfter = 2 * time.Second        // between two sends of a transaction that no endpoint has accepted
)

// Transact sends one transaction of the signer's account, waits until it is mined, and returns its receipt. to is nil for the
// creation of a contract, and a nil value is zero. The transaction has no intent. After a crash, or a [SentError], it may still
// take effect, so look for it before you send another one. Any other error means that it has no effect.
func Transact(ctx context.Context, client *Client, signer Signer, to *[20]byte, value *big.Int, data []byte) (Receipt, error) {
	from := signer.Address()
	nonce, err := client.Nonce(ctx, from, "pending")
	if err != nil {
		return Receipt{}, err
	}
	gas, err := client.estimateGas(ctx, from, (*common.Address)(to), value, data)
	if err != nil {
		return Receipt{}, err
	}
	sent, err := sendCall(ctx, client, signer, &types.DynamicFeeTx{
		Nonce: nonce, Gas: gas + gas/5, To: (*common.Address)(to), Value: value, Data: data,
	})
	if err != nil {
		return Receipt{}, err
	}
	return sent.await(ctx, client)
}

// transactAll sends calls with consecutive nonces without waiting between them, and then waits until all have
// succeeded.
func transactAll(ctx context.Context, client *Client, signer Signer, calls []*types.DynamicFeeTx) (err error) {
	sent := make([]sentCall, len(calls))
	for i := range calls {
		if sent[i], err = sendCall(ctx, client, signer, calls[i]); err != nil {
			return err
		}
	}
	for i := range sent {
		if _, err = sent[i].await(ctx, client); err != nil {
			return err
		}
	}
	return nil
}

// sentCall is a transaction that no endpoint has definitely refused.
type sentCall struct {
	tx    *types.Transaction
	raw   []byte
	taken bool // an endpoint has accepted it
}

// sendCall gives a call its chain id and the market's fees, signs it and sends it.
func sendCall(ctx context.Context, client *Client, signer Signer, call *types.DynamicFeeTx) (sentCall, error) {
	baseFee, tip, _, err := client.market(ctx)
	if err != nil {
		return sentCall{}, err
	}
	call.ChainID = new(big.Int).SetUint64(client.ChainID())
	call.GasTipCap, call.GasFeeCap = tip, minBig(feeCap(baseFee, tip), nodeFeeLimit(call.Gas, nil))
	tx, err := signer.Sign(ctx, types.NewTx(call), client.ChainID())
	if err != nil {
		return sentCall{}, err
	}
	return sendSigned(ctx, client, tx)
}

func sendSigned(ctx context.Context, client *Client, tx *types.Transaction) (sentCall, error) {
	raw, err := tx.MarshalBinary()
	if err != nil {
		return sentCall{}, fmt.Errorf("encode transaction: %w", err)
	}
	if err = client.SendRaw(ctx, raw); definitelyRefused(err) {
		return sentCall{}, err
	}
	return sentCall{tx: tx, raw: raw, taken: err == nil}, nil
}

// await waits until the transaction is mined.
func (s sentCall) await(ctx context.Context, client *Client) (Receipt, error) {
	var receipt Receipt
	var last error
	tx, tried, taken := s.tx, time.Now(), s.taken
	err := poll(ctx, func() bool {
		if !taken && time.Since(tried) > resendAfter { // the same transaction again: it can be mined only once
			taken, tried = client.SendRaw(ctx, s.raw) == nil, time.Now()
		}
		// Whatever the error, the transaction may still be mined: a node that has
		// just started answers that it is indexing.
		receipt, last = client.Receipt(ctx, tx.Hash())
		var head Block
		if last == nil {
			// A node may show a receipt a moment before its block is the head. The
			// caller's next read must see that block.
			head, last = client.Block(ctx, Latest)
		}
		return last == nil && head.Number >= receipt.Block
	})
	if err != nil {
		return Receipt{}, &SentError{TxHash: tx.Hash(), Err: fmt.Errorf("%w: %w", err, last)}
	}
	if !receipt.Success {
		return Receipt{}, &StatusError{TxHash: tx.Hash(), Block: receipt.Block}
	}
	return receipt, nil
}

// definitelyRefused says whether no node has the transaction. After any other error it may still be mined, so a new transaction
// in its place could make the sender pay twice.
func definitelyRefused(err error) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	return ok && answer.rejects() && !answer.Unsure
}

// poll calls done until it is true, or the context ends.
func poll(ctx context.Context, done func() bool) error {
	ticker := time.NewTicker(receiptPoll)
	defer ticker.Stop()
	for !done() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
	return nil
}
