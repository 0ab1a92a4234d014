package devnet

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// The TypeScript package is installed from its packed file, and tested by rpc/typescript/test/installed. Those tests
// cause their faults through a server of this test.
func TestTypeScriptPackage(t *testing.T) {
	installed := os.Getenv("HOLDFAST_TYPESCRIPT")
	if installed == "" {
		t.Skip("needs Node: `.ci/typescript` runs it")
	}
	for _, entry := range []string{"node", "browser"} {
		t.Run(entry, func(t *testing.T) {
			tests := exec.CommandContext(t.Context(), "node", "--expose-gc", "--test-reporter", "spec", "cluster.js")
			tests.Dir, tests.Env = installed, append(os.Environ(), "DEVNET="+startForPackage(t, entry == "node"))
			tests.Stdout, tests.Stderr = t.Output(), t.Output()
			if err := tests.Run(); err != nil {
				t.Error(err)
			}
		})
	}
}

// startForPackage starts three replicas and an L1, and describes them in JSON. The tests submit the setup themselves.
func startForPackage(t *testing.T, withTLS bool) string {
	t.Helper()
	x, o, dir, ctx := &example{t: t}, shortRun(t), t.TempDir(), t.Context()
	flow, closeFlow, err := workload.Open(o.Flow, o.Seed, workload.Options{Accounts: 2, Markets: 1})
	x.must(err)
	transitions := flow.Setup()
	x.must(closeFlow())
	o.Processes, o.LogStore, o.TLS = true, "wal", withTLS
	o.Executable, err = os.Executable()
	x.must(err)
	x.chain, err = startL1(ctx, o, dir, o.Logger)
	x.must(err)
	t.Cleanup(func() { _ = x.chain.close() })
	x.must(x.chain.fund(ctx, transitions, nil))
	x.replicas, err = newReplicas(ctx, o, dir, x.chain, o.Logger)
	t.Cleanup(func() { _ = x.replicas.close() })
	x.must(err)
	x.must(x.replicas.startAll())
	mux := http.NewServeMux()
	serveFaults(mux, &run{chain: x.chain, replicas: x.replicas})
	control := httptest.NewServer(mux)
	t.Cleanup(control.Close)
	other, err := newIssuer(Options{TLS: true}, t.TempDir())
	x.must(err)
	stranger, err := other.issue(mtls.Client, "stranger")
	x.must(err)
	cert, key, err := other.authority.Issue(mtls.Request{
		Identity:  mtls.Identity{Cluster: "foreign", Kind: mtls.Node, Name: "node1"},
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(time.Hour),
	})
	x.must(err)
	var setup, endpoints []string
	for _, transition := range transitions {
		setup = append(setup, x.json(transition))
	}
	for _, m := range x.replicas.members {
		if withTLS {
			endpoints = append(endpoints, m.config.RPC.Bind)
		} else {
			endpoints = append(endpoints, m.config.HTTP.Bind)
		}
	}
	facts, err := json.Marshal(map[string]any{
		"endpoints": endpoints, "credentials": x.replicas.credentials, "stranger": stranger, "setup": setup,
		"l1":      map[string]string{"url": x.chain.url, "contract": fmt.Sprintf("0x%x", x.chain.contract)},
		"control": control.URL, "foreignReplica": map[string]string{"cert": string(cert), "key": string(key)},
	})
	x.must(err)
	return string(facts)
}
