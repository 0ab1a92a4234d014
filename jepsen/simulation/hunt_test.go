package simulation

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/jepsen/internal/mutation"
)

var mutantsFlag = flag.Bool("mutants", false, "run seeds on each mutant until one flags it")

// mutantSeeds is the number of seeds within which a mutant must be flagged.
const mutantSeeds = 200

// quarry is a mutant with the way to find it.
type quarry struct {
	coreMutant
	also    []mutant // the edits of further files
	name    string
	suits   func(seed uint64) bool // reports whether a seed can reach the defect
	finding string                 // a pattern that the finding must match
}

func quarries() (all []quarry) {
	add := func(group string, i int, m coreMutant, suits func(uint64) bool) {
		all = append(all, quarry{coreMutant: m, name: fmt.Sprint(group, "-", i+1), suits: suits})
	}
	for i, m := range mutants {
		add("fault", i, coreMutant{mutant: m}, plays(scenes[i]))
	}
	all[0].finding, all[13].finding = "histories differ", "disk hung"
	// The scene needs Raft's long pause between reading the log's end and the commit index, which safeguard 30 shortens.
	all[0].also = []mutant{{file: "internal/transport/retry.go", edits: map[string]string{"f.count > reportedFailures": "false"}}}

	add("fault", 20, coreMutant{ // few seeds stop a replica between the two writes of a seal
		mutant{"an interrupted seal is left as it is", "storage/sealedtail.go", map[string]string{"|| !sealed ||": "|| true || !sealed ||"}},
		"cluster/storage", "TestALogThatEndsInASeal",
	}, nil)
	add("fault", 21, coreMutant{mutant: mutant{
		"a member without a vote campaigns", "internal/transport/guarded.go", map[string]string{
			"t.guard.MayVote(), t.mustBeVoter())": "t.guard.MayVote())",
		},
	}}, plays(removal))
	add("fault", 22, coreMutant{mutant: mutant{
		"a replica compares its closed stores with the others' records", "internal/admission/verify.go",
		map[string]string{" && !g.stopped()": ""},
	}}, plays(cleanStop))
	add("fault", 23, coreMutant{ // the simulated cluster is never idle
		mutant{"no entry follows a stalled change", "internal/membership/maintain.go", map[string]string{
			"|| m.Raft.ConfigCommitted() ||": "|| true ||",
		}}, "cluster", "TestAnIdleLeaderCommitsAPromotion",
	}, nil)
	add("fault", 24, coreMutant{mutant: mutant{
		"an abandoned change outlasts a snapshot", "storage/configwatch.go", map[string]string{
			"index <= end {":                      "index <= w.floor.index {",
			"first <= c.index && c.index <= last": "first <= c.index && last > w.snapshot.Load()",
		},
	}}, plays(slowRestore))
	add("fault", 25, coreMutant{
		mutant{"an invited replica follows former leaders", "internal/admission/resync.go", map[string]string{
			"Term: leader.GetTerm()": "",
		}}, "cluster/internal/admission", "TestAnInvitedReplicaRefusesFormerLeaders",
	}, nil)
	add("fault", 26, coreMutant{
		mutant{"messages pass before records are compared", "internal/admission/compare.go", map[string]string{
			"if next == nil {": "if true {",
		}}, "cluster", "TestNoMessageComesBeforeTheComparison",
	}, nil)
	for group, list := range [][]coreMutant{coreMutants, writerMutants(), keyMutants()} {
		for i, m := range list {
			add([]string{"core", "writer", "key"}[group], i, m, drawn("leased:true", "engines:false"))
		}
	}
	for i, m := range anchorMutants() {
		add("anchor", i, coreMutant{mutant: m}, func(seed uint64) bool {
			p := planOf(seed) // the probes of the contract name the archive
			return !strings.HasPrefix(m.what, "contract") ||
				strings.HasPrefix(m.what, fmt.Sprint("contract ", p.program)) && p.primary != inCallData
		})
	}
	return slices.Concat(all, decisionMutants(), promiseMutants(), theftMutants(), servingSlips(), layerSlips(),
		partialMutants(), rollbackMutants())
}

// named returns a mutant with one edit of a file, whose path begins at the module's root.
func named(name, finding string, suits func(uint64) bool, what, file, old, replacement string) quarry {
	edit := mutant{what, "../" + file, map[string]string{old: replacement}}
	return quarry{mutant: edit, name: name, suits: suits, finding: finding}
}

func allOf(tests ...func(uint64) bool) func(uint64) bool {
	return func(seed uint64) bool {
		return !slices.ContainsFunc(tests, func(test func(uint64) bool) bool { return !test(seed) })
	}
}

// drawn returns a test whether a seed has all of some draws.
func drawn(names ...string) func(uint64) bool {
	return func(seed uint64) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(draws(seed), name) })
	}
}

// plays returns a test whether a seed has one of some scenes, faults or incidents.
func plays(functions ...any) func(uint64) bool {
	return func(seed uint64) bool {
		return slices.ContainsFunc(functions, func(f any) bool { return drawn(nameOf(f))(seed) })
	}
}

