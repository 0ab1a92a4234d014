package layer1

// Operators, depositors and claimants send single transactions. All attempts at one have the same nonce and content, so
// at most one takes effect. They bid by the same rules as anchors (bid.go).

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
)

const (
	// The pause between two looks at the chain grows from the first to the second.
	firstLook, lastLook = 100 * time.Millisecond, time.Second
	resendAfter         = 2 * time.Second // between two sends of a transaction that no endpoint has accepted
	// outbidAfter is for how many blocks an attempt waits; an emergency waits for one.
	outbidAfter = 2
	// receiptWithin is for how many blocks a receipt may be missing although the nonce is used.
	receiptWithin = 64
	// justMined is for how many blocks a mined transaction counts as the result of a second run.
	justMined = 25
	// resignLimit bounds the signature of a replacement, for which a signer may ask a person.
	resignLimit = 30 * time.Second
)

var errNonceUsed = errors.New("its nonce is used, and no endpoint has its receipt")

// Transact sends one transaction of the signer's account, raises its fees until it is mined, and returns its receipt. to is
// nil for the creation of a contract, and a nil value is zero. After a crash, or a [SentError], it may still take effect, so
// look for it before you send another one, or use [WithJournal]. Any other error means that it has no effect.
func Transact(ctx context.Context, client *Client, signer Signer, to *[20]byte, value *big.Int, data []byte) (Receipt, error) {
	return (&single{client: client, signer: signer, call: callOf((*common.Address)(to), value, data)}).run(ctx)
}

// single is a transaction that is no anchor.
type single struct {
	client  *Client
	signer  Signer
	call    content
	sidecar *types.BlobTxSidecar // nil without blobs
	urgent  bool
	// repeatable says that the call sets a state which may be undone at any time, and that a second one does no harm.
	repeatable bool

	journal  *journal
	nonce    uint64
	attempts []*types.Transaction // the newest last
	taken    bool                 // an endpoint has accepted the newest
	sent     time.Time
	bidAt    uint64 // the block from which the newest has waited
	free     Block  // the last head at which the nonce was free
	freeAt   time.Time
	stuck    error // why the newest was not outbid
}

func (s *single) run(ctx context.Context) (_ Receipt, err error) {
	s.journal = openJournal(ctx, s.client.ChainID(), s.signer.Address(), s.call)
	defer func() { s.journal.close(is[*SentError](err)) }()
	if s.attempts = s.journal.read(); len(s.attempts) > 0 {
		if err = s.resume(ctx); err != nil {
			return Receipt{}, s.unknown(err)
		}
	}
	if len(s.attempts) == 0 {
		if s.nonce, err = s.client.freeNonce(ctx, s.signer.Address()); err == nil {
			err = s.begin(ctx)
		}
	}
	if err != nil {
		return Receipt{}, err
	}
	return s.await(ctx)
}

// resume continues the attempts of an earlier run. It forgets them only if their nonce is used, and none has just
// succeeded: a user who has seen the transaction pending cannot keep it from being mined before the second run.
func (s *single) resume(ctx context.Context) error {
	tx := s.newest()
	s.nonce = tx.Nonce()
	head, err := s.client.Block(ctx, Latest)
	if err != nil {
		return err
	}
	next, err := s.client.minedNonce(ctx, s.signer.Address(), head)
	if err != nil {
		return err
	}
	if next <= s.nonce {
		s.call.gas, s.bidAt = tx.Gas(), 1 // it has waited long enough
		tell(ctx, "continuing the pending transaction %s, which an earlier run has noted in %s", tx.Hash(), s.journal.path)
		if err = s.send(ctx); err != nil && replacementUnderpriced(err.Error()) && !s.urgent {
			return fmt.Errorf("another transaction waits at its nonce: %w", err)
		}
		return nil
	}
	switch r, err := s.receipt(ctx, s.attempts); {
	case errors.Is(err, ErrNotFound):
		tell(ctx, "warning: an earlier run's transaction %s may have done the same: %v", tx.Hash(), errNonceUsed)
	case err != nil:
		return err
	case r.Success && r.Block+justMined >= head.Number && !s.repeatable:
		tell(ctx, "nothing is sent, because the same transaction of an earlier run has just been mined, as %#x", r.TxHash)
		s.taken = true
		return nil
	case r.Success:
		tell(ctx, "warning: an earlier run's transaction %#x has done the same, in block %d", r.TxHash, r.Block)
	}
	s.attempts = nil
	return nil
}

// begin sends the first attempt.
func (s *single) begin(ctx context.Context) error {
	if s.call.gas == 0 {
		gas, err := s.client.estimateCall(ctx, s.call.args(s.signer.Address()))
		if err != nil {
			return err
		}
		s.call.gas = gas + gas/5
	}
	return s.attempt(ctx, ctx)
}

// attempt signs and sends a transaction that outbids the earlier ones. After an error no node has it.
func (s *single) attempt(ctx, signing context.Context) error {
	f, err := s.fees(ctx)
	if err != nil {
		return err
	}
	chain := s.client.ChainID()
	tx, err := s.signer.Sign(signing, s.call.transaction(new(big.Int).SetUint64(chain), s.nonce, f), chain)
	if err != nil {
		return err
	}
	s.attempts = append(s.attempts, tx)
	s.journal.write(s.attempts)
	if err = s.send(ctx); !definitelyRefused(err) {
		return nil
	}
	s.attempts = s.attempts[:len(s.attempts)-1]
	s.journal.write(s.attempts)
	return err
}

func (s *single) newest() *types.Transaction { return s.attempts[len(s.attempts)-1] }

