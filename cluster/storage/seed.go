package storage

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
)

// SeedConfig describes the beginning of a recovered cluster.
type SeedConfig struct {
	Cluster  string // name
	LogStore string // StoreBoltDB or StoreWAL, which is the default
	Lineage  [16]byte
	Peers    []Peer // the voters
	// Index and Term are those of the snapshot, after which the log goes on.
	Index, Term uint64
}

// storeFiles are the stores that a node keeps in its directory.
var storeFiles = [...]string{stableFile, walDir, snapshotsDir}

// seedingFile stands in a directory while Seed is at work in it.
const seedingFile = "SEEDING"

// Seed makes the data directory that each node of a recovered cluster begins with: one snapshot,
// which write streams, and no log. The directory belongs to no node: each voter gets a copy, and the
// first node that opens a copy makes it its own. Seed refuses a directory that holds a node's state
// with ErrNotEmpty. In one that an interrupted Seed left, it begins anew.
func Seed(dir string, c SeedConfig, write func(io.Writer) error) (err error) {
	c.LogStore = cmp.Or(c.LogStore, StoreWAL)
	if err = clearSeed(dir); err != nil {
		return fmt.Errorf("cluster: seed %s: %w", dir, err)
	}
	if err = durable.WriteFile(filepath.Join(dir, seedingFile), nil, 0o600); err != nil {
		return fmt.Errorf("cluster: seed %s: %w", dir, err)
	}
	if err = seedStores(dir, c); err == nil {
		err = seedSnapshot(dir, c, write)
	}
	if err != nil {
		return fmt.Errorf("cluster: seed %s: %w", dir, err)
	}
	// The VERSION file comes last: without it no node starts on the directory.
	d := &Directory{Path: dir, record: versionRecord{
		Layout: layoutVersion, Cluster: c.Cluster, Lineage: hex.EncodeToString(c.Lineage[:]), LogStore: c.LogStore, Initialized: true,
	}}
	if err = d.write(); err == nil {
		err = durable.SyncDirectory(filepath.Dir(filepath.Clean(dir))) // the directory itself may be new
	}
	if err != nil {
		return fmt.Errorf("cluster: seed %s: %w", dir, err)
	}
	return os.Remove(filepath.Join(dir, seedingFile))
}

// Vacant returns nil if Seed can begin in a directory, and ErrNotEmpty if the directory holds a
// node's state.
func Vacant(dir string) error {
	if seeding(dir) {
		return nil
	}
	for _, name := range append([]string{versionFile}, storeFiles[:]...) {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(fmt.Errorf("%w: %s", ErrNotEmpty, filepath.Join(dir, name)), err)
		}
	}
	return nil
}

// seeding reports whether a Seed was interrupted in a directory.
func seeding(dir string) bool {
	_, versioned := os.Lstat(filepath.Join(dir, versionFile))
	_, marked := os.Lstat(filepath.Join(dir, seedingFile))
	return marked == nil && errors.Is(versioned, fs.ErrNotExist)
}

// AbandonSeed removes what an interrupted Seed has left in a directory, if anything.
func AbandonSeed(dir string) error {
	if !seeding(dir) {
		return nil
	}
	if err := clearSeed(dir); err != nil {
		return err
	}
	return os.Remove(filepath.Join(dir, seedingFile))
}

// clearSeed makes the directory if it is new, and empties it if an interrupted Seed left it.
func clearSeed(dir string) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	if err := Vacant(dir); err != nil {
		return err
	}
	for _, name := range storeFiles {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

func seedStores(dir string, c SeedConfig) error {
	bolt, err := openBolt(filepath.Join(dir, stableFile))
	if err != nil {
		return err
	}
	if err = errors.Join(checksumStable{store: bolt}.SetUint64(keyTerm, c.Term), bolt.Close()); err != nil {
		return err
	}
	if c.LogStore != StoreWAL {
		return nil
	}
	log, err := openWAL(filepath.Join(dir, walDir), &inspection{dir: dir}, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	return log.Close()
}

func seedSnapshot(dir string, c SeedConfig, write func(io.Writer) error) error {
	files, err := openSnapshotFiles(dir, 1, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	_, transport := raft.NewInmemTransport("")
	sink, err := files.Create(1, c.Index, c.Term, Voters(c.Peers), c.Index, transport)
	if err != nil {
		return err
	}
	if err = write(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}
