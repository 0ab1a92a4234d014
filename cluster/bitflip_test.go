package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
)

// image is the content of a data directory, by relative path. Segments lack most of their preallocated zeroes.
type image map[string][]byte

func readImage(t *testing.T, dir string) image {
	t.Helper()
	files := image{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || name == "LOCK" {
			return err
		}
		raw, err := os.ReadFile(filepath.Join(dir, name))
		if files[name] = raw; strings.HasSuffix(name, ".wal") {
			files[name] = slices.Concat(bytes.TrimRight(raw, "\x00"), make([]byte, 16))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func (files image) write(t *testing.T, dir string) {
	t.Helper()
	remove(t, dir)
	for name, raw := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, raw, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// flip returns the image with one bit of a file flipped, near bytes that are in use.
func (files image) flip(name string, random *rand.Rand) (image, string) {
	raw, flipped := slices.Clone(files[name]), maps.Clone(files)
	at, bit := random.IntN(len(raw)), random.IntN(8)
	for len(bytes.Trim(raw[at&^7:min(at&^7+8, len(raw))], "\x00")) == 0 {
		at = random.IntN(len(raw))
	}
	raw[at] ^= 1 << bit
	flipped[name] = raw
	return flipped, fmt.Sprintf("bit %d of byte %d of %s", bit, at, name)
}

// verifies reports whether `holdfast debug log verify` would pass.
func verifies(t *testing.T, dir string) bool {
	t.Helper()
	o, err := storage.OpenOffline(dir)
	if err != nil {
		return false
	}
	defer o.Close() //nolint:errcheck // read only
	first, last, err := o.Range()
	for index := max(first, 1); err == nil && index <= last; index++ {
		_, err = o.Record(index)
	}
	found, failed := o.Damage()
	return err == nil && failed == nil && len(found) == 0
}

// A single replica has nobody to repair it. After one flipped bit anywhere, it either starts with its whole state, or
// refuses and keeps every file. Whatever a start finds, an offline check finds too.
func TestAFlippedBitInEachFile(t *testing.T) {
	t.Parallel()
	first, rounds, seedErr := seeds.Chosen(3)
	if seedErr != nil {
		t.Fatal(seedErr)
	}
	for _, store := range []string{storage.StoreBoltDB, storage.StoreWAL} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g, r := newSingleReplica(t, store)
			g.snapshotAlone(t, &client{g: g, session: 2}, r, 5)
			(&client{g: g, session: 3}).commit(t)
			eventually(t, "the members to be saved", func() bool {
				_, err := os.Stat(filepath.Join(r.cfg.DataDir, membersFile))
				return err == nil
			})
			count, term, lineage := r.ledger.count(), r.node.Term(), r.node.dir.Lineage()
			g.crash(r)
			whole, written := readImage(t, r.cfg.DataDir), records(t, r.cfg.DataDir)
			refused, salvaged := 0, 0
			defer func() { t.Logf("%d starts were refused; a recovery reads the whole log of %d", refused, salvaged) }()
			if !verifies(t, r.cfg.DataDir) {
				t.Fatal("an intact directory does not pass")
			}
			for seed := first; seed < first+rounds; seed++ {
				random := rand.New(rand.NewPCG(seed, 0))
				for _, name := range slices.Sorted(maps.Keys(whole)) {
					if len(whole[name]) == 0 {
						continue
					}
					flipped, what := whole.flip(name, random)
					flipped.write(t, r.cfg.DataDir)
					passed := verifies(t, r.cfg.DataDir)
					r.log = &logBuffer{}
					if err := g.tryOpen(r); err != nil {
						checkRefusal(t, r, flipped, what, err)
						salvaged += salvages(t, r.cfg.DataDir, written, what)
						refused++
					} else if g.leader(); r.ledger.count() != count || r.node.Term() <= term ||
						r.node.dir.Lineage() != lineage || r.node.ownStatus().GetBiography().GetRuns() < 2 {
						t.Errorf("%s: %d of %d transitions, and %v", what, r.ledger.count(), count, r.node.ownStatus())
					}
					if passed && (r.node == nil || r.log.has("damaged")) {
						t.Errorf("%s: only the start finds it", what)
					}
					g.crash(r)
				}
			}
		})
	}
}

// salvages returns 1 if a recovery can read the newest records, and 0 if not. It must never read a wrong one.
func salvages(t *testing.T, dir string, written []*raft.Log, what string) int {
	t.Helper()
	o, err := storage.OpenOffline(dir)
	if err != nil {
		return 0
	}
	defer o.Close() //nolint:errcheck // read only
	for _, want := range written[len(written)-2:] {
		got, err := o.Salvage(want.Index)
		if err != nil {
			return 0
		}
		if got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data) {
			t.Errorf("%s: record %d is read as %+v", what, want.Index, got)
		}
	}
	return 1
}

func checkRefusal(t *testing.T, r *replica, before image, what string, err error) {
	t.Helper()
	log := strings.Contains(what, stableFile) || strings.Contains(what, walDir)
	if !log || !errors.Is(err, storage.ErrDamagedLog) || !strings.Contains(err.Error(), "no other replica") {
		t.Errorf("%s: %v", what, err)
	}
	after, trim := readImage(t, r.cfg.DataDir), func(b []byte) []byte { return bytes.TrimRight(b, "\x00") }
	for name, raw := range before { // bbolt commits when it opens a file
		if kept, ok := after[name]; !ok || !strings.HasSuffix(name, ".db") && !bytes.Equal(trim(raw), trim(kept)) {
			t.Errorf("%s: the refused start changed %s", what, name)
		}
	}
}

