package anchoring

// The manager finds the anchors in flight in the cursor alone. It never sends
// rolled-back content again: new content takes the nonce, or a cancellation does.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Maintain goes through all anchors in flight once. It sends again the transactions
// that the node does not have, also those that an earlier leader recorded and never
// sent. It replaces transactions that wait for too long, cancels those whose content a
// rollback removed, and closes gaps in the nonces. Call it at every poll interval, and
// first of all after a failover.
func (m *TxManager) Maintain(ctx context.Context) error {
	if len(m.sendable(m.cursors())) == 0 {
		m.maintained = m.client.LastHead().Hash
		return nil
	}
	head, err := m.client.LatestBlock(ctx)
	if err != nil || m.mayRest(head) {
		return err
	}
	if err = m.maintain(ctx, head); err == nil {
		m.maintained = head.Hash
	}
	return err
}

// mayRest reports whether only the next block can change anything, because endpoints have accepted every anchor.
func (m *TxManager) mayRest(head layer1.Block) bool {
	unsent := func(a cursor.Anchor) bool { return stale(a) || m.accepted[a.Nonce] != newest(a).TxHash }
	return m.maintained == head.Hash && m.client.HasSlots() && !slices.ContainsFunc(m.sendable(m.cursors()), unsent)
}

func (m *TxManager) maintain(ctx context.Context, head layer1.Block) (err error) {
	if err = m.CancelStale(ctx); err != nil {
		return err
	}
	open, err := m.unconfirmed(ctx, m.sendable(m.cursors()))
	if err != nil {
		return err
	}
	if err = m.closeGap(ctx, open, head.Number); err != nil {
		return err
	}
	closed := func(nonce uint64, _ [32]byte) bool {
		return !slices.ContainsFunc(open, func(a cursor.Anchor) bool { return a.Nonce == nonce })
	}
	maps.DeleteFunc(m.accepted, closed)
	maps.DeleteFunc(m.underpriced, closed)
	late := m.oldestIsLate(open, head.Number)
	var blobFee *big.Int // the market's; read when the first late blob transaction needs it
	for i, a := range open {
		if stale(a) {
			continue // CancelStale could not cancel it this time
		}
		last, err := layer1.DecodeAttempt(newest(a))
		if err != nil {
			return err
		}
		if late && blobFee == nil && layer1.ContentOf(last).HasBlobs() {
			if blobFee, err = m.client.BlobBaseFee(ctx); err != nil {
				return err
			}
		}
		// When the oldest anchor is late, all others that pay less than the market are replaced with it.
		if late && (i == 0 || layer1.BelowMarket(last, head.BaseFee, blobFee)) {
			err = m.replace(ctx, a, last)
		} else {
			err = m.resend(ctx, a)
		}
		if err != nil {
			return fmt.Errorf("anchor of batches %d to %d at nonce %d: %w", a.First, a.Last, a.Nonce, err)
		}
	}
	return nil
}

// neverAccepted says whether no node accepted an anchor although it pays the market's price. Then a higher fee does not help,
// and the fee would rise for as long as no node can be reached. A private relay differs: it accepts transactions and shows
// none. If it does not get an accepted one into a block, the fee is too low for it, whatever the market's price.
func (m *TxManager) neverAccepted(ctx context.Context, a cursor.Anchor, last *types.Transaction) (bool, error) {
	if m.hasRival(a.Attempts) {
		return false, nil
	}
	if gone, err := m.forgotten(ctx, a); err != nil || !gone {
		return false, err
	}
	baseFee, tip, err := m.market(ctx)
	if err != nil {
		return false, err
	}
	var blobFee *big.Int
	if layer1.ContentOf(last).HasBlobs() {
		if blobFee, err = m.client.BlobBaseFee(ctx); err != nil {
			return false, err
		}
	}
	if last.GasTipCap().Cmp(tip) < 0 || layer1.BelowMarket(last, baseFee, blobFee) {
		return false, nil
	}
	if m.accepted[a.Nonce] == [32]byte(last.Hash()) {
		m.alarm(&LeftOutError{Nonce: a.Nonce, Attempts: len(a.Attempts), Tip: last.GasTipCap()})
		return false, nil
	}
	return true, nil
}

