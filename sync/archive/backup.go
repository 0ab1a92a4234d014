package archive

// A backup is an archive of its own: one checkpoint, the books and the payloads of the cluster's archive, and a
// description, which is written last. It has no high-water mark: a mark as old as the backup would claim that nothing
// was lost.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	backupName   = "backup.json"
	backupFormat = 1
	// copyConcurrency is how many payloads are copied or verified at a time.
	copyConcurrency = 8
)

// copiedPrefixes begin the names of the objects that a backup holds besides checkpoints, payloads and their companions.
var copiedPrefixes = []string{prunedPrefix, spansPrefix, "audit/"}

// Errors about backups.
var (
	// ErrNoBackup says that a file or a bucket holds no complete backup.
	ErrNoBackup = errors.New("archive: no complete backup")
	// ErrOwnArchive says that a backup would be written into the archive that it copies.
	ErrOwnArchive = errors.New("archive: this is the cluster's own archive, and a backup belongs somewhere else")
	// ErrOtherHistory says that a backup would replace that of another history.
	ErrOtherHistory = errors.New("archive: this place holds the backups of another history, so name a new one")
)

// backupDescription is the content of backupName.
type backupDescription struct {
	Format     int    `json:"format"`
	Checkpoint string `json:"checkpoint"`
	Payloads   int    `json:"payloads"`
}

// Backup is a complete backup.
type Backup struct {
	Manifest *Manifest // of its checkpoint
	Payloads int       // how many it holds
	Store    *da.Archive
}

// Copied says what a backup took from the archive.
type Copied struct {
	Payloads int              // that the backup did not hold yet, or held damaged
	Unread   int              // that it held already, and that were not verified again
	Damaged  []DamagedPayload // those of which the archive has no intact copy
}

// DamagedPayload names the object of a payload, and its damage.
type DamagedPayload struct {
	What string `json:"what"`
	Why  string `json:"why"`
}

// OpenBackup reads the description of the newest backup in a store.
func OpenBackup(ctx context.Context, store *da.Archive) (*Backup, error) {
	raw, err := store.Get(ctx, backupName, maxManifest)
	if errors.Is(err, da.ErrAbsent) {
		return nil, fmt.Errorf("%w: %s is missing, so this is no backup, or it was interrupted", ErrNoBackup, backupName)
	}
	if err != nil {
		return nil, err
	}
	var d backupDescription
	if err = json.Unmarshal(raw, &d); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, backupName, err)
	}
	if d.Format != backupFormat {
		return nil, fmt.Errorf("%w: it has format %d, and this release reads %d", ErrNoBackup, d.Format, backupFormat)
	}
	m, err := NewCheckpoints(store).Load(ctx, d.Checkpoint)
	if errors.Is(err, ErrNoCheckpoint) {
		err = fmt.Errorf("%w: the backup lacks its checkpoint %s", ErrDamaged, d.Checkpoint)
	}
	return &Backup{Manifest: m, Payloads: d.Payloads, Store: store}, err
}

// MakeBackup copies a checkpoint and the payloads of an archive into a store. It copies only what the store lacks, so
// it resumes after an interruption, and the store's earlier backup stays valid until the new one is complete. It reads
// everything back that it wrote, and builds the checkpoint's state from the copy. With repair it also reads the
// payloads that the store holds already, and copies the damaged ones again. The contract is nil if there is no L1, or
// if it does not answer.
func MakeBackup(
	ctx context.Context, archive, store *da.Archive, m *Manifest, config fsm.Config, contract *layer1.Contract, repair bool,
) (*Backup, Copied, error) {
	if err := checkDistinct(ctx, archive, store, m); err != nil {
		return nil, Copied{}, err
	}
	if err := checkSameHistory(ctx, archive, store, m, contract); err != nil {
		return nil, Copied{}, err
	}
	if err := CopyCheckpoints(ctx, archive, store, m); err != nil {
		return nil, Copied{}, err
	}
	if _, err := NewCheckpoints(store).Verify(ctx, m, config); err != nil {
		return nil, Copied{}, err
	}
	held, copied, err := CopyObjects(ctx, archive, store, repair)
	if err != nil {
		return nil, copied, err
	}
	// The copy may have taken hours, in which a successor has made its first backup.
	if err = checkSameHistory(ctx, archive, store, m, contract); err != nil {
		return nil, copied, err
	}
	raw, err := json.Marshal(backupDescription{Format: backupFormat, Checkpoint: m.Name(), Payloads: held})
	if err == nil {
		err = store.Put(ctx, backupName, append(raw, '\n'))
	}
	return &Backup{Manifest: m, Payloads: held, Store: store}, copied, err
}