// flipIn flips one bit in each copy of some bytes in a file.
func flipIn(t *testing.T, path string, part []byte, at int) {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(raw, part) {
		t.Fatalf("%s lacks %x: %v", path, part, err)
	}
	flipped := slices.Clone(part)
	flipped[at] ^= 0x40
	if err = os.WriteFile(path, bytes.ReplaceAll(raw, part, flipped), 0o600); err != nil {
		t.Fatal(err)
	}
}

// A follower's record of the leader's run has a flipped bit, and the third member is down. Nobody is accused.
func TestAFlippedRecordOfTheLeaderCostsNoMajority(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	leader := g.healthyLeader(t)
	holder, down := g.followers(leader)[0], g.followers(leader)[1]
	var memory peerv1.Memory
	eventually(t, "a record of the leader's run", func() bool {
		raw, err := holder.node.stores.Stable.Get(promisesKey)
		return err == nil && proto.Unmarshal(raw, &memory) == nil && memory.GetOthers()[leader.id].GetRun() != nil
	})
	g.crash(down)
	g.crash(holder)
	run, err := proto.Marshal(&peerv1.Run{Id: memory.GetOthers()[leader.id].GetRun().GetId()})
	if err != nil {
		t.Fatal(err)
	}
	flipIn(t, filepath.Join(holder.cfg.DataDir, stableFile), run, 3)
	if verifies(t, holder.cfg.DataDir) {
		t.Error("the damage passes an offline check")
	}
	g.restartBusy(holder)
	g.startLoad(t).awaitProgress(t)
	if problems := leader.node.gate.Problem() + holder.node.gate.Problem(); problems != "" {
		t.Error(problems)
	}
	glob(t, filepath.Join(holder.cfg.DataDir, damagedDir, stableFile+"-*"))
}

// damageEntry flips a bit in the checksum of a record in the bbolt log of a replica that is down.
func damageEntry(t *testing.T, r *replica, index int) {
	t.Helper()
	flipIn(t, filepath.Join(r.cfg.DataDir, stableFile), records(t, r.cfg.DataDir)[index].Extensions, 1)
}

// Invariants 6 and 11: replicas with damaged logs elect one that has all their entries, and no other.
func TestTwoDamagedLogsElectOnlyAWholeOne(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, func(c *Config) { steady(c); c.LogStore = storage.StoreBoltDB })
	whole := g.healthyLeader(t)
	first, second := g.followers(whole)[0], g.followers(whole)[1]
	f := g.startLoad(t)
	f.awaitProgress(t)
	f.stop()
	(&client{g: g, session: 3}).commit(t) // behind the submissions that the load has abandoned
	g.awaitEqual()
	count, term, end := whole.ledger.count(), whole.node.Term(), first.node.stores.End()
	for _, r := range []*replica{first, second, whole} { // the leader last, or the others would begin a term
		g.crash(r)
	}
	for i, r := range []*replica{first, second} {
		damageEntry(t, r, 5+i)
		g.open(r)
		g.restart(r) // what it held is on its disk
		glob(t, filepath.Join(r.cfg.DataDir, damagedDir, "refill-1", stableFile))
		eventually(t, r.id+" to take part", func() bool { return !r.node.gate.Excluded() })
		if s := r.node.Status(); !s.NoVote || s.Term != term || !strings.Contains(s.Memory, "damage") {
			t.Errorf("%s is at term %d of %d, and %q", r.id, s.Term, term, s.Memory)
		}
	}
	short := storage.LogPoint{Index: end.Index - 1, Term: end.Term}
	if first.node.gate.MayTake(term+1, &short) == nil || first.node.gate.MayTake(term+1, &end) != nil {
		t.Error("its vote does not depend on the end of its lost log")
	}
	g.restartBusy(whole)
	g.awaitRefilled(t, first)
	g.awaitRefilled(t, second)
	g.awaitEqual()
	if got := first.ledger.count(); got != count {
		t.Errorf("%d of %d transitions", got, count)
	}
}

// A snapshot and the records that it covers are copies of each other. Only damage to both stops a single replica.
func TestDamageThatNothingNeedsStopsNoStart(t *testing.T) {
	t.Parallel()
	g, r := newSingleReplica(t, storage.StoreBoltDB)
	g.snapshotAlone(t, &client{g: g, session: 2}, r, 1)
	count := r.ledger.count()
	g.crash(r)
	whole := readImage(t, r.cfg.DataDir)
	for _, c := range []struct{ record, snapshot bool }{{true, false}, {false, true}, {true, true}} {
		whole.write(t, r.cfg.DataDir)
		if c.record {
			damageRecord(t, r)
		}
		if c.snapshot {
			damageSnapshots(t, r)
		}
		err := g.tryOpen(r)
		if c.record && c.snapshot {
			if !errors.Is(err, storage.ErrDamagedSnapshot) || strings.Contains(err.Error(), "fill") {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		(&client{g: g, session: 3}).commit(t)
		if r.ledger.count() != count+1 {
			t.Errorf("%+v: %d transitions after %d", c, r.ledger.count(), count)
		}
		g.crash(r)
	}
}
