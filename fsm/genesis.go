package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A history begins at batch 0. That is the empty state, or an existing book, which ImportBook executes record by record on
// the empty state. The contract is created with that root, and batch 1 begins at it. No payload holds batch 0. So replicas
// begin with a snapshot of it (Replayer.WriteGenesis), and a replay from L1 needs that snapshot too. The records have the
// sequence numbers before those of the first batch.
//
// The book's state comes from the state-transition function alone, so the rules for every state hold for it too. A book is
// imported whole or not at all.

// ErrBook is wrapped by every refusal of a book's content. An error in the format of its text wraps book.ErrMalformed.
var ErrBook = errors.New("fsm: the book cannot be imported")

// MaxImportedSupply is the most of an asset that a book may hold. L1 can queue at most as much again, so no deposit can
// exceed the supply's 64 bits and stop the queue.
const MaxImportedSupply = math.MaxUint64 / 2

// checkGenesis checks a genesis.
func checkGenesis(c *command.Genesis) error {
	kind := batch.PayloadKind(c.PayloadKind)
	if c.Lineage == ([16]byte{}) || kind != batch.PayloadTransitions && kind != batch.PayloadDiff {
		return fmt.Errorf("lineage %x, payload kind %d: %w", c.Lineage, c.PayloadKind, ErrGenesis)
	}
	if !c.Limits.Complete() {
		return fmt.Errorf("limits %+v: %w", c.Limits, ErrGenesis)
	}
	if c.HasCore() && c.MinVersion < Cores || len(c.CoreName) > cursor.MaxCoreName {
		return fmt.Errorf("core %q at minimum version %d: %w", c.CoreName, c.MinVersion, ErrGenesis)
	}
	return nil
}

// begin begins a history under a well-formed genesis.
func (r *replica) begin(c command.Genesis) error {
	r.clamp(c.TimeMs)
	r.genesis, r.minVersion = c, c.MinVersion
	r.sessions = session.New(r.sessionLimits()) // before the genesis no session could be opened
	r.cursor.SetCoreDefaults(c.CoreRequired, c.CoreName)
	return r.cursor.Genesis(c.Lineage, r.at())
}

// WriteGenesis writes the state at batch 0, an imported book, in the snapshot format that Restore reads. It may be
// called several times.
func (p *Replayer) WriteGenesis(w io.Writer, genesis command.Genesis) error {
	if err := checkGenesis(&genesis); err != nil {
		return err
	}
	if p.r.newestBatch() != 0 {
		return fmt.Errorf("genesis at batch %d: %w", p.r.newestBatch(), errHandover)
	}
	out := *p.r
	out.index, out.cursor = 1, cursor.New()
	if err := out.begin(genesis); err != nil {
		return err
	}
	out.cursor.SetApplied(p.Sequence())
	out.keepSymbols(p.r.cursor)
	c, err := out.capture()
	if err != nil {
		return err
	}
	defer c.Release()
	return c.write(w)
}

// importChunk is how many records are executed before their changes are applied to the tree.
const importChunk = 1 << 17

// Imported summarizes a book.
type Imported struct {
	Root     [32]byte
	Records  uint64
	Accounts uint64
	Markets  uint64
	Orders   uint64
	Assets   []ImportedAsset // in the book's order
	// Doubts name what no new history should begin with: symbols that were left out, and accounts with the zero address.
	// They fail no import, because an existing history may have begun with them.
	Doubts []string
}

// ImportedAsset is an asset of a book.
type ImportedAsset struct {
	ID       uint32
	Token    command.Address
	Supply   uint64
	Decimals uint8
	Symbol   string
	Line     uint64 // of its record
}

// ImportBook executes a book on the empty state and ends the import. The replayer that it returns is at batch 0. The
// records and the end of the import have the first sequence numbers, and the first batch continues after them.
func ImportBook(config Config, in io.Reader) (*Replayer, Imported, error) {
	config = config.withDefaults()
	i := &importer{r: bareReplica(&config)}
	i.r.genesis.Limits = command.DefaultLimits()
	records := book.NewReader(in)
	for {
		record, err := records.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = i.add(&record)
		}
		if err != nil {
			return nil, Imported{}, fmt.Errorf("import: %w", err)
		}
	}
	if err := i.finish(); err != nil {
		return nil, Imported{}, fmt.Errorf("import: %w", err)
	}
	return &Replayer{r: i.r}, i.out, nil
}

