package fsm

import (
	"encoding/binary"
	"math/bits"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// If payloads are stored on L1, each must fit into one transaction (cursor.PayloadLimit). The leader cannot ensure
// that, because any number of transitions may enter the log before its Cut does. So the machine cuts the batch before a
// transition that might not fit.
//
// It does not encode the open batch to find its size: one more transition can change the unit of a whole column, so
// that would have to be repeated for each. It keeps an upper bound instead, which is two to three times the real size.
// Smaller batches cost little, because one transaction carries several.

// Upper bounds of the parts of a payload, in bytes (deploy/manual/reference/formats.md has the layout).
const (
	payloadOverhead = 128  // the directory, the base of the order column, and the shape of a cancel
	shapeBytes      = 10   // a shape, at its first use
	maxShapes       = 1024 // more than normalized transitions have
	shapeNumber     = 2
	marketBytes     = 25  // a market's id and units, at its first use
	maxRowBytes     = 176 // all that one transition can add
	diffRecordBytes = 64  // a changed record in a net diff
)

// MinPayloadLimit is the smallest limit that every submission fits into. The largest is a cancel-all.
const MinPayloadLimit = payloadOverhead + maxRowBytes + state.MaxTouched*(shapeNumber+binary.MaxVarintLen64)

// payloadSize is an upper bound of the size of a payload's first rows. It is a function of these rows and of the first
// one's sequence number, so it is in no snapshot.
type payloadSize struct {
	rows, bytes, shapes int
	markets             map[uint32]struct{}

	// The highest values so far of the columns that store differences.
	account, client, price, inbox uint64
}

// add extends the bound by the transition with an accepted sequence number.
func (s *payloadSize) add(t *command.Transition, sequence uint64) {
	s.rows++
	s.bytes += shapeNumber
	if t.Kind != command.Cancel && s.shapes < maxShapes {
		s.shapes++
		s.bytes += shapeBytes
	}
	if t.Market != 0 {
		if _, known := s.markets[t.Market]; !known {
			if s.markets == nil {
				s.markets = map[uint32]struct{}{}
			}
			s.markets[t.Market] = struct{}{}
			s.bytes += marketBytes
		}
		s.bytes += varintBytes(uint64(len(s.markets)))
	}
	if t.Account != 0 { // its number in the batch, or a mark and its id
		s.bytes += max(varintBytes(uint64(s.rows)), 1+differenceBytes(&s.account, t.Account))
	}
	if t.Order != 0 { // an order's id is the sequence number that placed it
		s.bytes += varintBytes(sequence - t.Order)
	}
	s.bytes += differenceBytes(&s.client, t.ClientID) + differenceBytes(&s.price, t.Price) +
		differenceBytes(&s.inbox, t.Inbox)
	for _, v := range [...]uint64{
		t.Size, t.Amount, uint64(t.Asset), uint64(t.Quote), t.Tick, t.Lot, uint64(t.Decimals), uint64(t.MakerFee),
		uint64(t.TakerFee),
	} {
		s.bytes += varintBytes(v)
	}
	if t.Address != (command.Address{}) {
		s.bytes += len(t.Address)
	}
}

// varintBytes returns the size of a field in its column. A field that is 0 is not stored.
func varintBytes(v uint64) int { return (bits.Len64(v) + 6) / 7 }

// differenceBytes bounds the size of a field that is stored as its signed difference from an earlier one, or from that
// one's successor.
func differenceBytes(highest *uint64, v uint64) int {
	if v == 0 {
		return 0
	}
	*highest = max(*highest, v)
	return varintBytes(2 * (min(*highest, 1<<62) + 1))
}

// cancelBytes bounds what n cancels add to the open batch's payload.
func (r *replica) cancelBytes(n int) int {
	return n * (shapeNumber + varintBytes(r.store.Counters().Sequence+uint64(n)))
}

// submissionBytes bounds what a submission adds to the open batch's payload.
func (r *replica) submissionBytes(t *command.Transition) int {
	if t.Kind == command.CancelAll {
		return r.cancelBytes(state.MaxTouched)
	}
	return maxRowBytes
}

// payloadFits reports whether the open batch's payload stays within the limit if it grows by more bytes. An empty batch
// takes anything. For net diffs this is only an estimate, because one order may change thousands of records.
func (r *replica) payloadFits(more int) bool {
	limit, open := int(r.cursor.PayloadLimit().Bytes), &r.open
	if limit == 0 || len(open.transitions) == 0 {
		return true
	}
	if batch.PayloadKind(r.genesis.PayloadKind) == batch.PayloadDiff {
		return r.store.Touched()*diffRecordBytes <= limit/2
	}
	before := r.store.Counters().Sequence - uint64(len(open.transitions))
	for i := open.size.rows; i < len(open.transitions); i++ {
		open.size.add(&open.transitions[i], before+uint64(i)+1)
	}
	return payloadOverhead+open.size.bytes+more <= limit
}
