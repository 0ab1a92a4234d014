package root

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// initBookRollup returns the command that makes a rollup with a book, and the book's file.
func initBookRollup(t *testing.T, chain *embedded.Chain) (initialize []string, book string) {
	t.Helper()
	book = filepath.Join(t.TempDir(), "book")
	text := fmt.Sprintf("holdfast book 1\nasset,1,9,eth,5\naccount,1,%s\nbalance,1,1,5\nend,3\n", devAddress(4))
	if err := os.WriteFile(book, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{
		"init", "--replicas", "1", "--l1", chain.URL(), "--base-port", strconv.Itoa(basePort(t)), "--rollup", "--book", book,
		"--submitter-key", writeKey(t, embedded.DevKey(0)), "--prover-key", writeKey(t, embedded.DevKey(1)),
	}, book
}

// Without any flag or timer, users can exit from L1 alone.
func TestTheLeaderPublishesTheBook(t *testing.T) {
	t.Parallel()
	chain, dir := startChain(t, embedded.Config{Interval: 50 * time.Millisecond}), t.TempDir()
	initialize, _ := initBookRollup(t, chain)
	report := mustRun(t, append(initialize, "--dir", dir)...)
	if err := os.Remove(filepath.Join(dir, "publisher.key")); err != nil { // a host gets only its replica's directory
		t.Fatal(err)
	}
	runNode(t, report["configs"].([]any)[0].(string), filepath.Join(dir, "node1", "data"))
	eventuallyHolds(t, "the book is on L1", func() bool {
		doc, _, _ := runJSON(t, "exit", "status", devAddress(4), "--endpoints=", "--l1", chain.URL(),
			"--contract", report["contract"].(string))
		return doc["rebuild_needs"] == "only L1"
	})
}

// A rollup's book is not on L1 before a replica runs or somebody publishes it, and the commands say so until then.
func TestBookIsPublishedByHand(t *testing.T) {
	t.Parallel()
	chain, dir := startChain(t, embedded.Config{Interval: 50 * time.Millisecond}), t.TempDir()
	initialize, book := initBookRollup(t, chain)
	mustRefuse(t, exitcode.Failed, "archive", append(initialize, "--dir", filepath.Join(dir, "x"), "--archive", book+"/x")...)
	if sent, err := dialChain(t, chain).Nonce(t.Context(), embedded.DevAddress(0), layer1.Latest); sent != 0 || err != nil {
		t.Fatalf("without an archive, init sent %d transactions: %v", sent, err)
	}
	report := mustRun(t, append(initialize, "--dir", filepath.Join(dir, "c"))...)
	file := report["configs"].([]any)[0].(string)
	if notes := findings(t, "rebuild", "note", "--config", file); !strings.Contains(notes, "needs the book") {
		t.Errorf("doctor: %s", notes)
	}
	poor, prover := "{file: "+writeKey(t, [32]byte{1})+"}", "{file: "+writeKey(t, embedded.DevKey(1))+"}"
	for key, says := range map[string]string{"{}": "no account pays", poor: "has no funds", prover: "another account"} {
		var out strings.Builder
		env := []string{"HOLDFAST_L1_PUBLISHER_KEY=" + key}
		code := Execute(t.Context(), "", []string{"doctor", "--config", file, "--timeout=1m"}, env, &out, &out)
		if code == exitcode.OK || !strings.Contains(out.String(), says) {
			t.Errorf("doctor does not say %q: status %d: %s", says, code, &out)
		}
	}
	l1 := []string{"--l1", chain.URL(), "--contract", report["contract"].(string)}
	status := slices.Concat([]string{"exit", "status", devAddress(4), "--endpoints="}, l1)
	publish := []string{"backup", "checkpoint", "publish", "--key-file", writeKey(t, embedded.DevKey(5))}
	mustRefuse(t, exitcode.Failed, "no usable checkpoint is published", status...)
	mustRefuse(t, exitcode.NotFound, "does not hold the book", append(publish, l1...)...)

	publish = append(publish, "--config", file)
	mustRefuse(t, exitcode.Usage, "prover's key", append(publish, "--key-file", writeKey(t, embedded.DevKey(1)))...)
	for i, want := range []string{"false the book", "true only L1"} {
		doc := mustRun(t, append(publish, "--dry-run="+strconv.FormatBool(i == 0))...)
		if got := fmt.Sprint(doc["published"], " ", doc["rebuild_needs"]); !strings.HasPrefix(got, want) {
			t.Errorf("run %d: %v; want %q", i+1, doc, want)
		}
	}
	if doc := mustRun(t, status...); doc["rebuild_needs"] != "only L1" || len(doc["items"].([]any)) != 1 {
		t.Errorf("from L1 alone: %v", doc)
	}
}
