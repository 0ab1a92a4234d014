//go:build linux

package process_test

// A test fails if a replica ends by itself.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/jepsen/relay"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// buildDir holds the program under test.
var buildDir string

func TestMain(m *testing.M) {
	var err error
	if buildDir, err = os.MkdirTemp("", "holdfast-process-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(buildDir) //nolint:errcheck // a temporary directory
	m.Run()
}

// build links the program, which takes seconds. So it waits for the first test that needs the program.
var build = sync.OnceValues(func() (string, error) {
	path := filepath.Join(buildDir, "holdfast")
	out, err := exec.Command("go", "build", "-ldflags", "-s -w", "-o", path, "github.com/holdfast-rollup/holdfast/cmd/holdfast").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build holdfast: %w\n%s", err, out)
	}
	return path, nil
})

// binary returns the path of the holdfast program under test.
func binary(t *testing.T) string {
	t.Helper()
	path, err := build()
	must(t, err)
	return path
}

// guestCache returns the directory of the compiled zkVM program, which all replicas share.
var guestCache = sync.OnceValue(func() string { return zkvm.SharedCache(context.Background()) })

// patience bounds every wait for a condition, on a busy machine.
const patience = 5 * time.Minute

// await polls until ok returns nil. After patience it fails the test with the last error.
func await(t *testing.T, what string, ok func(ctx context.Context) error) {
	t.Helper()
	awaitEvery(t, 20*time.Millisecond, what, ok)
}

// awaitEvery is await with another pause between the polls, for a condition that is costly to check.
func awaitEvery(t *testing.T, pause time.Duration, what string, ok func(ctx context.Context) error) {
	t.Helper()
	if err := harness.Await(t.Context(), patience, pause, ok); err != nil {
		t.Fatalf("wait for %s: %v", what, err)
	}
}

// sleep lets a fault last. No test sleeps to wait for a condition.
func sleep(t *testing.T, d time.Duration) {
	t.Helper()
	if !harness.Sleep(t.Context(), d) {
		t.Fatal(t.Context().Err())
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func environment(extra ...string) []string {
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "HOLDFAST_") })
	return append(env, extra...)
}

// run starts a program, and appends its output to the file at logPath.
func run(t *testing.T, program, logPath string, env []string, args ...string) *harness.Process {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = environment(env...)
	p, err := harness.Start(cmd, logPath, nil)
	must(t, err)
	return p
}

// replica is one node of the cluster. Its process is nil until the first start.
type replica struct {
	id, config, dir, rpc string
	program              string // the build that it runs
	env                  []string
	relay                *relay.Relay // in front of it; nil without relays
	process              *harness.Process
}

func (r *replica) logPath() string { return filepath.Join(r.dir, "log.txt") }

// logTail returns the last lines of the replica's log.
func (r *replica) logTail() string {
	b, _ := os.ReadFile(r.logPath())
	lines := bytes.Split(bytes.TrimSpace(b), []byte("\n"))
	return string(bytes.Join(lines[max(0, len(lines)-12):], []byte("\n")))
}

// cluster is three replicas, their L1 and a client.
type cluster struct {
	t        *testing.T
	dir      string // the parent of all files of the test
	home     string // the directory that `holdfast init` wrote
	l1       *embedded.Chain
	contract *layer1.Contract
	client   *client.Client
	dial     []grpc.DialOption // of every client; empty for plaintext
	mu       sync.Mutex        // guards a change of replicas under load
	replicas []*replica
	// shellEnv has the variables and functions that the lines of a page have defined.
	shellEnv []string
	// program is options.program.
	program string
	// recovered says that the history goes on under another lineage than it began with.
	recovered bool
}

type options struct {
	relays bool
	// tls is mutual TLS, between the replicas and with the test.
	tls bool
	// guarded gives the contract an owner and guardian whose key no replica has: keys/guardian, beside the cluster.
	guarded bool
	// chain is the L1; nil for one of its own. l1 is where the replicas find it; empty for the chain itself.
	chain *embedded.Chain
	l1    string
	// shipped leaves every setting as it is shipped; otherwise L1 is polled and batches are sealed more often.
	shipped bool
	// program is the build that initializes the cluster and first runs it; empty for the one under test.
	program string
	// env is added to every replica's environment.
	env []string
	// contract is an existing one, for production's layout; empty if init deploys it.
	contract string
	// init are further arguments of `holdfast init`.
	init []string
}

