package root

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// Each exit status has the meaning that the package's comment gives it, and the message names the cause.
func TestExitStatus(t *testing.T) {
	closed := freeAddress(t)
	bad := filepath.Join(t.TempDir(), "bad.yaml")
	if err := os.WriteFile(bad, []byte("rpc: {bind: nowhere}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args string
		want int
		says string
	}{
		{"version", exitcode.OK, ""},
		{"config check", exitcode.OK, ""},
		{"nonsense", exitcode.Usage, "unknown command"},
		{"version --nonsense", exitcode.Usage, "--nonsense"},
		{"halt --reason theft", exitcode.Usage, `unknown command "halt"`},
		{"withdrawals list", exitcode.Usage, `unknown command "withdrawals"`},
		{"withdraw 1 --wait sealed", exitcode.Usage, "unknown flag: --wait"},
		{"version extra", exitcode.Usage, "takes no arguments"},
		{"-o xml version", exitcode.Usage, "table or json"},
		{"batch", exitcode.Usage, "list, show"},
		{"batch show", exitcode.Usage, "NUMBER"},
		{"batch show seven", exitcode.Usage, "not a batch number"},
		{"config check --config " + bad, exitcode.Usage, "rpc.bind"},
		{"config check --config " + bad + ".not", exitcode.NotFound, "no such file"},
		{"node --set node.id=", exitcode.Usage, "node.id"},
		{"doctor --config " + bad, exitcode.Usage, "rpc.bind"},
		{
			"doctor --set raft.bind=127.0.0.1:0 --set rpc.bind=127.0.0.1:0 --set http.bind= --set node.data_dir=" +
				bad + "/data", exitcode.Failed, "fix the first one",
		},
		{"verify fetch", exitcode.Usage, "at least one record"},
		{"verify fetch balance/x/1", exitcode.Usage, "is not a record"},
		{"verify fetch --at applied account/1", exitcode.Usage, "--at"},
		{"batch finality", exitcode.Usage, "name"},
		{"batch finality moon/1", exitcode.Usage, "submission/SESSION/SEQUENCE"},
		{"batch finality batch/1 --until moon", exitcode.Usage, "--until"},
		{"verify fetch --at moon account/1", exitcode.Usage, "--at"},
		{"verify record account/1", exitcode.Usage, "--l1 URL"},
		{"verify file nowhere.json", exitcode.NotFound, "no such file"},
		{"init --replicas 2", exitcode.Usage, "1, 3 or 5"},
		{"init --l1 http://127.0.0.1:1 --chain-id 1", exitcode.Usage, "--proof-key"},
		{"init --l1 http://127.0.0.1:1 --chain-id 1 --proofs development", exitcode.Usage, "development chain"},
		{"init --l1 http://127.0.0.1:1 --proofs moon", exitcode.Usage, "--proofs"},
		{"init --l1 http://127.0.0.1:1 --proofs sp1", exitcode.Usage, "--proof-key"},
		{"init --l1 http://127.0.0.1:1 --proofs sp1 --proof-key x --program 12", exitcode.Usage, "64 hex"},
		{"init --l1 http://127.0.0.1:1 --program 12", exitcode.Usage, "sp1, risc0 or ziren"},
		{"init --proofs sp1 --proof-key x --program 12", exitcode.Usage, "needs --l1"},
		{"market book", exitcode.Usage, "archive, check"},
		{"contract verifier", exitcode.Usage, "--proofs"},
		{"debug bench submit --group 0", exitcode.Usage, "--group"},
		{"batch anchor", exitcode.Usage, "list, retry, show"},
		{"batch anchor show commit", exitcode.Usage, "KIND NONCE"},
		{"batch anchor show moon 1", exitcode.Usage, "commit or verify"},
		{"batch anchor retry commit x", exitcode.Usage, "anchor list"},
		{"batch anchor cancel commit 1", exitcode.Usage, "--reason"},
		{"batch anchor list --timeout 1s --endpoints " + closed, exitcode.Unreachable, closed},
		{"batch anchor cancel commit 1 --reason x --timeout 1s --endpoints " + closed, exitcode.Unreachable, closed},
		{"cluster members", exitcode.Usage, "promote, readdress, remove, replace"},
		{"cluster members add node4", exitcode.Usage, "NAME ADDRESS"},
		{"cluster members replace node3 --with node4", exitcode.Usage, "--raft-address"},
		{"cluster members list --timeout 1s --endpoints " + closed, exitcode.Unreachable, closed},
		{"cluster members remove node3 --timeout 1s --endpoints " + closed, exitcode.Unreachable, closed},
		{"cluster sessions", exitcode.Usage, "end, list"},
		{"cluster sessions end", exitcode.Usage, "--owner or --idle"},
		{"cluster sessions end x", exitcode.Usage, "holdfast cluster sessions list"},
		{"cluster sessions end 1 2", exitcode.Usage, "one SESSION"},
		{"cluster sessions list --idle -1s", exitcode.Usage, "--idle"},
		{"cluster leader", exitcode.Usage, "show, transfer"},
		{"cluster leader show --timeout 1s --endpoints " + closed, exitcode.Unreachable, closed},
		{"cluster leader transfer --member x --timeout 1s --endpoints " + closed, exitcode.Unreachable, closed},
		{"contract", exitcode.Usage, "deploy, deposits, fund, inspect"},
		{"contract inspect", exitcode.Usage, "--config FILE"},
		{"contract inspect --l1 http://" + closed + " --contract 0x12", exitcode.Usage, "40 hexadecimal digits"},
		{
			"contract inspect --wait 1s --l1 http://" + closed + " --contract 0x" + strings.Repeat("12", 20),
			exitcode.Unreachable, "ask the L1",
		},
		{"contract inspect --l1 nowhere --contract 0x" + strings.Repeat("12", 20), exitcode.Usage, "--l1"},
		{"contract inspect --level moon", exitcode.Usage, "--level"},
		{"contract inspect --config " + bad, exitcode.Usage, "rpc.bind"},
		{"contract pause --l1 http://" + closed, exitcode.Usage, "--key-file"},
		{"contract pause --key-file " + bad + ".not --l1 http://" + closed, exitcode.NotFound, "no such file"},
		{"contract pause --key-file " + bad + " --l1 http://" + closed, exitcode.Failed, "64 hexadecimal digits"},
		{"contract pause --key-file 0x" + strings.Repeat("ab", 32), exitcode.Usage, "looks like a key"},
		{"contract pause --key-file a --keystore b", exitcode.Usage, "one of"},
		{"contract pause --web3signer http://" + closed, exitcode.Usage, "account"},
		{"contract revert --from 0", exitcode.Usage, "--from"},
		{"contract roles", exitcode.Usage, "--offer-ownership"},
		{"contract take-over --lineage x", exitcode.Usage, "--lineage"},
		{"contract list-token --token eth --scale 9", exitcode.Usage, "--asset"},
		{"contract list-token --asset 1 --scale 9", exitcode.Usage, "--token"},
		{"contract list-token --asset 1 --token ether --scale 9", exitcode.Usage, "eth or the token's address"},
		{"contract list-token --asset 1 --token eth --scale 37", exitcode.Usage, "0 to 36"},
		{
			"contract list-token --asset 1 --token 0x" + strings.Repeat("00", 20) + " --scale 0",
			exitcode.Usage, "say eth",
		},
		{"market asset register --asset 1 --token eth", exitcode.Usage, "--decimals"},
		{"init --owner 0x12 --l1 http://" + closed, exitcode.Usage, "--owner"},
		{"deposit 5 --asset 1 --l1 http://" + closed, exitcode.Usage, "--key-file"},
		{"deposit 5e3 --asset 1", exitcode.Usage, "not an amount"},
		{"claim x", exitcode.Usage, "index"},
		{"batch da check", exitcode.Usage, "--config"},
		{"batch da check --first 3 --last 2", exitcode.Usage, "above"},
		{"batch da fetch 1 --config " + bad, exitcode.Usage, "--out"},
		{"batch da fetch 1 --out x --provider moon", exitcode.Usage, "--provider"},
		{"batch da fetch x --out x", exitcode.Usage, "not a batch number"},
		{"devnet --da moon", exitcode.Usage, "archive, blob, calldata and altda"},
		{"devnet --da blob --altda http://x", exitcode.Usage, "altda"},
		{"status --timeout 1s --endpoints " + closed, exitcode.Unreachable, "no replica answered"},
		{"batch list --timeout 1s --endpoints " + closed, exitcode.Unreachable, "(last try: dial tcp " + closed},
	} {
		var out, errs bytes.Buffer
		got := run(t.Context(), strings.Fields(c.args), &out, &errs)
		if got != c.want || !strings.Contains(errs.String(), c.says) {
			t.Errorf("%s: status %d, want %d, saying %q: %s", c.args, got, c.want, c.says, errs.String())
		}
	}
}
