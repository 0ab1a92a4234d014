package layer1_test

import (
	"flag"
	"os"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
)

// TestMain runs the test binary as an external signer if signerEnv is set. Otherwise it sets two defaults that flags may
// override. The chaos property has few runs, because each starts a chain. More tests run at a time than there are processors,
// because they wait for receipts and rate limits. Tests against a program, or through a profile, run one at a time, because
// those suites share a machine.
func TestMain(m *testing.M) {
	if address := os.Getenv(signerEnv); address != "" {
		serveSigner(address)
	}
	defaults := map[string]string{"rapid.checks": "10", "test.parallel": "4"}
	if os.Getenv(counterpart.KindEnv)+os.Getenv(profileEnv) != "" {
		defaults = map[string]string{"rapid.checks": "3", "test.parallel": "1"}
	}
	for name, value := range defaults {
		if err := flag.Set(name, value); err != nil {
			panic(err)
		}
	}
	flag.Parse()
	if os.Getenv(counterpart.KindEnv) != "" { // that L1 is another process
		m.Run()
		return
	}
	simtime.Main(m, "TestSignerDown", "TestExternalSignerSignsBlobTransactions") // and so are their signers
}