// The L1 of these tests is quick, so that a run drains to finalized soon.
const blockInterval = 250 * time.Millisecond

func newCluster(t *testing.T, o options) *cluster {
	t.Helper()
	c := initCluster(t, o)
	c.startAll()
	c.awaitLeader()
	return c
}

// workDir returns a temporary directory. With HOLDFAST_PROCESS_KEEP a copy of it is kept.
func workDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if keep := os.Getenv("HOLDFAST_PROCESS_KEEP"); keep != "" {
		t.Cleanup(func() {
			to := filepath.Join(keep, strings.ReplaceAll(t.Name(), "/", "-"))
			if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
				t.Log(err)
			}
			t.Logf("kept in %s", to)
		})
	}
	return dir
}

func startL1(t *testing.T, interval time.Duration) *embedded.Chain {
	t.Helper()
	binary(t) // first, so that the chain does not grow during the build
	chain, err := embedded.Start(t.Context(), embedded.Config{
		Interval: interval, SafeDepth: 1, FinalizedDepth: 2,
		BlobRetention: math.MaxUint64, // at this pace, blobs would expire while a slow machine still needs them
	})
	must(t, err)
	t.Cleanup(func() { _ = chain.Close() })
	return chain
}

// initCluster writes the configurations with the command that users have; nothing runs yet.
func initCluster(t *testing.T, o options) *cluster {
	t.Helper()
	if o.chain == nil {
		o.chain = startL1(t, blockInterval)
	}
	c := &cluster{t: t, dir: workDir(t), l1: o.chain, program: o.program}
	more := slices.Clone(o.init)
	if o.tls {
		more = append(more, "--tls")
	}
	if o.guarded {
		more = append(more, "--owner", c.guardian())
	}
	if o.l1 != "" {
		more = append(more, "--l1", o.l1)
	}
	c.adopt(c.init(filepath.Join(c.dir, "cluster"), freePorts(t), more...), o)
	return c
}

// guardian makes the key of an account that no replica has, and gives its address.
func (c *cluster) guardian() string {
	return c.key("guardian", 2)
}

// key writes a development key to the directory keys, unless it is there, and gives its address.
func (c *cluster) key(name string, i int) string {
	c.t.Helper()
	must(c.t, os.MkdirAll(filepath.Join(c.dir, "keys"), 0o700))
	path := filepath.Join(c.dir, "keys", name)
	if _, err := os.Stat(path); err != nil {
		must(c.t, signer.WriteRawKey(path, embedded.DevKey(i)))
	}
	return devAddress(i)
}

func devAddress(i int) string {
	address := embedded.DevAddress(i)
	return "0x" + hex.EncodeToString(address[:])
}

// adopt makes the cluster that `holdfast init` reported the cluster of the test.
func (c *cluster) adopt(report initReport, o options) {
	c.t.Helper()
	if o.tls {
		c.dial = c.openCredentials()
	}
	c.home = filepath.Dir(filepath.Dir(report.Configs[0]))
	c.openContract(report.Contract)
	c.addReplicas(report, o)
	var endpoints []string
	for _, r := range c.replicas {
		endpoints = append(endpoints, r.rpc)
	}
	var err error
	c.client, err = client.New(client.Config{Endpoints: endpoints, DialOptions: c.dial, ContinueAfterRollback: true})
	must(c.t, err)
	c.t.Cleanup(c.end)
}

type initReport struct {
	Configs   []string `json:"configs"`
	Endpoints []string `json:"endpoints"`
	Contract  string   `json:"contract"`
	base      int
}

func (c *cluster) init(dir string, base int, more ...string) initReport {
	c.t.Helper()
	must(c.t, os.MkdirAll(dir, 0o750))
	args := []string{"init", "--dir", dir, "--l1", c.l1.URL(), "--base-port", strconv.Itoa(base), "-o", "json"}
	args = append(args, more...)
	for i, name := range []string{"submitter", "prover"} {
		path := filepath.Join(dir, name+".dev")
		must(c.t, signer.WriteRawKey(path, embedded.DevKey(i)))
		args = append(args, "--"+name+"-key", path)
	}
	cmd := exec.CommandContext(c.t.Context(), cmp.Or(c.program, binary(c.t)), args...)
	cmd.Env = environment()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("holdfast init: %v\n%s", err, stderr.Bytes())
	}
	report := initReport{base: base}
	must(c.t, json.Unmarshal(out, &report))
	return report
}

