package root

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// keystoreOf writes a development key as a keystore, and returns the value for --submitter-key or --prover-key.
func keystoreOf(t *testing.T, key int) string {
	t.Helper()
	store, passphrase := filepath.Join(t.TempDir(), "key.json"), filepath.Join(t.TempDir(), "passphrase")
	if err := errors.Join(os.WriteFile(store, testdata.Keystore(embedded.DevKey(key), "secret"), 0o600),
		os.WriteFile(passphrase, []byte("secret"), 0o600)); err != nil {
		t.Fatal(err)
	}
	return "keystore=" + store + ",passphrase=" + passphrase
}

// realChainFlags are the signers, roles and terms that init demands on a real chain. Key 0 submits, and key 2 owns.
func realChainFlags(t *testing.T) []string {
	t.Helper()
	return []string{
		"--submitter-key", keystoreOf(t, 0), "--prover-key", keystoreOf(t, 1),
		"--owner", devAddress(2), "--guardian", devAddress(3), "--rollup",
	}
}

// On a real chain, init sends nothing while anything is unsafe, and what it writes lacks nothing.
func TestInitForProduction(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, ChainID: 5, FinalizedDepth: 2})
	plain := func(args ...string) []string {
		return append([]string{
			"init", "--replicas", "1", "--dir", filepath.Join(t.TempDir(), "c"), "--base-port", strconv.Itoa(basePort(t)),
			"--l1", chain.URL(), "--chain-id", "5", "--proof-key", sp1KeyFile(t, "v6.1.0"),
		}, args...)
	}
	flags := []string{"--submitter-key", keystoreOf(t, 0), "--prover-key", keystoreOf(t, 1)}
	if _, err := zkvm.SP1Key(zkvm.NewestVersion); errors.Is(err, zkvm.ErrNoKey) {
		mustRefuse(t, exitcode.Usage, "this build has no SP1 key", plain(append(flags, "--rollup")...)...)
		flags = append(flags, "--custom-prover", "--program", fmt.Sprintf("%d:0x%064x", zkvm.NewestVersion, 1))
	}
	roles := []string{"--owner", devAddress(2), "--guardian", devAddress(3)}
	safe := func(args ...string) []string { return plain(slices.Concat(flags, roles, args)...) }
	const localKey = "../../../../sync/zkvm/proof/testdata/range/local.vk" // of SP1's circuit, but not of SP1's setup
	for says, args := range map[string][]string{
		"one of --rollup and --off-chain-data": safe(),
		"keeps that choice":                    safe("--rollup", "--off-chain-data"),
		"makes no keys":                        safe("--rollup", "--prover-key", ""),
		"the owner is a key that the replicas": plain(append(flags, "--rollup")...),
		"the guardian is a key":                safe("--rollup", "--guardian", devAddress(1)),
		"l1.prover_key: the key is not":        safe("--rollup", "--prover-key", writeKey(t, embedded.DevKey(1))),
		"tls.directory":                        safe("--rollup", "--tls=false"),
		"contract 1 has no exits":              safe("--off-chain-data", "--program", "1"),
		"anybody can freeze":                   safe("--rollup", "--exit-deadline", "1h"),
		"da.beacon[0]":                         safe("--rollup", "--beacon", "ftp://127.0.0.1"),
		"with each name once":                  safe("--rollup", "--prover-key", "keystore=a,password=b"),
		"need each other":                      safe("--rollup", "--prover-key", "web3signer=http://127.0.0.1:1"),
		"which nobody published":               safe("--rollup", "--proof-key", localKey),
	} {
		mustRefuse(t, exitcode.Usage, says, args...)
	}
	if sent, err := dialChain(t, chain).Nonce(t.Context(), embedded.DevAddress(0), layer1.Latest); err != nil || sent != 0 {
		t.Fatalf("the refused runs sent %d transactions, %v", sent, err)
	}

	report := mustRun(t, safe("--rollup")...)
	for beacon, warns := range map[string]bool{chain.BeaconURL(): false, "http://" + freeAddress(t): true} {
		args := plain(append(flags, "--contract", report["contract"].(string), "--beacon", beacon)...)
		_, code, text := runJSON(t, args...)
		if code != exitcode.OK || strings.Contains(text, "until --beacon works") != warns {
			t.Errorf("--beacon %s: status %d: %s", beacon, code, text)
		}
	}
	joined := mustRun(t, plain(append(flags, "--contract", report["contract"].(string))...)...)
	for _, r := range []map[string]any{report, joined} {
		file := r["configs"].([]any)[0].(string)
		cfg, err := config.Load(config.Sources{File: file})
		if err != nil || cfg.DA.Primary != "calldata" || cfg.L1.Confirmations != 3 ||
			cfg.ZKVM.GenesisVersion != zkvm.NewestVersion {
			t.Errorf("configured %+v, %v", cfg, err)
		}
		if lacks := findings(t, "production", "wrong", "--config", file); lacks != "" {
			t.Errorf("it lacks:\n%s", lacks)
		}
	}
}
