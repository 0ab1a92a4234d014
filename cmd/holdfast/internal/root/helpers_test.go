package root

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// run runs a command line in this process, and returns its exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	return Execute(ctx, "", args, os.Environ(), stdout, stderr)
}

// mustRun runs a command that must succeed, and returns its JSON.
func mustRun(t *testing.T, args ...string) map[string]any {
	t.Helper()
	doc, code, text := runJSON(t, args...)
	if code != exitcode.OK {
		t.Fatalf("%s: status %d: %s", strings.Join(args, " "), code, text)
	}
	return doc
}

// runJSON runs a command, and returns its JSON, its status and its standard error. The default timeout is so long that the
// client repeats no call to a slow replica.
func runJSON(t *testing.T, args ...string) (doc map[string]any, code int, text string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = run(t.Context(), append([]string{"--timeout=1m", "--output=json"}, args...), &out, &errs)
	if out.Len() > 0 {
		if err := json.Unmarshal(out.Bytes(), &doc); err != nil {
			t.Fatalf("%s: %v in %s", strings.Join(args, " "), err, out.String())
		}
	}
	return doc, code, errs.String()
}

// mustRefuse runs a command that must end with this status, and print this text on standard error.
func mustRefuse(t *testing.T, status int, says string, args ...string) {
	t.Helper()
	if _, code, text := runJSON(t, args...); code != status || !strings.Contains(text, says) {
		t.Errorf("%s: status %d, want %d, saying %q: %s", strings.Join(args, " "), code, status, says, text)
	}
}

// allCommands returns the tree of commands, for a test that reads it and runs none.
func allCommands() *cobra.Command {
	return newRoot(app.New(programVersion(""), nil, nil, io.Discard, io.Discard))
}

// root is the module's directory, seen from here.
const root = "../../../.."

// BasePort reserves the ports of a cluster until the test ends, and returns the value for --base-port of init.
func basePort(tb testing.TB) int {
	tb.Helper()
	base, release, err := loopback.Block()
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = release() })
	return base
}

// freeAddress returns an address that refuses connections while the test runs.
func freeAddress(tb testing.TB) string {
	tb.Helper()
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(basePort(tb)+1))
}

// startChain runs an L1 until the test ends.
func startChain(t *testing.T, cfg embedded.Config) *embedded.Chain {
	t.Helper()
	cfg.BlobRetention = math.MaxUint64 // at the tests' pace, blobs would expire while a slow machine still needs them
	chain, err := embedded.Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	return chain
}

func dialChain(t *testing.T, chain *embedded.Chain) *layer1.Client {
	t.Helper()
	c, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func writeKey(t *testing.T, key [32]byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte(hex.EncodeToString(key[:])), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func signerOf(t *testing.T, key int) layer1.Signer {
	t.Helper()
	s, err := signer.NewKey(embedded.DevKey(key))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// whenSent calls then once the chain has the next transaction of a development key. wait blocks until then has returned.
func whenSent(t *testing.T, chain *embedded.Chain, key int, then func() error) (wait func()) {
	t.Helper()
	l1 := dialChain(t, chain)
	before, err := l1.Nonce(t.Context(), embedded.DevAddress(key), layer1.Latest)
	if err != nil {
		t.Fatal(err)
	}
	var g errgroup.Group
	g.Go(func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for ; ; time.Sleep(10 * time.Millisecond) { // the command works on the real clock
			now, failed := l1.Nonce(ctx, embedded.DevAddress(key), "pending")
			if failed != nil {
				return failed
			}
			if now > before {
				return then()
			}
		}
	})
	return func() {
		t.Helper()
		if failed := g.Wait(); failed != nil {
			t.Fatal(failed)
		}
	}
}
