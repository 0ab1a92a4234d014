package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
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
		{"version", exitOK, ""},
		{"config check", exitOK, ""},
		{"nonsense", exitUsage, "unknown command"},
		{"version --nonsense", exitUsage, "--nonsense"},
		{"version extra", exitUsage, "takes no arguments"},
		{"-o xml version", exitUsage, "table or json"},
		{"batch", exitUsage, "list, show"},
		{"batch show", exitUsage, "NUMBER"},
		{"batch show seven", exitUsage, "not a batch number"},
		{"config check --config " + bad, exitUsage, "rpc.bind"},
		{"config check --config " + bad + ".not", exitNotFound, "no such file"},
		{"node --set node.id=", exitUsage, "node.id"},
		{"doctor --config " + bad, exitUsage, "rpc.bind"},
		{"doctor --set raft.bind=127.0.0.1:0 --set rpc.bind=127.0.0.1:0 --set http.bind= --set node.data_dir=" + bad + "/data", exitFailed, "fix the first one"},
		{"prove", exitUsage, "at least one record"},
		{"prove balance/x/1", exitUsage, "is not a record"},
		{"prove --at applied account/1", exitUsage, "--at"},
		{"finality", exitUsage, "name"},
		{"finality moon/1", exitUsage, "submission/SESSION/SEQUENCE"},
		{"finality batch/1 --wait moon", exitUsage, "--until"},
		{"prove --at moon account/1", exitUsage, "--at"},
		{"verify record account/1", exitUsage, "--l1 URL"},
		{"verify proof nowhere.json", exitNotFound, "no such file"},
		{"init --replicas 2", exitUsage, "1, 3 or 5"},
		{"init --l1 http://127.0.0.1:1 --chain-id 1", exitUsage, "development chain"},
		{"init --l1 http://127.0.0.1:1 --chain-id 1 --proofs development", exitUsage, "development chain"},
		{"init --l1 http://127.0.0.1:1 --proofs moon", exitUsage, "--proofs"},
		{"init --l1 http://127.0.0.1:1 --proofs sp1", exitUsage, "--proof-key"},
		{"init --l1 http://127.0.0.1:1 --proofs sp1 --proof-key x --program 12", exitUsage, "64 hex"},
		{"init --l1 http://127.0.0.1:1 --program 12", exitUsage, "sp1, risc0 or ziren"},
		{"init --proofs sp1 --proof-key x --program 12", exitUsage, "needs --l1"},
		{"book", exitUsage, "archive, check"},
		{"contract verifier", exitUsage, "--proofs"},
		{"bench submit --group 0", exitUsage, "--group"},
		{"anchor", exitUsage, "list, retry, show"},
		{"anchor show commit", exitUsage, "KIND NONCE"},
		{"anchor show moon 1", exitUsage, "commit or verify"},
		{"anchor retry commit x", exitUsage, "anchor list"},
		{"anchor cancel commit 1", exitUsage, "--reason"},
		{"anchor list --timeout 1s --endpoints " + closed, exitUnreachable, closed},
		{"anchor cancel commit 1 --reason x --timeout 1s --endpoints " + closed, exitUnreachable, closed},
		{"members", exitUsage, "promote, readdress, remove, replace"},
		{"members add node4", exitUsage, "NAME ADDRESS"},
		{"members replace node3 --with node4", exitUsage, "--raft-address"},
		{"members list --timeout 1s --endpoints " + closed, exitUnreachable, closed},
		{"members remove node3 --timeout 1s --endpoints " + closed, exitUnreachable, closed},
		{"sessions", exitUsage, "end, list"},
		{"sessions end", exitUsage, "--owner or --idle"},
		{"sessions end x", exitUsage, "holdfast cluster sessions list"},
		{"sessions end 1 2", exitUsage, "one SESSION"},
		{"sessions list --idle -1s", exitUsage, "--idle"},
		{"leader", exitUsage, "show, transfer"},
		{"leader show --timeout 1s --endpoints " + closed, exitUnreachable, closed},
		{"leader transfer --to x --timeout 1s --endpoints " + closed, exitUnreachable, closed},
		{"contract", exitUsage, "deploy, deposits, fund, inspect"},
		{"contract inspect", exitUsage, "--config FILE"},
		{"contract inspect --l1 http://" + closed + " --contract 0x12", exitUsage, "40 hexadecimal digits"},
		{"contract inspect --wait 1s --l1 http://" + closed + " --contract 0x" + strings.Repeat("12", 20), exitUnreachable, "ask the L1"},
		{"contract inspect --l1 nowhere --contract 0x" + strings.Repeat("12", 20), exitUsage, "--l1"},
		{"contract inspect --level moon", exitUsage, "--level"},
		{"contract inspect --config " + bad, exitUsage, "rpc.bind"},
		{"contract pause --l1 http://" + closed, exitUsage, "--key-file"},
		{"contract pause --key-file " + bad + ".not --l1 http://" + closed, exitNotFound, "no such file"},
		{"contract pause --key-file " + bad + " --l1 http://" + closed, exitFailed, "64 hexadecimal digits"},
		{"contract pause --key-file 0x" + strings.Repeat("ab", 32), exitUsage, "looks like a key"},
		{"contract pause --key-file a --keystore b", exitUsage, "one of"},
		{"contract pause --web3signer http://" + closed, exitUsage, "account"},
		{"contract revert --from 0", exitUsage, "--from"},
		{"contract roles", exitUsage, "--offer-ownership"},
		{"contract take-over --lineage x", exitUsage, "--lineage"},
		{"contract list-token --token eth --scale 9", exitUsage, "--asset"},
		{"contract list-token --asset 1 --scale 9", exitUsage, "--token"},
		{"contract list-token --asset 1 --token eth", exitUsage, "--scale"},
		{"contract list-token --asset 1 --token ether --scale 9", exitUsage, "eth or the token's address"},
		{"contract list-token --asset 1 --token eth --scale 37", exitUsage, "0 to 36"},
		{"contract list-token --asset 1 --token 0x" + strings.Repeat("00", 20) + " --scale 0", exitUsage, "say eth"},
		{"asset register --asset 1 --token eth", exitUsage, "--decimals"},
		{"init --owner 0x12 --l1 http://" + closed, exitUsage, "--owner"},
		{"deposit 5 --asset 1 --l1 http://" + closed, exitUsage, "--key-file"},
		{"deposit 0x5 --asset 1", exitUsage, "not an amount"},
		{"claim x", exitUsage, "index"},
		{"da check", exitUsage, "--config"},
		{"da check --from 3 --to 2", exitUsage, "above"},
		{"da fetch 1 --config " + bad, exitUsage, "--out"},
		{"da fetch 1 --out x --provider moon", exitUsage, "--provider"},
		{"da fetch x --out x", exitUsage, "not a batch number"},
		{"devnet --da moon", exitUsage, "archive, blob, calldata and altda"},
		{"devnet --da blob --altda http://x", exitUsage, "altda"},
		{"status --timeout 1s --endpoints " + closed, exitUnreachable, "no replica answered"},
		{"batch list --timeout 1s --endpoints " + closed, exitUnreachable, "(last try: dial tcp " + closed},
	} {
		var out, errs bytes.Buffer
		got := run(t.Context(), strings.Fields(c.args), &out, &errs)
		if got != c.want || !strings.Contains(errs.String(), c.says) {
			t.Errorf("%s: status %d, want %d, saying %q: %s", c.args, got, c.want, c.says, errs.String())
		}
	}
}
