package cursor

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The record of the L1 queue has no gaps, and each entry continues the rolling hash that the contract keeps. So
// either the entries are those that L1 queued, or the contract accepts no batch that consumed them. A reorganization
// removes the entries of its blocks. The finality of a batch removes the entries that it consumed.

// Bounds of the record.
const (
	MaxInbox    = 1 << 14 // entries that no finalized batch has consumed
	MaxDeposits = 1 << 8  // entries in one event
)

// Deposit is one entry of the L1 queue as the chain shows it: a deposit, or on contract 2 an exit request.
type Deposit struct {
	Index   uint64          // from 0, without gaps
	Asset   uint32          // the contract's id of the token
	Token   command.Address // zero for ether, and in an exit request
	Address command.Address // the account's address; of an exit request, its sender
	Amount  uint64          // in listed units; 0 in an exit request
	Hash    Hash            // the queue's rolling hash after it
	Block   BlockRef        // the block of its event

	// Only an exit request has these.
	Account    uint64 // whose balance it asks for
	DeadlineMs int64  // L1 time after which anybody can freeze the contract, unless a verified batch has consumed it
}

// IsExit reports whether the entry is an exit request.
func (d *Deposit) IsExit() bool { return d.DeadlineMs != 0 }

// Extend returns the queue's rolling hash after the entry, given the hash before it.
func (d *Deposit) Extend(previous Hash) Hash {
	if d.IsExit() {
		return state.ExitHash(previous, d.Index, d.Address, d.Account, d.Asset)
	}
	return state.InboxHash(previous, d.Index, d.Token, d.Address, d.Amount)
}

// Inbox describes the record of the L1 queue: entries From to To, half-open, and the rolling hash after the last one.
// The state has consumed the entries below From.
type Inbox struct {
	From, To uint64
	ToHash   Hash
}

// depositQueue is the record of the L1 queue.
type depositQueue struct {
	inboxFrom uint64     // entries below this index are consumed for good
	inboxHash Hash       // the rolling hash there
	inbox     []*Deposit // consecutive indices from inboxFrom on, at most MaxInbox
}

// Inbox returns the range of the record.
func (q *depositQueue) Inbox() Inbox {
	in := Inbox{From: q.inboxFrom, To: q.inboxFrom + uint64(len(q.inbox)), ToHash: q.inboxHash}
	if n := len(q.inbox); n > 0 {
		in.ToHash = q.inbox[n-1].Hash
	}
	return in
}

// Deposit returns a recorded entry of the L1 queue.
func (q *depositQueue) Deposit(index uint64) (Deposit, bool) {
	if index < q.inboxFrom || index-q.inboxFrom >= uint64(len(q.inbox)) {
		return Deposit{}, false
	}
	return *q.inbox[index-q.inboxFrom], true
}

// checkRepeat checks entries that repeat the record, and refuses those that contradict it.
func (q *depositQueue) checkRepeat(ds []Deposit) error {
	for i := range ds {
		seen, ok := q.Deposit(ds[i].Index)
		switch {
		case !ok && ds[i].Index < q.inboxFrom: // consumed for good
		case !ok:
			return fmt.Errorf("deposit %d, next is %d: %w", ds[i].Index, q.Inbox().To, ErrInboxGap)
		case seen != ds[i]:
			return fmt.Errorf("deposit %d: %w", ds[i].Index, ErrContradiction)
		}
	}
	return errRepeat
}

// orphanDeposits removes the entries from blocks above a height.
func (q *depositQueue) orphanDeposits(above uint64) (orphaned int) {
	keep := len(q.inbox)
	for keep > 0 && q.inbox[keep-1].Block.Number > above {
		keep--
	}
	orphaned = len(q.inbox) - keep
	q.inbox = q.inbox[:keep:keep]
	return orphaned
}