// LeftOutError is an anchor that an endpoint accepted and that pays the market's price, but that no block includes. The manager
// replaces it with higher fees.
type LeftOutError struct {
	Nonce    uint64
	Attempts int
	Tip      *big.Int // of the newest, in wei per gas
}

func (e *LeftOutError) Error() string {
	return fmt.Sprintf("L1 nonce %d: attempt %d with a tip of %s wei per gas was accepted, is shown nowhere and in no block: "+
		"its fees rise; if that does not help, use another endpoint in addition to this one", e.Nonce, e.Attempts, e.Tip)
}

// forgotten says whether the node has none of an anchor's attempts.
func (m *TxManager) forgotten(ctx context.Context, a cursor.Anchor) (bool, error) {
	for _, attempt := range a.Attempts {
		if known, err := m.client.Known(ctx, attempt.TxHash); err != nil || known {
			return false, err
		}
	}
	return true, nil
}

// newest returns an anchor's newest attempt.
func newest(a cursor.Anchor) cursor.Attempt { return a.Attempts[len(a.Attempts)-1] }

// stale says whether an anchor's newest attempt carries rolled-back content.
func stale(a cursor.Anchor) bool { return a.Stale && !cancelled(a) }

// cancelled says whether an anchor's newest attempt is a cancellation, which only uses the nonce.
func cancelled(a cursor.Anchor) bool { return newest(a).Cancel }

// CancelStale cancels every pending transaction whose content a rollback removed:
// it replaces it by one that only uses the nonce. It does so at once, because any
// block may include the old content. New content for the nonce outbids the
// cancellation if it comes in time. CancelStale also sends again the cancellations
// that the node does not have. It sends no batches, so it may be called while
// anchoring is halted.
func (m *TxManager) CancelStale(ctx context.Context) error {
	if err := m.abandonOtherAccounts(ctx); err != nil { // this signer cannot cancel those
		return err
	}
	old := slices.DeleteFunc(m.sendable(m.cursors()), func(a cursor.Anchor) bool { return !stale(a) && !cancelled(a) })
	if slices.ContainsFunc(old, lost) {
		var err error
		if old, err = m.unconfirmed(ctx, old); err != nil {
			return err
		}
	}
	for _, a := range old {
		act := m.cancel
		if cancelled(a) {
			act = m.resend
		}
		err := act(ctx, a)
		if cannotReplace(err) {
			m.alarm(fmt.Errorf("rolled-back content at nonce %d is not cancelled: %w", a.Nonce, err))
			continue
		}
		if err != nil {
			return fmt.Errorf("cancel rolled-back batches %d to %d at nonce %d: %w", a.First, a.Last, a.Nonce, err)
		}
	}
	return nil
}

// lost says whether an anchor is recorded as failed without a receipt, for example because a transaction without an intent used
// its nonce.
func lost(a cursor.Anchor) bool {
	return a.Status == cursor.StatusFailed && a.TxHash == cursor.Hash{}
}

// abandonOtherAccounts gives up anchors in flight of another account that has lost the role on the contract: the contract
// refuses them, and this signer cannot replace them, so their batches must not wait for them. This happens after the contract's
// owner has named another account and the configuration has followed.
func (m *TxManager) abandonOtherAccounts(ctx context.Context) error {
	others := slices.DeleteFunc(m.pending(m.cursors()), func(a cursor.Anchor) bool { return a.Account == m.signer.Address() })
	deep, ok := AtDepth(m.cursors().Follow().Latest.Number, m.cfg.Depth)
	if len(others) == 0 || !ok {
		return nil
	}
	others, err := m.unconfirmed(ctx, others)
	if err != nil {
		return err
	}
	seen, err := m.contract.Inspect(ctx, 0, layer1.AtNumber(deep))
	if err != nil {
		return err
	}
	for _, a := range others {
		if a.Account == m.role(seen.State) {
			continue
		}
		m.log.Warn("L1 anchor of an account without the role is given up", "account", fmt.Sprintf("%x", a.Account), "nonce", a.Nonce)
		err = m.record(ctx, cursor.Failed{
			Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, Block: seen.Block.Ref(), Reason: "its account has lost the role on the contract",
		})
		if err != nil && !errors.Is(err, cursor.ErrStatus) { // ErrStatus: it has landed meanwhile
			return fmt.Errorf("give up the anchor at nonce %d of account %x: %w", a.Nonce, a.Account, err)
		}
	}
	return nil
}

