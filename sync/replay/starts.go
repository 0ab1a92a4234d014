package replay

import (
	"cmp"
	"slices"
)

// StartKind says where a reader gets a state at which its replay can begin.
type StartKind uint8

// Kinds of starts.
const (
	// Stored is a state that the reader has: a checkpoint, a backup, a data directory or a book.
	Stored StartKind = iota
	// Empty is the state at batch 0 of a history that needs no book.
	Empty
	// OnL1 is a published checkpoint that lists every unclaimed withdrawal.
	OnL1
	// Borrowed is a checkpoint in somebody else's archive.
	Borrowed
	// AnyOnL1 also admits a checkpoint on L1 that leaves out an unclaimed withdrawal. A stranger could hide that
	// withdrawal with it, so it is only for a reader that has no other way.
	AnyOnL1
)

// Start is one place to look for a state. Whether it has an intact one of this history shows only when it is read.
type Start struct {
	Kind        StartKind
	Index       int    // into [StartFacts].Stored, if Kind is Stored
	First, Last uint64 // the batches that the state may be of
}

// StartFacts says which states a reader can get.
type StartFacts struct {
	Stored                     []uint64 // the batch of each stored state
	Empty, Published, Borrowed bool     // whether it can get starts of that kind
	// Finalized is the newest batch of which it can use somebody else's state. It needs every later batch itself,
	// because L1 may still revert those.
	Finalized uint64
	// Audits says that it has its book in order to execute the whole history, as a watcher does.
	Audits bool
}

// Order returns the starts in the order in which a recovery, its probe and a watcher try them.
//
// The reader's own states come first, the nearest first, because they also have decisions and keys, and no stranger can
// delay them. But a published checkpoint comes before batch 0, which needs every payload, also those that have expired.
func Order(f StartFacts) []Start {
	var starts, books []Start
	for i, n := range f.Stored {
		if s := (Start{Kind: Stored, Index: i, First: n, Last: n}); n > 0 || f.Audits {
			starts = append(starts, s)
		} else {
			books = append(books, s)
		}
	}
	slices.SortStableFunc(starts, func(a, b Start) int { return cmp.Compare(b.Last, a.Last) })
	return slices.Concat(
		starts,
		startIf(f.Published, OnL1, 1, f.Finalized),
		books,
		startIf(f.Empty, Empty, 0, 0),
		startIf(f.Published, OnL1, 0, 0),
		OrderFrom(f, 0, true),
	)
}

// OrderFrom returns the starts that remain for a reader which cannot get to batch n by itself. lost says that every
// source has answered, so that waiting will not help.
func OrderFrom(f StartFacts, n uint64, lost bool) []Start {
	published := OnL1
	if lost {
		published = AnyOnL1
	}
	return append(startIf(f.Borrowed, Borrowed, n, f.Finalized), startIf(f.Published, published, n, f.Finalized)...)
}

func startIf(available bool, kind StartKind, first, last uint64) []Start {
	if !available || first > last {
		return nil
	}
	return []Start{{Kind: kind, First: first, Last: last}}
}
