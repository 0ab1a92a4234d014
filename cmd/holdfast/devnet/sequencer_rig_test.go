package devnet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// example is a cluster that credits deposits before they are final, and the sequencers of the TypeScript example.
type example struct {
	t        *testing.T
	chain    *l1
	replicas *replicas
	client   *client.Client

	mu         sync.Mutex
	sequencers []*exampleSequencer
	answers    map[uint64]answer // to the traders, by client id
}

func startExample(t *testing.T) *example {
	t.Helper()
	x, o, dir, ctx := &example{t: t, answers: map[uint64]answer{}}, shortRun(t), t.TempDir(), t.Context()
	var err error
	o.Processes, o.LogStore = true, "wal"
	o.Executable, err = os.Executable()
	x.must(err)
	x.chain, err = startL1(ctx, o, dir, o.Logger)
	x.must(err)
	t.Cleanup(func() { _ = x.chain.close() })
	x.replicas, err = newReplicas(ctx, o, dir, x.chain, o.Logger)
	t.Cleanup(func() { _ = x.replicas.close() })
	x.must(err)
	for _, m := range x.replicas.members {
		m.config.Risk.ShallowDeposits, m.config.Risk.DepositDepth = true, 1
		x.must(m.write())
	}
	x.must(x.replicas.startAll())
	owner, err := signer.LoadRawKey(x.chain.submitter)
	x.must(err)
	contract := layer1.NewContract(x.chain.client, x.chain.contract)
	_, err = contract.Send(ctx, owner, contract.ListTokenOrder(etherAsset, [20]byte{}, 18))
	x.must(err)
	x.client, err = client.New(client.Config{Endpoints: x.replicas.endpoints()})
	x.must(err)
	t.Cleanup(func() { _ = x.client.Close() })
	session, err := x.client.OpenSession(ctx, "setup")
	x.must(err)
	for _, transition := range exampleSetup() {
		receipt, err := session.Submit(ctx, transition)
		x.must(errors.Join(err, is(client.Accepted(receipt))))
	}
	return x
}

func (x *example) must(err error) {
	x.t.Helper()
	if err != nil {
		x.t.Fatal(err)
	}
}

func is(condition bool) error {
	if !condition {
		return errors.New("it is not so")
	}
	return nil
}

func (x *example) await(what string, try func(context.Context) error) {
	x.t.Helper()
	if err := until(x.t.Context(), startLimit, try); err != nil {
		x.t.Fatalf("wait for %s: %v", what, errors.Join(err, x.replicas.failure()))
	}
}

func (x *example) lease() *pb.GetLeaseResponse {
	x.t.Helper()
	lease, err := client.Ask(x.t.Context(), x.client, pb.NewCoreServiceClient, pb.CoreServiceClient.GetLease,
		&pb.GetLeaseRequest{})
	x.must(err)
	return lease
}

func (x *example) auditTrail() string {
	x.t.Helper()
	trail, err := client.Ask(x.t.Context(), x.client, pb.NewAuditServiceClient, pb.AuditServiceClient.Audit,
		&pb.AuditRequest{})
	x.must(err)
	return trail.String()
}

// exampleSequencer is one process of the example.
type exampleSequencer struct {
	name, mode, url, logPath string
	process                  *harness.Process
}

var listening = regexp.MustCompile(`listening at (\S+)\n`)

func (x *example) start(name, mode string) *exampleSequencer {
	x.t.Helper()
	s := &exampleSequencer{name: name, mode: mode, logPath: filepath.Join(x.t.TempDir(), "log")}
	cmd := exec.Command("node", "--import", "tsx", "examples/typescript/sequencer/main.ts",
		"--name", name, "--mode", mode, "--port", "0", "--lease-ms", "4000")
	cmd.Dir = filepath.Join("..", "..", "..", "rpc")
	cmd.Env = append(os.Environ(), "HOLDFAST_ENDPOINTS="+strings.Join(x.replicas.endpoints(), ","))
	var err error
	s.process, err = harness.Start(cmd, s.logPath, nil)
	x.must(err)
	x.t.Cleanup(func() {
		_ = s.process.Signal(os.Kill) // it may have ended
		s.process.Wait()
		x.t.Logf("sequencer %s:\n%s", name, s.log())
	})
	x.await("the sequencer's port", func(context.Context) error {
		found := listening.FindStringSubmatch(s.log())
		if found != nil {
			s.url = found[1]
		}
		return is(found != nil)
	})
	return s
}

func (x *example) restart(old *exampleSequencer, mode string) {
	s := x.start(old.name, mode)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.sequencers[slices.Index(x.sequencers, old)] = s
}

func (x *example) pair() []*exampleSequencer {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.sequencers)
}

func (s *exampleSequencer) log() string {
	text, _ := os.ReadFile(s.logPath) // an unreadable log lacks what the test looks for
	return string(text)
}

// answer has the fields of all answers of a sequencer.
type answer struct {
	status                           int
	Error, CodeName, DropCause, Role string
	AcceptedSequence                 uint64 `json:",string"`
	Batch                            uint64 `json:",string"`
	Checksums                        struct {
		Orders uint64 `json:",string"`
	}
}

func (s *exampleSequencer) call(ctx context.Context, method, path, body string) (a answer, err error) {
	req, err := http.NewRequestWithContext(ctx, method, s.url+path, strings.NewReader(body))
	if err != nil {
		return a, err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return a, err
	}
	if err = errors.Join(json.NewDecoder(resp.Body).Decode(&a), resp.Body.Close()); err == nil {
		a.status = resp.StatusCode
	}
	return a, err
}

func (s *exampleSequencer) post(ctx context.Context, body string) (answer, error) {
	return s.call(ctx, http.MethodPost, "/orders", body)
}

func (x *example) json(t command.Transition) string {
	m, err := wire.TransitionProto(&t)
	if err != nil {
		x.t.Error(err)
	}
	return protojson.Format(m)
}

// order gives a transition to the sequencers in turn, until one takes it.
func (x *example) order(t command.Transition) (a answer) {
	x.t.Helper()
	x.await("a primary", func(ctx context.Context) (err error) {
		for _, s := range x.pair() {
			if a, err = s.post(ctx, x.json(t)); err != nil || a.status != http.StatusServiceUnavailable {
				x.must(err)
				return nil
			}
		}
		return errors.New(a.Error)
	})
	return a
}

func (x *example) withRole(role string) (found *exampleSequencer) {
	x.t.Helper()
	x.await("a "+role, func(ctx context.Context) error {
		for _, found = range x.pair() {
			if a, _ := found.call(ctx, http.MethodGet, "/status", ""); a.Role == role { // it may have ended
				return nil
			}
		}
		return is(false)
	})
	return found
}

func (x *example) primary() *exampleSequencer { return x.withRole("primary") }

func (x *example) awaitStandby() { x.withRole("standby") }

func (x *example) awaitEqualChecksums() {
	x.t.Helper()
	for _, s := range x.pair() {
		x.await("equal checksums", func(ctx context.Context) error {
			a, err := s.call(ctx, http.MethodGet, "/status", "")
			if want := x.lease().GetChecksums().GetOrders(); err == nil && (want == 0 || a.Checksums.Orders != want) {
				return fmt.Errorf("%s has %+v; want the checksum %d", s.name, a, want)
			}
			return err
		})
	}
}
