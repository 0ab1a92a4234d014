package root

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "holdfast" { // the tests themselves never use the context of whoever runs them
		_ = os.Setenv("HOLDFAST_CONTEXT", "none")
	}
	testscript.Main(m, map[string]func(){"holdfast": func() { os.Exit(Main("")) }})
}

// The scripts in testdata/script run the commands as people type them. The functions below are their own commands.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "script"),
		Setup: func(e *testscript.Env) error {
			e.Setenv("HOLDFAST_ZKVM_CACHE_DIR", zkvm.SharedCache(t.Context()))
			e.Setenv("HOLDFAST_DISK_SLOW_LIMIT", "1m") // a busy machine's disk must neither move leadership nor end a replica
			e.Setenv("HOLDFAST_DISK_HANG_LIMIT", "1m")
			base := basePort(t)
			for name, offset := range map[string]int{"RAFT": 4, "RPC": 104, "HTTP": 204} { // for a replica that init did not make
				e.Setenv(name, net.JoinHostPort("127.0.0.1", strconv.Itoa(base+offset)))
			}
			e.Setenv("BASE_PORT", strconv.Itoa(base))
			for i := 1; i <= 3; i++ { // where init puts its replicas
				e.Setenv("RAFT"+strconv.Itoa(i), net.JoinHostPort("127.0.0.1", strconv.Itoa(base+i)))
				e.Setenv("RPC"+strconv.Itoa(i), net.JoinHostPort("127.0.0.1", strconv.Itoa(base+100+i)))
			}
			next := basePort(t) // for replicas that move
			e.Setenv("NEXT_PORT", strconv.Itoa(next))
			e.Setenv("NEXT_RPC1", net.JoinHostPort("127.0.0.1", strconv.Itoa(next+101)))
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"answers": waitForAnswer, "exits": exits, "field": field, "flip": flip, "l1": startL1, "marked": marked,
			"offers": offers, "private": private, "shows": shows, "trade": trade,
		},
	})
}

// scriptTimeout bounds every wait of a script. It is long because the machine may be busy.
const scriptTimeout = 3 * time.Minute

// waitForAnswer is the script command `answers ENDPOINT`: it waits until the replica has a leader.
func waitForAnswer(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: answers ENDPOINT")
	}
	deadline := time.Now().Add(scriptTimeout)
	for time.Now().Before(deadline) {
		var out, errs bytes.Buffer
		if run(context.Background(), []string{"status", "--endpoints", args[0], "--timeout", "3s"},
			&out, &errs) == exitcode.OK {
			return
		}
		time.Sleep(50 * time.Millisecond) // another process starts on the real clock
	}
	ts.Fatalf("%s does not answer", args[0])
}

// exits is the script command `exits STATUS ARGS...`: holdfast with these arguments ends with this status.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits STATUS ARGS...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec("holdfast", args[1:]...)
	var ended *exec.ExitError
	switch {
	case err == nil && want == exitcode.OK:
	case !errors.As(err, &ended):
		ts.Fatalf("holdfast did not end with a status: %v", err)
	case ended.ExitCode() != want:
		ts.Fatalf("status %d, want %d", ended.ExitCode(), want)
	}
}

// field is the script command `field NAME FILE PATH`: it sets the variable NAME to the value at PATH (names and indices, with
// dots) in a JSON document.
func field(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: field NAME FILE PATH")
	}
	var doc any
	ts.Check(json.Unmarshal([]byte(ts.ReadFile(args[1])), &doc))
	for step := range strings.SplitSeq(args[2], ".") {
		switch at := doc.(type) {
		case map[string]any:
			doc = at[step]
		case []any:
			i, err := strconv.Atoi(step)
			if ts.Check(err); i >= len(at) {
				ts.Fatalf("%s has no %s", args[1], args[2])
			}
			doc = at[i]
		default:
			ts.Fatalf("%s has no %s", args[1], args[2])
		}
	}
	ts.Setenv(args[0], fmt.Sprint(doc))
}

// offers is the script command `offers LINE ARGS...`: completion of the arguments offers the line. It retries, because
// completion gives up on a slow replica.
func offers(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: offers LINE ARGS...")
	}
	for deadline := time.Now().Add(scriptTimeout); time.Now().Before(deadline); {
		ts.Check(ts.Exec("holdfast", append([]string{"__complete"}, args[1:]...)...))
		if slices.Contains(strings.Split(ts.ReadFile("stdout"), "\n"), args[0]) {
			return
		}
	}
	ts.Fatalf("%q is not offered", args[0])
}

// marked is the script command `marked ENDPOINT`: it waits until the leader's high-water mark has reached its last
// transition. A recovery of a cluster that has stopped earlier cannot know the last decisions, and begins halted.
func marked(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: marked ENDPOINT")
	}
	ctx, cancel := context.WithTimeout(context.Background(), scriptTimeout)
	defer cancel()
	c, err := client.New(client.Config{Endpoints: args})
	ts.Check(err)
	defer func() { ts.Check(c.Close()) }()
	status, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	ts.Check(err)
	for ; ; time.Sleep(50 * time.Millisecond) { // another process
		s, failed := client.Ask(ctx, c, pb.NewRecoveryServiceClient, pb.RecoveryServiceClient.CheckpointStatus,
			&pb.CheckpointStatusRequest{})
		if ts.Check(failed); s.GetMarkSequence() >= status.GetHeads().GetApplied() {
			return
		}
	}
}

// shows is the script command `shows PATTERN ARGS...`: it repeats a command that only reads until its output has the pattern.
func shows(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: shows PATTERN ARGS...")
	}
	pattern := regexp.MustCompile("(?m)" + args[0])
	deadline := time.Now().Add(scriptTimeout)
	for ; time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) { // other processes
		ts.Check(ts.Exec("holdfast", args[1:]...))
		if pattern.MatchString(ts.ReadFile("stdout")) {
			return
		}
	}
	ts.Fatalf("%q is not shown", args[0])
}

// trade is the script command `trade ENDPOINT [again]`: it is submitFlow, with the setup unless the cluster trades again.
func trade(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 && (len(args) != 2 || args[1] != "again") {
		ts.Fatalf("usage: trade ENDPOINT [again]")
	}
	ts.Check(submitFlow(context.Background(), args[0], len(args) == 1))
}

// startL1 is the script command `l1`: it starts a chain that lives as long as the script, sets L1 to its URL, and writes two
// funded keys, submitter.key and prover.key.
func startL1(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: l1")
	}
	chain, err := embedded.Start(context.Background(), embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 1, FinalizedDepth: 2})
	ts.Check(err)
	ts.Defer(func() { _ = chain.Close() })
	ts.Setenv("L1", chain.URL())
	for i, name := range []string{"submitter.key", "prover.key"} {
		ts.Check(signer.WriteRawKey(ts.MkAbs(name), embedded.DevKey(i)))
	}
}

// flip is the script command `flip FILE`: it flips one bit in the middle of the file.
func flip(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: flip FILE")
	}
	name := ts.MkAbs(args[0])
	b, err := os.ReadFile(name)
	ts.Check(err)
	b[len(b)/2] ^= 4
	ts.Check(os.WriteFile(name, b, 0o600))
}
