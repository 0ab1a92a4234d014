package workload_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/dataset"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// flowHash is the SHA-256 of the first n transitions' rows.
func flowHash(flow workload.Flow, n int) string {
	h := sha256.New()
	var t command.Transition
	var row []byte
	for i := 0; i < n && flow.Next(&t); i++ {
		row = batch.AppendRow(row[:0], 0, uint64(i), &t)
		h.Write(row)
	}
	return hex.EncodeToString(h.Sum(nil))
}

func generator(tb testing.TB, seed uint64, o workload.Options) *workload.Market {
	tb.Helper()
	m, err := workload.Generator(seed, o)
	if err != nil {
		tb.Fatal(err)
	}
	return m
}

// A seed pins the generator's flow. Figures that name seed 1 mean this flow.
func TestGeneratorIsPinned(t *testing.T) {
	const want = "e7dda596767ef283059a50b5758888990301608aff38c7634df808f148ff1771"
	if got := flowHash(generator(t, 1, workload.Options{}), 100_000); got != want {
		t.Errorf("hash of the first 100,000 transitions of seed 1 is %s, want %s", got, want)
	}
	if flowHash(generator(t, 2, workload.Options{}), 1000) == flowHash(generator(t, 1, workload.Options{}), 1000) {
		t.Error("seeds 1 and 2 give the same flow")
	}
}

// The flow has the shares of the package comment, its accounts follow Zipf's law, and a book accepts most of it.
func TestGeneratorLooksLikeAMarket(t *testing.T) {
	m := generator(t, 1, workload.Options{})
	x := models.NewExchange()
	for _, s := range m.Setup() {
		if o := x.Apply(&s); !o.Accepted() {
			t.Fatalf("setup: %+v: %s", s, o.Reason)
		}
	}
	const n = 60_000
	kinds, accepted, fills := map[command.Kind]int{}, map[command.Kind]int{}, 0
	accounts := map[uint64]int{}
	var tr command.Transition
	for range n {
		if !m.Next(&tr) {
			t.Fatal("the flow ended")
		}
		kinds[tr.Kind]++
		accounts[tr.Account]++
		if o := x.Apply(&tr); o.Accepted() {
			accepted[tr.Kind]++
			fills += len(o.Fills)
		}
	}
	share := func(what string, count, of, low, high int) {
		t.Helper()
		if p := 100 * count / of; p < low || p > high {
			t.Errorf("%s: %d %%, want %d to %d", what, p, low, high)
		}
	}
	share("cancels", kinds[command.Cancel], n, 38, 44)
	share("amends", kinds[command.Amend], n, 2, 4)
	share("accepted orders", accepted[command.Place], kinds[command.Place], 85, 100)
	share("accepted cancels", accepted[command.Cancel], kinds[command.Cancel], 70, 100)
	share("fills per order", fills, kinds[command.Place], 10, 60)
	most := 0
	for _, count := range accounts {
		most = max(most, count)
	}
	share("the busiest account", most, n, 1, 4)
	if len(accounts) < 4000 {
		t.Errorf("only %d accounts are active", len(accounts))
	}
	resting := 0
	for market := range uint32(4) {
		resting += len(x.Book(market + 1))
	}
	t.Logf("kinds %v, accepted %v, fills %d, accounts %d, resting %d", kinds, accepted, fills, len(accounts), resting)
}

// The flow's length and its bound on live orders are the options'.
func TestGeneratorOptions(t *testing.T) {
	m := generator(t, 1, workload.Options{Accounts: 3, Markets: 1, Live: 5, Transitions: 200})
	var tr command.Transition
	n, live := 0, 0
	for m.Next(&tr) {
		n++
		switch {
		case tr.Kind == command.Place && tr.Type == command.Limit && (tr.TIF == command.GTC || tr.TIF == command.PostOnly):
			live++
		case tr.Kind == command.Cancel:
			live--
		}
		if live > 5 || live < 0 {
			t.Fatalf("%d orders believed live", live)
		}
	}
	if n != 200 {
		t.Errorf("%d transitions, want 200", n)
	}
	for _, o := range []workload.Options{{Accounts: -1}, {Markets: 1001}, {Live: 100_000_000}} {
		var wrong *workload.OptionError
		if _, err := workload.Generator(1, o); !errors.As(err, &wrong) {
			t.Errorf("options %+v: %v", o, err)
		}
	}
}