func (s *single) send(ctx context.Context) error {
	tx := s.newest()
	if s.sidecar != nil {
		tx = tx.WithBlobTxSidecar(s.sidecar)
	}
	raw, err := tx.MarshalBinary()
	if err == nil {
		err = s.client.SendRaw(ctx, raw)
	}
	s.taken, s.sent = err == nil || knownOrNonceUsed(err.Error()), time.Now()
	return err
}

// await waits until an attempt is mined. Whatever error an endpoint gives, that may still happen.
func (s *single) await(ctx context.Context) (receipt Receipt, err error) {
	var last error
	err = poll(ctx, func() bool {
		if !s.taken && time.Since(s.sent) > resendAfter {
			_ = s.send(ctx)
		}
		receipt, last = s.look(ctx)
		return last == nil || errors.Is(last, errNonceUsed)
	})
	switch {
	case last != nil:
		if err != nil {
			last = fmt.Errorf("%w: %w", err, last)
		}
		return Receipt{}, s.unknown(last)
	case !receipt.Success:
		return Receipt{}, &StatusError{TxHash: receipt.TxHash, Block: receipt.Block}
	}
	return receipt, nil
}

// unknown returns the error for an unknown outcome, with what somebody needs to know who looks for the transaction.
func (s *single) unknown(err error) error {
	if s.stuck != nil {
		err = fmt.Errorf("%w; its fees were not raised: %s", err, s.stuck.Error())
	}
	var earlier []common.Hash
	for _, tx := range s.attempts[:len(s.attempts)-1] {
		earlier = append(earlier, tx.Hash())
	}
	if len(earlier) > 0 {
		err = fmt.Errorf("%w; one of the earlier attempts at nonce %d may be mined instead: %v", err, s.nonce, earlier)
	}
	return &SentError{TxHash: s.newest().Hash(), Err: err}
}

// look returns the receipt of an attempt. Without one it outbids the newest, once that has waited long enough.
func (s *single) look(ctx context.Context) (Receipt, error) {
	head, err := s.client.Block(ctx, Latest)
	if err != nil {
		return Receipt{}, err
	}
	if head.Hash == s.free.Hash && time.Since(s.freeAt) < resendAfter { // an endpoint may have lagged
		return Receipt{}, ErrNotFound
	}
	if r, missing := s.receipt(ctx, s.attempts[len(s.attempts)-1:]); missing == nil {
		return r, nil
	}
	if s.freeAt.IsZero() {
		s.free.Number, s.freeAt = head.Number, time.Now()
	}
	next, err := s.client.minedNonce(ctx, s.signer.Address(), head)
	if err != nil || next > s.nonce {
		r, missing := s.receipt(ctx, s.attempts)
		if err == nil && errors.Is(missing, ErrNotFound) && head.Number > s.free.Number+receiptWithin {
			missing = errNonceUsed
		}
		return r, missing
	}
	s.free, s.freeAt, s.bidAt = head, time.Now(), min(cmp.Or(s.bidAt, head.Number), head.Number)
	if waited := head.Number - s.bidAt; waited >= outbidAfter || s.urgent && waited > 0 {
		s.bidAt = head.Number
		s.outbid(ctx, next)
	}
	return Receipt{}, ErrNotFound
}

// receipt returns that of the attempt which was mined. A node may show it a moment before its block is the head, and
// the caller's next read must see that block.
func (s *single) receipt(ctx context.Context, attempts []*types.Transaction) (Receipt, error) {
	missing := ErrNotFound
	for _, tx := range slices.Backward(attempts) {
		switch r, err := s.client.Receipt(ctx, tx.Hash()); {
		case err == nil:
			if head, failed := s.client.Block(ctx, Latest); failed != nil || head.Number < r.Block {
				return Receipt{}, cmp.Or(failed, ErrBehind)
			}
			return r, nil
		case !errors.Is(err, ErrNotFound):
			missing = err
		}
	}
	return Receipt{}, missing
}

// outbid raises the fees, or sends the newest attempt again if that is impossible or useless.
func (s *single) outbid(ctx context.Context, next uint64) {
	signing, cancel := context.WithTimeout(ctx, resignLimit)
	defer cancel()
	before := s.stuck
	if s.stuck = fmt.Errorf("the account's transaction at nonce %d must be mined first", next); next == s.nonce {
		s.stuck = s.attempt(ctx, signing)
	}
	if s.stuck == nil {
		tell(ctx, "not mined yet: sent again with higher fees, as %s", s.newest().Hash())
		return
	}
	if _ = s.send(ctx); before == nil && ctx.Err() == nil {
		tell(ctx, "not mined yet, and the fees stay: %v", s.stuck)
	}
}

// transactAll sends calls with consecutive nonces without waiting between them, and then waits until all have
// succeeded.
func transactAll(ctx context.Context, calls []*single) error {
	for _, s := range calls {
		if err := s.begin(ctx); err != nil {
			return err
		}
	}
	for _, s := range calls {
		if _, err := s.await(ctx); err != nil {
			return err
		}
	}
	return nil
}

// definitelyRefused says whether no node has the transaction. After any other error it may still be mined, so a new transaction
// in its place could make the sender pay twice.
func definitelyRefused(err error) bool {
	answer, ok := errors.AsType[*AnswerError](err)
	return ok && answer.rejects() && !answer.Unsure
}

// poll calls done until it is true, or the context ends.
func poll(ctx context.Context, done func() bool) error {
	for began := time.Now(); !done(); {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(min(max(time.Since(began)/5, firstLook), lastLook)):
		}
	}
	return nil
}
