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

	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

const (
	// The pause between two looks at the chain grows from the first to the second.
	firstLook, lastLook = 100 * time.Millisecond, time.Second
	resendAfter         = 2 * time.Second // between two sends of a transaction that no endpoint has accepted
	// outbidAfter is for how many blocks an attempt waits; an emergency waits for one.
	outbidAfter = 2
	// receiptWithin is for how many blocks a receipt may be missing although the nonce is used.
	receiptWithin = 64
	// justMined is for how many blocks a mined change of state counts as the result of a second run.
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
	call    Content
	sidecar *types.BlobTxSidecar // nil without blobs
	urgent  bool
	// repeatable says that the call sets a state which may be undone at any time, and that a second one does no harm.
	repeatable  bool
	pays        bool // it belongs to a Payment
	allowRepeat bool // of a Payment

	note     *usercache.Note
	nonce    uint64
	attempts []*types.Transaction // the newest last
	lastBid  Bid                  // of the newest attempt, even if that was refused
	taken    bool                 // an endpoint has accepted the newest
	refusal  error                // of the last send
	sent     time.Time
	bidAt    uint64 // the block from which the newest has waited
	free     Block  // the last head at which the nonce was free
	freeAt   time.Time
	stuck    error // why the newest was not outbid

	contested bool // an emergency competes with another transaction for its nonce
	rival     *Bid // what that transaction is assumed to offer
}

// run sends a call that is no [Payment], or continues an earlier run's attempts at it.
func (s *single) run(ctx context.Context) (Receipt, error) {
	account, err := s.accountName(ctx)
	if err != nil {
		return Receipt{}, err
	}
	c := s.call
	s.note, _ = usercache.OpenNote(journalDir(ctx),
		noteName(account, fmt.Sprintf("%t %x %s %x %x", c.creates, c.To, c.value, c.Data, c.Hashes)))
	if s.readNote(); len(s.attempts) > 0 {
		err = s.resume(ctx)
	}
	var r Receipt
	if err == nil {
		r, err = s.complete(ctx)
	}
	s.note.Close(is[*SentError](err))
	return r, err
}

// complete sends the first attempt unless there is one, and waits for the receipt.
func (s *single) complete(ctx context.Context) (r Receipt, err error) {
	for {
		switch {
		case len(s.attempts) > 0:
		case s.urgent:
			err = s.beginEmergency(ctx)
		default:
			if s.nonce, err = s.client.freeNonce(ctx, s.signer.Address()); err == nil {
				err = s.begin(ctx)
			}
		}
		if err != nil {
			return Receipt{}, err
		}
		if r, err = s.await(ctx); !errors.Is(err, errOvertaken) {
			return r, err
		}
		s.attempts, s.rival, s.sidecar, s.call.Hashes, err = nil, nil, nil, nil, nil
	}
}

// mined returns the head, and the account's next nonce there.
func (s *single) mined(ctx context.Context) (head Block, next uint64, err error) {
	if head, err = s.client.Block(ctx, Latest); err == nil {
		next, err = s.client.minedNonce(ctx, s.signer.Address(), head)
	}
	return head, next, err
}

// resume continues the attempts of an earlier run. It drops them only if it is safe to send the call anew.
func (s *single) resume(ctx context.Context) error {
	tx := s.newest()
	s.nonce = tx.Nonce()
	head, next, err := s.mined(ctx)
	switch {
	case err != nil:
		return s.unknown(err)
	case next > s.nonce:
		return s.settle(ctx, head)
	}
	s.call, s.bidAt, s.contested = ContentOf(tx), 1, s.urgent // it has waited long enough
	if s.call.HasBlobs() && s.sidecar == nil {
		if err = s.carryEmptyBlob(ctx); err != nil {
			return s.unknown(err)
		}
	}
	tell(ctx, "continuing the pending transaction %s of an earlier run", tx.Hash())
	if err = s.send(ctx); err == nil || !ReplacementUnderpriced(err.Error()) {
		return nil
	}
	if !s.urgent {
		return s.unknown(fmt.Errorf("another transaction waits at its nonce: %w", err))
	}
	_ = s.outbidRival(ctx) // after a failure, await keeps sending the earlier attempt
	return nil
}

// settle decides about the attempts of an earlier run whose nonce is used. A successful payment or creation is this
// run's result at any age. Any other call changes a state that others may have changed back since. It must then neither
// pass for done nor silently undo their change, so the run fails, and the next one sends the call.
func (s *single) settle(ctx context.Context, head Block) error {
	r, err := s.receipt(ctx, s.attempts)
	missing := errors.Is(err, ErrNotFound)
	switch {
	case s.repeatable, err == nil && !r.Success, missing && s.allowRepeat:
		s.attempts = nil
		return nil
	case missing && s.pays:
		return fmt.Errorf("%w: transaction %s: %w", ErrMayRepeat, s.newest().Hash(), errNonceUsed)
	case missing:
		return fmt.Errorf("nothing was sent, because an earlier run's transaction %s may have done the same: %w; "+
			"check on L1, and run the command again to send a new one", s.newest().Hash(), errNonceUsed)
	case err != nil:
		return s.unknown(err)
	case !s.pays && !s.call.creates && r.Block+justMined < head.Number:
		return fmt.Errorf("nothing was sent, because an earlier run's transaction %#x did the same in block %d; "+
			"run the command again to send a new one", r.TxHash, r.Block)
	}
	tell(ctx, "nothing is sent, because an earlier run's transaction %#x did the same in block %d; "+
		"this is its result, and the next run sends a new one", r.TxHash, r.Block)
	s.taken = true
	return nil
}

// begin sends the first attempt.
func (s *single) begin(ctx context.Context) error {
	if s.call.Gas == 0 {
		gas, err := s.client.estimateCall(ctx, s.call.args(s.signer.Address()))
		if err != nil {
			return err
		}
		limit, err := s.client.WithinChainLimit(ctx, gas+gas/5)
		if err != nil {
			return err
		}
		s.call.Gas = max(gas, limit)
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
	tx, err := s.signer.Sign(signing, s.call.Transaction(new(big.Int).SetUint64(chain), s.nonce, f), chain)
	if err != nil {
		return err
	}
	s.attempts, s.lastBid = append(s.attempts, tx), f
	s.writeNote()
	if err = s.send(ctx); !definitelyRefused(err) {
		return nil
	}
	s.attempts = s.attempts[:len(s.attempts)-1]
	s.writeNote()
	return err
}

func (s *single) newest() *types.Transaction { return s.attempts[len(s.attempts)-1] }

func (s *single) send(ctx context.Context) error {
	tx := s.newest()
	if len(tx.BlobHashes()) > 0 {
		tx = tx.WithBlobTxSidecar(s.sidecar)
	}
	raw, err := tx.MarshalBinary()
	if err == nil {
		err = s.client.SendRaw(ctx, raw)
	}
	s.taken, s.sent, s.refusal = err == nil || KnownOrNonceUsed(err.Error()), time.Now(), err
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
		return last == nil || errors.Is(last, errNonceUsed) || errors.Is(last, errOvertaken)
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
		switch {
		case err != nil || !errors.Is(missing, ErrNotFound):
		case s.overtaken(ctx):
			missing = errOvertaken
		case head.Number > s.free.Number+receiptWithin:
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

// Signer signs L1 transactions of one account.
type Signer interface {
	// Address of the account.
	Address() [20]byte
	// Sign returns the transaction with the account's signature. It must not
	// change any other field.
	Sign(ctx context.Context, tx *types.Transaction, chainID uint64) (*types.Transaction, error)
}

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