// Verify reads the whole backup. It builds the checkpoint's state, and compares each payload with its header.
func (b *Backup) Verify(ctx context.Context, config fsm.Config) error {
	if _, err := NewCheckpoints(b.Store).Verify(ctx, b.Manifest, config); err != nil {
		return err
	}
	held, others, err := listObjects(ctx, b.Store)
	if err != nil {
		return err
	}
	if len(held) < b.Payloads {
		return fmt.Errorf("%w: the backup holds %d of its %d payloads", ErrDamaged, len(held), b.Payloads)
	}
	damaged, err := eachPayload(ctx, b.Store, held, func(context.Context, da.Object) error { return nil })
	if err == nil && len(damaged) > 0 {
		err = fmt.Errorf("%w: %d payloads of the backup, first %s: %s",
			ErrDamaged, len(damaged), damaged[0].What, damaged[0].Why)
	}
	if err != nil {
		return err
	}
	return each(ctx, others, func(ctx context.Context, name string) (failed error) {
		if isCompanion(name) {
			_, failed = readCompanion(ctx, b.Store, name)
		}
		return failed
	})
}

// CopyCheckpoints copies a checkpoint, and the books that histories began with. With ErrUnread, a book may be left out.
func CopyCheckpoints(ctx context.Context, from, to *da.Archive, m *Manifest) error {
	source := NewCheckpoints(from)
	list, err := source.List(ctx)
	if err != nil {
		return err
	}
	wanted := []*Manifest{m}
	for _, l := range list {
		if l.Manifest != nil && l.Manifest.IsBook() && l.Name != m.Name() {
			wanted = append(wanted, l.Manifest)
		}
	}
	for _, w := range wanted {
		content, err := source.Open(ctx, w)
		if err != nil {
			return err
		}
		_, _, err = NewCheckpoints(to).Create(ctx, Source{
			Snapshot: content, Term: w.Term, Node: w.Node, NowMs: w.MadeMs,
			Anchor: func(uint64, [32]byte) *Anchor { return w.L1 },
		})
		if err = errors.Join(err, content.Close()); err != nil {
			return fmt.Errorf("copy checkpoint %s: %w", w.Name(), err)
		}
	}
	return Unread(list, 0, 0)
}

// CopyObjects copies the payloads and the other objects that the target lacks. held is how many payloads it has then.
// With repair, a payload that the target cannot give back intact counts as lacking.
func CopyObjects(ctx context.Context, from, to *da.Archive, repair bool) (held int, copied Copied, err error) {
	have, haveOthers, err := listObjects(ctx, to)
	if err != nil {
		return 0, copied, err
	}
	lacking, others, err := listObjects(ctx, from)
	if err != nil {
		return 0, copied, err
	}
	var unusable [][32]byte
	if !repair {
		copied.Unread = len(have)
	} else if unusable, err = unusablePayloads(ctx, to, have); err != nil {
		return 0, copied, err
	}
	for _, hash := range unusable {
		delete(have, hash)
		lacking[hash] = true // if the source lacks it too, it is reported as damaged
	}
	for hash := range have {
		delete(lacking, hash)
	}
	copied.Damaged, err = eachPayload(ctx, from, lacking, to.Store)
	if err != nil {
		return 0, copied, err
	}
	copied.Payloads = len(lacking) - len(copied.Damaged)
	damaged, err := copyOthers(ctx, from, to, others, haveOthers, repair)
	if copied.Damaged = append(copied.Damaged, damaged...); err != nil {
		return 0, copied, err
	}
	return len(have) + copied.Payloads, copied, nil
}

