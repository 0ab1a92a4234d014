package root

import (
	"errors"
	"log/slog"
	"math/big"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// realChain is an embedded chain with the id of a real one.
type realChain struct {
	*embedded.Chain
	t      *testing.T
	l1     []string // the flags that name it
	proofs []string
}

func startRealChain(t *testing.T) *realChain {
	t.Helper()
	key := sp1KeyFile(t, "v6.1.0")
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, ChainID: 5, FinalizedDepth: 2})
	return &realChain{
		Chain: chain, t: t, l1: []string{"--l1", chain.URL(), "--chain-id", "5"},
		proofs: []string{"--proofs", "sp1", "--proof-key", key},
	}
}

// contract returns a command line of `holdfast contract`, which key 2 signs.
func (c *realChain) contract(args ...string) []string {
	return slices.Concat([]string{"contract"}, args, c.l1, []string{"--key-file", writeKey(c.t, embedded.DevKey(2))})
}

func (c *realChain) deployVerifier(flags ...string) map[string]any {
	return mustRun(c.t, c.contract(slices.Concat([]string{"verifier"}, c.proofs, flags)...)...)
}

// deployFirstContract deploys a contract of version 1, as 0.5.0 could. Key 0 submits, and key 1 proves. Without an adapter
// it gets the execution-only one.
func deployFirstContract(t *testing.T, chain *embedded.Chain, owner int, adapter string) layer1.Deployment {
	t.Helper()
	p := layer1.DeployParams{
		Owner: embedded.DevAddress(owner), Guardian: embedded.DevAddress(owner),
		Submitter: embedded.DevAddress(0), Prover: embedded.DevAddress(1), ProgramVersion: 1,
	}
	p.Verifier, _ = config.ParseAddress(adapter)
	d, err := layer1.Deploy(t.Context(), dialChain(t, chain), signerOf(t, 0), p)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// join returns the command line of init for one replica on an existing contract.
func (c *realChain) join(contract string) []string {
	return slices.Concat([]string{
		"init", "--replicas", "1", "--dir", filepath.Join(c.t.TempDir(), "c"), "--contract", contract,
		"--base-port", strconv.Itoa(basePort(c.t)),
		"--submitter-key", keystoreOf(c.t, 0), "--prover-key", keystoreOf(c.t, 1),
	}, c.l1, c.proofs)
}

// refusalOfNode returns the error with which a replica exits.
func refusalOfNode(t *testing.T, file string, set ...string) error {
	t.Helper()
	set = append(set, "zkvm.cache_dir="+zkvm.SharedCache(t.Context()), "disk.hang_limit=1m")
	cfg, err := config.Load(config.Sources{File: file, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	return node.Run(t.Context(), node.Options{Config: cfg, Version: "test", Logger: slog.New(slog.DiscardHandler)})
}

// On a real chain `contract deploy` refuses unsafe roles and terms, and empty replicas refuse an unsafe configuration.
func TestANewClusterOnARealChain(t *testing.T) {
	t.Parallel()
	c := startRealChain(t)
	made := c.deployVerifier()
	deploy := func(args ...string) []string {
		return c.contract(append([]string{
			"deploy", "--verifier", made["adapter"].(string), "--submitter", devAddress(0), "--prover", devAddress(1),
		}, args...)...)
	}
	safe := func(args ...string) []string {
		return deploy(append([]string{"--guardian", devAddress(3), "--off-chain-data"}, args...)...)
	}
	verifier, _ := config.ParseAddress(made["verifier"].(string))
	client := dialChain(t, c.Chain)
	gateway, err := layer1.Transact(t.Context(), client, signerOf(t, 2), nil, nil, testdata.Gateway(verifier))
	if err != nil {
		t.Fatal(err)
	}
	routed := c.deployVerifier("--verifier", output.AddressText(gateway.Contract))
	for says, args := range map[string][]string{
		"one of --rollup and --off-chain-data": deploy("--guardian", devAddress(3)),
		"one account is owner and guardian":    deploy("--rollup"),
		"the owner is a key that the replicas": safe("--owner", devAddress(0)),
		"the treasury is a key":                safe("--treasury", devAddress(1)),
		"no exit window":                       safe("--program-delay", "1h"),
		"contract 1 has no exits":              safe("--verifier", c.deployVerifier("--program", "1")["adapter"].(string)),
		"which its makers can withdraw":        safe("--verifier", routed["adapter"].(string)),
	} {
		mustRefuse(t, exitcode.Usage, says, args...)
	}

	file := mustRun(t, c.join(mustRun(t, safe()...)["contract"].(string))...)["configs"].([]any)[0].(string)
	err = refusalOfNode(t, file, "l1.prover_key={file: "+writeKey(t, embedded.DevKey(1))+"}")
	if !errors.Is(err, cluster.ErrUnsafeBeginning) || !strings.Contains(err.Error(), "the key is not encrypted") {
		t.Errorf("a new history with a plain key: %v", err)
	}
}

// A contract that holds money gets replicas whatever its terms are. Its cluster takes no imports, does not listen in
// plaintext off loopback, and fails doctor.
func TestAnUnsafeContractInUseOnARealChain(t *testing.T) {
	t.Parallel()
	c := startRealChain(t)
	address := deployFirstContract(t, c.Chain, 0, c.deployVerifier("--program", "1")["adapter"].(string)).Contract
	mustRefuse(t, exitcode.Usage, "contract 1 has no exits", c.join(output.AddressText(address))...)

	contract := layer1.NewContract(dialChain(t, c.Chain), address)
	_, err := contract.Send(t.Context(), signerOf(t, 0), contract.ListTokenOrder(1, [20]byte{}, 9))
	if err == nil {
		_, _, err = contract.Deposit(t.Context(), signerOf(t, 3), [20]byte{}, embedded.DevAddress(3), big.NewInt(1e9))
	}
	if err != nil {
		t.Fatal(err)
	}
	report := mustRun(t, c.join(output.AddressText(address))...)
	file, endpoint := report["configs"].([]any)[0].(string), report["endpoints"].([]any)[0].(string)
	data, at := filepath.Join(t.TempDir(), "data"), []string{"--context", report["context"].(string)}
	stop := runNode(t, file, data, "batches.max_age=12s")
	mustRun(t, append(at, "cluster", "members", "list", "--wait", "1m")...)
	mustRun(t, append(at, "config", "set", "l1.max_fee_gwei", "300")...) // so the history has begun
	stop()

	x := &anchoredReplica{config: file}
	x.editConfig(t, func(c *config.Config) { c.TLS.Directory = "" })
	defer runNode(t, file, data)()
	mustRun(t, "cluster", "members", "list", "--wait", "1m", "--endpoints", endpoint)
	if err = submitFlow(t.Context(), endpoint, true); err == nil || !strings.Contains(err.Error(), "imports end") {
		t.Errorf("an import: %v", err)
	}
	faults := findings(t, "production", "wrong", "--config", file)
	for _, lack := range []string{"owner: the owner is a key", "contract version:", "tls.directory:"} {
		if !strings.Contains(faults, lack) {
			t.Errorf("want %q among the faults\n%s", lack, faults)
		}
	}
	// The running replica holds this port, so one that went on could not listen.
	_, port, _ := net.SplitHostPort(endpoint)
	err = refusalOfNode(t, file, "raft.insecure=true", "rpc.bind=:"+port)
	if err == nil || !strings.Contains(err.Error(), "could withdraw any balance") {
		t.Errorf("plaintext off loopback: %v", err)
	}
}
