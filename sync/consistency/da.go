package consistency

// What must hold here: a payload counts as present only in a place from which it was fetched and hashed. A payload that
// was read once is read again only as a sample.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// DA fetches and checks payloads: *da.Reader.
type DA interface {
	Fetch(ctx context.Context, header batch.Header, refs []cursor.Ref) (da.Fetched, error)
}

// Headers finds the header that has a hash, and the place of its payload in the archive. The error matches da.ErrAbsent
// if the archive does not have it.
type Headers func(ctx context.Context, headerHash cursor.Hash) (batch.Header, cursor.Ref, error)

const (
	// fetchesPerCheck limits how many payloads one check reads from DA providers for one pair of layers.
	fetchesPerCheck = 8
	// checksPerSample is how many checks there are for each old batch that is read again.
	checksPerSample = 16
)

// place is where a payload is, or is said to be.
type place struct {
	header     cursor.Hash
	provider   uint8
	commitment cursor.Hash
	block      cursor.Hash // L1 block that names the place; zero for a payload that was read
}

func placeOf(header cursor.Hash, ref cursor.Ref) place {
	return place{header: header, provider: ref.Provider, commitment: ref.Commitment}
}

// forget drops the records of batches that are finalized or rolled back.
func (c *Checker) forget(cur *cursor.Cursor) {
	now := [2]uint64{cur.Heads().Finalized, uint64(len(cur.Rollbacks()))}
	if now == c.forgotten {
		return
	}
	c.forgotten = now
	live := map[cursor.Hash]bool{}
	for n := cur.Heads().Finalized + 1; n <= cur.Heads().Sealed; n++ {
		record, _ := cur.Batch(n)
		live[record.HeaderHash] = true
	}
	maps.DeleteFunc(c.read, func(p place, _ bool) bool { return !live[p.header] })
	maps.DeleteFunc(c.named, func(header cursor.Hash, _ place) bool { return !live[header] })
}

// checkDA reads back the payloads of unfinalized batches that this replica has not read yet.
func (c *Checker) checkDA(ctx context.Context, cur *cursor.Cursor) cursor.Verdict {
	heads := cur.Heads()
	budget := fetchesPerCheck
	for n := c.readTo.next(cur); n <= heads.Published && budget > 0; n++ {
		record, ok := cur.Batch(n)
		if !ok || len(record.Refs) == 0 || c.readAny(record) {
			c.readTo.pass(&record, cursor.Hash{})
			continue
		}
		sealed, err := c.config.Local.SealedHeader(n)
		if err != nil || sealed.Hash != record.HeaderHash {
			continue
		}
		budget--
		for _, ref := range record.Refs {
			if _, err = c.config.DA.Fetch(ctx, sealed.Header, []cursor.Ref{ref}); err == nil {
				c.read[placeOf(sealed.Hash, ref)] = true
				break
			}
		}
		if err != nil { // only now all are asked at once, so that the error is about all
			if _, err = c.config.DA.Fetch(ctx, sealed.Header, record.Refs); err != nil {
				return unreadable(cursor.LocalDA, n, err)
			}
		}
	}
	return c.lag(cursor.LocalDA, "published", heads.Published, heads.Sealed)
}

func (c *Checker) readAny(record cursor.Batch) bool {
	return slices.ContainsFunc(record.Refs, func(ref cursor.Ref) bool { return c.read[placeOf(record.HeaderHash, ref)] })
}

// unreadable judges a payload that no provider gave back: missing if every provider answered, otherwise unknown.
func unreadable(pair cursor.Pair, n uint64, err error) cursor.Verdict {
	v := cursor.Verdict{Pair: pair, Batch: n, Finding: cursor.Missing, Cause: cursor.CauseAbsent, Detail: err.Error()}
	var wrong *da.WrongBytesError
	switch {
	case !errors.Is(err, da.ErrAbsent):
		v.Finding, v.Cause = cursor.Unknown, cursor.CauseUnreachable
	case errors.As(err, &wrong):
		v.Cause = cursor.CauseWrongBytes
	}
	return v
}

// checkL1DA reads back the payloads that L1 names for the batches that it holds: of each unfinalized batch once, of the
// finalized ones a sample.
func (c *Checker) checkL1DA(ctx context.Context, cur *cursor.Cursor) cursor.Verdict {
	heads := cur.Heads()
	budget := fetchesPerCheck
	newest := c.namedTo.next(cur) - 1
	byBlock := map[uint64][]Committed{}
	for n := newest + 1; n <= heads.Sealed && budget > 0; n++ {
		record, ok := cur.Batch(n)
		if !ok || record.Commit == nil {
			break
		}
		newest = n
		if p, known := c.named[record.HeaderHash]; known && p.block == record.Commit.Block.Hash {
			p.block = cursor.Hash{}
			if c.read[p] {
				c.namedTo.pass(&record, record.Commit.Block.Hash)
				continue
			}
		}
		budget--
		if v, ok := c.readNamed(ctx, record, byBlock); !ok {
			return v
		}
	}
	if v, ok := c.sampleOld(ctx, heads.Finalized); !ok {
		return v
	}
	return consistent(cursor.L1DA, newest)
}

