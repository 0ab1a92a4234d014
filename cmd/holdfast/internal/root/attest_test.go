package root

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// attester plays a trading core that learns the right checksums from the answer to a standby.
type attester struct {
	t *testing.T
	c *client.Client
}

func newAttester(t *testing.T, cfg client.Config) *attester {
	t.Helper()
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return &attester{t, c}
}

func (a *attester) send(req *pb.AttestRequest) (*pb.AttestResponse, error) {
	return client.Ask(a.t.Context(), a.c, pb.NewCoreServiceClient, pb.CoreServiceClient.Attest, req)
}

func (a *attester) layers() *pb.LayersResponse {
	a.t.Helper()
	l, err := client.Ask(a.t.Context(), a.c, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers,
		&pb.LayersRequest{})
	if err != nil {
		a.t.Fatal(err)
	}
	return l
}

// newest returns the right attestation of the newest sealed batch by the core "engine", and the batch's number.
func (a *attester) newest() (*pb.AttestRequest, uint64) {
	a.t.Helper()
	n := a.layers().GetHeads().GetSealed()
	sealed, err := a.c.WaitFor(a.t.Context(), client.OfBatch(n), pb.Head_HEAD_SEALED)
	if err != nil {
		a.t.Fatal(err)
	}
	hash := sealed.GetFinality().GetHeaderHash()
	probe, err := a.send(&pb.AttestRequest{Core: "standby", HeaderHash: hash, Checksums: &pb.Checksums{Orders: 1}})
	if err != nil || probe.GetEqual() || probe.GetCounted() {
		a.t.Fatalf("a standby with wrong checksums: %v, %v", probe, err)
	}
	return &pb.AttestRequest{Core: "engine", HeaderHash: hash, Checksums: probe.GetChecksums()}, n
}

// attest states the checksums of the newest sealed batch with an error of drift, and returns the batch's number.
func (a *attester) attest(drift uint64) uint64 {
	a.t.Helper()
	req, n := a.newest()
	req.Checksums.Orders += drift
	if resp, err := a.send(req); err != nil || resp.GetEqual() != (drift == 0) || !resp.GetCounted() {
		a.t.Fatalf("attest batch %d with a drift of %d: %v, %v", n, drift, resp, err)
	}
	return n
}

// httpText returns the body of a successful answer. With a request body it posts JSON.
func httpText(t *testing.T, url, body string) string {
	t.Helper()
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v: %s", url, resp.Status, err, text)
	}
	return string(text)
}

func TestRequiredCoreHoldsBackAnchoring(t *testing.T) {
	chain := startChain(t, embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain)
	x.editConfig(t, func(c *config.Config) { c.Core = config.Core{Required: true, Name: "engine"} })
	web := "http://" + startNode(t, x.config)
	at := func(args ...string) []string { return append(args, "--endpoints", x.endpoint) }
	core := newAttester(t, client.Config{Endpoints: []string{x.endpoint}})

	mustTrade(t, x.endpoint, true)
	x.awaitHead(t, "executed")
	x.awaitHead(t, "published")
	err := core.c.Synchronize(t.Context(), &pb.SynchronizeRequest{}, func(m *pb.SynchronizeResponse) error {
		return errors.New(m.String()) // its first message is enough
	})
	if err == nil || !strings.Contains(err.Error(), "anchoring waits for the trading core") {
		t.Errorf("synchronize does not say what it waits for: %v", err)
	}
	if l := core.layers(); len(l.GetAnchors()) > 0 || l.GetHeads().GetCommitted() > 0 {
		t.Fatalf("anchored without an attestation: %v", l)
	}
	req, good := core.newest()
	var answer struct{ Equal, Counted bool }
	text := httpText(t, web+pb.CoreService_Attest_FullMethodName, protojson.Format(req))
	if err = json.Unmarshal([]byte(text), &answer); err != nil || !answer.Equal || !answer.Counted {
		t.Fatalf("over HTTP: %s, %v", text, err)
	}
	x.awaitHead(t, "attested")
	x.awaitHead(t, "committed")
	httpText(t, web+"/v1/accounts/1/balances?read.consistency=CONSISTENCY_ANCHORED&read.head=HEAD_ATTESTED", "")

	// The core drifts, reloads, and attests a later batch.
	mustTrade(t, x.endpoint, false)
	disputed, _ := core.newest()
	core.attest(1)
	mustTrade(t, x.endpoint, false)
	core.attest(0)
	mustRefuse(t, exitcode.Inconsistent, "the layers differ", at("verify", "consistency")...)
	mustRefuse(t, exitcode.Inconsistent, "holdfast cluster core diff", at("verify", "layers")...)
	for _, head := range []string{"attested", "committed"} {
		mustRefuse(t, exitcode.Failed, "local_core divergent", at("batch", "synchronize", "--until", head)...)
	}
	metrics := httpText(t, web+"/metrics", "")
	for _, want := range []string{
		`holdfast_verdict{finding="divergent",layers="local_core"} 1`, `holdfast_halted{scope="anchoring"} 1`,
		fmt.Sprintf(`holdfast_head_batch{head="attested"} %d`, good), `holdfast_core_agrees{core="standby"} 0`,
		"holdfast_core_required 1",
	} {
		if !strings.Contains(metrics, want+"\n") {
			t.Errorf("no metric %s", want)
		}
	}

	mustRun(t, at("recover", "reconcile", "--batch", strconv.FormatUint(good, 10), "--reason", "drift")...)
	if h := core.layers().GetHeads(); h.GetSealed() != good || h.GetCommitted() != good {
		t.Fatalf("heads after the rollback to %d: %v", good, h)
	}
	_, err = core.send(disputed)
	if status.Code(err) != codes.NotFound || !strings.Contains(err.Error(), "rollback 1") {
		t.Errorf("a removed batch: %v", err)
	}
	mustRefuse(t, exitcode.Failed, "still stop anchoring", at("cluster", "resume", "--scope", "all",
		"--reason", "looked")...)
	mustRun(t, at("cluster", "resume", "--scope", "anchoring", "--cause", "core_dispute", "--reason", "looked")...)
	mustRun(t, at("verify", "consistency")...)

	// Without the core, an operator lifts the requirement. A final batch is then still not attested.
	mustTrade(t, x.endpoint, false)
	mustRun(t, at("config", "set", "core.required", "false")...)
	x.awaitHead(t, "finalized")
	f, err := client.Ask(t.Context(), core.c, pb.NewFinalityServiceClient, pb.FinalityServiceClient.Finality,
		&pb.FinalityRequest{Subject: client.OfBatch(good + 1).GetSubject(), WaitFor: pb.Head_HEAD_ATTESTED})
	if err != nil || f.GetFinality().GetOutcome() != pb.FinalityOutcome_FINALITY_OUTCOME_PENDING {
		t.Errorf("a final batch that nobody attested: %v, %v", f, err)
	}
	mustRun(t, at("batch", "finality", fmt.Sprintf("batch/%d", core.attest(0)), "--until", "attested")...)
}