// The flows of a split share markets and no account, and each is valid however they are interleaved.
func TestSplitFlowsAreIndependent(t *testing.T) {
	const parts, n = 7, 30_000
	setup, flows, err := workload.Split(1, workload.Options{Accounts: 100, Markets: 2, Live: 500}, parts)
	if err != nil {
		t.Fatal(err)
	}
	x := models.NewExchange()
	for _, s := range setup {
		if o := x.Apply(&s); !o.Accepted() {
			t.Fatalf("setup: %+v: %s", s, o.Reason)
		}
	}
	owner := map[uint64]int{}
	counts, accepted, fills := map[int]int{}, 0, 0
	hashes := map[string]bool{}
	draw := uint64(1)
	var tr command.Transition
	for range n {
		draw = draw*6364136223846793005 + 1442695040888963407 // any order will do
		i := int(draw>>33) % parts
		flows[i].Next(&tr)
		if was, known := owner[tr.Account]; known && was != i {
			t.Fatalf("account %d is named by flows %d and %d", tr.Account, was, i)
		}
		owner[tr.Account] = i
		counts[i]++
		if o := x.Apply(&tr); o.Accepted() {
			accepted++
			fills += len(o.Fills)
		}
	}
	if accepted < n*7/10 || fills < n/20 {
		t.Errorf("%d of %d accepted, %d fills", accepted, n, fills)
	}
	for i, f := range flows {
		hashes[flowHash(f, 100)] = true
		if counts[i] < n/parts/2 {
			t.Errorf("flow %d gave %d transitions", i, counts[i])
		}
	}
	if len(hashes) != parts {
		t.Errorf("%d different flows of %d", len(hashes), parts)
	}
	var wrong *workload.OptionError
	if _, _, err := workload.Split(1, workload.Options{}, 0); !errors.As(err, &wrong) {
		t.Errorf("no parts: %v", err)
	}
}

