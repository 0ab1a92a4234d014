package root

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/funding"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The contract owes the book's supply plus the deposits less the claims. The missing amount is the part of
// that which the contract does not hold.
func TestWhatIsOwed(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		supply := rapid.Uint64Range(0, fsm.MaxImportedSupply).Draw(rt, "supply")
		funded := rapid.Uint64Range(0, fsm.MaxImportedSupply).Draw(rt, "funded")
		deposited := rapid.Uint64Range(0, fsm.MaxImportedSupply-funded).Draw(rt, "deposited")
		claimed := rapid.Uint64Range(0, min(supply+deposited, funded+deposited)).Draw(rt, "claimed")
		h := funding.Holding{
			Held: funded + deposited - claimed, Funded: funded,
			Imported: supply,
		}
		owed, ok := h.Owed()
		if !ok || owed != supply+deposited-claimed {
			rt.Fatalf("owed %d, %v; want %d", owed, ok, supply+deposited-claimed)
		}
		if got, want := h.Unfunded(), max(owed, h.Held)-h.Held; got != want {
			rt.Fatalf("missing %d, want %d", got, want)
		}
	})
	book := funding.Imports{Source: funding.FromBook, Assets: []fsm.ImportedAsset{{ID: 1, Supply: 3}}}
	listing := layer1.Listing{Asset: 1, Held: 1, Funded: 5}
	if _, err := book.Documents([]layer1.Reserve{{Listing: listing}}); err == nil ||
		exitcode.Of(err) != exitcode.Inconsistent {
		t.Errorf("more was claimed than anybody had: %v", err)
	}
}

// fundFixture is a chain with a contract, a token and the account that pays. It has no replica.
type fundFixture struct {
	*anchoredReplica
	client       *layer1.Client
	owner, payer layer1.Signer
	token        [20]byte
	key, book    string // file of the account that pays; the book
}

