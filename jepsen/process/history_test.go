//go:build linux

package process_test

import (
	"encoding/csv"
	"fmt"
	"math/big"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/dataset"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// submitted is a transition with the receipt that its client got.
type submitted struct {
	command.Transition
	receipt *pb.Receipt
}

// The recorded flow of Bitstamp is traded across a failover, and exported by deploy/manual/operate/history.md. Three
// adjoining periods have the rows of one, those are what the client's receipts say, and so are the page's answers.
func TestHistoryAsTables(t *testing.T) {
	skipWithoutRunbooks(t)
	if release != "" {
		t.Skip("the previous release has no such page")
	}
	page, queries := runbook(t, "../operate/history.md", 1)[0], []string(nil)
	for _, b := range codeBlocks(t, "../operate/history.md") {
		if b.language == "sql" {
			queries = append(queries, b.text)
		}
	}
	chain, err := embedded.Start(t.Context(), embedded.Config{Interval: blockInterval, SafeDepth: 1, FinalizedDepth: 2, AllStates: true})
	must(t, err)
	t.Cleanup(func() { _ = chain.Close() })
	c := newCluster(t, options{guarded: true, chain: chain})
	all := c.tradeRecorded()
	c.key("trader", traderKey)
	const config = " --config cluster/node1/holdfast.yaml"
	c.operate("market asset register --asset 3 --token eth --decimals 9 --symbol ETH")
	c.operate("contract list-token --asset ETH --token eth --key-file keys/guardian" + config)
	c.operate("deposit 0.5ETH --key-file keys/trader --wait-account 5m" + config)
	c.operate("withdraw 0.2ETH --account 4294967296")
	c.operate("batch synchronize --until finalized")
	block := c.l1.Head().Number
	c.killAll()

	timeAt := func(i int) string { return strconv.FormatInt(all[i].receipt.GetTimeMs(), 10) }
	bounds := []string{"1", timeAt(len(all) / 3), timeAt(len(all) * 2 / 3), "latest"}
	export := func(line, from, to, out string) {
		c.runBlock(adapted(c.replicas[0], []string{line}, "2026-01-02", from, "2026-01-03", to, "--out day", "--out "+out,
			"block 5000", fmt.Sprint("block ", block)))
	}
	export(page[0], "1", "latest", "day")
	for i := range 3 {
		export(page[0], bounds[i], bounds[i+1], fmt.Sprint("third", i))
	}
	export(page[1], "1", "latest", "")
	export(page[2], "", "", "")
	for _, table := range []string{"orders", "fills", "postings", "deposits", "withdrawals", "rejections", "batches", "l1_transactions"} {
		whole, thirds := "(FROM 'day/"+table+"/*.parquet')", "(FROM 'third?/"+table+"/*.parquet')"
		c.expectRows("", fmt.Sprintf("(%s EXCEPT ALL %s) UNION ALL (%[2]s EXCEPT ALL %[1]s)", whole, thirds), nil)
	}
	c.compareWithReceipts(all)
	c.answerQuestions(queries, all)
}

// tradeRecorded submits the recording with fees, and then an order that cannot rest, until that trades. It kills the
// leader halfway.
func (c *cluster) tradeRecorded() (all []submitted) {
	t := c.t
	t.Helper()
	flow, err := workload.Bitstamp(dataset.OrderFlow.Unpack(t))
	must(t, err)
	ts := append(flow.Setup(), command.Transition{Kind: command.UpdateMarket, Market: 1, MakerFee: 100, TakerFee: 500, Explicit: true})
	for x := new(command.Transition); flow.Next(x); {
		ts = append(ts, *x)
	}
	for _, price := range []uint64{1, 1_000_000} {
		ts = append(ts, command.Transition{
			Kind: command.Place, Market: 1, Account: 7, TIF: command.IOC, ClientID: 4711, Size: 1000, Price: price * workload.BitstampTick,
		})
	}
	session, err := c.client.OpenSession(t.Context(), "recording")
	must(t, err)
	stream := session.Stream(t.Context(), client.StreamConfig{Window: 2}, func(r client.Result) {
		for _, receipt := range r.Receipts {
			all = append(all, submitted{ts[len(all)], receipt})
		}
	})
	for i := 0; i < len(ts); i += 100 {
		if i == 25_000 {
			leader := c.awaitLeader()
			c.kill(leader)
			c.start(leader)
		}
		must(t, stream.Send(t.Context(), ts[i:min(i+100, len(ts))]))
	}
	must(t, stream.Close(t.Context()))
	return all
}

// expectRows runs a query in an export. Numbers are compared by their values.
func (c *cluster) expectRows(dir, query string, want []string) {
	c.t.Helper()
	duckdb, err := filepath.Abs("../../bin/duckdb/bin/duckdb")
	must(c.t, err)
	cmd := exec.CommandContext(c.t.Context(), duckdb, "-csv", "-noheader", "-c", query)
	cmd.Dir = filepath.Join(c.dir, dir)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", query, err, out)
	}
	records, err := csv.NewReader(strings.NewReader(string(out))).ReadAll()
	must(c.t, err)
	got := make([]string, len(records))
	for i, record := range records {
		for k, text := range record {
			if v, number := new(big.Rat).SetString(text); number {
				record[k] = v.RatString()
			}
		}
		got[i] = strings.Join(record, " ")
	}
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			c.t.Errorf("%s\nhas %d rows, want %d; from row %d on:\n%q, want\n%q", query, len(got), len(want), i,
				got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
			return
		}
	}
}