// The flow consumes all 50,414 recorded messages, and ends with a pinned book.
func TestBitstampFlow(t *testing.T) {
	b, err := workload.Bitstamp(dataset.OrderFlow.Unpack(t))
	if err != nil {
		t.Fatal(err)
	}
	var tr command.Transition
	n := uint64(0)
	for b.Next(&tr) {
		n++
	}
	if b.Err() != nil {
		t.Fatal(b.Err())
	}
	want := workload.Mapping{Messages: 50_414, Created: 24_894, Changed: 222, Deleted: 24_918, Rejected: 869, NotSubmitted: 380}
	if got := b.Mapping(); got != want || n != got.Messages-got.NotSubmitted {
		t.Errorf("%d transitions, mapping %+v, want %+v", n, got, want)
	}
	var csv bytes.Buffer
	if err := models.WriteCSV(&csv, b.Replay()); err != nil {
		t.Fatal(err)
	}
	const wantBook = "01c91f0343642149bc214a49fdbeb5464775de8208c1307b82a5469548016aa1"
	if sum := sha256.Sum256(csv.Bytes()); hex.EncodeToString(sum[:]) != wantBook {
		t.Errorf("final book of %d lines has SHA-256 %x, want %s\n%.400s", bytes.Count(csv.Bytes(), []byte("\n")), sum, wantBook, csv.String())
	}
	if name := os.Getenv("HOLDFAST_BOOK_OUT"); name != "" {
		if err := os.WriteFile(name, csv.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

const header = "id,timestamp,exchange.timestamp,price,volume,action,direction\n"

// Each kind of recorded event becomes the transition that the package comment names.
func TestMapping(t *testing.T) {
	lines := []struct {
		line string
		want command.Transition // zero: not submitted
	}{
		{"7,1,1,236.47,500,created,bid", command.Transition{Kind: command.Place, Market: 1, Account: 8, ClientID: 7, Price: 23647 * workload.BitstampTick, Size: 500}},
		{"7,1,1,236.47,300,changed,bid", command.Transition{Kind: command.Amend, Account: 8, ClientID: 7, Size: 300}},
		{"7,1,1,999.99,300,changed,bid", command.Transition{}}, // not smaller; a changed price is ignored
		{"7,1,1,236.47,400,changed,bid", command.Transition{}},
		{"8,1,1,236.40,100,created,ask", command.Transition{Kind: command.Place, Side: command.Ask, Market: 1, Account: 9, ClientID: 8, Price: 23640 * workload.BitstampTick, Size: 100}},
		{"7,1,1,236.47,200,changed,bid", command.Transition{}},                                                        // the trade left us 200
		{"8,1,1,236.40,50,changed,ask", command.Transition{Kind: command.Amend, Account: 9, ClientID: 8, Size: 50}},   // filled: submitted, rejected
		{"8,1,1,236.40,0,deleted,ask", command.Transition{Kind: command.Cancel, Account: 9, ClientID: 8}},             // filled: submitted, rejected
		{"99,1,1,236.40,0,deleted,ask", command.Transition{Kind: command.Cancel, Account: 4, ClientID: 99}},           // never created
		{"98,1,1,236.40,5,changed,ask", command.Transition{Kind: command.Amend, Account: 3, ClientID: 98, Size: 5}},   // never created
		{"7,1,1,236.47,150,changed,bid", command.Transition{Kind: command.Amend, Account: 8, ClientID: 7, Size: 150}}, // smaller than ours
		{"7,1,1,236.47,150,deleted,bid", command.Transition{Kind: command.Cancel, Account: 8, ClientID: 7}},           // volume left: a cancel
		{"7,1,1,236.47,100,deleted,bid", command.Transition{Kind: command.Cancel, Account: 8, ClientID: 7}},           // gone: rejected
	}
	var file strings.Builder
	file.WriteString(header)
	var want []command.Transition
	for _, l := range lines {
		file.WriteString(l.line + "\n")
		if l.want.Kind != 0 {
			want = append(want, l.want)
		}
	}
	b, err := workload.Bitstamp(strings.NewReader(file.String()))
	if err != nil {
		t.Fatal(err)
	}
	var tr command.Transition
	for i := 0; b.Next(&tr); i++ {
		if i >= len(want) || tr != want[i] {
			t.Fatalf("transition %d is %+v, want %+v", i, tr, want[min(i, len(want)-1)])
		}
	}
	counts := workload.Mapping{Messages: 13, Created: 2, Changed: 4, Deleted: 4, Rejected: 5, NotSubmitted: 3}
	if b.Err() != nil || b.Mapping() != counts {
		t.Errorf("mapping %+v, want %+v, error %v", b.Mapping(), counts, b.Err())
	}
}

// A recording is the same flow however a spreadsheet saves it.
func TestSavedRecordings(t *testing.T) {
	const clean = header + "7,1,1,236.40,100,created,bid\n8,1,1,1237.00,5,created,ask\n"
	flow := func(text string) (out []command.Transition) {
		b, err := workload.Bitstamp(strings.NewReader(text))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		for tr := (command.Transition{}); b.Next(&tr); {
			out = append(out, tr)
		}
		if b.Err() != nil {
			t.Errorf("%q: %v", text, b.Err())
		}
		return out
	}
	want := flow(clean)
	if len(want) != 2 {
		t.Fatalf("%d transitions", len(want))
	}
	for _, text := range []string{
		"\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n"),
		"Trades of May;;\n;;\n" + strings.ReplaceAll(strings.ReplaceAll(clean, ",", ";"), "236.40", "236,4"),
		"Direction,Action,Volume,Price,ID,remark\nbid,created,100,236.4,7,x\n\nask,created,5,\"1,237.00\",8,\n",
	} {
		if got := flow(text); !slices.Equal(got, want) {
			t.Errorf("%q: %+v, want %+v", text, got, want)
		}
	}
}

// Bad input gets a clear error, and the flow ends there.
func TestBadRecordings(t *testing.T) {
	if _, err := workload.Bitstamp(strings.NewReader("a,b\n")); !errors.Is(err, workload.ErrRecording) {
		t.Errorf("a wrong header: %v", err)
	}
	for _, line := range []string{
		"1,2,3", "x,1,1,236.47,5,created,bid", "0,1,1,236.47,5,created,bid", "1,1,1,236.475,5,created,bid", `1,1,1,"1,236",5,created,bid`,
		"1,1,1,-236.47,5,created,bid", "1,1,1,236.47,-5,created,bid", "1,1,1,236.47,5,traded,bid", "1,1,1,236.47,5,created,buy",
	} {
		b, err := workload.Bitstamp(strings.NewReader(header + line + "\n"))
		if err != nil {
			t.Fatal(err)
		}
		var tr command.Transition
		if b.Next(&tr) || !errors.Is(b.Err(), workload.ErrRecording) || !strings.Contains(b.Err().Error(), "line 2") {
			t.Errorf("%q: %v", line, b.Err())
		}
	}
}

// The generator must not limit a run, so it should make far more than a million transitions a second.
func BenchmarkGenerator(b *testing.B) {
	m := generator(b, 1, workload.Options{})
	var t command.Transition
	for b.Loop() {
		m.Next(&t)
	}
}
