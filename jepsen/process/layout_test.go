//go:build linux

package process_test

// Production's layout is that of deploy/manual/operate/rehearsal.md with everything that the page offers: mutual TLS,
// keystores, blobs, ranges that a prover's process proves, an S3 server, and three L1 endpoints of which two must agree.

import (
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The blocks of rehearsal.md.
const (
	initBlock = iota
	startBlock
	workerBlock
	withdrawalBlock
	rehearsalBlocks
)

// rehearsal is a cluster in production's layout.
type rehearsal struct {
	*cluster
	page      [][]string
	providers []*httptest.Server // the replicas' L1 endpoints
	worker    string             // the address of the prover's metrics
	services  []*background      // the prover and the watchers
}

func (r *rehearsal) startService(line string) {
	r.t.Helper()
	r.services = append(r.services, r.startInBackground(line))
}

// install replaces the program of the command line, of the prover and of the watchers.
func (r *rehearsal) install(program string) {
	r.t.Helper()
	r.runBlock([]string{"export PATH=" + filepath.Dir(program) + ":$PATH"})
	for i, s := range r.services {
		must(r.t, s.process.Signal(syscall.SIGTERM))
		s.process.Wait()
		r.services[i] = r.startInBackground(s.line)
	}
}

// rehearse follows the page until the replicas and a prover run.
func rehearse(t *testing.T, o options) *rehearsal {
	t.Helper()
	c := &cluster{t: t, dir: workDir(t), l1: o.chain}
	if c.l1 == nil {
		c.l1 = startL1(t, blockInterval)
	}
	c.writeKeystores()
	c.key("user", traderKey)
	return c.rehearse(o)
}

// rehearse does so with a directory that has the keys, and with further arguments of init.
func (c *cluster) rehearse(o options) *rehearsal {
	r, t, s3 := &rehearsal{cluster: c}, c.t, os.Getenv("HOLDFAST_S3")
	t.Helper()
	if s3 == "" {
		t.Fatal("needs an S3 server: run the test under .ci/with-s3")
	}
	for range 3 {
		r.providers = append(r.providers, provider(t, r.l1))
	}
	terms, names := "--rollup", []string{}
	if o.contract != "" {
		terms, names = "--contract "+o.contract, []string{"--owner OWNER --guardian GUARDIAN", ""}
	}
	more := terms + fmt.Sprintf(" --beacon %s --archive 's3://book/%s?region=us-east-1&endpoint=%s' %s",
		r.l1.BeaconURL(), rand.Text(), s3, strings.Join(o.init, " "))
	r.page = r.operatorsPage("rehearsal.md", rehearsalBlocks, append(names, "--rollup", more,
		"http://127.0.0.1:8545", r.providers[0].URL+","+r.providers[1].URL+","+r.providers[2].URL)...)
	env := append(o.env, "HOLDFAST_ZKVM_LEASE=15s") // for so long, a new leader keeps proof jobs back
	r.initialize("cluster", r.page[initBlock], options{tls: true, shipped: true, env: env})
	r.expectOutput("holdfast config print --config cluster/node3/holdfast.yaml", "quorum: 2")
	r.runBlock(r.page[startBlock])
	r.worker = fmt.Sprintf("127.0.0.1:%d", freePorts(t)+1)
	r.startService(adapted(r.replicas[0], r.page[workerBlock])[0] + " --http " + r.worker)
	r.awaitLeader()
	return r
}

// operatorsPage returns the blocks of a page in deploy/manual/operate, with the test's owner and guardian. names are
// further pairs of a text on the page and its replacement.
func (c *cluster) operatorsPage(name string, blocks int, names ...string) [][]string {
	c.t.Helper()
	here := strings.NewReplacer(append(names, "OWNER", c.key("owner", ownerKey), "GUARDIAN", c.key("guardian", guardianKey))...)
	page := readerPath(c.t, "deploy/manual/operate/"+name, blocks)
	for _, commands := range page {
		for i := range commands {
			commands[i] = here.Replace(commands[i])
		}
	}
	return page
}

// provider returns a further endpoint of a chain.
func provider(t *testing.T, chain *embedded.Chain) *httptest.Server {
	t.Helper()
	target, err := url.Parse(chain.URL())
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0) // a quorum cancels the slowest request
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server
}

// writeKeystores writes those of the submitter and the prover.
func (c *cluster) writeKeystores() {
	keys := filepath.Join(c.dir, "keys")
	must(c.t, os.Mkdir(keys, 0o700))
	must(c.t, os.WriteFile(filepath.Join(keys, "passphrase"), []byte("secret"), 0o600))
	c.writeKeystore("submitter.json", submitterKey)
	c.writeKeystore("prover.json", proverKey)
}

func (c *cluster) writeKeystore(name string, key int) {
	must(c.t, os.WriteFile(filepath.Join(c.dir, "keys", name), testdata.Keystore(embedded.DevKey(key), "secret"), 0o600))
}

// traffic is what users do while a procedure runs.
type traffic interface {
	// awaitProgress waits until further orders are acknowledged.
	awaitProgress()
	// conclude ends the traffic, and checks that nothing was lost or done twice.
	conclude()
}

// underTraffic starts the cluster on which a runbook is tested: an exchange in production's layout.
func underTraffic(t *testing.T, o options) (*cluster, traffic) {
	t.Helper()
	x := openExchange(rehearse(t, o))
	return x.cluster, x
}
