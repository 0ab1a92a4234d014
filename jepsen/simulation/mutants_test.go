package simulation

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
)

var mutantsFlag = flag.Bool("mutants", false, "build each mutant and run seeds until one flags it")

// mutantSeeds is the number of seeds within which a mutant must be flagged.
const mutantSeeds = 200

// mutant is package cluster without one of its safeguards.
type mutant struct {
	what  string
	file  string
	edits map[string]string // each text stands once in the file, and is replaced
}

// mutants are in the order of the faults in cluster/README.md.
var mutants = []mutant{
	{"the commit index is not limited", "transport.go", map[string]string{
		"q.LeaderCommitIndex = last": "",
	}},
	{"every heartbeat takes the fast path", "transport.go", map[string]string{
		" || !t.terms.Enter(beat.Term)": "",
		"defer t.terms.Leave()":         "_ = beat",
		" || !n.followsIn(beat.Term)":   "",
	}},
	{"a vote is written term first, and repeated after a start", "storage/votes.go", map[string]string{
		"p.pendingTerm = value\n\t\treturn nil": "p.pendingTerm = value",
		"return noCandidate, nil":               "",
	}},
	{"a log that cannot rotate does not end the process", "storage/failstop.go", map[string]string{
		`"github.com/hashicorp/raft"`:                        `"github.com/hashicorp/raft"; raftwal "github.com/hashicorp/raft-wal"`,
		"NoRoom(err) && l.transactional && !l.cut.Load() &&": "errors.Is(err, raftwal.ErrSealed) || NoRoom(err) && l.transactional && !l.cut.Load() &&",
	}},
	{"the log's end is deleted without room for its replacement", "storage/disklog.go", map[string]string{
		"err = l.guard.take(0)":   "",
		" && !l.replacing.Load()": "",
	}},
	{"`meta.json` is believed", "storage/snapshotfiles.go", map[string]string{
		"(summed bool, err error) {": "(summed bool, err error) { return true, nil",
	}},
	{"a write that fails after it took effect does not end the process", "storage/failstop.go", map[string]string{
		"NoRoom(err) && l.transactional && !l.cut.Load() &&": "!l.endsBefore(entries[0].Index) || NoRoom(err) && l.transactional && !l.cut.Load() &&",
	}},
	{"a silent connection is not replaced", "links.go", map[string]string{
		"if silent {": "if silent && false {",
	}},
	{"no entries are kept for a member that restores", "storage/disklog.go", map[string]string{
		"last = l.keep.compactionLimit(last)": "",
	}},
	{"a replica ignores what the others remember of it", "amnesia.go", map[string]string{
		`ac.node.gate.requestRefill(by + " remembers " + forgotten)`: "",
	}},
	{"a node does not look at its directory", "storage/dirwatch.go", map[string]string{
		"return &MovedError{Path: path}": "",
	}},
	{"Raft's own transfer is used", "transfer.go", map[string]string{
		"able, unable := n.handover.successors(ctx)": `if s, ok := n.servers()[to]; ok {
			if err := n.raft.LeadershipTransferToServer(s.ID, s.Address).Error(); err != nil {
				return &TransferError{To: to, Why: err.Error()}
			}
			return nil
		}
		able, unable := n.handover.successors(ctx)`,
	}},
	{"the leader stamps its own clock", "logclock.go", map[string]string{
		"return n.clock.stamp()": "return n.clock.wall().UnixMilli()",
	}},
	{"heartbeats go on while the disk hangs", "leader.go", map[string]string{
		"n.replication.muted.Store(true)\n\tn.ready.Store(0)": "",
	}},
	{"a member is healthy if its status arrives", "health.go", map[string]string{
		"return n.replication.silence(id)": "",
		"!n.replication.keepsUp(id)":       "false",
	}},
	{"new addresses are ignored", "addresses.go", map[string]string{
		"err = json.Unmarshal(raw, &b.moved)": "err = json.Unmarshal(raw, new(any))",
	}},
	{"a process does not look for another of its name", "amnesia.go", map[string]string{
		"addr := ac.findClone()": `addr := ""`,
	}},
}

// apply returns the path of the mutant's file, and the file's text with the edits.
func (m mutant) apply(t *testing.T) (path, text string) {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("..", "..", "cluster", m.file))
	if err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text = string(raw)
	for from, to := range m.edits {
		if n := strings.Count(text, from); n != 1 {
			t.Fatalf("mutant %q: cluster/%s has %q %d times, want once; adapt the mutant and run `make mutants`", m.what, m.file, from, n)
		}
		text = strings.Replace(text, from, to, 1)
	}
	return path, text
}

var flagged = regexp.MustCompile(`seed (\d+) is flagged: (.*)`)

// hunt builds the simulation with the mutant, and returns the first seed that flags it. A build that fails, panics or
// hangs is not flagged.
func (m mutant) hunt(t *testing.T) (seed uint64, finding string) {
	t.Helper()
	dir := t.TempDir()
	path, text := m.apply(t)
	source, overlay := filepath.Join(dir, "mutant.go"), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{path: source}})
	if err = errors.Join(err, os.WriteFile(source, []byte(text), 0o600), os.WriteFile(overlay, replace, 0o600)); err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay, "-vet=off", "-count=1", "-failfast", "-timeout=30m", "-run=^TestSeeds$", ".")
	run.Env = append(os.Environ(), "TMPDIR="+dir, seeds.One+"=", fmt.Sprint(seeds.Many, "=", mutantSeeds))
	out, err := run.CombinedOutput()
	found := flagged.FindStringSubmatch(string(out))
	if found == nil {
		t.Fatalf("none of %d seeds flags %q (%v):\n%s", mutantSeeds, m.what, err, out)
	}
	if seed, err = strconv.ParseUint(found[1], 10, 64); err != nil {
		t.Fatal(err)
	}
	return seed, found[2]
}

// Every mutant still fits the source.
func TestEditsMatchTheSource(t *testing.T) {
	for _, m := range mutants {
		m.apply(t)
	}
}

// TestMutants is `make mutants`: each mutant is flagged, and the build with all safeguards holds on the same seeds.
func TestMutants(t *testing.T) {
	if !*mutantsFlag {
		t.Skip("`make mutants` runs it")
	}
	rows := []string{"| # | mutant | seed | flagged as |", "| --- | --- | --- | --- |"}
	var highest uint64
	for i, m := range mutants {
		t.Run(fmt.Sprint("fault-", i+1), func(t *testing.T) {
			seed, finding := m.hunt(t)
			t.Logf("seed %d: %s", seed, finding)
			rows, highest = append(rows, fmt.Sprintf("| %d | %s | %d | %s |", i+1, m.what, seed, finding)), max(highest, seed)
		})
	}
	t.Run("unmutated", func(t *testing.T) {
		for seed := range highest {
			simulate(t, seed+1)
		}
	})
	fmt.Println(strings.Join(rows, "\n"))
}