// sendable returns this kind's anchors that may have to be sent: the pending ones,
// and the lost ones of this signer's account. The chain may wait for the nonce of a
// lost one again, after a reorganization or after an endpoint has lied about it.
func (m *TxManager) sendable(cur *cursor.Cursor) []cursor.Anchor {
	return m.anchorsWhere(cur, func(a *cursor.Anchor) bool {
		return a.Status == cursor.StatusPending || lost(*a) && a.Account == m.signer.Address()
	})
}

// unconfirmed leaves out the anchors whose nonce is used: the follower finds out
// which attempt used it.
func (m *TxManager) unconfirmed(ctx context.Context, pending []cursor.Anchor) ([]cursor.Anchor, error) {
	var open []cursor.Anchor
	confirmed := map[cursor.Account]uint64{}
	for _, a := range pending {
		next, ok := confirmed[a.Account]
		if !ok {
			var err error
			if next, err = m.client.Nonce(ctx, a.Account, layer1.Latest); err != nil {
				return nil, err
			}
			confirmed[a.Account] = next
		}
		if a.Nonce >= next {
			open = append(open, a)
		}
	}
	return open, nil
}

// oldestIsLate reports whether the oldest anchor's newest attempt has waited for
// ReplaceAfter L1 blocks. While the chain stands still, no anchor becomes late.
func (m *TxManager) oldestIsLate(open []cursor.Anchor, head uint64) bool {
	if len(open) == 0 {
		return false
	}
	last := newest(open[0]).TxHash
	if m.oldest.tx != last || head < m.oldest.block {
		m.oldest.tx, m.oldest.block = last, head
	}
	return head-m.oldest.block >= m.cfg.ReplaceAfter
}

// resend sends an anchor's newest attempt if the node does not have it.
func (m *TxManager) resend(ctx context.Context, a cursor.Anchor) error {
	last := newest(a)
	known, err := m.client.Known(ctx, last.TxHash)
	if err != nil || known {
		return err
	}
	return m.send(ctx, a, last, nil)
}

// replace sends the same content at the same nonce with higher fees. If that is
// not possible, or of no use, it sends the newest attempt again.
func (m *TxManager) replace(ctx context.Context, a cursor.Anchor, last *types.Transaction) error {
	unseen, err := m.neverAccepted(ctx, a, last)
	if err != nil {
		return err
	}
	if unseen {
		err = m.checkFunds(ctx, last)
	} else {
		err = m.sendReplacement(ctx, a, layer1.ContentOf(last), cancelled(a))
	}
	if cannotReplace(err) {
		m.alarm(err)
	} else if err != nil || !unseen {
		return err
	}
	m.oldest.tx = [32]byte{} // the wait begins again, and the alarm is repeated at its end
	return m.resend(ctx, a)
}

// cannotReplace says whether err is a reason to leave one anchor as it is for now
// and to go on with the others.
func cannotReplace(err error) bool {
	return errors.Is(err, layer1.ErrFeeCap) || errors.Is(err, ErrNoFunds) || has[*AccountError](err) || has[*layer1.SignerError](err)
}

// Retry replaces a pending anchor by the same content with higher fees, without waiting until it is late. It refuses an anchor
// that is cancelled or whose content was rolled back.
func (m *TxManager) Retry(ctx context.Context, nonce uint64) error {
	a, err := m.pendingAt(nonce)
	if err != nil {
		return fmt.Errorf("retry nonce %d: %w", nonce, err)
	}
	if cancelled(a) || a.Stale {
		return fmt.Errorf("retry nonce %d: it is being cancelled: %w", nonce, layer1.ErrNotFound)
	}
	last, err := layer1.DecodeAttempt(newest(a))
	if err != nil {
		return err
	}
	return m.sendReplacement(ctx, a, layer1.ContentOf(last), false)
}

// pendingAt finds a pending anchor of this manager's account.
func (m *TxManager) pendingAt(nonce uint64) (cursor.Anchor, error) {
	pending := m.pending(m.cursors())
	i := slices.IndexFunc(pending, func(a cursor.Anchor) bool { return a.Nonce == nonce && a.Account == m.signer.Address() })
	if i < 0 {
		return cursor.Anchor{}, layer1.ErrNotFound
	}
	return pending[i], nil
}

