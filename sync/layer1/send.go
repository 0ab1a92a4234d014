package layer1

// Sign, record, fence, send, in this order. The manager refuses a signed transaction
// that differs from the one it asked for. The outcome of a send is unknown until the
// chain shows it.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// SignerError is a signer that does not sign: it is down, refuses, or signs another
// transaction than the requested one.
type SignerError struct {
	Account [20]byte
	Err     error
}

func (e *SignerError) Error() string {
	return fmt.Sprintf("L1 signer of account %x: %v", e.Account, e.Err)
}

func (e *SignerError) Unwrap() error { return e.Err }

// sign returns hash and encoding of the signed transaction, without blobs.
func (m *TxManager) sign(ctx context.Context, unsigned *types.Transaction) (hash [32]byte, raw []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.SignTimeout)
	defer cancel()
	account := m.signer.Address()
	signed, err := m.signer.Sign(ctx, unsigned, m.client.ChainID())
	if err != nil {
		return hash, nil, &SignerError{Account: account, Err: err}
	}
	signer := types.LatestSignerForChainID(m.chainID())
	if signer.Hash(signed) != signer.Hash(unsigned) {
		return hash, nil, &SignerError{Account: account, Err: errors.New("the signer changed the transaction")}
	}
	from, err := types.Sender(signer, signed)
	if err != nil || from != common.Address(account) {
		return hash, nil, &SignerError{Account: account, Err: errors.New("signed by another account")}
	}
	if raw, err = signed.WithoutBlobTxSidecar().MarshalBinary(); err != nil {
		return hash, nil, fmt.Errorf("encode transaction: %w", err)
	}
	return signed.Hash(), raw, nil
}

// probeSigner asks the signer for a signature that nobody can use.
func (m *TxManager) probeSigner(ctx context.Context) error {
	c := content{to: m.signer.Address()}
	_, _, err := m.sign(ctx, c.transaction(m.chainID(), unsendable, fees{tip: new(big.Int), fee: new(big.Int)}))
	return err
}

// send fences and sends an attempt. A refusal or an unknown outcome is no error:
// the chain shows whether the transaction landed, and Maintain repeats the send until
// then. blobs are those of a blob transaction; if they are nil, they are built again.
func (m *TxManager) send(ctx context.Context, a cursor.Anchor, attempt cursor.Attempt, blobs []da.Blob) error {
	raw := attempt.RawTx
	tx, err := decodeAttempt(attempt)
	if err != nil {
		return err
	}
	if contentOf(tx).blobs() { // before the fence, because the proofs take time
		whole, serr := m.withSidecar(ctx, a, attempt.Cancel, tx, blobs)
		if errors.Is(serr, da.ErrRebuild) {
			return m.cancelUnsendable(ctx, a, serr)
		}
		if serr != nil {
			m.alarm(fmt.Errorf("nonce %d is not sent: %w", a.Nonce, serr))
			return nil
		}
		if raw, err = whole.MarshalBinary(); err != nil {
			return fmt.Errorf("encode transaction: %w", err)
		}
	}
	if err = m.fence(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrFenced, err)
	}
	if m.rolledBack(attempt) {
		return nil // the next call of Maintain cancels it
	}
	if err = m.cfg.Failpoint.at(StepFenced); err != nil {
		return err
	}
	m.cfg.Counters.Sent.Add(1)
	err = m.client.SendRaw(ctx, raw)
	var answer *AnswerError
	switch {
	case err == nil:
		m.accepted[a.Nonce] = attempt.TxHash
		m.log.Debug("L1 anchor sent", "kind", m.cfg.Kind.String(), "nonce", a.Nonce)
	case errors.As(err, &answer) && knownOrNonceUsed(answer.Message):
		if alreadyKnown(answer.Message) {
			m.accepted[a.Nonce] = attempt.TxHash
		}
		m.log.Debug("L1 anchor is known to the node", "nonce", a.Nonce, "answer", answer.Message)
	case errors.As(err, &answer):
		if replacementUnderpriced(answer.Message) {
			m.underpriced[a.Nonce] = attempt.TxHash
		}
		m.alarm(fmt.Errorf("nonce %d is not taken: %w", a.Nonce, err))
	default:
		m.log.Warn("L1 send has an unknown outcome, will be repeated", "nonce", a.Nonce, "error", err)
	}
	return m.cfg.Failpoint.at(StepSent)
}

// cancelUnsendable cancels an anchor whose blobs are lost for good, so that its batches are committed anew. Without
// its blobs a transaction can be neither sent again nor given higher fees, and it would block all later nonces.
func (m *TxManager) cancelUnsendable(ctx context.Context, a cursor.Anchor, cause error) error {
	m.alarm(fmt.Errorf("nonce %d is not sent: %w", a.Nonce, cause))
	err := m.cancel(ctx, a)
	if cannotReplace(err) {
		m.alarm(fmt.Errorf("nonce %d is not cancelled: %w", a.Nonce, err))
		return nil
	}
	return err
}

// rolledBack says whether a rollback has removed an attempt's content. The caller read the attempt from the cursor
// before it waited for L1 and for the fence, which may have taken seconds.
func (m *TxManager) rolledBack(attempt cursor.Attempt) bool {
	removed := func(now cursor.Attempt) bool { return now.Stale && now.TxHash == attempt.TxHash }
	return slices.ContainsFunc(m.cursors().Anchors(m.cfg.Kind), func(a *cursor.Anchor) bool {
		return slices.ContainsFunc(a.Attempts, removed)
	})
}

// decodeAttempt reads a recorded transaction and compares its hash with the
// recorded one.
func decodeAttempt(a cursor.Attempt) (*types.Transaction, error) {
	var tx types.Transaction
	if err := tx.UnmarshalBinary(a.RawTx); err != nil {
		return nil, fmt.Errorf("recorded transaction %x: %w", a.TxHash, err)
	}
	if tx.Hash() != common.Hash(a.TxHash) {
		return nil, fmt.Errorf("recorded transaction has hash %x, the record says %x", tx.Hash(), a.TxHash)
	}
	return &tx, nil
}