func (c *cluster) openContract(address string) {
	c.t.Helper()
	l1, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{c.l1.URL()}, ChainID: c.l1.ChainID(), Timeout: time.Minute,
	})
	must(c.t, err)
	c.t.Cleanup(l1.Close)
	raw, err := hex.DecodeString(strings.TrimPrefix(address, "0x"))
	must(c.t, err)
	c.contract = layer1.NewContract(l1, [20]byte(raw))
}

// addReplicas adds the replicas of a report. With relays, the addresses in the configurations are the relays', and each
// replica binds elsewhere.
func (c *cluster) addReplicas(report initReport, o options) {
	c.t.Helper()
	program := cmp.Or(c.program, binary(c.t))
	for i, config := range report.Configs {
		dir := filepath.Dir(config)
		r := &replica{id: filepath.Base(dir), config: config, dir: dir, rpc: report.Endpoints[i], program: program}
		if !o.shipped {
			r.env = []string{"HOLDFAST_L1_POLL_INTERVAL=200ms", "HOLDFAST_BATCHES_MAX_AGE=300ms"}
		}
		r.env = append(r.env, "HOLDFAST_ZKVM_CACHE_DIR="+guestCache(), "HOLDFAST_DISK_HANG_LIMIT=1m") // a busy machine's disk is slow, and no test here is about a hung one
		r.env = append(r.env, o.env...)
		if o.relays {
			advertised := fmt.Sprintf("127.0.0.1:%d", report.base+i+1)
			bound := fmt.Sprintf("127.0.0.1:%d", report.base+boundOffset+i+1)
			var err error
			r.relay, err = relay.Listen(c.t.Context(), advertised, bound, relay.Hello)
			must(c.t, err)
			r.env = append(r.env, "HOLDFAST_RAFT_BIND="+bound, "HOLDFAST_RAFT_ADVERTISE="+advertised)
		}
		c.replicas = append(c.replicas, r)
	}
}

// boundOffset is the distance from a relay's port to that of the replica behind it.
const boundOffset = 50

// freePorts reserves the ports of a cluster for the test.
func freePorts(t *testing.T) int {
	t.Helper()
	base, release, err := loopback.Block()
	must(t, err)
	t.Cleanup(func() { must(t, release()) })
	return base
}

func (c *cluster) start(r *replica) {
	c.t.Helper()
	r.process = run(c.t, r.program, r.logPath(), r.env, "node", "--config", r.config)
}

func (c *cluster) startAll() {
	c.t.Helper()
	for _, r := range c.replicas {
		c.start(r)
	}
}

func (c *cluster) killAll() {
	c.t.Helper()
	for _, r := range c.replicas {
		c.kill(r)
	}
}

func (c *cluster) kill(r *replica) {
	c.t.Helper()
	c.signal(r, syscall.SIGKILL)
	r.process.Wait()
}

// stop ends a replica as an operator does, and waits for its end.
func (c *cluster) stop(r *replica) {
	c.t.Helper()
	c.signal(r, syscall.SIGTERM)
	r.process.Wait()
}

func (c *cluster) signal(r *replica, s syscall.Signal) {
	c.t.Helper()
	must(c.t, r.process.Signal(s))
}

// end stops everything and fails if a replica had ended by itself.
func (c *cluster) end() {
	for _, r := range c.replicas {
		if r.process == nil {
			continue
		}
		if !r.process.Running() && r.process.Wait() >= 0 {
			c.t.Errorf("%s ended by itself with status %d:\n%s", r.id, r.process.Wait(), r.logTail())
		}
		_ = r.process.Signal(os.Kill)
		r.process.Wait()
	}
	if c.t.Failed() {
		for _, r := range c.replicas {
			c.t.Logf("the end of %s's log:\n%s", r.id, r.logTail())
		}
	}
	_ = c.client.Close()
	for _, r := range c.replicas {
		if r.relay != nil {
			_ = r.relay.Close()
		}
	}
}