// Cancel replaces a pending anchor by a transaction that only uses its nonce.
func (m *TxManager) Cancel(ctx context.Context, nonce uint64) error {
	a, err := m.pendingAt(nonce)
	if err != nil {
		return fmt.Errorf("cancel nonce %d: %w", nonce, err)
	}
	return m.cancel(ctx, a)
}

func (m *TxManager) cancel(ctx context.Context, a cursor.Anchor) error {
	c, err := m.noopContent(a)
	if err != nil {
		return err
	}
	return m.sendReplacement(ctx, a, c, true)
}

// sendReplacement signs, records and sends another transaction at an anchor's nonce.
func (m *TxManager) sendReplacement(ctx context.Context, a cursor.Anchor, c layer1.Content, cancel bool) error {
	most := maxReplacements
	if cancel {
		most += maxCancellations
	}
	switch {
	case a.Account != m.signer.Address():
		return &AccountError{Nonce: a.Nonce, Have: m.signer.Address(), Want: a.Account}
	case len(a.Attempts) > most:
		m.cappedAt.Store(new(time.Now()))
		return fmt.Errorf("nonce %d has %d attempts: %w", a.Nonce, len(a.Attempts), layer1.ErrFeeCap)
	}
	f, err := m.fees(ctx, a.Attempts, c)
	if cancel && errors.Is(err, layer1.ErrFeeCap) {
		f, err = m.feesIfForgotten(ctx, a, c, err)
	}
	if err != nil {
		return err
	}
	tx := c.Transaction(m.chainID(), a.Nonce, f)
	if err = m.checkFunds(ctx, tx); err != nil {
		return err
	}
	if err = m.cfg.Failpoint.at(StepChosen); err != nil {
		return err
	}
	attempt := cursor.Attempt{Cancel: cancel}
	if attempt.TxHash, attempt.RawTx, err = m.sign(ctx, tx); err != nil {
		return err
	}
	if err = m.cfg.Failpoint.at(StepSigned); err != nil {
		return err
	}
	err = m.record(ctx, cursor.Replaced{
		Kind: a.Kind, Account: a.Account, Nonce: a.Nonce, TxHash: attempt.TxHash, RawTx: attempt.RawTx, Cancel: cancel,
	})
	if errors.Is(err, cursor.ErrStatus) {
		return nil // it has landed meanwhile, or its content was rolled back: the next call of Maintain handles that
	}
	if err != nil {
		return fmt.Errorf("record replacement: %w", err)
	}
	count := &m.cfg.Counters.Replaced
	if cancel {
		count = &m.cfg.Counters.Cancelled
	}
	count.Add(1)
	m.log.Info("L1 anchor replaced", "nonce", a.Nonce, "attempt", len(a.Attempts)+1, "cancel", cancel, "fee_cap_wei", f.Fee.String())
	if err = m.cfg.Failpoint.at(StepRecorded); err != nil {
		return err
	}
	return m.send(ctx, a, attempt, nil)
}

// feesIfForgotten returns the fees of a cancellation that cannot outbid an anchor's attempts under the cap. If the node has
// forgotten the attempts, the market's price is enough. Otherwise it returns capped, the error of the attempt to outbid them.
func (m *TxManager) feesIfForgotten(ctx context.Context, a cursor.Anchor, c layer1.Content, capped error) (layer1.Bid, error) {
	if gone, err := m.forgotten(ctx, a); err != nil || !gone {
		return layer1.Bid{}, cmp.Or(err, capped)
	}
	return m.fees(ctx, nil, c)
}

// checkFunds refuses a replacement that the account cannot pay for. No pool accepts it, and a higher fee does not help an
// account without funds: the fee would only rise further until the account is funded.
func (m *TxManager) checkFunds(ctx context.Context, tx *types.Transaction) error {
	balance, err := m.client.Balance(ctx, m.signer.Address(), layer1.Latest)
	if err != nil {
		return err
	}
	if cost := tx.Cost(); balance.Cmp(cost) < 0 {
		return fmt.Errorf("account %x has %s wei, a replacement at nonce %d takes %s: %w", m.signer.Address(), balance, tx.Nonce(), cost, ErrNoFunds)
	}
	return nil
}

func (m *TxManager) chainID() *big.Int { return new(big.Int).SetUint64(m.client.ChainID()) }