type importer struct {
	r       *replica
	out     Imported
	receipt state.Receipt
	scratch []command.Transition
	changes []tree.Change
	bytes   []byte

	keyless, firstKeyless uint64 // how many accounts have the zero address, and the line of the first
}

func (i *importer) add(record *book.Record) error {
	t := &record.Transition
	wrong := func(format string, args ...any) error {
		return &book.LineError{Line: record.Line, Reason: fmt.Errorf("%w: %s", ErrBook, fmt.Sprintf(format, args...))}
	}
	if err := i.apply(t); err != nil {
		return err
	}
	if i.receipt.Code != state.Accepted {
		return wrong("%s: %s", t.Kind, i.receipt.Code)
	}
	i.out.Records++
	switch t.Kind { //nolint:exhaustive // the others are not counted
	case command.RegisterAsset:
		if record.Supply > MaxImportedSupply {
			return wrong("asset %d has a supply of %d, at most %d is taken", t.Asset, record.Supply, uint64(MaxImportedSupply))
		}
		i.out.Assets = append(i.out.Assets, ImportedAsset{
			ID: t.Asset, Token: t.Address, Supply: record.Supply, Decimals: t.Decimals,
			Symbol: i.name(cursor.Listing{ID: t.Asset}, record), Line: record.Line,
		})
	case command.CreateMarket:
		i.name(cursor.Listing{Market: true, ID: t.Market}, record)
		i.out.Markets++
	case command.ImportAccount:
		i.out.Accounts++
		if t.Address == (command.Address{}) {
			i.keyless, i.firstKeyless = i.keyless+1, cmp.Or(i.firstKeyless, record.Line)
		}
	case command.ImportOrder:
		i.out.Orders++
	}
	if i.out.Records%importChunk == 0 {
		return i.flush()
	}
	return nil
}

// name gives an asset or a market the symbol of its record, and returns the symbol that it has then.
func (i *importer) name(l cursor.Listing, record *book.Record) string {
	if record.Symbol == "" {
		return ""
	}
	err := i.r.cursor.Apply(cursor.Named{Listing: l, Symbol: record.Symbol}, cursor.Context{})
	if refused, ok := errors.AsType[*cursor.IllegalError](err); ok {
		doubt := fmt.Sprintf("line %d: %s cannot have this symbol: %v", record.Line, l, refused.Reason)
		i.out.Doubts = append(i.out.Doubts, doubt)
	}
	return i.r.cursor.Symbol(l)
}

func (i *importer) apply(t *command.Transition) error {
	// A book has one root, whichever program version its cluster begins with.
	i.scratch = state.Version1.Apply(i.r.store, t, &i.receipt, i.scratch[:0])
	return i.r.store.Err()
}

// flush applies the changes of the executed records to the tree.
func (i *importer) flush() error {
	i.changes, i.bytes = i.r.store.Changes(i.changes[:0], i.bytes[:0])
	return i.r.tree.ApplyAny(i.changes)
}

// finish compares the supplies, ends the import, and seals the state as batch 0.
func (i *importer) finish() error {
	for _, a := range i.out.Assets {
		if held, _ := i.r.store.Asset(a.ID); held.Supply != a.Supply {
			return &book.LineError{Line: a.Line, Reason: fmt.Errorf("%w: asset %d has a supply of %d, its balances sum up to %d", ErrBook, a.ID, a.Supply, held.Supply)}
		}
	}
	if i.keyless > 0 {
		i.out.Doubts = append(i.out.Doubts, fmt.Sprintf(
			"line %d: the account has the zero address (%d accounts in all). "+
				"Nobody can force an exit from such an account, and a freeze locks its balances for good: "+
				"give it its owner's address", i.firstKeyless, i.keyless))
	}
	if err := i.apply(&command.Transition{Kind: command.EndImport}); err != nil {
		return err
	}
	if err := i.flush(); err != nil {
		return err
	}
	r := i.r
	version, root := r.tree.Seal()
	r.versions.kept = []keptVersion{{version: version, root: root}}
	r.size = r.tree.Stats()
	r.summarize()
	i.out.Root = root
	if err := r.readBase(); err != nil {
		return err
	}
	if r.base.counters != r.store.Counters() {
		return fmt.Errorf("assert the counters of the import: %w", errStoresDiffer)
	}
	var err error
	r.addresses, err = loadAddressBook(r.store)
	return err
}
