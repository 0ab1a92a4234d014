package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// Init ends successfully only when the book is on every replica's disk, in the archive and on L1, under one root.

// initialBook is the book that a cluster begins with. It is nil if the cluster begins empty.
type initialBook struct {
	state    *fsm.Replayer
	imported fsm.Imported
}

// readInitialBook reads --book. Init calls it before it writes or sends anything. Under --production the default is the
// empty book, after which imports are closed.
func readInitialBook(out *output, f *initFlags, dir string, report *initReport) (*initialBook, error) {
	if f.book == "" && !f.production {
		return nil, nil
	}
	for i := range f.replicas {
		if err := storage.Vacant(f.dataPath(dir, i)); err != nil {
			return nil, usage("%w: choose another --dir, or remove that directory if no replica ever ran on it", err)
		}
	}
	if f.book == "" {
		state, imported, err := recovery.EmptyBook(machineConfig())
		return &initialBook{state, imported}, err
	}
	state, imported, err := readBook(out, f.book)
	if err != nil {
		return nil, err
	}
	doc := bookDocumentOf(imported)
	report.Book = &doc
	return &initialBook{state, imported}, nil
}

// root returns the genesis root for the contract.
func (b *initialBook) root() [32]byte {
	if b == nil {
		return [32]byte{}
	}
	return b.imported.Root
}

// fits refuses a contract that was created with another root or already holds batches.
func (b *initialBook) fits(ctx context.Context, c *layer1.Contract) error {
	root, begun, err := genesisOnL1(ctx, c)
	switch {
	case err != nil:
		return err
	case root != b.imported.Root:
		return usage("--contract was created with root %x, the book has %x: deploy another with --genesis-root, or leave out --contract", root, b.imported.Root)
	case begun:
		return usage("--contract holds batches already: continue their history with `holdfast recover l1`")
	}
	return nil
}

func (f *initFlags) dataPath(dir string, i int) string {
	return filepath.Join(filepath.Dir(f.configPath(dir, i)), dataDir)
}

// writeBook writes the book for all replicas that init configures.
func (f *initFlags) writeBook(ctx context.Context, dir string, b *initialBook, base *config.Config) error {
	dirs := make([]string, f.replicas)
	for i := range dirs {
		dirs[i] = f.dataPath(dir, i)
	}
	err := b.write(ctx, base, dirs)
	if err != nil && base.L1.Contract != "" {
		err = fmt.Errorf("%w; the contract is deployed: run init again with --contract %s and another --dir", err, base.L1.Contract)
	}
	return err
}

// makeArchive opens a configuration's archive. If that is a directory, it makes it first.
func makeArchive(ctx context.Context, base *config.Config) (*da.Set, error) {
	if dir := base.ArchiveDirectory(); dir != "" {
		create := func(dir string) (any, error) { return nil, os.MkdirAll(dir, 0o750) }
		if _, err := da.InDirectory(ctx, dir, create); err != nil {
			return nil, fmt.Errorf("make the archive: %w", err)
		}
	}
	return openArchive(ctx, base)
}

// write puts the book into the configuration's archive, and makes each replica's data directory from it.
func (b *initialBook) write(ctx context.Context, base *config.Config, dataDirs []string) (err error) {
	set, err := makeArchive(ctx, base)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, set.Close()) }()
	genesis := newGenesis(base)
	if _, err = archiveBook(ctx, recovery.NewCheckpoints(set.Archive()), b.state, genesis); err != nil {
		return err
	}
	seed := seedConfig(base)
	seed.Lineage, seed.Index, seed.Term = genesis.Lineage, 1, 1
	for _, dir := range dataDirs {
		if err = storage.Seed(dir, seed, func(w io.Writer) error { return b.state.WriteGenesis(w, genesis) }); err != nil {
			return err
		}
	}
	return nil
}
