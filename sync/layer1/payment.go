package layer1

// The contract refuses a second claim, exit or refund, but it takes any number of equal deposits. So a payment has
// two defences against repeating an interrupted run: that run's note, and without the note the contract's events.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strconv"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// ErrMayRepeat refuses a payment, because an earlier run may have made it.
var ErrMayRepeat = errors.New("nothing was sent, because an earlier run may have made this payment")

// unnotedWithin is how many blocks are searched for a payment that has no note: a day of Ethereum.
const unnotedWithin = 7200

var (
	depositedTopic = topicOf("Deposited(uint64,address,address,uint64,bytes32)")
	fundedTopic    = topicOf("Funded(uint32,address,uint64,uint64)")
)

// Payment is a deposit or a funding that takes effect once, however often its command is interrupted and run again.
// Open it under [WithJournal], before the token is approved.
type Payment struct {
	contract *Contract
	single   single
	topics   []any                 // of its event
	equal    func(*types.Log) bool // reports whether such an event has the same asset and amount
	reported string                // name of the note with the block of the last equal payment that was reported
	cache    string
	receipt  Receipt
	open     bool // a transaction may have taken effect, and the user has not been told
}

// OpenDeposit prepares a deposit of listed units to an address. allowRepeat overrides [ErrMayRepeat].
func (c *Contract) OpenDeposit(
	ctx context.Context, signer Signer, t Token, to [20]byte, units uint64, allowRepeat bool,
) (*Payment, error) {
	p := c.payment(signer, c.depositOrder(t.Address, to, t.Amount(units)), allowRepeat)
	p.topics = []any{depositedTopic, nil, common.BytesToHash(to[:])}
	p.equal = func(log *types.Log) bool {
		d, err := c.binding.UnpackDepositedEvent(log)
		return err == nil && d.Token == t.Address && d.Amount == units
	}
	return p, p.begin(ctx, fmt.Sprintf("deposit %x %x %d", t.Address, to, units))
}

// OpenFunding is [Contract.OpenDeposit] for a [Contract.FundOrder].
func (c *Contract) OpenFunding(
	ctx context.Context, signer Signer, l Listing, units uint64, allowRepeat bool,
) (*Payment, error) {
	p, from := c.payment(signer, c.FundOrder(l, units), allowRepeat), signer.Address()
	p.topics = []any{fundedTopic, common.BigToHash(big.NewInt(int64(l.Asset))), common.BytesToHash(from[:])}
	p.equal = func(log *types.Log) bool {
		f, err := c.binding.UnpackFundedEvent(log)
		return err == nil && f.Amount == units
	}
	// The call data does not identify the payment: it has the funded total, which the first run changes.
	return p, p.begin(ctx, fmt.Sprintf("fund %d %d", l.Asset, units))
}

func (c *Contract) payment(signer Signer, o Order, allowRepeat bool) *Payment {
	call := callOf((*common.Address)(&c.address), o.Value, o.Data)
	return &Payment{contract: c, single: single{
		client: c.client, signer: signer, call: call, pays: true, allowRepeat: allowRepeat,
	}}
}

// begin locks the payment's note, and looks for an earlier run. After an error the payment is closed.
func (p *Payment) begin(ctx context.Context, what string) error {
	s := &p.single
	account, err := s.accountName(ctx)
	if err != nil {
		return err
	}
	name := noteName(account, fmt.Sprintf("%x %s", p.contract.address, what))
	p.cache, p.reported = journalDir(ctx), "reported-"+name
	s.note, err = usercache.OpenNote(p.cache, name)
	if errors.Is(err, usercache.ErrNoteInUse) && !s.allowRepeat {
		return fmt.Errorf("%w: %w", ErrMayRepeat, err)
	}
	s.readNote()
	if p.open = len(s.attempts) > 0; p.open {
		err = s.resume(ctx)
	} else if err = nil; !s.allowRepeat {
		err = p.refuseUnnoted(ctx)
	}
	if err != nil {
		p.Close(false)
	}
	return err
}

// refuseUnnoted refuses the payment if the account has made an equal one since the last that this machine reported.
// That payment's run was on another machine, or its note was lost or could not be written.
func (p *Payment) refuseUnnoted(ctx context.Context) error {
	head, used, err := p.single.awaitPending(ctx)
	if err != nil || used == 0 {
		return err
	}
	q := query{from: head.Number - min(head.Number, unnotedWithin), to: head.Number, topics: p.topics, newestFirst: true}
	last, _ := usercache.OpenNote(p.cache, p.reported)
	if block, unread := strconv.ParseUint(string(last.Read()), 10, 64); unread == nil {
		q.from = max(q.from, block+1)
	}
	last.Close(len(last.Read()) > 0)
	return p.contract.scan(ctx, q, func(logs []types.Log) (bool, error) {
		for i := range logs {
			if log := &logs[i]; p.equal(log) && p.mayBeOwn(ctx, log) {
				return true, fmt.Errorf("%w: transaction %s paid the same amount in block %d",
					ErrMayRepeat, log.TxHash, log.BlockNumber)
			}
		}
		return false, nil
	})
}

// mayBeOwn reports whether the signer sent an event's transaction, or no endpoint says who did.
func (p *Payment) mayBeOwn(ctx context.Context, log *types.Log) bool {
	event := CommitEvent{TxHash: log.TxHash, Block: log.BlockNumber, BlockHash: log.BlockHash}
	tx, err := p.contract.client.transaction(ctx, event)
	return err != nil || tx.from == p.single.signer.Address()
}

// Continues reports whether Send will only wait for an earlier run's transaction. It then needs neither funds nor an
// approval.
func (p *Payment) Continues() bool { return len(p.single.attempts) > 0 }

// Send has the payment mined. If the contract refuses it, the error is a [RevertError].
func (p *Payment) Send(ctx context.Context) (_ Receipt, err error) {
	p.receipt, err = p.single.complete(ctx)
	p.open = err == nil || is[*SentError](err)
	return p.receipt, p.contract.decodeRevert(err)
}

// Close ends the payment. reported says that the user has got its result, so an equal command is a new payment.
// Otherwise the next run finds this one's transaction, at any later time.
func (p *Payment) Close(reported bool) {
	if reported {
		last, _ := usercache.OpenNote(p.cache, p.reported)
		before, _ := strconv.ParseUint(string(last.Read()), 10, 64)
		last.Write(strconv.AppendUint(nil, max(before, p.receipt.Block), 10))
		last.Close(true)
	}
	p.single.note.Close(p.open && !reported)
}

// awaitPending waits until the transactions that are now pending for the account are mined. It returns a head that has
// them, and the account's next nonce there.
func (s *single) awaitPending(ctx context.Context) (head Block, next uint64, err error) {
	free, err := s.client.freeNonce(ctx, s.signer.Address())
	if err == nil {
		head, next, err = s.mined(ctx)
	}
	if err != nil || next >= free {
		return head, next, err
	}
	tell(ctx, "waiting for the account's pending transaction at nonce %d, which may be the same payment", next)
	if err = poll(ctx, func() bool {
		var failed error
		head, next, failed = s.mined(ctx)
		return failed == nil && next >= free
	}); err != nil {
		err = fmt.Errorf("%w: the account's transaction at nonce %d is still pending: %w", ErrMayRepeat, free-1, err)
	}
	return head, next, err
}
