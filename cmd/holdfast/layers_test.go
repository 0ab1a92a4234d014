package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// anchoring is a chain and one replica that commits by call data, with something committed.
type anchoring struct {
	chain    *embedded.Chain
	config   string
	contract string
	endpoint string
	archive  string
	keys     [2]string
}

func startAnchoring(t *testing.T, edits ...func(*config.Config)) *anchoring {
	t.Helper()
	chain, err := embedded.Start(t.Context(), embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	x := &anchoring{chain: chain, keys: [2]string{writeKey(t, embedded.DevKey(0)), writeKey(t, embedded.DevKey(1))}}
	dir := filepath.Join(t.TempDir(), "c")
	report := mustRun(t, "init", "--dir", dir, "--replicas", "1", "--base-port", strconv.Itoa(basePort(t)), "--l1", chain.URL(),
		"--submitter-key", x.keys[0], "--prover-key", x.keys[1])
	x.contract, x.endpoint = report["contract"].(string), report["endpoints"].([]any)[0].(string)
	x.config, x.archive = report["configs"].([]any)[0].(string), filepath.Join(dir, "archive")
	cfg, err := config.Load(config.Sources{File: x.config})
	if err != nil {
		t.Fatal(err)
	}
	cfg.DA.Primary = "calldata"
	for _, edit := range edits {
		edit(cfg)
	}
	text, err := cfg.FileYAML()
	if err != nil {
		t.Fatal(err)
	}
	if err = os.WriteFile(x.config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	startNode(t, x.config)
	mustTrade(t, x.endpoint, true)
	x.waits(t, "committed")
	return x
}

// waits until everything that was accepted so far has reached a head.
func (x *anchoring) waits(t *testing.T, head string) {
	t.Helper()
	mustRun(t, "synchronize", "--until", head, "--endpoints", x.endpoint)
}

func (x *anchoring) refused(t *testing.T, status int, says string, args ...string) {
	t.Helper()
	if _, code, text := runJSON(t, args...); code != status || !strings.Contains(text, says) {
		t.Errorf("%s: status %d, want %d, saying %q: %s", strings.Join(args, " "), code, status, says, text)
	}
}

// issue "CLI": what L1 and DA hold of a batch is asked for and checked by the command line itself.
func TestDAAndBatchEvidence(t *testing.T) {
	t.Parallel()
	x := startAnchoring(t, func(c *config.Config) { c.DA.CensusInterval = 0 }) // a census would repair the archive
	doc := mustRun(t, "batch", "show", "1", "--config", x.config, "--endpoints", x.endpoint)
	found := doc["evidence"].(map[string]any)
	if found["committed"] != true || found["matches"] != true || found["provider_named_by_l1"] != "calldata" || len(found["holders"].([]any)) != 2 {
		t.Errorf("evidence %v", found)
	}
	if refs := doc["batch"].(map[string]any)["da"].([]any); len(refs) != 2 {
		t.Errorf("published %v", refs)
	}
	checked := mustRun(t, "da", "check", "--config", x.config, "--endpoints", x.endpoint)["batches"].([]any)
	for _, b := range checked {
		if holders := b.(map[string]any)["holders"].([]any); len(holders) != 2 {
			t.Errorf("%v", b)
		}
	}
	out := filepath.Join(t.TempDir(), "payload")
	doc = mustRun(t, "da", "fetch", "1", "--provider", "calldata", "--out", out, "--config", x.config, "--endpoints", x.endpoint)
	payload, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	if sum := sha256.Sum256(payload); doc["payload_hash"] != hex.EncodeToString(sum[:]) || doc["provider"] != "calldata" {
		t.Errorf("%v, SHA-256 %x", doc, sum)
	}
	x.refused(t, exitFailed, "exists", "da", "fetch", "1", "--out", out, "--config", x.config)
	x.refused(t, exitNotFound, "does not name blob", "da", "fetch", "1", "--provider", "blob", "--out", out+"2", "--config", x.config)
	x.refused(t, exitNotFound, "no batch 999", "da", "fetch", "999", "--out", out+"2", "--config", x.config)
	x.refused(t, exitNotFound, "asked for 998 to 999", "da", "check", "--from", "998", "--to", "999", "--config", x.config)

	// Bytes that are wrong are no bytes; what is left is said, and nothing left is status 5.
	objects, err := filepath.Glob(filepath.Join(x.archive, "*.batch"))
	if err != nil || len(objects) == 0 {
		t.Fatalf("%v %v", objects, err)
	}
	for _, o := range objects {
		if err = os.WriteFile(o, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	doc = mustRun(t, "da", "check", "--from", "1", "--to", "1", "--config", x.config, "--endpoints", x.endpoint)
	if b := doc["batches"].([]any)[0].(map[string]any); len(b["holders"].([]any)) != 1 || b["failed"].(map[string]any)["archive"] == nil {
		t.Errorf("%v", b)
	}
	x.refused(t, exitNotFound, "archive", "da", "fetch", "1", "--provider", "archive", "--out", out+"2", "--config", x.config, "--endpoints", x.endpoint)

	x.chain.SetFault(embedded.FaultRefuse)
	for deadline := time.Now().Add(time.Minute); ; {
		if s := fmt.Sprint(mustRun(t, "status", "--endpoints", x.endpoint)["replicas"]); strings.Contains(s, "name:follow") {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("no duty fails without L1: %s", s)
		}
	}
	x.refused(t, exitUnreachable, "L1", "da", "check", "--config", x.config)
	x.refused(t, exitUnreachable, "L1", "contract", "inspect", "--config", x.config, "--wait", "3s")
	x.chain.SetFault(embedded.FaultNone)
}

// old waits until no replica keeps a batch: then L1 and the archive show it.
func (x *anchoring) old(t *testing.T, n int) {
	t.Helper()
	show := []string{"batch", "show", strconv.Itoa(n), "--endpoints", x.endpoint}
	for deadline := time.Now().Add(time.Minute); ; {
		_, code, text := runJSON(t, show...)
		if code == exitNotFound && strings.Contains(text, "--config FILE") {
			break
		}
		if code != exitOK || time.Now().After(deadline) {
			t.Fatalf("batch %d is still kept, or status %d: %s", n, code, text)
		}
		mustTrade(t, x.endpoint, false)
		x.waits(t, "finalized")
	}
	doc := mustRun(t, append(show, "--config", x.config)...)
	b, found := doc["batch"].(map[string]any), doc["evidence"].(map[string]any)
	if b["number"].(float64) != float64(n) || b["header_hash"] != found["header_hash"] || found["finalized"] != true || len(found["holders"].([]any)) != 2 {
		t.Errorf("%v", doc)
	}
	checked := mustRun(t, "da", "check", "--from", "1", "--to", "1", "--config", x.config)["batches"].([]any)
	if checked[0].(map[string]any)["finalized"] != true {
		t.Errorf("%v", checked)
	}
}

// Anchors are listed, shown, sent again and cancelled; what is refused says why and what to do.
func TestAnchorsByCommand(t *testing.T) {
	t.Parallel()
	x := startAnchoring(t, func(c *config.Config) { c.Versions.Recent = 1 })
	x.waits(t, "finalized")
	x.chain.Stall(true)
	mustTrade(t, x.endpoint, false)
	var pending map[string]any
	for deadline := time.Now().Add(time.Minute); pending == nil && time.Now().Before(deadline); {
		for _, a := range mustRun(t, "anchor", "list", "--endpoints", x.endpoint)["anchors"].([]any) {
			if m := a.(map[string]any); m["kind"] == "commit" && m["status"] == "pending" {
				pending = m
			}
		}
		time.Sleep(50 * time.Millisecond) // another process's worth of duties
	}
	if pending == nil {
		t.Fatal("no pending commit")
	}
	nonce := strconv.FormatFloat(pending["nonce"].(float64), 'f', -1, 64)
	order := func(what string) []string {
		return []string{"anchor", what, "commit", nonce, "--reason", "test", "--endpoints", freeAddress(t) + "," + x.endpoint}
	}
	if shown := mustRun(t, "anchor", "show", "commit", nonce, "--endpoints", x.endpoint); shown["estimated_gas"].(float64) == 0 {
		t.Errorf("%v", shown)
	}
	if a := mustRun(t, order("retry")...); len(a["attempts"].([]any)) != 2 {
		t.Errorf("retried: %v", a)
	}
	if a := mustRun(t, order("cancel")...); len(a["attempts"].([]any)) != 3 {
		t.Errorf("cancelled: %v", a)
	}
	x.refused(t, exitFailed, "being cancelled already", order("cancel")...)
	x.refused(t, exitFailed, "never goes out again", order("retry")...)
	x.refused(t, exitNotFound, "anchor list", "anchor", "retry", "commit", "9999", "--reason", "test", "--endpoints", x.endpoint)
	x.refused(t, exitNotFound, "anchor list", "anchor", "show", "commit", "9999", "--endpoints", x.endpoint)
	x.chain.Stall(false)
	x.waits(t, "finalized")
	x.old(t, 1)
}

// Separate roles, pause, revert and take-over, each estimated before it is sent.
func TestContractByCommand(t *testing.T) {
	chain, err := embedded.Start(t.Context(), embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	x := &anchoring{chain: chain}
	owner, other := writeKey(t, embedded.DevKey(0)), writeKey(t, embedded.DevKey(3))
	l1 := []string{"--l1", chain.URL()}
	deploy := append([]string{
		"contract", "deploy", "--key-file", owner, "--submitter", addressText(embedded.DevAddress(1)), "--prover", addressText(embedded.DevAddress(2)),
	}, l1...)
	dry := mustRun(t, append(deploy, "--dry-run")...)
	if dry["gas"].(float64) < 100_000 || !strings.HasPrefix(dry["call_data"].(string), "0x60") {
		t.Errorf("dry run: %.200v", dry)
	}
	deployed := mustRun(t, deploy...)
	at := append(l1, "--contract", deployed["contract"].(string))
	on := func(key string, args ...string) []string {
		return append(append(append([]string{"contract"}, args...), "--key-file", key), at...)
	}
	inspect := func() map[string]any { return mustRun(t, append([]string{"contract", "inspect"}, at...)...) }
	if doc := mustRun(t, on(owner, "pause", "--dry-run")...); doc["gas"].(float64) == 0 || inspect()["paused_since"].(float64) != 0 {
		t.Errorf("a dry run sent something: %v", doc)
	}
	mustRun(t, on(owner, "pause")...)
	if inspect()["paused_since"].(float64) == 0 {
		t.Error("not paused")
	}
	x.refused(t, exitFailed, "NotOwner", on(other, "unpause")...)
	mustRun(t, on(owner, "unpause")...)
	mustRun(t, on(owner, "roles", "--guardian", addressText(embedded.DevAddress(3)))...)
	x.refused(t, exitUsage, "share an account", on(owner, "roles", "--prover", addressText(embedded.DevAddress(1)))...)
	if doc := inspect(); doc["guardian"] != addressText(embedded.DevAddress(3)) || doc["prover"] != addressText(embedded.DevAddress(2)) {
		t.Errorf("roles %v", doc)
	}
	x.refused(t, exitFailed, "NotGuardian", on(owner, "pause")...)
	mustRun(t, on(owner, "roles", "--offer-ownership", addressText(embedded.DevAddress(3)))...)
	mustRun(t, on(other, "roles", "--accept-ownership")...)
	if doc := inspect(); doc["owner"] != addressText(embedded.DevAddress(3)) {
		t.Errorf("owner %v", doc["owner"])
	}
	zero := strings.Repeat("00", 32)
	lineage := strings.Repeat("ab", 16)
	x.refused(t, exitFailed, "NumberMismatch", on(other, "take-over", "--lineage", lineage, "--last", "7", "--header-hash", zero)...)
	mustRun(t, on(other, "take-over", "--lineage", lineage, "--last", "0", "--header-hash", zero)...)
	if doc := inspect(); doc["lineage"] != lineage {
		t.Errorf("lineage %v", doc["lineage"])
	}
	x.refused(t, exitFailed, "NotCommitted", on(other, "revert", "--from", "1")...)
	x.refused(t, exitNotFound, "no batch 4", on(other, "revert", "--from", "5")...)
	x.refused(t, exitNotFound, "check --contract", "contract", "inspect", "--l1", chain.URL(), "--contract", addressText(embedded.DevAddress(5)))
	x.refused(t, exitUsage, "--chain-id", "contract", "inspect", "--l1", chain.URL(), "--chain-id", "7", "--contract", deployed["contract"].(string))
}

// A lost cluster comes back below what L1 holds once the guardian has taken back the rest: no replica is left then.
func TestRevertWithoutReplicas(t *testing.T) {
	chain, err := embedded.Start(t.Context(), embedded.Config{Interval: 50 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Close() })
	guardian := writeKey(t, embedded.DevKey(0))
	at := []string{"--key-file", guardian, "--l1", chain.URL()}
	deployed := mustRun(t, append([]string{
		"contract", "deploy", "--submitter", addressText(embedded.DevAddress(1)), "--prover", addressText(embedded.DevAddress(2)),
	}, at...)...)
	address, err := config.ParseAddress(deployed["contract"].(string))
	if err != nil {
		t.Fatal(err)
	}
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{chain.URL()}, ChainID: chain.ChainID()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	c := layer1.NewContract(client, address)
	var root, parent [32]byte
	for n := uint64(1); n <= 3; n++ {
		h := batch.Header{
			Lineage: [16]byte{1}, Number: n, ParentHash: parent, PreRoot: root, PostRoot: [32]byte{byte(n)}, PayloadKind: batch.PayloadTransitions,
			Transitions: 1, FirstSequence: n, LastSequence: n, ProgramVersion: zkvm.ProgramVersion,
		}
		parent, root = h.Hash(), h.PostRoot
		data := contract.NewHoldfast().PackCommitBatches(1, [][]byte{h.Append(nil)}, []contract.DaRef{{Provider: 1}})
		if _, err = c.Send(t.Context(), signerOf(t, 1), layer1.Order{Name: "commit", Data: data}); err != nil {
			t.Fatal(err)
		}
	}
	mustRun(t, append([]string{"contract", "revert", "--from", "3", "--contract", deployed["contract"].(string)}, at...)...)
	if seen, err := c.Inspect(t.Context(), 2, layer1.Latest); err != nil || seen.State.LastCommitted != 2 || seen.State.LastHash != seen.HeaderHash {
		t.Errorf("%+v, %v", seen, err)
	}
}