func line(values ...any) string { return strings.TrimSpace(fmt.Sprintln(values...)) }

func whole(units uint64, one int64) *big.Rat {
	return new(big.Rat).SetFrac(new(big.Int).SetUint64(units), big.NewInt(one))
}

func btc(units uint64) string { return whole(units, 1e8).RatString() }
func usd(units uint64) string { return whole(units, 1e10).RatString() }

func (c *cluster) compareWithReceipts(all []submitted) {
	c.t.Helper()
	var fills, rejections []string
	for _, s := range all {
		r := s.receipt
		if r.GetCode() != 0 {
			rejections = append(rejections, line(r.GetTimeMs(), s.Account, s.ClientID, r.GetCodeName()))
		}
		for _, f := range r.GetFills() {
			fills = append(fills, line(r.GetAcceptedSequence(), f.GetTimeMs(), usd(f.GetPrice()), btc(f.GetSize()), usd(f.GetQuote()),
				f.GetMakerAccount(), f.GetMakerOrderId(), f.GetMakerClientOrderId(), usd(f.GetMakerFee()),
				f.GetTakerAccount(), f.GetTakerOrderId(), f.GetTakerClientOrderId(), usd(f.GetTakerFee())))
		}
	}
	c.t.Logf("%d submissions, %d fills, %d rejections", len(all), len(fills), len(rejections))
	c.expectRows("", `SELECT sequence, epoch_ms(time), price, size, quote, COLUMNS('^maker_'), COLUMNS('^taker_[^s]')
		FROM 'third?/fills/*.parquet' ORDER BY sequence, step`, fills)
	c.expectRows("", "SELECT epoch_ms(time), account, client_id, code FROM 'third?/rejections/*.parquet'", rejections)
}

func (c *cluster) answerQuestions(queries []string, all []submitted) {
	c.t.Helper()
	order, statement, fees, costs, liabilities := queries[0], queries[1], queries[2], queries[3], queries[4]
	of := func(columns, query string) string {
		return "SELECT " + columns + " FROM (" + strings.TrimSuffix(strings.TrimSpace(query), ";") + ")"
	}
	rejected, taker := all[len(all)-2].receipt, all[len(all)-1].receipt
	life := []string{line(rejected.GetTimeMs(), "place rejected: no_liquidity NULL"), line(taker.GetTimeMs(), "placed", btc(1000))}
	left := uint64(1000)
	for _, f := range taker.GetFills() {
		left -= f.GetSize()
		life = append(life, line(taker.GetTimeMs(), "filled", btc(left)))
	}
	c.expectRows("day", of("epoch_ms(time), event, remaining", order), life)

	var imported, earned uint64
	var balances []string
	for _, s := range all {
		if s.Kind == command.ImportBalance && s.Account == 7 && s.Asset == workload.BitstampQuote {
			imported = s.Amount
			balances = append(balances, line("import", usd(imported)))
		}
	}
	balance := imported
	post := func(account uint64, bid bool, quote, fee uint64) {
		if earned += fee; account == 7 {
			balance += map[bool]uint64{true: -quote, false: quote}[bid] - fee
			balances = append(balances, line("trade", usd(balance+fee)), line("fee", usd(balance)))
		}
	}
	for _, s := range all {
		for _, f := range s.receipt.GetFills() {
			post(f.GetTakerAccount(), f.GetTakerSide() == pb.Side_SIDE_BID, f.GetQuote(), f.GetTakerFee())
			post(f.GetMakerAccount(), f.GetTakerSide() != pb.Side_SIDE_BID, f.GetQuote(), f.GetMakerFee())
		}
	}
	dollars := strings.Replace(statement, "WHERE account = 7", "WHERE account = 7 AND asset = 2", 1)
	c.expectRows("day", of("reason, balance", dollars), balances)
	c.expectRows("third2", of("last(balance)", dollars), []string{usd(balance)})
	c.expectRows("statement", "SELECT total FROM read_csv('closing_balances.csv', all_varchar = true) WHERE asset = '2'", []string{usd(balance)})
	c.expectRows("day", of("asset, fees", fees), []string{line(2, usd(earned))})

	paid := []string{line("commit", c.gasOf(true), true, 0), line("verify", c.gasOf(false), true, 0)}
	c.expectRows("day", of("kind, gas, ether > 0, unknown", costs), paid)
	c.expectRows("audit", of("symbol, owed, payable, surplus, finding", liabilities)+" WHERE asset = 3", []string{"ETH 1/2 1/2 0 solvent"})
}

// gasOf returns the gas of all commits, or of all verifications, by L1's receipts.
func (c *cluster) gasOf(commits bool) (gas uint64) {
	c.t.Helper()
	events, err := c.contract.Events(c.t.Context(), 0, c.l1.Head().Number)
	must(c.t, err)
	var hashes [][32]byte
	for _, e := range events {
		if commits == (e.First == 0) {
			hashes = append(hashes, e.TxHash)
		}
	}
	for _, hash := range slices.Compact(hashes) {
		r, failed := c.contract.Client().Receipt(c.t.Context(), hash)
		must(c.t, failed)
		gas += r.GasUsed
	}
	return gas
}