// A sequencer may not halt the cluster. But a core that notices its own drift can stop anchoring by stating its
// checksums.
func TestCoreStopsAnchoringWithOnlyTheRoleSequencer(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "c")
	report := mustRun(t, "init", "--tls", "--dir", dir, "--replicas", "1", "--base-port", strconv.Itoa(basePort(t)))
	endpoint := report["endpoints"].([]any)[0].(string)
	runNode(t, report["configs"].([]any)[0].(string), t.TempDir(), "core.required=true", "core.name=engine")
	for _, role := range []string{"sequencer", "reader"} {
		issue := []string{
			"cluster", "tls", "issue", "--authority", filepath.Join(dir,
				"ca"), "--client", "only-" + role, "--role", role,
			"--out", filepath.Join(dir, role),
		}
		if code := run(t.Context(), issue, io.Discard, t.Output()); code != exitcode.OK {
			t.Fatalf("%v: status %d", issue, code)
		}
	}
	as := func(who string, args ...string) []string {
		return append(args, "--endpoints", endpoint, "--credentials", filepath.Join(dir, who))
	}
	attesterAs := func(who string) *attester {
		store, err := mtls.Open(filepath.Join(dir, who))
		if err != nil {
			t.Fatal(err)
		}
		dial := []grpc.DialOption{grpc.WithTransportCredentials(store.ClientCredentials(mtls.IsAnyNode))}
		return newAttester(t, client.Config{Endpoints: []string{endpoint}, DialOptions: dial})
	}
	mustRun(t, as("sequencer", "market", "asset", "register", "--asset", "1", "--decimals", "2", "--token", "eth")...)
	mustRun(t, as("clients/operator", "batch", "synchronize", "--until", "sealed")...)
	mustRefuse(t, exitcode.Failed, "guardian", as("sequencer", "cluster", "halt", "--reason", "drift")...)

	core := attesterAs("sequencer")
	req, _ := core.newest()
	if _, err := attesterAs("reader").send(req); status.Code(err) != codes.PermissionDenied {
		t.Errorf("a reader attests: %v", err)
	}
	for field, bad := range map[string]*pb.AttestRequest{
		"core":        {Core: strings.Repeat("x", 65), HeaderHash: req.GetHeaderHash(), Checksums: req.GetChecksums()},
		"header_hash": {Core: "engine", HeaderHash: req.GetHeaderHash()[1:], Checksums: req.GetChecksums()},
		"checksums":   {Core: "engine", HeaderHash: req.GetHeaderHash()},
	} {
		_, err := core.send(bad)
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), field) {
			t.Errorf("a bad %s: %v", field, err)
		}
	}
	core.attest(0) // the batch is attested before the core notices
	core.attest(1)
	var out strings.Builder
	run(t.Context(), as("reader", "status"), &out, io.Discard)
	if !strings.Contains(out.String(), "anchoring halted") ||
		!regexp.MustCompile(`\nengine +1 +differ +required\n`).MatchString(out.String()) {
		t.Errorf("status shows no halt, or not the core:\n%s", &out)
	}
}