// Creditable returns the index up to which, exclusive, recorded entries are deep enough on L1 to be credited. With
// depth 0 they must be in finalized blocks, otherwise in blocks that at least depth blocks follow. depth is the
// genesis's value, which SettingDepositDepth overrides.
func (c *Cursor) Creditable(depth uint32) uint64 {
	effective, _ := c.Setting(SettingDepositDepth, uint64(depth))
	i, _ := slices.BinarySearchFunc(c.inbox, effective, func(d *Deposit, depth uint64) int {
		deep := c.follow.Finalized != BlockRef{} && d.Block.Number <= c.follow.Finalized.Number
		if depth > 0 { // a finalized block is always deep enough
			deep = deep || c.follow.Latest.Number-min(c.follow.Latest.Number, d.Block.Number) >= depth
		}
		if deep {
			return -1
		}
		return 1
	})
	return c.inboxFrom + uint64(i)
}

// Deposited extends the record of the L1 queue by deposits in blocks up to the
// follow point, in the order of the queue.
type Deposited struct{ Deposits []Deposit }

func (e *Deposited) fields(c *codec) {
	list(c, &e.Deposits, MaxDeposits, depositBytes, (*codec).deposit)
}

// Queued is [Deposited] for entries of which some are exit requests.
type Queued struct{ Entries []Deposit }

func (e *Queued) fields(c *codec) { list(c, &e.Entries, MaxDeposits, depositBytes, (*codec).entry) }

func (e Queued) apply(c *Cursor, at Context) error {
	return Deposited{Deposits: e.Entries}.apply(c, at)
}

// InboxEvent returns the event that records entries of the L1 queue: one that every replica can read, if possible.
func InboxEvent(entries []Deposit) Event {
	if slices.ContainsFunc(entries, func(d Deposit) bool { return d.IsExit() }) {
		return Queued{Entries: entries}
	}
	return Deposited{Deposits: entries}
}

// apply adds entries that continue the record.
func (e Deposited) apply(c *Cursor, _ Context) error {
	if len(e.Deposits) == 0 || len(e.Deposits) > MaxDeposits {
		return fmt.Errorf("%d deposits: %w", len(e.Deposits), ErrMalformed)
	}
	in := c.Inbox()
	if first := e.Deposits[0].Index; first < in.To {
		return c.checkRepeat(e.Deposits)
	} else if first > in.To {
		return fmt.Errorf("deposit %d, next is %d: %w", first, in.To, ErrInboxGap)
	}
	if len(c.inbox)+len(e.Deposits) > MaxInbox {
		return fmt.Errorf("%d entries: %w", len(c.inbox), ErrInboxFull)
	}
	hash, last := in.ToHash, BlockRef{}
	if n := len(c.inbox); n > 0 {
		last = c.inbox[n-1].Block
	}
	for i := range e.Deposits {
		d := &e.Deposits[i]
		if err := c.checkDeposit(d, in.To+uint64(i), hash, last); err != nil {
			return fmt.Errorf("deposit %d: %w", d.Index, err)
		}
		hash, last = d.Hash, d.Block
	}
	for _, d := range e.Deposits {
		c.inbox = append(c.inbox, &d)
	}
	return nil
}

// checkDeposit checks that an entry may be at index, after an entry with the given rolling hash and block.
func (c *Cursor) checkDeposit(d *Deposit, index uint64, hash Hash, last BlockRef) error {
	switch {
	case d.Index != index:
		return fmt.Errorf("next is %d: %w", index, ErrInboxGap)
	case d.Asset == 0 || d.Address == (command.Address{}):
		return ErrMalformed
	case d.Extend(hash) != d.Hash:
		return ErrInboxHash
	case d.Block.Number < last.Number, d.Block.Number == last.Number && last != (BlockRef{}) && d.Block.Hash != last.Hash:
		return fmt.Errorf("block %d after %d: %w", d.Block.Number, last.Number, ErrBlockMismatch)
	}
	return c.checkOnChain(d.Block)
}

// PendingExits describes the recorded exit requests that no verified batch has consumed.
type PendingExits struct {
	Count int
	// Urgent is the request that has used the largest share of the time to its deadline. ElapsedPercent is that share;
	// above 100 anybody can freeze the contract.
	Urgent         Deposit
	ElapsedPercent int64
}