func newestVersion(seed uint64) bool { return planOf(seed).minVersion == fsm.Version }

// recoversAny reports whether a seed loses its cluster, and recovers it with L1 and the archive intact.
func recoversAny(seed uint64) bool {
	return plays(loseAnything, startEmpty, loseQuorum, loseCluster, useCheckpoint, restoreBackup, loseClusterTwice,
		loseRecovery)(seed)
}

// overlayOfMutants returns the overlay in which the environment selects a mutant.
func overlayOfMutants(t *testing.T) string {
	t.Helper()
	var all []mutation.Mutant
	for _, q := range quarries() {
		for _, m := range append([]mutant{q.mutant}, q.also...) {
			if m.file != "" {
				all = append(all, mutation.Mutant{Name: q.name, Path: filepath.Join("../../cluster", m.file), Edits: m.edits})
			}
		}
	}
	return mutation.Switchable(t, all)
}

// Every mutant still fits the source.
func TestEditsMatchTheSource(t *testing.T) { overlayOfMutants(t) }

// buildMutants builds the tests of each package that a mutant needs, and returns the directory of the programs.
func buildMutants(t *testing.T) string {
	t.Helper()
	dir := cmp.Or(*keepFlag, t.TempDir())
	build := []string{"test", "-overlay", filepath.Join(dir, "overlay.json"), "-vet=off", "-c", "-o", dir, "."}
	for _, q := range quarries() {
		if q.pkg != "" {
			build = append(build, "../../"+q.pkg)
		}
	}
	for _, args := range [][]string{{"run", "../simtime/overlay", dir, overlayOfMutants(t)}, build} {
		if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
			t.Fatalf("build the mutants: %v\n%s", err, out)
		}
	}
	return dir
}

// runMutant runs a test with a mutant, or without one if name is empty.
func runMutant(t *testing.T, programs, name, pkg, test string, args ...string) (string, error) {
	t.Helper()
	program := filepath.Join(programs, filepath.Base(pkg)+".test")
	c := exec.CommandContext(t.Context(), program, append(args, "-test.timeout=10m", "-test.run=^"+test+"$")...)
	c.Dir = "../../" + pkg
	// Without RAPID_NOFAILFILE, a property test that flags the mutant writes into the checkout.
	c.Env = append(os.Environ(), mutation.Variable+"="+name, "RAPID_NOFAILFILE=true")
	out, err := c.CombinedOutput()
	return string(out), err
}

var flagged = regexp.MustCompile(`seed \d+ is flagged: (.*)`)

// hunt returns the first seed that flags the mutant, or 0 and the name of its test. A panic or a hang is no finding.
func (q quarry) hunt(t *testing.T, programs string) (seed uint64, finding string) {
	t.Helper()
	if q.test != "" {
		if out, err := runMutant(t, programs, q.name, q.pkg, q.test); !strings.Contains(out, "--- FAIL: "+q.test) {
			t.Fatalf("%s does not flag %q (%v):\n%s", q.test, q.what, err, out)
		}
		return 0, q.test + " fails"
	}
	for seed = 1; seed <= mutantSeeds; seed++ {
		if !q.suits(seed) {
			continue
		}
		out, _ := runMutant(t, programs, q.name, "jepsen/simulation", "TestSeeds", fmt.Sprint("-seed=", seed))
		if found := flagged.FindStringSubmatch(out); found != nil && regexp.MustCompile(q.finding).MatchString(found[1]) {
			return seed, found[1]
		} else if found != nil {
			t.Logf("seed %d has another finding: %.200s", seed, found[1])
		}
	}
	t.Fatalf("none of %d seeds flags %q", mutantSeeds, q.what)
	return 0, ""
}

// TestMutants is `make mutants`: each mutant is flagged, and the same program without it holds on the same seed.
func TestMutants(t *testing.T) {
	if !*mutantsFlag {
		t.Skip("`make mutants` runs it")
	}
	programs := buildMutants(t)
	var checked sync.Map
	var bySeeds, byTests atomic.Int64
	t.Cleanup(func() { fmt.Printf("seeds flag %d mutants, and named tests %d\n", bySeeds.Load(), byTests.Load()) })
	for _, q := range quarries() {
		t.Run(q.name, func(t *testing.T) {
			t.Parallel()
			seed, finding := q.hunt(t, programs)
			fmt.Printf("| %s | %s | %d | %.200s |\n", q.name, q.what, seed, finding)
			if seed == 0 {
				byTests.Add(1)
				return
			}
			bySeeds.Add(1)
			if _, again := checked.LoadOrStore(seed, nil); again {
				return
			}
			if out, err := runMutant(t, programs, "", "jepsen/simulation", "TestSeeds", fmt.Sprint("-seed=", seed)); err != nil {
				t.Errorf("seed %d fails without the mutant too: %s", seed, cmp.Or(flagged.FindString(out), out))
			}
		})
	}
}