// copyOthers copies the named objects, except those that the target has. With repair it reads the target's companions
// to know that. It returns the companions that are damaged in the source, sorted.
func copyOthers(
	ctx context.Context, from, to *da.Archive, names, have map[string]bool, repair bool,
) (damaged []DamagedPayload, _ error) {
	var mu sync.Mutex // guards damaged
	err := each(ctx, names, func(ctx context.Context, name string) error {
		if have[name] && (!repair || !isCompanion(name)) {
			return nil
		}
		if have[name] {
			if _, failed := readCompanion(ctx, to, name); failed == nil || errors.Is(failed, da.ErrUnreachable) {
				return failed
			}
		}
		content, failed := from.Get(ctx, name, maxManifest)
		if failed == nil && isCompanion(name) {
			_, failed = openCompanion(name, content)
		}
		switch {
		case failed == nil:
			return to.Put(ctx, name, content)
		case errors.Is(failed, ErrDamaged):
			mu.Lock()
			defer mu.Unlock()
			damaged = append(damaged, DamagedPayload{What: name, Why: failed.Error()})
		case !errors.Is(failed, da.ErrAbsent): // absent: it was removed meanwhile
			return failed
		}
		return nil
	})
	slices.SortFunc(damaged, func(a, b DamagedPayload) int { return strings.Compare(a.What, b.What) })
	return damaged, err
}

// unusablePayloads returns those of the payloads that are damaged, or that the store refuses to read.
func unusablePayloads(ctx context.Context, store *da.Archive, hashes map[[32]byte]bool) ([][32]byte, error) {
	var mu sync.Mutex // guards unusable
	var unusable [][32]byte
	err := each(ctx, hashes, func(ctx context.Context, hash [32]byte) error {
		if _, failed := store.Load(ctx, hash); failed == nil || errors.Is(failed, da.ErrUnreachable) {
			return failed
		}
		mu.Lock()
		defer mu.Unlock()
		unusable = append(unusable, hash)
		return nil
	})
	return unusable, err
}

// listObjects returns the header hashes of a store's payloads, and the names of its other objects that a backup holds.
func listObjects(ctx context.Context, store *da.Archive) (map[[32]byte]bool, map[string]bool, error) {
	payloads, others := map[[32]byte]bool{}, map[string]bool{}
	err := store.Entries(ctx, "", func(e da.Entry) error {
		if hash, ok := headerHashOf(e.Name); ok {
			payloads[hash] = true
		} else if isCompanion(e.Name) || slices.ContainsFunc(copiedPrefixes, func(p string) bool { return strings.HasPrefix(e.Name, p) }) {
			others[e.Name] = true
		}
		return nil
	})
	return payloads, others, err
}

// eachPayload loads payloads concurrently, and calls fn for the intact ones. It returns the others, sorted.
func eachPayload(
	ctx context.Context, store *da.Archive, hashes map[[32]byte]bool, fn func(context.Context, da.Object) error,
) (damaged []DamagedPayload, _ error) {
	var mu sync.Mutex // guards damaged
	err := each(ctx, hashes, func(ctx context.Context, hash [32]byte) error {
		object, failed := store.Load(ctx, hash)
		switch {
		case failed == nil:
			return fn(ctx, object)
		case !errors.Is(failed, da.ErrAbsent):
			return failed
		}
		mu.Lock()
		defer mu.Unlock()
		damaged = append(damaged, DamagedPayload{What: da.ObjectName(hash), Why: failed.Error()})
		return nil
	})
	slices.SortFunc(damaged, func(a, b DamagedPayload) int { return strings.Compare(a.What, b.What) })
	return damaged, err
}

// each calls fn concurrently for each key, until a call fails.
func each[K comparable](ctx context.Context, keys map[K]bool, fn func(context.Context, K) error) error {
	calls, running := errgroup.WithContext(ctx)
	calls.SetLimit(copyConcurrency)
	for key := range keys {
		if running.Err() != nil {
			break
		}
		calls.Go(func() error { return fn(running, key) })
	}
	if err := calls.Wait(); err != nil {
		return err
	}
	return context.Cause(ctx)
}
