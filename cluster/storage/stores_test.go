package storage

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
	"pgregory.net/rapid"
)

// Bad input: when the newest snapshot is damaged, an older one serves only if
// the log goes on from it without a gap.
func TestOlderSnapshotsNeedTheirLog(t *testing.T) {
	for _, c := range []struct{ first, want int }{{first: 12, want: 1}, {first: 11, want: 2}, {first: 5, want: 2}, {first: 0, want: 1}} {
		log := raft.NewInmemStore()
		if c.first > 0 {
			if err := log.StoreLog(&raft.Log{Index: uint64(c.first)}); err != nil {
				t.Fatal(err)
			}
		}
		store := &usableSnapshots{SnapshotStore: listOnly{list: []*raft.SnapshotMeta{{Index: 20}, {Index: 10}}}, log: log}
		got, err := store.List()
		if err != nil || len(got) != c.want || got[0].Index != 20 {
			t.Errorf("log from %d on: %d snapshots, error %v; want %d", c.first, len(got), err, c.want)
		}
	}
}

type listOnly struct {
	raft.SnapshotStore
	list []*raft.SnapshotMeta
}

func (l listOnly) List() ([]*raft.SnapshotMeta, error) { return l.list, nil }

// A hung disk ends the process, a pause of the process does not. After a pause a write seems to have taken as long,
// although the disk works.
func TestPauseIsNoHungDisk(t *testing.T) {
	var w WriteWatch
	var o hangObserver
	done := w.begin()
	o.look(&w)
	if o.look(&w) {
		t.Fatal("one look after a pause calls the disk hung")
	}
	done()
	for range 10 * hangTicks {
		done = w.begin()
		if o.look(&w) {
			t.Fatal("many writes are taken for one")
		}
		done()
	}
	w.begin()
	looks := 1
	for !o.look(&w) {
		if looks++; looks > hangTicks+1 {
			t.Fatalf("a write that runs at %d looks is not called hung", looks)
		}
	}
	if looks != hangTicks+1 {
		t.Fatalf("called hung after %d looks, want %d", looks, hangTicks+1)
	}
}

