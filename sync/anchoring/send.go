package anchoring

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
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// sign returns hash and encoding of the signed transaction, without blobs.
func (m *TxManager) sign(ctx context.Context, unsigned *types.Transaction) (hash [32]byte, raw []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.SignTimeout)
	defer cancel()
	account := m.signer.Address()
	signed, err := m.signer.Sign(ctx, unsigned, m.client.ChainID())
	if err != nil {
		return hash, nil, &layer1.SignerError{Account: account, Err: err}
	}
	signer := types.LatestSignerForChainID(m.chainID())
	if signer.Hash(signed) != signer.Hash(unsigned) {
		return hash, nil, &layer1.SignerError{Account: account, Err: errors.New("the signer changed the transaction")}
	}
	from, err := types.Sender(signer, signed)
	if err != nil || from != common.Address(account) {
		return hash, nil, &layer1.SignerError{Account: account, Err: errors.New("signed by another account")}
	}
	if raw, err = signed.WithoutBlobTxSidecar().MarshalBinary(); err != nil {
		return hash, nil, fmt.Errorf("encode transaction: %w", err)
	}
	return signed.Hash(), raw, nil
}

// probeSigner asks the signer for a signature that nobody can use.
func (m *TxManager) probeSigner(ctx context.Context) error {
	c := layer1.Content{To: m.signer.Address()}
	_, _, err := m.sign(ctx, c.Transaction(m.chainID(), layer1.Unsendable, layer1.Bid{Tip: new(big.Int), Fee: new(big.Int)}))
	return err
}

// send fences and sends an attempt. A refusal or an unknown outcome is no error:
// the chain shows whether the transaction landed, and Maintain repeats the send until
// then. blobs are those of a blob transaction; if they are nil, they are built again.
func (m *TxManager) send(ctx context.Context, a cursor.Anchor, attempt cursor.Attempt, blobs []da.Blob) error {
	raw := attempt.RawTx
	tx, err := layer1.DecodeAttempt(attempt)
	if err != nil {
		return err
	}
	if layer1.ContentOf(tx).HasBlobs() { // before the fence, because the proofs take time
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
	var answer *layer1.AnswerError
	switch {
	case err == nil:
		m.accepted[a.Nonce] = attempt.TxHash
		m.log.Debug("L1 anchor sent", "kind", m.cfg.Kind.String(), "nonce", a.Nonce)
	case errors.As(err, &answer) && layer1.KnownOrNonceUsed(answer.Message):
		if layer1.AlreadyKnown(answer.Message) {
			m.accepted[a.Nonce] = attempt.TxHash
		}
		m.log.Debug("L1 anchor is known to the node", "nonce", a.Nonce, "answer", answer.Message)
	case errors.As(err, &answer):
		if layer1.ReplacementUnderpriced(answer.Message) {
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
