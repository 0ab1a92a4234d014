package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Each file in testdata tells one story of replicas a, b, c ... over TCP and on real disks: steps, a line "----", and the
// replicas' answers. A step that asks waits for the answer in the file, a minute at most.
//
//	group size= store=    opens the replicas
//	submit order=         submits until the order is acknowledged
//	kill ID...            once the replica has written its record of promises
//	start ID... [await=]  await is raft.await_voters
//	lead ID
//	compact ID            takes a snapshot, which empties the log
//	copy ID, put-back ID, wipe ID
//	copy-over ID how=     writes the copy into the existing files: all of it (cp), all of it while it removes
//	                      other files (mirror), or only the stores
//	filled ID             waits until all are healthy voters
//	orders                asks each running replica which orders it holds
//	problem ID            asks why it takes no part; numbers are shown as N
//	remedy ID...          asks for the last clause of its problem
//	health ID of=         asks what it reports of another member
func TestStories(t *testing.T) {
	t.Parallel()
	for _, path := range glob(t, "testdata/*.txt") {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			s := &story{t: t, copies: map[string]string{}}
			datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return s.step(d) })
		})
	}
}

type story struct {
	t      *testing.T
	g      *group
	orders []uint64
	copies map[string]string // by id
}

func (s *story) step(d *datadriven.TestData) (answer string) {
	switch d.Cmd {
	case "group":
		var size int
		d.ScanArgs(s.t, "size", &size)
		s.g = newTCP(s.t, size, func(c *Config) { d.ScanArgs(s.t, "store", &c.LogStore); c.TrailingLogs = 1 })
	case "submit":
		s.orders = append(s.orders, 0)
		d.ScanArgs(s.t, "order", &s.orders[len(s.orders)-1])
		s.g.submitIn(s.t, s.orders[len(s.orders)-1])
	case "orders", "problem", "health", "remedy":
		_ = poll(s.t, func() bool { answer = s.ask(d); return answer == d.Expected }) // datadriven shows the difference
	default:
		for _, r := range s.g.replicas {
			if d.Cmd == "kill" && d.HasArg(r.id) {
				s.awaitRecord(r)
			}
		}
		for _, r := range s.g.replicas {
			if d.HasArg(r.id) {
				s.act(d, r)
			}
		}
	}
	return answer
}

// awaitRecord waits until a replica's disk has its commit index, and all that it has recorded of the others.
// Beats that it hears during the wait do not count. It writes once a second, as the others beat, so its disk can stay
// one beat behind for ever.
func (s *story) awaitRecord(r *replica) {
	beats := map[string]uint64{}
	for _, o := range s.g.replicas {
		beats[o.id] = r.node.gate.Remembered(o.id).GetRun().GetBeats()
	}
	eventually(s.t, r.id+" to write its record", func() bool {
		stored := &peerv1.Memory{}
		raw, err := r.node.stores.Stable.Get(promisesKey)
		unwritten := func(o *replica) bool {
			got, want := stored.GetOthers()[o.id], r.node.gate.Remembered(o.id)
			if n := got.GetRun().GetBeats(); n >= beats[o.id] && want.GetRun() != nil {
				want.Run.Beats = n
			}
			return !proto.Equal(got, want)
		}
		return err == nil && proto.Unmarshal(raw, stored) == nil && stored.GetCommitted() >= r.node.raft.CommitIndex() &&
			!slices.ContainsFunc(s.g.replicas, unwritten)
	})
}

func (s *story) ask(d *datadriven.TestData) string {
	var b strings.Builder
	for _, r := range s.g.replicas {
		if d.Cmd == "health" && d.HasArg(r.id) {
			var of string
			d.ScanArgs(s.t, "of", &of)
			fmt.Fprintln(&b, r.node.member(r.node.raft.Servers()[of], "").Problem)
		} else if d.Cmd == "remedy" && d.HasArg(r.id) {
			problem := r.node.gate.Problem()
			fmt.Fprintf(&b, "%s:%s\n", r.id, problem[strings.LastIndex(problem, ";")+1:])
		} else if d.HasArg(r.id) {
			fmt.Fprintf(&b, "%s (votes: %t)\n", regexp.MustCompile(`\d+`).ReplaceAllString(r.node.gate.Problem(), "N"), r.node.gate.MayVote() == nil)
		} else if d.Cmd == "orders" && r.node != nil {
			fmt.Fprintln(&b, r.id, slices.DeleteFunc(slices.Clone(s.orders), func(o uint64) bool { _, ok := r.ledger.has(o, 1); return !ok }))
		}
	}
	return b.String()
}

func (s *story) act(d *datadriven.TestData, r *replica) {
	switch d.Cmd {
	case "kill":
		s.g.crash(r)
	case "start":
		d.MaybeScanArgs(s.t, "await", &r.cfg.AwaitVoters)
		s.g.open(r)
	case "lead":
		s.g.handOver(r)
	case "compact":
		if err := r.node.raft.Snapshot().Error(); err != nil {
			d.Fatalf(s.t, "%v", err)
		}
	case "copy":
		s.copies[r.id] = copyDirectory(s.t, r.cfg.DataDir)
	case "put-back":
		putBack(s.t, r, s.copies[r.id])
	case "copy-over":
		var how string
		d.ScanArgs(s.t, "how", &how)
		copyOver(s.t, s.copies[r.id], r.cfg.DataDir, how)
	case "wipe":
		remove(s.t, r.cfg.DataDir)
	case "filled":
		s.g.awaitRefilled(s.t, r)
	default:
		d.Fatalf(s.t, "no step is called %s", d.Cmd)
	}
}

func copyOver(t *testing.T, from, to, how string) {
	t.Helper()
	switch how {
	case "mirror":
		remove(t, filepath.Join(to, "beat"))
	case "stores":
		remove(t, filepath.Join(from, "beat"))
	}
	stable := filepath.Join(to, "raft.db")
	before, _ := os.Stat(stable)
	copyInto(t, from, to)
	if after, _ := os.Stat(stable); !os.SameFile(before, after) {
		t.Fatal("the stable store is another file")
	}
}
