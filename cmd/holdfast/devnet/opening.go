package devnet

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The opening lists the addresses of all parts once they run, and the first commands to try. Users can copy each
// command as it is.

// Opening has the facts that a user of the run needs.
type Opening struct {
	HTTP, RPC []string // addresses of the replicas
	Config    string   // file with a replica's configuration
	Context   string   // file with the context for commands
	L1        string   // URL
	ChainID   uint64
	Contract  [20]byte
	Funded    []Funded // accounts on L1 that the run does not use
	Markets   []*pb.Market
	Assets    []*pb.Asset

	displaced error // why the replicas do not have the default ports
	processes []int // ids of the replicas' processes, if they have any
	published bool  // commands use Context without being told to
	trader    bool  // traderAccount exists, and Funded have tokens
	thin      bool  // the flow may leave too few orders for the trader's purchase
}

const (
	exampleAccount = 1 // of the flow, so it has balances
	shownMarkets   = 8
)

// Funded is an account with funds on the L1 in this process.
type Funded struct {
	Address [20]byte
	Key     [32]byte
}

// opening writes the context and collects the facts after the flow's setup.
func (r *run) opening(ctx context.Context) (_ *Opening, err error) {
	o := &Opening{
		RPC: r.replicas.endpoints(), Config: r.replicas.members[0].path,
		L1: r.chain.url, ChainID: r.chain.chainID, Contract: r.chain.contract, Funded: r.chain.funded(),
		displaced: r.replicas.displaced, trader: r.o.hasTrader(), thin: r.o.thinBooks(),
	}
	for _, m := range r.replicas.members {
		o.HTTP = append(o.HTTP, m.config.HTTP.Bind)
		if m.process != nil {
			o.processes = append(o.processes, m.process.Process.Pid)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if o.Context, o.published, err = r.writeContext(ctx); err != nil {
		return nil, err
	}
	markets, err := client.Ask(ctx, r.client, pb.NewStateServiceClient, pb.StateServiceClient.ListMarkets, &pb.ListMarketsRequest{})
	if err != nil {
		return nil, fmt.Errorf("list the markets: %w", err)
	}
	assets, err := client.Ask(ctx, r.client, pb.NewStateServiceClient, pb.StateServiceClient.ListAssets, &pb.ListAssetsRequest{})
	if err != nil {
		return nil, fmt.Errorf("list the assets: %w", err)
	}
	o.Markets, o.Assets = markets.GetMarkets(), assets.GetAssets()
	return o, nil
}

// thinBooks reports whether the generator is too slow or too short to fill the first book while a deposit is credited.
func (o *Options) thinBooks() bool {
	const crediting, enough, fullSpeed = 4 * time.Second, 2000, 10_000
	running := min(cmp.Or(o.Duration, crediting), crediting)
	return o.Flow == workload.FlowMarket && float64(cmp.Or(o.Speed, fullSpeed))*running.Seconds() < enough
}

// Write prints the opening, the console's address first.
func (o *Opening) Write(w io.Writer) error {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	catalog := units.NewCatalog(o.Assets, o.Markets)
	o.writeAddresses(rows(t))
	o.writeMarkets(rows(t), catalog)
	_ = t.Flush() // into memory
	if len(o.Markets) > 0 {
		m := o.Markets[0]
		// The price is too low for an immediate trade.
		fmt.Fprintf(&b, "\nPlace an order and follow the trades over HTTP:\n"+
			`curl --json '{"key":"my-first","transition":{"place":{"market":%d,"account":"%d","side":"SIDE_BID",`+
			`"type":"ORDER_TYPE_LIMIT","timeInForce":"TIME_IN_FORCE_GTC","price":"%d","size":"%d"}}}' `+
			"http://%s/v1/transitions\ncurl -N http://%[5]s/v1/watch/fills\n",
			m.GetId(), exampleAccount, m.GetTick(), m.GetLot(), o.HTTP[0])
	}
	fmt.Fprintf(&b, "\nTry this in another shell:\n  %s\n\n", strings.Join(o.commands(catalog), "\n  "))
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("print the opening: %w", err)
	}
	return nil
}

func (o *Opening) writeAddresses(row func(name, format string, args ...any)) {
	endpoint := strings.NewReplacer("%3A", ":", "%2F", "/").Replace(url.QueryEscape(o.L1))
	row("console", "http://%s", o.HTTP[0])
	row("check a balance", "http://%s/#/account/%d?l1=%s&contract=0x%x", o.HTTP[0], exampleAccount, endpoint, o.Contract)
	row("gRPC", "%s", o.exportEndpoints())
	row("JSON", "http://%s", strings.Join(o.HTTP, ", http://"))
	if o.displaced != nil {
		row("", "these are not the default ports: %v", o.displaced)
	}
	row("replicas", "%s", o.replicasText())
	row("L1", "%s, chain id %d, contract 0x%x", o.L1, o.ChainID, o.Contract)
	name, has := "L1 accounts", "ether"
	for _, f := range o.Funded {
		row(name, "0x%x, key 0x%x", f.Address, f.Key)
		name = ""
	}
	if o.trader {
		has = fmt.Sprintf("ether and %d of every token", heldTokens)
	}
	if len(o.Funded) > 0 {
		row("", "each has %s; these keys are public: use them on this chain only", has)
	}
	if o.trader {
		row("your account", "%d, of the first key, which the context signs with; no flow trades on it", traderAccount)
	}
	row("context", "%s", o.Context)
}

func (o *Opening) exportEndpoints() string {
	return "export HOLDFAST_ENDPOINTS=" + strings.Join(o.RPC, ",")
}

// replicasText says how to cause a failover.
func (o *Opening) replicasText() string {
	if len(o.processes) == 0 {
		return "in this process; with --processes you can kill one"
	}
	var each []string
	for i, pid := range o.processes {
		each = append(each, fmt.Sprintf("node%d is process %d", i+1, pid))
	}
	return strings.Join(each, ", ") + "; kill one to see a failover"
}

func (o *Opening) writeMarkets(row func(name, format string, args ...any), catalog units.Catalog) {
	for _, listed := range o.Markets[:min(len(o.Markets), shownMarkets)] {
		m := catalog.Market(listed.GetId())
		row(fmt.Sprint("market ", m.ID), "%s", strings.TrimSpace(fmt.Sprintf("%s\ttick %s, lot %s",
			m.Symbol, m.Quote.Describe(m.Terms.Tick), m.Base.Describe(m.Terms.Lot))))
	}
	if len(o.Markets) > shownMarkets {
		row("", "and more: %s", commandLine("market", "list"))
	}
}

// commands returns the command lines that take the user's money into the exchange, through a trade, and out again.
func (o *Opening) commands(catalog units.Catalog) (lines []string) {
	if !o.published {
		lines = append(lines, o.exportEndpoints()+" HOLDFAST_CONTEXT="+shell.Word(o.Context))
	}
	if !o.trader {
		return append(lines, commandLine("status"))
	}
	m := catalog.Market(o.Markets[0].GetId())
	size, account := m.Base.WithSymbol("0.01"), strconv.Itoa(traderAccount)
	if o.thin { // at the highest price that the generator can reach, so that the order rests
		lines = append(lines, commandLine("order", "place", "sell", m.Base.WithSymbol("1"), "--market", m.Symbol,
			"--account", strconv.Itoa(exampleAccount), "--price", m.Quote.WithSymbol("20000")))
	}
	return append(lines,
		commandLine("deposit", m.Quote.WithSymbol("5000")),
		commandLine("order", "place", "buy", size, "--market", m.Symbol, "--account", account, "--type", "market"),
		commandLine("withdraw", size, "--account", account),
		commandLine("claim", "all"))
}

// commandLine returns a command of this program for a shell.
func commandLine(args ...string) string {
	words := []string{shell.Word(os.Args[0])}
	for _, arg := range args {
		words = append(words, shell.Word(arg))
	}
	return strings.Join(words, " ")
}
