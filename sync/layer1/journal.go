package layer1

// Hosted endpoints do not show which transaction waits at a nonce. So a command notes its own in a file, for the next run.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/rlp"
)

type (
	journalKey  struct{}
	journalHome struct {
		dir      string
		progress func(format string, args ...any)
	}
)

// WithJournal returns a context under which transactions other than anchors are noted in a directory until their outcome
// is known. If the same call of the same account is still pending, and no process waits for it, it is continued instead
// of being sent twice. Without a usable directory nothing is noted. progress is told of that, and of each replacement.
func WithJournal(ctx context.Context, dir string, progress func(format string, args ...any)) context.Context {
	return context.WithValue(ctx, journalKey{}, journalHome{dir, progress})
}

func tell(ctx context.Context, format string, args ...any) {
	if home, _ := ctx.Value(journalKey{}).(journalHome); home.progress != nil {
		home.progress(format, args...)
	}
}

func journalDir(ctx context.Context) string {
	home, _ := ctx.Value(journalKey{}).(journalHome)
	return home.dir
}

// accountName names the signer's account in notes. Development chains share their ids, and often their genesis, so
// their first block tells them apart.
func (s *single) accountName(ctx context.Context) (string, error) {
	chain := s.client.ChainID()
	if journalDir(ctx) == "" || !IsDevelopmentChain(chain) {
		return fmt.Sprintf("%d-%x", chain, s.signer.Address()), nil
	}
	first, err := s.client.Block(ctx, AtNumber(1))
	if IsPruned(err) || errors.Is(err, ErrBehind) { // a new chain has no such block yet
		first, err = Block{}, nil
	}
	return fmt.Sprintf("%d-%x-%x", chain, first.Hash[:8], s.signer.Address()), err
}

func noteName(account, call string) string {
	return fmt.Sprintf("pending-%s-%x", account, sha256.Sum256([]byte(call)))
}

// readNote takes over the attempts of an earlier run. A damaged note counts as a lost one.
func (s *single) readNote() {
	if rlp.DecodeBytes(s.note.Read(), &s.attempts) != nil {
		s.attempts = nil
	}
}

func (s *single) writeNote() {
	raw, _ := rlp.EncodeToBytes(s.attempts)
	s.note.Write(raw)
}
