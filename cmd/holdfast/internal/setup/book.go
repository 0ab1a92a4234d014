package setup

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/bookfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/seed"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// Init ends successfully only when the book is on every replica's disk, in the archive and on L1, under one root.

// InitialBook is the book that a cluster begins with. It is nil if the cluster begins empty.
type InitialBook struct {
	State    *fsm.Replayer
	Imported fsm.Imported
}

// readInitialBook reads --book. Init calls it before it writes or sends anything. In production the default is the
// empty book, after which imports are closed.
func readInitialBook(out *output.Printer, f *Options, dir string, report *initReport) (*InitialBook, error) {
	if f.Book == "" && !f.Production {
		return nil, nil
	}
	for i := range f.Replicas {
		if err := storage.Vacant(f.dataPath(dir, i)); err != nil {
			return nil, exitcode.Usagef(
				"%w: choose another --dir, or remove that directory if no replica ever ran on it", err)
		}
	}
	if f.Book == "" {
		state, imported, err := replay.EmptyBook(offline.MachineConfig())
		return &InitialBook{state, imported}, err
	}
	state, imported, err := bookfile.Read(out, f.Book)
	if err != nil {
		return nil, err
	}
	doc := bookfile.DocumentOf(imported)
	report.Book = &doc
	return &InitialBook{state, imported}, nil
}

// root returns the genesis root for the contract.
func (b *InitialBook) root() [32]byte {
	if b == nil {
		return [32]byte{}
	}
	return b.Imported.Root
}

// bookFor returns the book with which replicas begin on an existing contract. It refuses --book if the contract was
// created with another root or already holds batches. Production's empty book is only a default, and is dropped then.
func (f *Options) bookFor(ctx context.Context, c *layer1.Contract, b *InitialBook) (*InitialBook, error) {
	if b == nil {
		return nil, nil
	}
	root, begun, err := bookfile.GenesisOnL1(ctx, c)
	switch {
	case err != nil:
		return nil, err
	case root == b.Imported.Root && !begun:
		return b, nil
	case f.Book == "":
		return nil, nil
	case root != b.Imported.Root:
		return nil, exitcode.Usagef("--contract was created with root %x, the book has %x: "+
			"deploy another with --genesis-root, or leave out --contract", root, b.Imported.Root)
	}
	return nil, exitcode.Usagef("--contract holds batches already: continue their history with `holdfast recover`")
}

func (f *Options) dataPath(dir string, i int) string {
	return filepath.Join(filepath.Dir(f.configPath(dir, i)), dataDir)
}

// writeBook writes the book for all replicas that init configures.
func (f *Options) writeBook(ctx context.Context, dir string, b *InitialBook, base *config.Config) error {
	dirs := make([]string, f.Replicas)
	for i := range dirs {
		dirs[i] = f.dataPath(dir, i)
	}
	err := seed.Book{State: b.State}.Write(ctx, base, dirs)
	if err != nil && base.L1.Contract != "" {
		err = fmt.Errorf("%w; the contract is deployed: run init again with --contract %s and another --dir", err, base.L1.Contract)
	}
	return err
}
