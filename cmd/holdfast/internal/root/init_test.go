package root

import (
	"math/big"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// Init refuses flags that could never anchor before it deploys anything. If its new accounts lack funds, a second run goes on
// with the same keys.
func TestInitGoesOn(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	key := writeKey(t, embedded.DevKey(0))
	initialize := func(dir string, more ...string) []string {
		return append([]string{"init", "--dir", dir, "--replicas", "1", "--base-port", strconv.Itoa(basePort(t)), "--l1", chain.URL()}, more...)
	}
	other := filepath.Join(t.TempDir(), "other")
	mustRefuse(t, exitcode.Usage, "--chain-id", initialize(other, "--chain-id", "31337")...)
	mustRefuse(t, exitcode.Usage, "share an account", initialize(other, "--submitter-key", key, "--prover-key", key)...)
	mustRefuse(t, exitcode.NotFound, "check --contract",
		initialize(other, "--submitter-key", key, "--prover-key", writeKey(t, embedded.DevKey(1)),
			"--contract", output.AddressText(embedded.DevAddress(5)))...)

	dir := filepath.Join(t.TempDir(), "c")
	mustRefuse(t, exitcode.Failed, "no funds", initialize(dir)...)
	client := dialChain(t, chain)
	payer, err := signer.LoadRawKey(key)
	if err != nil {
		t.Fatal(err)
	}
	var made [2]string
	for i, name := range []string{"submitter.key", "prover.key"} {
		signer, err := signer.LoadRawKey(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		to := signer.Address()
		if _, err = layer1.Transact(t.Context(), client, payer, &to, big.NewInt(1e18), nil); err != nil {
			t.Fatal(err)
		}
		made[i] = output.AddressText(to)
	}
	report := mustRun(t, initialize(dir)...)
	if report["submitter"] != made[0] || report["prover"] != made[1] {
		t.Errorf("made %v at first, and then %v", made, report)
	}
}
