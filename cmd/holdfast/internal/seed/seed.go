// Package seed makes what a new history begins with: the checkpoint of its book, and its replicas' data directories.
//
//	err := book.Write(ctx, cfg, dataDirs)
package seed

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// NewGenesis returns the genesis of a configuration, with a new random lineage.
func NewGenesis(cfg *config.Config) command.Genesis {
	g := node.Genesis(cfg)
	rand.Read(g.Lineage[:])
	g.TimeMs = time.Now().UnixMilli()
	return g
}

// Book is an imported book.
type Book struct{ State *fsm.Replayer }

// Archive makes the checkpoint of batch 0.
func (b Book) Archive(ctx context.Context, to *da.Archive, genesis command.Genesis) (*archive.Manifest, error) {
	r, w := io.Pipe()
	go func() { _ = w.CloseWithError(b.State.WriteGenesis(w, genesis)) }() // the reader gets the error
	m, _, err := archive.NewCheckpoints(to).Create(ctx,
		archive.Source{Snapshot: r, Term: 1, Node: "init", NowMs: genesis.TimeMs})
	return m, errors.Join(err, r.Close())
}

// Write puts the book into the configuration's archive, and makes each replica's data directory from it.
func (b Book) Write(ctx context.Context, cfg *config.Config, dataDirs []string) (err error) {
	archive, err := openArchive(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, archive.Close()) }()
	genesis := NewGenesis(cfg)
	if _, err = b.Archive(ctx, archive, genesis); err != nil {
		return err
	}
	c := node.SeedConfig(cfg)
	c.Lineage, c.Index, c.Term = genesis.Lineage, 1, 1
	for _, dir := range dataDirs {
		if err = storage.Seed(dir, c, func(w io.Writer) error { return b.State.WriteGenesis(w, genesis) }); err != nil {
			return err
		}
	}
	return nil
}

// TryArchive writes and reads an object, so that an archive that cannot take a book is found before anything is paid.
func TryArchive(ctx context.Context, cfg *config.Config) (err error) {
	archive, err := openArchive(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, archive.Close()) }()
	name := "init-" + rand.Text()
	if err = archive.Put(ctx, name, []byte("probe\n")); err == nil {
		_, err = archive.Head(ctx, name, 1)
		_ = archive.Remove(ctx, name) // the book needs no delete; doctor reports a store that forbids it
	}
	if err != nil {
		return fmt.Errorf("nothing was deployed, because the archive cannot take the book: %w", err)
	}
	return nil
}

// MakeArchive makes the directory of a new cluster's archive, if it has one. Replicas never do.
func MakeArchive(ctx context.Context, cfg *config.Config) error {
	dir := cfg.ArchiveDirectory()
	if cfg.DA.Archive == "" || dir == "" {
		return nil
	}
	create := func(dir string) (any, error) { return nil, os.MkdirAll(dir, 0o750) }
	if _, err := da.InDirectory(ctx, dir, create); err != nil {
		return fmt.Errorf("make the archive: %w", err)
	}
	return nil
}

// openArchive opens the archive of a new cluster.
func openArchive(ctx context.Context, cfg *config.Config) (*da.Archive, error) {
	if err := MakeArchive(ctx, cfg); err != nil {
		return nil, err
	}
	return da.OpenArchive(ctx, cfg.ArchiveURL(), da.ArchiveOptions{})
}
