package tables

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/fsm/effects"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Writer writes one part of the tables of events. Only one goroutine may use it.
type Writer struct {
	export *Export
	names  *names

	orders, fills, postings, deposits, withdrawals, rejections, batches, transactions *table

	tables  []*table
	growing map[string]*growingFile
	lines   *growingFile // nil without that format
	line    []byte
	effects effects.Effects
	err     error
}

const linesName = "history.jsonl"

// Open begins the part that has the batches from first on. from are the ends of the part before, or nil for an export's
// first part. It removes the closing tables, which no longer fit.
func Open(e *Export, first uint64, from Ends) (*Writer, error) {
	w := &Writer{export: e, names: newNames(e.Symbols, nil), growing: map[string]*growingFile{}}
	err := e.removeWhole(closingTables()...)
	if e.has(Lines) && err == nil {
		if w.lines, err = openGrowing(e.path(linesName), from[linesName]); err == nil {
			w.growing[linesName] = w.lines
		}
	}
	for _, x := range []struct {
		layout layout
		table  **table
	}{
		{ordersLayout, &w.orders},
		{fillsLayout, &w.fills},
		{postingsLayout, &w.postings},
		{depositsLayout, &w.deposits},
		{withdrawalsLayout, &w.withdrawals},
		{rejectionsLayout, &w.rejections},
		{batchesLayout, &w.batches},
		{transactionsLayout, &w.transactions},
	} {
		part := fmt.Sprintf("%012d.parquet", first)
		if e.has(Parquet) && err == nil {
			err = removeParts(e.path(x.layout.name), part, from == nil)
		}
		if err == nil {
			*x.table, err = e.open(x.layout, filepath.Join(x.layout.name, part), from, w.growing)
			w.tables = append(w.tables, *x.table)
		}
	}
	if err != nil {
		_, unclosed := w.Close()
		return nil, errors.Join(err, unclosed)
	}
	return w, nil
}

// removeParts makes a table's directory, and removes its parts from one name on, or all.
func removeParts(dir, first string, all bool) error {
	if err := os.MkdirAll(dir, directoryMode); err != nil {
		return fmt.Errorf("tables: %w", err)
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if ours, _ := filepath.Match("[0-9]*.parquet*", e.Name()); err == nil && ours && (all || e.Name() >= first) {
			err = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	if err != nil {
		return fmt.Errorf("tables: %w", err)
	}
	return nil
}

// Store is the state after the transition that is written.
type Store interface {
	state.Getter
	effects.Markets
}

// Err returns the first error of a write, after which the part is useless.
func (w *Writer) Err() error {
	err := errors.Join(w.err, w.names.err)
	for _, t := range w.tables {
		err = errors.Join(err, t.failed())
	}
	if w.lines != nil {
		err = errors.Join(err, w.lines.failed())
	}
	return err
}

// Close makes the part durable, and returns its ends.
func (w *Writer) Close() (Ends, error) {
	err := errors.Join(w.err, w.names.err)
	for _, t := range w.tables {
		err = errors.Join(err, t.close())
	}
	if w.lines != nil {
		err = errors.Join(err, w.lines.close())
	}
	ends := Ends{}
	for name, f := range w.growing {
		ends[name] = f.end
	}
	return ends, err
}
