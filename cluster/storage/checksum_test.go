package storage

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftwal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestOneFlippedBitIsCorrectedAndTwoAreFound(t *testing.T) {
	content := []byte(`{"node_id": "node1", "initialized": true}`)
	for _, format := range []trailer{jsonTrailer, valueTrailer} {
		if got, found := format.check(content); found != unchecked || !bytes.Equal(got, content) {
			t.Errorf("without a trailer: %q, condition %d", got, found)
		}
		for bit := range 8 * len(format.add(content)) {
			stored := format.add(content)
			stored[bit/8] ^= 1 << (bit % 8)
			if got, found := format.check(stored); found != corrected || !bytes.Equal(got, content) {
				t.Fatalf("bit %d: %q, condition %d", bit, got, found)
			}
			stored[(bit/8+1)%len(content)] ^= 1
			if _, found := format.check(stored); found != ruined && bit < 8*len(content) {
				t.Fatalf("bit %d and another: condition %d", bit, found)
			}
		}
	}
}

// Earlier releases decode as here. What they write back has no checksum, so it has no stale one.
func TestEarlierReleasesSkipAndDropTheChecksums(t *testing.T) {
	var version versionRecord
	must(t, json.Unmarshal(jsonTrailer.add([]byte(`{"layout": 1}`)), &version))
	if number := withChecksum(keyTerm, binary.BigEndian.AppendUint64(nil, 7)); binary.BigEndian.Uint64(number) != 7 {
		t.Errorf("term 7 is stored as %x", number)
	}
	key, memory := []byte("HoldfastMemory"), &peerv1.Memory{}
	raw, err := proto.Marshal(&peerv1.Memory{Committed: 7})
	must(t, err, proto.Unmarshal(withChecksum(key, raw), memory))
	memory.Committed++
	raw, err = proto.Marshal(memory)
	if _, _, found := checkValue(key, raw); err != nil || found != unchecked || memory.GetCommitted() != 8 {
		t.Errorf("written back as %x: condition %d, %v", raw, found, err)
	}
}

// replaceIn replaces a text in every copy of its page.
func replaceIn(t *testing.T, path, old, replacement string) {
	t.Helper()
	raw, err := os.ReadFile(path)
	if must(t, err); !bytes.Contains(raw, []byte(old)) {
		t.Fatalf("%s lacks %q", path, old)
	}
	must(t, os.WriteFile(path, bytes.ReplaceAll(raw, []byte(old), []byte(replacement)), 0o600))
}

func TestOnlyDamageToTheVoteStopsAStart(t *testing.T) {
	for key, want := range map[string]error{"HoldfastMemory": nil, string(keyVoteCandidate): ErrDamagedLog} {
		in := &inspection{dir: t.TempDir()}
		path := filepath.Join(in.dir, stableFile)
		bolt := makeBolt(t, path)
		stable := checksumStable{store: bolt}
		must(t, stable.SetUint64(keyTerm, 7), stable.Set([]byte(key), []byte("original")), bolt.Close())
		replaceIn(t, path, "original", "garbage!")
		offline := &inspection{dir: in.dir, readOnly: true}
		if err := offline.stable(true); err != nil || len(offline.found) != 1 {
			t.Errorf("%s, offline: %q, %v", key, offline.found, err)
		}
		if err := in.stable(true); !errors.Is(err, want) {
			t.Errorf("%s: %v", key, err)
		}
	}
}

// The list of an earlier release has no checksum. Whatever it says, no segment is deleted.
func TestNoSegmentIsDeletedOnAnUncheckedList(t *testing.T) {
	for old, flipped := range map[string]string{`"Segments"`: `"Segmentr"`, `"ID":0`: `"ID":1`, `m{"Next`: `l{"Next`} {
		in := &inspection{dir: t.TempDir()}
		dir := filepath.Join(in.dir, walDir)
		must(t, os.Mkdir(dir, 0o750))
		log, err := raftwal.Open(dir, raftwal.WithSegmentSize(4096))
		must(t, err)
		must(t, log.StoreLog(&raft.Log{Index: 1, Data: []byte("an order")}), log.Close())
		replaceIn(t, filepath.Join(dir, metadb.FileName), old, flipped)
		if log, err = openWAL(dir, in, hclog.NewNullLogger()); err == nil {
			must(t, log.Close())
		}
		const name = "00000000000000000001-0000000000000000.wal"
		kept, _ := filepath.Glob(filepath.Join(in.dir, damagedDir, "*", name))
		if _, err = os.Stat(filepath.Join(dir, name)); err != nil && len(kept) == 0 {
			t.Errorf("%s: the segment is gone", flipped)
		}
	}
}

func TestSalvageCorrectsEachBitOfARecord(t *testing.T) {
	want, store := raft.Log{Index: 1, Term: 3, Data: []byte("an order")}, raft.NewInmemStore()
	o := &Offline{log: &checksumLog{store}}
	for bit := range 64 + 8 + 8*len(want.Data) {
		var e raft.Log
		must(t, o.log.StoreLog(&want), store.GetLog(1, &e))
		switch e.Data = bytes.Clone(e.Data); {
		case bit < 64:
			e.Term ^= 1 << bit
		case bit < 72:
			e.Type ^= 1 << (bit % 8)
		default:
			e.Data[bit/8-9] ^= 1 << (bit % 8)
		}
		must(t, store.StoreLog(&e))
		got, err := o.Salvage(1)
		if err != nil || got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data) {
			t.Fatalf("bit %d: %+v, %v", bit, got, err)
		}
	}
}

// Whichever file of the wal store is damaged, a recovery reads the log from its segments.
func TestARecoveryReadsTheSegmentsAlone(t *testing.T) {
	for file, text := range map[string][2]string{
		stableFile: {stableBucket, "lost"}, segmentListName: {metadb.MetaBucket, "wal-lost"},
		filepath.Join(walDir, "00000000000000000001-0000000000000000.wal"): {"an order", "an ordes"},
	} {
		d := &Directory{Path: t.TempDir(), record: versionRecord{Layout: layoutVersion, LogStore: StoreWAL}}
		bolt, dir := makeBolt(t, filepath.Join(d.Path, stableFile)), filepath.Join(d.Path, walDir)
		must(t, bolt.SetUint64(keyTerm, 3), bolt.SetUint64(logMarkKey, 1), bolt.Close())
		must(t, d.write(), os.Mkdir(dir, 0o750))
		log, err := raftwal.Open(dir, raftwal.WithSegmentSize(4096))
		must(t, err)
		must(t, (&checksumLog{log}).StoreLog(&raft.Log{Index: 1, Term: 3, Data: []byte("an order")}), log.Close())
		replaceIn(t, filepath.Join(d.Path, file), text[0], text[1])
		o, err := OpenOffline(d.Path)
		must(t, err)
		got, err := o.Salvage(1)
		if err != nil || string(got.Data) != "an order" || o.Vote().Term != 3 || len(o.in.found) != 1 {
			t.Errorf("%s: %+v, %v, found %q", file, got, err, o.in.found)
		}
		must(t, o.Close())
	}
}
