package consent

import (
	"crypto/sha256"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// OfReplay returns the payout of the withdrawals that a replay would bring back from a batch on, or nil if the replay needs no consent.
// The consent names the doubts, the exceptions and every one of those withdrawals, so a replay that has it brings back
// no other.
//
// An exception by sequence needs a consent even without a withdrawal. Each replay gives the transitions new sequences, so
// a command that is repeated after another rollback would leave out somebody else's.
func OfReplay(c *cursor.Cursor, first uint64, except command.Exceptions, withdrawals []batch.Withdrawal) *Payout {
	if len(withdrawals) == 0 && len(except.Sequences) == 0 {
		return nil
	}
	p, named := &Payout{First: first}, sha256.New()
	_, _ = fmt.Fprintf(named, "%x %v", c.Doubts(), except) // a hash never fails
	for _, w := range withdrawals {
		p.add(w)
		_, _ = fmt.Fprint(named, w)
	}
	p.Consent = fmt.Sprintf("replay-%x", named.Sum(nil)[:8])
	return p
}