// PendingExits returns the pending requests at a wall-clock time, or at L1's time if that is later.
func (c *Cursor) PendingExits(nowMs int64) (p PendingExits) {
	nowMs = max(nowMs, c.follow.Latest.TimeMs)
	proven, _ := c.Batch(c.heads.Proven)
	for _, d := range c.inbox {
		if !d.IsExit() || d.Index < proven.InboxTo {
			continue
		}
		percent := 100 * (nowMs - d.Block.TimeMs) / max(d.DeadlineMs-d.Block.TimeMs, 1)
		if p.Count++; p.Count == 1 || percent > p.ElapsedPercent {
			p.Urgent, p.ElapsedPercent = *d, percent
		}
	}
	return p
}

// pruneInbox removes the entries that the newest finalized batch has consumed.
func (c *Cursor) pruneInbox() {
	b := c.record(c.heads.Finalized)
	if b == nil || b.InboxTo <= c.inboxFrom {
		return
	}
	n := min(b.InboxTo-c.inboxFrom, uint64(len(c.inbox)))
	if n == 0 {
		return
	}
	c.inboxHash = c.inbox[n-1].Hash
	c.inboxFrom += n
	c.inbox = slices.Clone(c.inbox[n:])
}

// RewindInbox makes the record begin at next, the entry up to which the state has consumed the queue after a
// rollback. It does so only if the record begins later, as it may in a lineage that continues another one. L1 still
// has the entries that are no longer recorded.
func (c *Cursor) RewindInbox(next uint64, hash Hash) {
	if next < c.inboxFrom {
		c.unshare()
		c.inboxFrom, c.inboxHash, c.inbox = next, hash, nil
	}
}

func (c *codec) deposit(d *Deposit) {
	c.uint(&d.Index)
	c.u32(&d.Asset)
	c.depositRest(d)
}

func (c *codec) depositRest(d *Deposit) {
	c.fixed(d.Token[:])
	c.fixed(d.Address[:])
	c.uint(&d.Amount)
	c.hash(&d.Hash)
	c.block(&d.Block)
}

// entry walks an entry of either kind. A recorded deposit never has asset 0, so a 0 in that place marks an exit
// request, and deposits keep the bytes that older versions know.
func (c *codec) entry(d *Deposit) {
	c.uint(&d.Index)
	mark := d.Asset
	if d.IsExit() {
		mark = 0
	}
	if c.u32(&mark); mark != 0 {
		if c.r != nil {
			d.Asset = mark
		}
		c.depositRest(d)
		return
	}
	c.u32(&d.Asset)
	c.fixed(d.Address[:])
	c.uint(&d.Account)
	c.ms(&d.DeadlineMs)
	c.hash(&d.Hash)
	c.block(&d.Block)
	if c.r != nil && c.r.Err() == nil && !d.IsExit() && (d.Asset != 0 || d.Account != 0) {
		c.r.Fail(command.ErrValue)
	}
}

// depositBytes is the least that an encoded entry takes.
const depositBytes = 1 + 4 + 4 + 20 + 1 + 8 + 32 + 41

func (c *codec) inboxRecord(x *Cursor) {
	c.uint(&x.inboxFrom)
	c.hash(&x.inboxHash)
	pointers(c, &x.inbox, MaxInbox, depositBytes, (*codec).entry)
	c.uint(&x.revertedAck)
}

// inboxWellFormed checks the rules that the decoder does not.
func (c *Cursor) inboxWellFormed() error {
	hash, last := c.inboxHash, BlockRef{}
	for i, d := range c.inbox {
		if d.Index != c.inboxFrom+uint64(i) || d.Index < c.inboxFrom || d.Asset == 0 || d.Block.Number < last.Number ||
			d.Block.Number > c.follow.Latest.Number || d.Extend(hash) != d.Hash {
			return fmt.Errorf("inbox entry %d does not continue the one before: %w", d.Index, command.ErrValue)
		}
		hash, last = d.Hash, d.Block
	}
	if c.revertedAck > uint64(len(c.rollbacks)) {
		return fmt.Errorf("acknowledged rollback %d of %d: %w", c.revertedAck, len(c.rollbacks), command.ErrValue)
	}
	return nil
}
