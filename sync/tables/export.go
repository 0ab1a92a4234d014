package tables

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

const fileMode, directoryMode = 0o600, 0o750

// Format is a kind of files.
type Format string

// The formats.
const (
	Parquet Format = "parquet"
	CSV     Format = "csv"
	Lines   Format = "jsonl" // history.jsonl: no tables, but a line for each transition
)

// Export says where and how tables are written.
type Export struct {
	Directory string
	Formats   []Format
	// Accounts limits the tables to these, and hides the other side of their fills; empty for all. It must be sorted.
	Accounts []uint64
	// Symbols has those of assets and markets; nil for none.
	Symbols *cursor.Cursor
	// AppendLine appends a transition's line of history.jsonl. timeMs is 0 if it is unknown.
	AppendLine func(dst []byte, h *batch.Header, timeMs int64, t *command.Transition, r *state.Receipt) ([]byte, error)
}

func (e *Export) has(f Format) bool { return slices.Contains(e.Formats, f) }

func (e *Export) shows(account uint64) bool {
	if len(e.Accounts) == 0 {
		return true
	}
	_, found := slices.BinarySearch(e.Accounts, account)
	return found
}

func (e *Export) path(name string) string { return filepath.Join(e.Directory, name) }

// open returns a table whose Parquet file has a name, and whose CSV file continues at an end. It adds the latter to a
// list of growing files.
func (e *Export) open(l layout, parquetName string, from Ends, growing map[string]*growingFile) (*table, error) {
	t := &table{name: l.name, columns: l.parse()}
	if name := l.name + ".csv"; e.has(CSV) {
		f, err := openGrowing(e.path(name), from[name])
		if err != nil {
			return t, err
		}
		t.sinks, growing[name] = append(t.sinks, newCSV(f, l)), f
	}
	if e.has(Parquet) {
		f, err := createParquet(e.path(parquetName), l)
		if err != nil {
			return t, err
		}
		t.sinks = append(t.sinks, f)
	}
	return t, nil
}

// writeWhole writes a table that has no parts.
func (e *Export) writeWhole(l layout, rows func(*table) error) error {
	t, err := e.open(l, l.name+".parquet", nil, map[string]*growingFile{})
	if err == nil && len(t.sinks) > 0 {
		err = rows(t)
	}
	return errors.Join(err, t.close())
}

// removeWhole removes tables that have no parts.
func (e *Export) removeWhole(all ...layout) error {
	for _, l := range all {
		for _, suffix := range []string{".parquet", ".csv"} {
			if err := os.Remove(e.path(l.name + suffix)); err != nil && !errors.Is(err, os.ErrNotExist) {
				return fmt.Errorf("tables: %w", err)
			}
		}
	}
	return nil
}
