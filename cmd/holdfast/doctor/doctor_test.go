package doctor

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// patience bounds every wait. It is long, because the machine may be busy.
const patience = 2 * time.Minute

// freeAddress is an address that no other caller gets while the test runs.
func freeAddress(t *testing.T) string {
	t.Helper()
	base, release, err := loopback.Block()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = release() })
	return fmt.Sprintf("127.0.0.1:%d", base+1)
}

// fixture is an L1 and a cluster of three replicas, which tests start one by one.
type fixture struct {
	chain  *embedded.Chain
	client *layer1.Client
	cfgs   [3]config.Config
	nodes  []*node.Replica // that were started
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	chain, err := embedded.Start(t.Context(), embedded.Config{Interval: 50 * time.Millisecond, SafeDepth: 1, FinalizedDepth: 2})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	r := &fixture{chain: chain}
	if r.client, err = layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: time.Minute,
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.client.Close)
	dir := t.TempDir()
	c := config.Default()
	c.L1.Endpoints, c.L1.ChainID = []config.Endpoint{config.Endpoint(chain.URL())}, chain.ChainID()
	c.L1.SubmitterKey, c.L1.ProverKey = r.key(t, embedded.DevKey(0)), r.key(t, embedded.DevKey(1))
	c.L1.Contract = r.deploy(t, c.L1.ProverKey)
	c.DA.Archive = t.TempDir()
	c.ZKVM.Executor = config.ExecutorPaused
	c.Disk.ReserveBytes, c.Disk.SlowLimit, c.Disk.HangLimit = 1<<20, patience, patience // this machine's disk may be full or slow

	c.Raft.HeartbeatTimeout, c.Raft.ElectionTimeout = 2*time.Second, 2*time.Second // a late heartbeat must not cost the leader
	for i := range r.cfgs {
		c.Raft.Peers = append(c.Raft.Peers, config.Peer{ID: fmt.Sprintf("node%d", i+1), Address: freeAddress(t), RPCAddress: freeAddress(t)})
	}
	for i, p := range c.Raft.Peers {
		r.cfgs[i] = c
		r.cfgs[i].Node.ID, r.cfgs[i].Node.DataDir = p.ID, filepath.Join(dir, p.ID)
		r.cfgs[i].Raft.Bind, r.cfgs[i].RPC.Bind, r.cfgs[i].HTTP.Bind = p.Address, p.RPCAddress, freeAddress(t)
	}
	return r
}

func (r *fixture) key(t *testing.T, key [32]byte) config.Key {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if err := signer.WriteRawKey(path, key); err != nil {
		t.Fatal(err)
	}
	return config.Key{File: path}
}

// deploy makes a contract with this prover.
func (r *fixture) deploy(t *testing.T, prover config.Key) string {
	t.Helper()
	submitter, err := signer.NewKey(embedded.DevKey(0))
	if err != nil {
		t.Fatal(err)
	}
	other, err := node.Signer(prover)
	if err != nil {
		t.Fatal(err)
	}
	d, err := layer1.Deploy(t.Context(), r.client, submitter, layer1.DeployParams{
		Owner: submitter.Address(), Submitter: submitter.Address(), Prover: other.Address(), Guardian: submitter.Address(),
		ProgramVersion: zkvm.ProgramVersion,
	})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("0x%x", d.Contract)
}

// start runs all replicas until the test ends, and returns once each has applied the genesis. stop ends the last one early.
func (r *fixture) start(t *testing.T) (stop func()) {
	t.Helper()
	ready := make(chan *node.Replica, len(r.cfgs))
	for i := range r.cfgs {
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan error, 1)
		go func() {
			done <- node.Run(ctx, node.Options{
				Config: &r.cfgs[i], Version: "test", Logger: slog.New(slog.DiscardHandler), Ready: func(n *node.Replica) { ready <- n },
			})
		}()
		stop = sync.OnceFunc(func() {
			cancel()
			if err := <-done; err != nil {
				t.Errorf("replica %d: %v", i+1, err)
			}
		})
		t.Cleanup(stop)
	}
	for range r.cfgs {
		select {
		case n := <-ready:
			r.nodes = append(r.nodes, n)
			for deadline := time.Now().Add(patience); n.Machine.Status().Genesis.Lineage == ([16]byte{}); time.Sleep(10 * time.Millisecond) { // real replicas
				if time.Now().After(deadline) {
					t.Fatal("the cluster does not begin")
				}
			}
		case <-time.After(patience):
			t.Fatal("a replica does not start")
		}
	}
	return stop
}