// newFundFixture deploys a contract with a book of four assets: ether, a token, an asset without supply, and one that the test
// never lists.
func newFundFixture(t *testing.T) *fundFixture {
	t.Helper()
	chain := startChain(t, embedded.Config{Interval: 50 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := &fundFixture{anchoredReplica: &anchoredReplica{chain: chain}, key: writeKey(t, embedded.DevKey(traderKey))}
	x.client = dialChain(t, chain)
	x.owner, x.payer = signerOf(t, ownerKey), signerOf(t, traderKey)
	x.token = x.deployToken(t)
	x.book = filepath.Join(t.TempDir(), "book")
	text := fmt.Sprintf("holdfast book 1\nasset,1,9,%s,700,ETH\nasset,2,6,%s,500\nasset,3,0,%s,0\nasset,4,0,%s,9\n"+
		"account,7,%s\nbalance,7,1,700\nbalance,7,2,500\nbalance,7,4,9\nend,8\n",
		output.AddressText([20]byte{}), output.AddressText(x.token), output.AddressText([20]byte{
			3,
		}), output.AddressText([20]byte{4}), output.AddressText([20]byte{7}))
	if err := os.WriteFile(x.book, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	x.contract = x.deploy(t, mustRun(t, "market", "book", "check", x.book)["root"].(string))
	return x
}

func (x *fundFixture) deploy(t *testing.T, root string) string {
	t.Helper()
	return mustRun(t, "contract", "deploy", "--l1", x.chain.URL(), "--key-file", writeKey(t, embedded.DevKey(ownerKey)), "--genesis-root", root,
		"--submitter", output.AddressText(embedded.DevAddress(0)), "--prover", output.AddressText(embedded.DevAddress(1)))["contract"].(string)
}

// deployToken puts a token on the chain, of which the account that pays has 1,000 units.
func (x *fundFixture) deployToken(t *testing.T) [20]byte {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(root, "sync", "layer1", "contract", "testdata", "Fixtures.json"))
	if err != nil {
		t.Fatal(err)
	}
	var artifact struct {
		Contracts map[string]struct{ Bin string }
	}
	if err = json.Unmarshal(raw, &artifact); err != nil {
		t.Fatal(err)
	}
	code, err := hex.DecodeString(artifact.Contracts["testdata/Fixtures.sol:TestToken"].Bin)
	if err != nil {
		t.Fatal(err)
	}
	r, err := layer1.Transact(t.Context(), x.client, x.owner, nil, nil, code)
	if err != nil {
		t.Fatal(err)
	}
	to := embedded.DevAddress(traderKey)
	mint := append([]byte{0x40, 0xc1, 0x0f, 0x19}, append(make([]byte, 12), to[:]...)...) // mint(address,uint256)
	if _, err = layer1.Transact(t.Context(), x.client, x.owner, &r.Contract, nil, append(mint, big.NewInt(1000).FillBytes(make([]byte, 32))...)); err != nil {
		t.Fatal(err)
	}
	return r.Contract
}

func (x *fundFixture) command(args ...string) []string {
	return append(append([]string{"contract"}, args...), "--l1", x.chain.URL(), "--contract", x.contract)
}

func (x *fundFixture) fund(args ...string) []string {
	return x.command(append([]string{"fund", "--key-file", x.key}, args...)...)
}

// assets returns a line for each asset that contract inspect shows, with the fields that funding changes.
func (x *fundFixture) assets(t *testing.T, args ...string) (out []string) {
	t.Helper()
	for _, row := range mustRun(t, x.command(append([]string{"inspect"}, args...)...)...)["assets"].([]any) {
		r := row.(map[string]any)
		out = append(out, fmt.Sprint(r["asset"], " held ", r["held"], " funded ", r["funded"], " owed ", r["owed"], " missing ", r["missing"], " listed ", r["listed"]))
	}
	return out
}

func wantLines(t *testing.T, when string, got []string, want ...string) {
	t.Helper()
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("%s:\n%s\nwant\n%s", when, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Contract fund pays exactly the book's supply, however often it runs. Contract inspect shows the held, owed and missing
// amounts.
func TestFundABook(t *testing.T) {
	t.Parallel()
	x := newFundFixture(t)
	ctx := t.Context()
	mustRefuse(t, exitcode.NotFound, "list-token", x.fund("--book", x.book)...)
	address, err := hex.DecodeString(strings.TrimPrefix(x.contract, "0x"))
	if err != nil {
		t.Fatal(err)
	}
	c := layer1.NewContract(x.client, [20]byte(address))
	for _, o := range []layer1.Order{c.ListTokenOrder(1, [20]byte{}, 9), c.ListTokenOrder(2, x.token, 0)} {
		if _, err = c.Send(ctx, x.owner, o); err != nil {
			t.Fatal(err)
		}
	}
	wantLines(t, "without the book", x.assets(t),
		"1 held 0 funded 0 owed <nil> missing <nil> listed true", "2 held 0 funded 0 owed <nil> missing <nil> listed true")
	wantLines(t, "before", x.assets(t, "--book", x.book),
		"1 held 0 funded 0 owed 700 missing 700 listed true", "2 held 0 funded 0 owed 500 missing 500 listed true",
		"3 held 0 funded 0 owed 0 missing 0 listed false", "4 held 0 funded 0 owed 9 missing 9 listed false")

	mustRefuse(t, exitcode.Usage, "--book FILE", x.fund()...)
	mustRefuse(t, exitcode.Usage, "--book FILE", x.fund("--book", x.book, "--amount", "5")...)
	mustRefuse(t, exitcode.Inconsistent, "another book", x.fund("--book", writeBook(t, 1))...)
	mustRefuse(t, exitcode.Inconsistent, "another book", x.command("inspect", "--book", writeBook(t, 1))...)
	mustRefuse(t, exitcode.Usage, "500 units are missing",
		x.fund("--book", x.book, "--asset", "2", "--amount", "501")...)
	mustRefuse(t, exitcode.Usage, "only 0.0000007ETH are missing", x.fund("--book", x.book, "--amount", "0.5ETH")...)
	var table strings.Builder
	run(ctx, x.fund("--book", x.book, "--asset", "1", "--dry-run"), &table, &table)
	if !strings.Contains(table.String(), "0.0000007ETH, 700000000000 of the smallest") {
		t.Errorf("the table lacks the book's symbol:\n%s", &table)
	}
	mustRefuse(t, exitcode.NotFound, "list-token", x.fund("--book", x.book)...) // the fourth asset; nothing is paid for the others
	mustRefuse(t, exitcode.NotFound, "list-token", x.fund("--asset", "8", "--amount", "1")...)
	mustRefuse(t, exitcode.Failed, "nothing was sent",
		x.command("fund", "--key-file", writeKey(t, embedded.DevKey(ownerKey)), "--book", x.book, "--asset", "2")...)
	dry := func(asset string) map[string]any {
		return mustRun(t, x.fund("--book", x.book, "--asset", asset, "--dry-run")...)["funded"].([]any)[0].(map[string]any)
	}
	if d := dry("1"); d["gas"].(float64) < 21_000 || d["amount"] != "700000000000" || d["transaction"] != nil {
		t.Errorf("dry run for ether: %v", d)
	}
	if d := dry("2"); d["gas"] != nil || d["amount"] != "500" {
		t.Errorf("dry run for a token that the contract may not take yet: %v", d)
	}
	wantLines(t, "after refusals", x.assets(t)[:1], "1 held 0 funded 0 owed <nil> missing <nil> listed true")

	// Fund a part, then the rest, then nothing. An allowance for another amount must not disturb that.
	mustRun(t, x.fund("--book", x.book, "--asset", "2", "--amount", "100")...)
	if err = c.Approve(ctx, x.payer, x.token, big.NewInt(7)); err != nil {
		t.Fatal(err)
	}
	for asset, want := range map[string]string{"2": "400", "1": "700000000000"} {
		paid := mustRun(t, x.fund("--book", x.book, "--asset", asset)...)["funded"].([]any)
		if p := paid[0].(map[string]any); len(paid) != 1 || p["amount"] != want || p["transaction"] == nil {
			t.Errorf("paid %v, want %s", paid, want)
		}
		if again := mustRun(t, x.fund("--book", x.book, "--asset", asset)...)["funded"].([]any); len(again) != 0 {
			t.Errorf("paid again: %v", again)
		}
	}
	if left, err := c.Allowance(ctx, x.token, embedded.DevAddress(traderKey)); err != nil || left.Sign() != 0 {
		t.Errorf("the contract may still take %d, %v", left, err)
	}
	wantLines(t, "after", x.assets(t, "--book", x.book)[:2],
		"1 held 700 funded 700 owed 700 missing 0 listed true", "2 held 500 funded 500 owed 500 missing 0 listed true")
	mustRefuse(t, exitcode.Failed, "nobody gets an excess back", x.fund("--asset", "2", "--amount", "3")...)
	mustRun(t, x.fund("--asset", "2", "--amount", "3", "--force")...)
	wantLines(t, "after too much", x.assets(t, "--book", x.book)[1:2], "2 held 503 funded 503 owed 500 missing 0 listed true")

	x.contract = x.deploy(t, "")
	mustRefuse(t, exitcode.NotFound, "list-token", x.fund("--asset", "1", "--amount", "1")...)
	mustRefuse(t, exitcode.Usage, "began empty", x.fund("--book", x.book)...)
}

// claimTheBook withdraws an imported balance. The claim fails until the contract is funded.
func claimTheBook(t *testing.T, x *anchoredReplica, book string) {
	t.Helper()
	on := func(key int, args ...string) []string {
		return append(args, "--config", x.config, "--endpoints", x.endpoint, "--key-file", writeKey(t, embedded.DevKey(key)))
	}
	mustRun(t, on(ownerKey, "contract", "list-token", "--asset", "1", "--token", "eth", "--scale", "18")...)
	deposit := on(traderKey, "deposit", "1", "--asset", "1")
	open := on(ownerKey, "contract", "deposits", "open", "--asset", "1")
	mustRefuse(t, exitcode.Failed, "no deposits", deposit...) // it would pay the withdrawal below
	mustRefuse(t, exitcode.Failed, "not funded", open...)
	s := openSession(t, x.endpoint)
	r, err := s.Submit(t.Context(), command.Transition{Kind: command.Withdraw, Account: 7, Asset: 1, Amount: 60, Address: command.Address{0xaf}})
	if err != nil || !client.Accepted(r) {
		t.Fatalf("withdrawal of an imported balance: %v, %v", r, err)
	}
	x.awaitWithdrawal(t, "proven", "finalized")
	mustRefuse(t, exitcode.Failed, "HeldTooLittle", on(traderKey, "claim", "0")...)
	mustRun(t, on(traderKey, "contract", "fund", "--book", book, "--asset", "1")...)
	mustRun(t, open...)
	mustRun(t, on(traderKey, "claim", "0")...)
	doc := mustRun(t, "contract", "inspect", "--config", x.config, "--book", book)["assets"].([]any)[0].(map[string]any)
	for field, want := range map[string]string{"held": "40", "funded": "100", "owed": "40", "missing": "0"} {
		if doc[field] != want {
			t.Errorf("%s %v, want %v", field, doc[field], want)
		}
	}
	x.awaitWithdrawal(t, "finalized")
}