// readNamed reads back one batch from the place that L1 names.
func (c *Checker) readNamed(ctx context.Context, record cursor.Batch, byBlock map[uint64][]Committed) (v cursor.Verdict, ok bool) {
	n, at := record.Number, record.Commit.Block
	if _, asked := byBlock[at.Number]; !asked {
		commits, err := c.config.L1.Commits(ctx, at.Number)
		if err != nil {
			return unknown(cursor.L1DA, n, cursor.CauseUnreachable, err), false
		}
		byBlock[at.Number] = commits
	}
	commit, found := Committed{}, false
	for _, x := range byBlock[at.Number] {
		if x.Number == n {
			commit, found = x, true // the last commit in a block counts
		}
	}
	if !found { // if no endpoint had the receipt of an inclusion, its recorded block may be later than the real one
		var err error
		if commit, err = c.config.L1.Commit(ctx, n); err != nil {
			return unknown(cursor.L1DA, n, cursor.CauseUnreachable, err), false
		}
	}
	if commit.HeaderHash != record.HeaderHash {
		// The comparison with the contract decides whether that is a reorganization or another batch.
		return unknown(cursor.L1DA, n, cursor.CauseMoving,
			fmt.Errorf("L1 names the payload of header %x: %w", commit.HeaderHash, ErrMoved)), false
	}
	p := placeOf(record.HeaderHash, commit.Ref)
	if !c.read[p] {
		sealed, err := c.config.Local.SealedHeader(n)
		if err != nil || sealed.Hash != record.HeaderHash {
			return v, true // not kept here; another replica has it
		}
		if _, err = c.config.DA.Fetch(ctx, sealed.Header, []cursor.Ref{commit.Ref}); err != nil {
			return unreadable(cursor.L1DA, n, err), false
		}
		c.read[p] = true
	}
	p.block = at.Hash
	c.named[record.HeaderHash] = p
	return v, true
}

// sample walks the old batches in an order of its own, and comes back to one that was missing.
type sample struct {
	state   uint64
	checks  uint64
	pruned  uint64         // batches up to this one are not sampled
	suspect cursor.Verdict // newest finding about an old batch that could not be read back; zero if there is none
}

// next is splitmix64 (Steele, Lea, Flood, 2014).
func (s *sample) next(limit uint64) uint64 {
	s.state += 0x9e3779b97f4a7c15
	z := s.state
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return (z^z>>31)%limit + 1
}

// sampleOld reads back one finalized batch every few checks, from L1's own record of it. A finding stands until the same
// batch can be read again, or is known to be pruned.
func (c *Checker) sampleOld(ctx context.Context, finalized uint64) (v cursor.Verdict, ok bool) {
	s := &c.old
	s.checks++
	unread := c.config.ReadBatch == nil && c.config.Headers == nil
	if unread || finalized <= s.pruned || s.checks%checksPerSample != 0 {
		return s.suspect, s.suspect.Finding == 0
	}
	n := s.suspect.Batch
	if n == 0 {
		if c.config.MaySample != nil && !c.config.MaySample() {
			return v, true
		}
		n = s.pruned + s.next(finalized-s.pruned)
	}
	if v = c.readOld(ctx, n); v.Finding != 0 && c.config.Pruned != nil {
		pruned, err := c.config.Pruned(ctx)
		if err != nil {
			return unknown(cursor.L1DA, n, cursor.CauseUnreachable, err), false
		}
		if s.pruned = pruned; n <= pruned {
			v = cursor.Verdict{}
		}
	}
	switch v.Finding {
	case 0:
		s.suspect = cursor.Verdict{}
	case cursor.Unknown: // which changes no finding
		return v, false
	default:
		s.suspect = v
	}
	return s.suspect, s.suspect.Finding == 0
}

// readOld reads back an old batch; the verdict is zero if all is well.
func (c *Checker) readOld(ctx context.Context, n uint64) cursor.Verdict {
	read := c.config.ReadBatch
	if read == nil {
		read = c.readByHeader
	}
	if err := read(ctx, n); err != nil {
		return unreadable(cursor.L1DA, n, err)
	}
	return cursor.Verdict{}
}

// readByHeader stands in for Config.ReadBatch in programs that only set Config.Headers.
func (c *Checker) readByHeader(ctx context.Context, n uint64) error {
	commit, err := c.config.L1.Commit(ctx, n)
	if err != nil {
		return err
	}
	header, archived, err := c.config.Headers(ctx, commit.HeaderHash)
	if err != nil {
		return fmt.Errorf("the header of batch %d: %w", n, err)
	}
	// Blobs expire, and after that the archive keeps an old batch recoverable. So either place will do.
	refs := []cursor.Ref{commit.Ref}
	if commit.Ref.Provider != archived.Provider {
		refs = append(refs, archived)
	}
	_, err = c.config.DA.Fetch(ctx, header, refs)
	return err
}
