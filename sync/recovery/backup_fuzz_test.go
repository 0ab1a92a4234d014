package recovery_test

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/membucket"
)

// Whatever replaces one object of a backup, the backup is either refused as damaged, or still has its state and its payload.
func FuzzBackup(f *testing.F) {
	ctx := f.Context()
	check := func(err error) {
		f.Helper()
		if err != nil {
			f.Fatal(err)
		}
	}
	open := func(objects map[string][]byte) *da.Archive {
		return da.NewArchive(blob.NewBucket(&membucket.Bucket{Objects: objects}), da.ArchiveOptions{})
	}
	s := &sealer{tb: f, m: fsm.New(fastConfig()), ms: 1}
	defer s.m.Close()
	s.apply(command.TypeGenesis, new(aged).genesis().Append(nil))
	s.openSession()
	sealed := s.seal(setup())
	store, whole := open(map[string][]byte{}), map[string][]byte{}
	_, err := store.Publish(ctx, sealed.Header, sealed.Content())
	check(err)
	var content buffer
	snapshot, err := s.m.Snapshot()
	check(err)
	check(snapshot.Persist(&content))
	snapshot.Release()
	made, _, err := archive.NewCheckpoints(store).Create(ctx, archive.Source{Snapshot: &content, Term: 1, NowMs: 1})
	check(err)
	_, _, err = archive.MakeBackup(ctx, store, open(whole), made, fastConfig(), nil, false)
	check(err)
	names := slices.Sorted(maps.Keys(whole))
	for i, name := range names {
		f.Add(uint(i), whole[name])
		f.Add(uint(i), whole[name][:len(whole[name])/2])
	}
	f.Fuzz(func(t *testing.T, i uint, content []byte) {
		name, objects := names[i%uint(len(names))], maps.Clone(whole)
		objects[name] = content
		b, err := archive.OpenBackup(t.Context(), open(objects))
		if err == nil {
			err = b.Verify(t.Context(), fastConfig())
		}
		if err != nil {
			if !errors.Is(err, archive.ErrDamaged) && !errors.Is(err, archive.ErrNoBackup) || bytes.Equal(content, whole[name]) {
				t.Fatalf("%s: %v", name, err)
			}
			return
		}
		got, err := open(objects).Load(t.Context(), sealed.Hash)
		if m := b.Manifest; err != nil || !bytes.Equal(got.Payload, sealed.Content()) || m.Root != made.Root || m.Batch != made.Batch {
			t.Fatalf("%s: verified, with %+v and %v", name, m, err)
		}
	})
}
