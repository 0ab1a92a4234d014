package root

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// writeBook writes a book of one market with this number of bids, and returns its path.
func writeBook(t *testing.T, bids int) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("holdfast book 1\nasset,1,0,0x0000000000000000000000000000000000000000,100\nasset,2,0,0x00000000000000000000000000000000000000a2,1000000\n")
	b.WriteString("market,1,1,2,1,1,10,20,open\naccount,7,0x0000000000000000000000000000000000000007\nbalance,7,1,100\nbalance,7,2,1000000\n")
	for i := range bids {
		fmt.Fprintf(&b, "order,1,7,bid,%d,1,0\n", 10+i)
	}
	fmt.Fprintf(&b, "end,%d\n", 6+bids)
	path := filepath.Join(t.TempDir(), "book")
	if err := os.WriteFile(path, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// A cluster begins with an imported book. The contract has the book's root before the first batch, and later batches become
// final. An imported order has the number of its record as its id. An imported balance can be claimed once the contract is
// funded. A lost cluster recovers from L1 and the archive, and an empty replica does not begin anew (invariant 12).
func TestBeginWithABook(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	dir, key, book := filepath.Join(t.TempDir(), "c"), writeKey(t, embedded.DevKey(0)), writeBook(t, 50)
	deploying := []string{
		"--base-port", strconv.Itoa(basePort(t)), "--replicas", "1", "--l1", chain.URL(),
		"--submitter-key", key, "--prover-key", writeKey(t, embedded.DevKey(1)), "--book", book,
	}
	report := mustRun(t, append([]string{
		"init", "--dir", dir, "--owner", output.AddressText(embedded.DevAddress(ownerKey)),
	}, deploying...)...)
	endpoint, file, contract := report["endpoints"].([]any)[0].(string), report["configs"].([]any)[0].(string), report["contract"].(string)
	root := report["book"].(map[string]any)["root"].(string)
	if on := mustRun(t, "contract", "inspect", "--config", file); on["last_root"] != root || on["last_committed"].(float64) != 0 {
		t.Fatalf("the contract %v, the book's root %s", on, root)
	}
	// A second cluster may begin on a contract that was created with its book, and on no other.
	if _, code, _ := runJSON(t, append([]string{"init", "--dir", dir + "2", "--contract", contract},
		append(deploying[:len(deploying)-1:len(deploying)-1], writeBook(t, 49))...)...); code != exitcode.Usage {
		t.Errorf("another book on the contract: status %d", code)
	}
	mustRun(t, append([]string{"init", "--dir", dir + "3", "--contract", contract}, deploying...)...)

	// Empty replicas do not begin without the book, though L1 holds no batch yet.
	cfg, err := config.Load(config.Sources{File: file, Set: []string{"node.data_dir=" + filepath.Join(t.TempDir(), "empty")}})
	if err != nil {
		t.Fatal(err)
	}
	err = node.Run(context.WithoutCancel(t.Context()), node.Options{Config: cfg, Version: "test", Logger: slog.New(slog.DiscardHandler)})
	if !errors.Is(err, cluster.ErrHistoryExists) {
		t.Fatalf("an empty replica: %v", err)
	}

	stop := runNode(t, file, filepath.Join(dir, "node1", "data"))
	mustRun(t, "market", "asset", "register", "--asset", "9", "--token", "0x00000000000000000000000000000000000000a9",
		"--decimals", "0", "--force", "--endpoints", endpoint) // the token has no code
	claimTheBook(t, &anchoredReplica{chain: chain, endpoint: endpoint, config: file, contract: contract}, book)
	before := reachFinalized(t, endpoint, 1)
	best := fmt.Sprintf("order/1/bid/%d/%d", 10+49, 6+50) // the last record
	mustRun(t, "verify", "fetch", best, "--at", "finalized", "--endpoints", endpoint)
	stop()

	// The replica is lost. A recovery needs the book in the archive, and book archive puts it back from its file.
	if err = os.RemoveAll(filepath.Join(dir, "archive", "checkpoints")); err != nil {
		t.Fatal(err)
	}
	command := []string{"recover", "l1", "--config", file, "--dir", filepath.Join(t.TempDir(), "new"), "--dry-run"}
	if _, code, errs := runJSON(t, command...); code != exitcode.NotFound ||
		!strings.Contains(errs, "holdfast market book archive") {
		t.Errorf("without the book: status %d, %s", code, errs)
	}
	another := []string{"market", "book", "archive", writeBook(t, 49), "--config", file}
	if _, code, _ := runJSON(t, another...); code != exitcode.Inconsistent {
		t.Errorf("another book: status %d", code)
	}
	mustRun(t, "market", "book", "archive", book, "--config", file)
	listsBadManifests(t, filepath.Join(dir, "archive", "checkpoints"), file)
	if plan := mustRun(t, command...); plan["from_batch"].(float64) != 0 || plan["batches"].(float64) < 1 {
		t.Errorf("plan %v", plan)
	}
	stop = runNode(t, file, filepath.Join(t.TempDir(), "again"), "recovery.automatic=true")
	defer stop()
	if after := reachFinalized(t, endpoint, before.finalized); after != before {
		t.Errorf("%+v after the recovery, was %+v", after, before)
	}
	mustRun(t, "verify", "fetch", best, "--at", "finalized", "--endpoints", endpoint)
}

// listsBadManifests checks that the list of checkpoints does not take a failed read for damage.
func listsBadManifests(t *testing.T, checkpoints, config string) {
	t.Helper()
	torn, loop := filepath.Join(checkpoints, "torn.json"), filepath.Join(checkpoints, "loop.json")
	if err := errors.Join(os.WriteFile(torn, []byte("{"), 0o600), os.Symlink(loop, loop)); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	run(t.Context(), []string{"backup", "checkpoint", "list", "--config", config}, &out, &out)
	if words := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(words, "torn damaged") ||
		!strings.Contains(words, "loop unreadable") {
		t.Errorf("checkpoint list: %s", &out)
	}
	if err := errors.Join(os.Remove(torn), os.Remove(loop)); err != nil {
		t.Fatal(err)
	}
}

// A cluster that begins from the archived book takes the contract's program version, like one that begins empty.
func TestArchivedBookFollowsTheContract(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	book := writeBook(t, 1)
	x := initReplica(t, chain, "--book", book)
	x.editConfig(t, func(c *config.Config) { c.ZKVM.GenesisVersion = 0 })
	if err := os.RemoveAll(filepath.Join(x.archive, "checkpoints")); err != nil {
		t.Fatal(err)
	}
	mustRun(t, "market", "book", "archive", book, "--config", x.config)
	defer runNode(t, x.config, filepath.Join(t.TempDir(), "empty"), "recovery.automatic=true")()
	var version float64
	eventuallyHolds(t, "the book is restored", func() bool {
		doc, _, _ := runJSON(t, "cluster", "upgrade", "status", "--endpoints", x.endpoint)
		version, _ = doc["program_version"].(float64)
		return version != 0
	})
	if version != 2 {
		t.Errorf("program %v on contract 2", version)
	}
}