// ask makes one call to one replica, with a time limit.
func ask[T any](ctx context.Context, c *cluster, r *replica, call func(ctx context.Context, conn grpc.ClientConnInterface) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var v T
	err := c.client.At(ctx, r.rpc, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		v, err = call(ctx, conn)
		return err
	})
	return v, err
}

// askUntilAnswered repeats a call until the replica answers, or refuses for one of the given reasons.
func askUntilAnswered[T any](c *cluster, r *replica, call func(ctx context.Context, conn grpc.ClientConnInterface) (T, error), refusals ...wire.Reason) (v T, refused error) {
	c.t.Helper()
	await(c.t, "an answer of "+r.id, func(ctx context.Context) (err error) {
		v, err = ask(ctx, c, r, call)
		if err != nil && slices.Contains(refusals, wire.ErrorDetails(err).Reason) {
			refused, err = err, nil
		}
		return err
	})
	return v, refused
}

func (c *cluster) status(ctx context.Context, r *replica) (*pb.StatusResponse, error) {
	return ask(ctx, c, r, getStatus)
}

// statusOf is the status of a replica that has to answer.
func (c *cluster) statusOf(r *replica) *pb.StatusResponse {
	c.t.Helper()
	s, _ := askUntilAnswered(c, r, getStatus)
	return s
}

func getStatus(ctx context.Context, conn grpc.ClientConnInterface) (*pb.StatusResponse, error) {
	return pb.NewAdminServiceClient(conn).Status(ctx, &pb.StatusRequest{})
}

// awaitLeader waits for a leader that takes writes, and ignores the replicas in not.
func (c *cluster) awaitLeader(not ...*replica) *replica {
	c.t.Helper()
	var leader *replica
	await(c.t, "a leader", func(ctx context.Context) error {
		for _, r := range c.replicas {
			if !r.process.Running() || slices.Contains(not, r) {
				continue
			}
			s, err := c.status(ctx, r)
			if err == nil && s.GetLeader() == r.id && s.GetReady() && s.GetState() == "leader" {
				leader = r
				return nil
			}
		}
		return errors.New("no replica leads")
	})
	return leader
}

// awaitCaughtUp waits until every replica knows a leader, and has applied the highest commit index of the first poll.
func (c *cluster) awaitCaughtUp() {
	c.t.Helper()
	var goal uint64
	await(c.t, "all replicas to answer and catch up", func(ctx context.Context) error {
		var all []*pb.StatusResponse
		for _, r := range c.replicas {
			s, err := c.status(ctx, r)
			if err != nil {
				return fmt.Errorf("%s: %w", r.id, err)
			}
			all = append(all, s)
		}
		if goal == 0 { // the one that was started last knows the least
			for _, s := range all {
				goal = max(goal, s.GetCommitIndex())
			}
		}
		behind := 0
		for _, s := range all {
			if s.GetAppliedIndex() < goal || s.GetLeader() == "" {
				behind++
			}
		}
		if behind > 0 {
			return fmt.Errorf("%d replicas are behind index %d or know no leader", behind, goal)
		}
		return nil
	})
}

// state returns the contract's.
func (c *cluster) state() layer1.State {
	c.t.Helper()
	seen, err := c.contract.Inspect(c.t.Context(), 0, layer1.Latest)
	must(c.t, err)
	return seen.State
}

// awaitCommit waits until L1 holds one more batch.
func (c *cluster) awaitCommit() {
	c.t.Helper()
	var before uint64
	await(c.t, "a batch to be committed on L1", func(ctx context.Context) error {
		seen, err := c.contract.Inspect(ctx, 0, layer1.Latest)
		switch {
		case err != nil:
			return err
		case before == 0:
			before = seen.State.LastCommitted + 1
		case seen.State.LastCommitted >= before:
			return nil
		}
		return fmt.Errorf("batch %d is not committed", before)
	})
}

// cut applies a rule to every link from and to r.
func (c *cluster) cut(r *replica, rule relay.Rule) {
	for _, other := range c.replicas {
		if other != r {
			other.relay.Set(r.id, rule)
			r.relay.Set(other.id, rule)
		}
	}
}
