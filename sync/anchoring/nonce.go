package anchoring

// A new intent takes the account's next nonce, or the nonce of rolled-back content. The chain mines nothing above an unused
// nonce, so the manager leaves no gap, and fills the gaps that appear below the anchors in flight.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// chooseNonce chooses the nonce of a new intent, and returns the attempts that it has to
// outbid. If rolled-back content is pending, the new content takes its nonce.
func (m *TxManager) chooseNonce(ctx context.Context, cur *cursor.Cursor) (nonce uint64, outbid []cursor.Attempt, err error) {
	if a, ok := cur.Outdated(m.cfg.Kind); ok && a.Status == cursor.StatusPending {
		if a.Account != m.signer.Address() {
			return 0, nil, &AccountError{Nonce: a.Nonce, Have: m.signer.Address(), Want: a.Account}
		}
		return a.Nonce, a.Attempts, nil
	}
	confirmed, err := m.client.Nonce(ctx, m.signer.Address(), layer1.Latest)
	if err != nil {
		return 0, nil, err
	}
	next, known := cur.NextNonce(m.cfg.Kind, m.signer.Address())
	if confirmed > next {
		if err = m.checkForeignUse(ctx, next, confirmed, known); err != nil {
			return 0, nil, err
		}
	}
	return max(next, confirmed), nil, nil
}

// checkForeignUse handles a next nonce of the chain above every nonce that the cursor
// knows for the account. Either another program spends from the account, or the account
// was used before, or the endpoint invents the nonce. An intent above an unused nonce
// would never be mined. So the manager believes the use only at depth, and only if
// every endpoint that answers states it.
func (m *TxManager) checkForeignUse(ctx context.Context, next, confirmed uint64, known bool) error {
	foreign := &ForeignNonceError{Account: m.signer.Address(), Nonce: next, Confirmed: confirmed}
	if known && m.foreign != confirmed {
		m.foreign = confirmed
		m.cfg.Counters.ForeignNonce.Add(1)
		m.alarm(foreign)
	}
	head, err := m.client.Block(ctx, layer1.Latest)
	if err != nil {
		return err
	}
	block, _ := AtDepth(head.Number, m.cfg.Depth) // from the endpoint's head, like the nonce that is in doubt
	deep, _, err := m.client.NonceRange(ctx, m.signer.Address(), layer1.AtNumber(block))
	if err != nil {
		return err
	}
	if deep < confirmed && (!known || deep <= next) {
		m.client.Doubt() // another endpoint may state another nonce
		return foreign
	}
	return nil // the intent takes the next nonce after the foreign use
}

// closeGap fills the nonces below the anchors in flight that the chain still waits
// for and that no anchor has. Such a gap appears when a reorganization takes back a
// foreign use of the account, or after an endpoint invented one. An endpoint that
// lags can show a gap that does not exist, so closeGap waits for ReplaceAfter blocks
// first.
func (m *TxManager) closeGap(ctx context.Context, open []cursor.Anchor, head uint64) error {
	account := m.signer.Address()
	i := slices.IndexFunc(open, func(a cursor.Anchor) bool { return a.Account == account })
	if i < 0 {
		m.gap.seen = false
		return nil
	}
	lowest := open[i].Nonce
	_, confirmed, err := m.client.NonceRange(ctx, account, layer1.Latest)
	if err != nil {
		return err
	}
	if confirmed >= lowest || m.hasAnchorAt(confirmed) {
		m.gap.seen = false
		return nil
	}
	if !m.gap.seen || m.gap.nonce != confirmed || head < m.gap.block {
		m.gap.seen, m.gap.nonce, m.gap.block = true, confirmed, head
	}
	if head-m.gap.block < m.cfg.ReplaceAfter {
		return nil
	}
	for n := confirmed; n < min(lowest, confirmed+uint64(m.cfg.MaxInFlight)) && !m.hasAnchorAt(n); n++ {
		err = m.fill(ctx, n, open[i])
		if cannotReplace(err) {
			m.alarm(fmt.Errorf("the gap at nonce %d is not closed: %w", n, err))
			return nil
		}
		if err != nil {
			return fmt.Errorf("close the gap at nonce %d: %w", n, err)
		}
	}
	return nil
}

// hasAnchorAt says whether the cursor has an anchor of this signer's account at a nonce.
func (m *TxManager) hasAnchorAt(nonce uint64) bool {
	return slices.ContainsFunc(m.cursors().Anchors(m.cfg.Kind), func(a *cursor.Anchor) bool {
		return a.Account == m.signer.Address() && a.Nonce == nonce
	})
}

// fill sends a transaction that only uses a nonce. It is of the same type, blob or
// plain, as the anchor above the gap, because pools do not take both types from one
// account.
func (m *TxManager) fill(ctx context.Context, nonce uint64, above cursor.Anchor) error {
	c, err := m.noopContent(above)
	if err != nil {
		return err
	}
	f, err := m.fees(ctx, nil, c)
	if err != nil {
		return err
	}
	attempt := cursor.Attempt{Cancel: true}
	if attempt.TxHash, attempt.RawTx, err = m.sign(ctx, c.Transaction(m.chainID(), nonce, f)); err != nil {
		return err
	}
	ev := cursor.Filler{Kind: m.cfg.Kind, Account: m.signer.Address(), Nonce: nonce, TxHash: attempt.TxHash, RawTx: attempt.RawTx}
	if err = m.record(ctx, ev); err != nil {
		return fmt.Errorf("record filler: %w", err)
	}
	m.cfg.Counters.Cancelled.Add(1)
	m.log.Warn("L1 nonce filled, because no anchor has it", "nonce", nonce)
	return m.send(ctx, cursor.Anchor{Kind: m.cfg.Kind, Account: ev.Account, Nonce: nonce}, attempt, nil)
}

// explainNonce adds to a refused nonce what an operator needs to know if anchoring waits for L1's finality.
func explainNonce(cur *cursor.Cursor, kind cursor.Kind, refusal error) error {
	a, ok := cur.Outdated(kind)
	if !ok || a.Status == cursor.StatusPending || !errors.Is(refusal, cursor.ErrNonceOpen) {
		return refusal
	}
	return fmt.Errorf("anchoring waits until L1 finalizes block %d, because until then a reorg could bring back "+
		"batches that were rolled back; it continues by itself afterwards (%w)", a.Block.Number, refusal)
}