// A VERSION file that decodes has the same content after it is written and decoded again.
func FuzzVersionFile(f *testing.F) {
	f.Add([]byte(`{"layout":1,"node_id":"a","cluster":"holdfast","lineage":"000102030405060708090a0b0c0d0e0f","log_store":"wal","initialized":true}`))
	f.Add([]byte(`{"layout":2}`))
	f.Add([]byte(`{"layout":1,"log_store":"boltdb"} {}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		r, err := decodeVersion(raw)
		if err != nil {
			if !errors.Is(err, ErrVersionFile) {
				t.Fatal(err)
			}
			return
		}
		if r.Layout != layoutVersion {
			return
		}
		again, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		if same, err := decodeVersion(again); err != nil || !reflect.DeepEqual(same, r) {
			t.Fatalf("%+v became %+v: %v", r, same, err)
		}
	})
}

// A write for which bbolt finds no room leaves the log as it was, and the replica goes on.
func TestNoRoomInATransactionEndsNothing(t *testing.T) {
	t.Parallel()
	stop := &failStop{fatal: func(err error) { t.Errorf("the process ends: %v", err) }}
	store := raft.NewInmemStore()
	full := &fullLog{LogStore: store}
	log := &failStopLog{LogStore: full, stop: stop, transactional: true}
	full.on = true
	if err := log.StoreLog(&raft.Log{Index: 1}); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	full.on = false
	if err := log.StoreLog(&raft.Log{Index: 1}); err != nil {
		t.Fatalf("there is room again: %v", err)
	}
	stop.fatal = func(error) {}
	full.on = true
	if err := log.StoreLog(&raft.Log{Index: 2}); err == nil || stop.refused() != nil {
		t.Fatalf("%v, refused %v", err, stop.refused())
	}
	full.on = false
	if err := log.DeleteRange(1, 1); err != nil {
		t.Fatal(err)
	}
	full.on = true
	if err := log.StoreLog(&raft.Log{Index: 1}); err == nil || stop.refused() == nil {
		t.Errorf("Raft takes a deleted entry for its last, and the process goes on: %v", err)
	}
}

type fullLog struct {
	raft.LogStore
	on bool
}

func (l *fullLog) StoreLogs(entries []*raft.Log) error {
	if l.on {
		return syscall.ENOSPC
	}
	return l.LogStore.StoreLogs(entries)
}

// raft-wal writes nothing any more once it could not make a new segment. The process ends, and the next one writes.
func TestALogThatCannotRotateEndsTheProcess(t *testing.T) { //nolint:paralleltest // sets the size of all segments
	size := raftwal.DefaultSegmentSize
	raftwal.DefaultSegmentSize = 256 << 10
	defer func() { raftwal.DefaultSegmentSize = size }()
	dir := t.TempDir()
	open := func() (*failStopLog, *raftwal.WAL, *error) {
		wal, err := raftwal.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		ended := new(error)
		return &failStopLog{LogStore: wal, stop: &failStop{fatal: func(err error) { *ended = err }}}, wal, ended
	}
	log, wal, ended := open()
	err := log.StoreLog(&raft.Log{Index: 1})
	if err = errors.Join(err, os.Rename(dir, dir+".away")); err != nil { // open files stay, and no new one can be made
		t.Fatal(err)
	}
	next := uint64(2)
	for ; log.StoreLog(&raft.Log{Index: next, Data: make([]byte, 4096)}) == nil; next++ {
		if next > 1<<12 {
			t.Fatal("no segment was ever full")
		}
	}
	if !errors.Is(*ended, raftwal.ErrSealed) {
		t.Errorf("the process ends with %v", *ended)
	}
	_ = wal.Close() // fails as the log does
	if err := os.Rename(dir+".away", dir); err != nil {
		t.Fatal(err)
	}
	log, wal, _ = open()
	defer func() { _ = wal.Close() }()
	if last, err := log.LastIndex(); err != nil || last+1 < next {
		t.Errorf("the log ends at %d, %v; %d entries were written", last, err, next-1)
	} else if err = log.StoreLog(&raft.Log{Index: last + 1}); err != nil {
		t.Errorf("no write after the restart: %v", err)
	}
}

// Entries are kept for a member from the snapshot that it is sent until it has all, and not for one that is gone.
func TestEntriesAreKeptForAMemberThatRestores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var k Keeper
		limit := func(want uint64, when string) {
			t.Helper()
			if got := k.compactionLimit(100); got != want {
				t.Errorf("%s: compaction up to 100 goes to %d, want %d", when, got, want)
			}
		}
		request := func(prev uint64, n int) *raft.AppendEntriesRequest {
			return &raft.AppendEntriesRequest{PrevLogEntry: prev, Entries: make([]*raft.Log, n)}
		}
		limit(100, "nobody restores")
		k.Begin("b", 51)
		k.Confirmed("b", request(99, 0), 8)
		time.Sleep(time.Hour)
		limit(50, "b restores for an hour")
		k.End("b")
		k.Confirmed("b", request(50, 8), 8)
		limit(57, "b has 8 more")
		k.Begin("c", 41)
		limit(40, "c restores as well")
		k.End("c")
		time.Sleep(keepLimit + 1)
		k.Confirmed("b", request(58, 8), 8)
		limit(65, "c is gone")
		k.Confirmed("b", request(66, 3), 8)
		limit(100, "b has all")
	})
}

// A removed voter stays possible until its removal is committed, also if only a snapshot names it.
func TestPossibleVoters(t *testing.T) {
	w := &ConfigWatch{}
	w.noteSnapshot(3, 3, Voters([]Peer{{ID: "a"}, {ID: "b"}, {ID: "c"}}))
	w.noteEntry(7, raft.EncodeConfiguration(Voters([]Peer{{ID: "a"}, {ID: "b"}})))
	expect := func(committed uint64, want ...string) {
		t.Helper()
		if got := w.PossibleVoters(committed); !slices.Equal(got, want) {
			t.Errorf("with %d committed: %v, want %v", committed, got, want)
		}
	}
	expect(6, "a", "b", "c")
	expect(7, "a", "b")
	w.noteEntry(9, raft.EncodeConfiguration(Voters([]Peer{{ID: "a"}})))
	expect(0, "a", "b")
	w.cut(7, 99)
	expect(9, "a", "b", "c")
}

// The index of the newest configuration stays right when the log is cut at either end.
func TestConfigurationIndex(t *testing.T) {
	w := &ConfigWatch{}
	for _, step := range []struct {
		do   func()
		want uint64
	}{
		{func() {}, 0},
		{func() { w.noteEntry(1, nil) }, 1},
		{func() { w.noteEntry(7, nil) }, 7},
		{func() { w.cut(8, 99) }, 7},
		{func() { w.cut(7, 99) }, 1},
		{func() { w.noteEntry(9, nil) }, 9},
		{func() { w.noteSnapshot(1, 1, raft.Configuration{}) }, 9},
		{func() { w.cut(2, 99) }, 1},
		{func() { w.noteSnapshot(12, 12, raft.Configuration{}) }, 12},
		{func() { w.cut(1, 99) }, 12},
		{func() { w.noteEntry(20, nil); w.noteSnapshot(12, 12, raft.Configuration{}) }, 20},
		{func() { w.noteSnapshot(19, 12, raft.Configuration{}); w.cut(1, 19) }, 20},
		{func() { w.noteSnapshot(20, 12, raft.Configuration{}) }, 12}, // the change at 20 was abandoned
	} {
		if step.do(); w.Index() != step.want {
			t.Errorf("index %d, want %d", w.Index(), step.want)
		}
	}
}

// A record with any bit flipped is refused. An intact record is read unchanged.
func TestEveryFlippedBitOfARecordIsFound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		inner := raft.NewInmemStore()
		log := &checksumLog{inner}
		data := rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "data")
		entry := &raft.Log{Index: rapid.Uint64Range(1, 1<<40).Draw(t, "index"), Term: rapid.Uint64().Draw(t, "term"), Type: raft.LogCommand, Data: data}
		if err := log.StoreLogs([]*raft.Log{entry}); err != nil {
			t.Fatal(err)
		}
		var got raft.Log
		if err := log.GetLog(entry.Index, &got); err != nil || !bytes.Equal(got.Data, data) || got.Term != entry.Term || entry.Extensions != nil {
			t.Fatalf("%+v, %v", got, err)
		}
		bad := got
		bad.Data, bad.Extensions = bytes.Clone(got.Data), bytes.Clone(got.Extensions)
		switch where := rapid.IntRange(0, 3).Draw(t, "where"); {
		case where == 0:
			bad.Term ^= 1 << rapid.IntRange(0, 63).Draw(t, "bit")
		case where == 1:
			bad.Type ^= 1
		case where == 2 && len(data) > 0:
			bad.Data[rapid.IntRange(0, len(data)-1).Draw(t, "at")] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
		default:
			bad.Extensions[rapid.IntRange(0, len(bad.Extensions)-1).Draw(t, "at")] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
		}
		if err := inner.StoreLog(&bad); err != nil {
			t.Fatal(err)
		}
		if err := log.GetLog(entry.Index, &got); !errors.Is(err, ErrDamagedLog) {
			t.Fatalf("%+v is read as %+v: %v", bad, got, err)
		}
	})
}

// A snapshot whose claims change on the disk while the replica runs is not sent to another one.
func TestADamagedSnapshotIsNotOpened(t *testing.T) {
	t.Parallel()
	files, err := openSnapshotFiles(t.TempDir(), 1, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	_, wire := raft.NewInmemTransport("")
	members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}}}
	sink, err := files.Create(1, 7, 3, members, 2, wire)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = sink.Write([]byte("state")); err != nil {
		t.Fatal(err)
	}
	if err = sink.Close(); err != nil {
		t.Fatal(err)
	}
	meta, content, err := files.Open(sink.ID())
	if err != nil || meta.Index != 7 || !slices.Equal(meta.Configuration.Servers, members.Servers) {
		t.Fatalf("%+v, %v", meta, err)
	}
	if err = content.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(files.path, sink.ID(), "meta.json")
	raw, err := os.ReadFile(path)
	if err = errors.Join(err, os.WriteFile(path, bytes.Replace(raw, []byte("a:1"), []byte("b:1"), 1), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, _, err = files.Open(sink.ID()); !errors.Is(err, ErrDamagedSnapshot) {
		t.Errorf("it opens: %v", err)
	}
}

// A snapshot that Raft was given has an index at which the log has no entry. Any other index that a log holds was applied.
func TestARestoredSnapshotIsKnownByItsGap(t *testing.T) {
	log := raft.NewInmemStore()
	for _, index := range []uint64{1, 2, 3, 5, 6} {
		if err := log.StoreLog(&raft.Log{Index: index}); err != nil {
			t.Fatal(err)
		}
	}
	files := &snapshotFiles{log: log}
	for index, want := range map[uint64]bool{3: false, 4: true, 5: false, 12: false} {
		if got := files.restored(index); got != want {
			t.Errorf("index %d: restored %v, want %v", index, got, want)
		}
	}
}

// A compaction that began before a hung append ends, and so do writes that began after it.
func TestNoWriteHidesAHungOne(t *testing.T) {
	var w WriteWatch
	var o hangObserver
	compaction := w.begin()
	w.begin()
	compaction()
	for look := range hangTicks + 1 {
		w.begin()()
		if hung := o.look(&w); hung != (look == hangTicks) {
			t.Fatalf("look %d: hung is %t", look, hung)
		}
	}
}

// A leader may replace the whole of a follower's log, if that begins right after a snapshot.
func TestAChangeAtTheBeginningOfTheLogIsReplaced(t *testing.T) {
	log := &watchedLog{LogStore: raft.NewInmemStore(), watch: &WriteWatch{}, config: &ConfigWatch{}}
	err := errors.Join(log.StoreLog(&raft.Log{Index: 7, Type: raft.LogConfiguration}), log.DeleteRange(7, 7))
	if got := log.config.Index(); err != nil || got != 0 {
		t.Errorf("index %d, %v", got, err)
	}
}