// awaitLeader waits until each replica that runs knows a leader other than gone.
func (r *fixture) awaitLeader(t *testing.T, gone string) {
	t.Helper()
	lacks := func(n *node.Replica) bool {
		s := n.Cluster.Status()
		return s.NodeID != gone && (s.LeaderID == "" || s.LeaderID == gone)
	}
	deadline := time.Now().Add(patience)
	for ; slices.ContainsFunc(r.nodes, lacks); time.Sleep(10 * time.Millisecond) { // real replicas
		if time.Now().After(deadline) {
			t.Fatal("the replicas elect no leader")
		}
	}
}

// files lists the files below a directory, with their sizes.
func files(t *testing.T, dir string) (out []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		out = append(out, fmt.Sprint(path, " ", info.Size()))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// faults examines a configuration and returns its faults by check. It leaves out faults of this machine's file system.
func faults(t *testing.T, cfg config.Config) map[string]string {
	t.Helper()
	out := map[string]string{}
	for _, f := range Run(t.Context(), Options{Config: &cfg, Limit: patience}) {
		if f.State == Wrong && f.Check != "file system" {
			out[f.Check] += f.Found + "; " + f.Next + "\n"
		}
		if (f.State == Wrong) != (f.Next != "") || f.Found == "" || f.Part == "" {
			t.Errorf("%+v: a fault, and no other finding, says what to do next", f)
		}
		if strings.Contains(f.Found+f.Next, "hunter2") {
			t.Errorf("%+v shows a secret", f)
		}
	}
	return out
}

// expect wants faults in these checks and no others, and certain words in the first one.
func expect(t *testing.T, found map[string]string, says string, checks ...string) {
	t.Helper()
	for _, c := range checks {
		if found[c] == "" {
			t.Errorf("no fault in %s", c)
		}
	}
	for c, text := range found {
		if !slices.Contains(checks, c) {
			t.Errorf("a fault in %s: %s", c, text)
		}
	}
	if len(checks) > 0 && !strings.Contains(found[checks[0]], says) {
		t.Errorf("%q does not say %q", found[checks[0]], says)
	}
}

// The doctor finds each fault, names the next step, and still finds the other faults. A sound cluster has no fault, before a
// replica starts and while it runs.
func TestDoctor(t *testing.T) {
	r := newFixture(t)
	t.Run("before the first start", func(t *testing.T) { expect(t, faults(t, r.cfgs[2]), "") })
	stop := r.start(t)
	t.Run("sound, and running", func(t *testing.T) { expect(t, faults(t, r.cfgs[2]), "") })
	stop()
	r.awaitLeader(t, "node3")
	before := append(files(t, r.cfgs[2].Node.DataDir), files(t, r.cfgs[2].DA.Archive)...)
	taken, err := loopback.Listen()
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close() //nolint:errcheck // it has no connections
	hangs := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		_, _ = io.Copy(io.Discard, q.Body) // else the server does not see that the client has gone
		<-q.Context().Done()
	}))
	defer hangs.Close()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name   string
		change func(c *config.Config)
		says   string
		checks []string
	}{
		{"sound, and stopped", func(*config.Config) {}, "", nil},
		{"another chain", func(c *config.Config) { c.L1.ChainID = 31337 }, "serves chain 1337", []string{"l1.endpoints[0]", "l1.chain_id"}},
		{"an endpoint that is down", func(c *config.Config) {
			c.L1.Endpoints = []config.Endpoint{config.Endpoint("http://" + freeAddress(t) + "/hunter2")}
		}, "refused", []string{"l1.endpoints[0]"}},
		{"an endpoint that hangs beside a good one", func(c *config.Config) {
			c.L1.RequestTimeout = 3 * time.Second // bounds the good one too
			c.L1.Endpoints = []config.Endpoint{c.L1.Endpoints[0], config.Endpoint(hangs.URL + "/?key=hunter2")}
		}, "does not answer", []string{"l1.endpoints[1]", "l1.request_timeout"}},
		{"no contract", func(c *config.Config) { c.L1.Contract = "0x" + strings.Repeat("12", 20) }, "no Holdfast contract", []string{"l1.contract"}},
		{"an account without funds", func(c *config.Config) {
			c.L1.ProverKey = r.key(t, [32]byte{31: 7})
			c.L1.Contract = r.deploy(t, c.L1.ProverKey)
		}, "send ether to 0x", []string{"l1.prover_key", "l1.contract"}},
		{"an account without its role", func(c *config.Config) { c.L1.ProverKey = r.key(t, embedded.DevKey(2)) }, "contract roles", []string{"l1.prover_key"}},
		{"a key that is not there", func(c *config.Config) { c.L1.SubmitterKey.File += ".not" }, "no such file", []string{"l1.submitter_key"}},
		{"an expired certificate", func(c *config.Config) { c.TLS.Directory = credentials(t, "node3", -time.Hour) }, "tls rotate", []string{"tls.directory"}},
		{"a certificate that expires soon", func(c *config.Config) { c.TLS.Directory = credentials(t, "node3", 50*time.Hour) }, "in 2 days", []string{"tls.directory", "node1", "node2"}},
		{"another's certificate", func(c *config.Config) { c.TLS.Directory = credentials(t, "node1", 1000*time.Hour) }, "this replica is", []string{"tls.directory"}},
		{"a data directory that cannot be", func(c *config.Config) { c.Node.DataDir = filepath.Join(file, "data") }, "not a directory", []string{"node.data_dir"}},
		{"another's data directory", func(c *config.Config) { c.Node.DataDir = r.cfgs[0].Node.DataDir }, "another replica's", []string{"node.data_dir"}},
		{"a port that is taken", func(c *config.Config) { c.HTTP.Bind = taken.Addr().String() }, "another process listens", []string{"http.bind"}},
		{"an archive that is not mounted", func(c *config.Config) { c.DA.Archive += "/other" }, "does not exist", []string{"da.archive"}},
		{"an archive that is none", func(c *config.Config) { c.DA.Archive = file }, "", []string{"da.archive"}},
		{"members with another configuration", func(c *config.Config) { c.Batches.MaxAge *= 3 }, "3s here, and 1s at node1, 1s at node2", []string{"batches.max_age"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := r.cfgs[2]
			c.change(&cfg)
			expect(t, faults(t, cfg), c.says, c.checks...)
		})
	}
	t.Run("a member that is down", func(t *testing.T) { expect(t, faults(t, r.cfgs[0]), "refuses connections", "node3") })
	if after := append(files(t, r.cfgs[2].Node.DataDir), files(t, r.cfgs[2].DA.Archive)...); !slices.Equal(after, before) {
		t.Errorf("the examinations changed the directories:\n%v\n%v", before, after)
	}
}

// credentials issues a certificate for a replica that expires after life, and returns its directory.
func credentials(t *testing.T, id string, life time.Duration) string {
	t.Helper()
	now := time.Now()
	a, err := mtls.NewAuthority("holdfast", now.Add(-48*time.Hour), 1000*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := a.Issue(mtls.Request{
		Identity:  mtls.Identity{Cluster: "holdfast", Kind: mtls.Node, Name: id},
		NotBefore: now.Add(-24 * time.Hour), NotAfter: now.Add(life),
	})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := mtls.WriteCredentials(dir, cert, key, a.Certificate()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// A replica that listens everywhere is asked on its own host.
func TestReachable(t *testing.T) {
	for addr, want := range map[string]string{
		"0.0.0.0:7101": "localhost:7101", "[::]:7101": "localhost:7101", ":7101": "localhost:7101", "10.0.0.1:7101": "10.0.0.1:7101",
	} {
		if got := Reachable(addr); got != want {
			t.Errorf("%s is asked at %s, want %s", addr, got, want)
		}
	}
	if _, _, err := net.SplitHostPort(Reachable("node1:7101")); err != nil {
		t.Error(err)
	}
}
