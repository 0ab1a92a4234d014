package devnet

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"net/url"
	"os"
	"regexp"
	"strings"
	"text/tabwriter"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The opening lists the addresses of all parts once they run. Users can copy each line as it is.

// Opening has the facts that a user of the run needs.
type Opening struct {
	HTTP, RPC []string // addresses of the replicas
	Config    string   // file with a replica's configuration
	L1        string   // URL
	ChainID   uint64
	Contract  [20]byte
	Funded    []Funded // accounts on L1 that the run does not use
	Markets   []*pb.Market
	Assets    []*pb.Asset

	displaced error // why the replicas do not have the default ports
	processes []int // ids of the replicas' processes, if they have any
}

// exampleAccount is an account with a balance.
const exampleAccount = 1

// Funded is an account with funds on the L1 in this process.
type Funded struct {
	Address [20]byte
	Key     [32]byte
}

// usedKeys is how many of the chain's development accounts the run itself uses.
const usedKeys = 2

// opening collects the facts after the flow's setup.
func (r *run) opening(ctx context.Context) (*Opening, error) {
	o := &Opening{
		RPC: r.replicas.endpoints(), Config: r.replicas.members[0].path,
		L1: r.chain.url, ChainID: r.chain.chainID, Contract: r.chain.contract, displaced: r.replicas.displaced,
	}
	for _, m := range r.replicas.members {
		o.HTTP = append(o.HTTP, m.config.HTTP.Bind)
		if m.process != nil {
			o.processes = append(o.processes, m.process.Process.Pid)
		}
	}
	if r.chain.embedded != nil {
		for i := usedKeys; i < embedded.DevKeys; i++ {
			o.Funded = append(o.Funded, Funded{embedded.DevAddress(i), embedded.DevKey(i)})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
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

// Write prints the opening, the console's address first.
func (o *Opening) Write(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	row := rows(t) // into memory until Flush
	endpoint := strings.NewReplacer("%3A", ":", "%2F", "/").Replace(url.QueryEscape(o.L1))
	row("console", "http://%s", o.HTTP[0])
	row("check a balance", "http://%s/#/account/%d?l1=%s&contract=0x%x", o.HTTP[0], exampleAccount, endpoint, o.Contract)
	row("API", "gRPC at %s; JSON at http://%s", strings.Join(o.RPC, ", "), strings.Join(o.HTTP, ", http://"))
	if o.displaced != nil {
		row("", "these are not the default ports: %v", o.displaced)
	}
	row("replicas", "%s", o.replicasText())
	row("L1", "%s, chain id %d, contract 0x%x", o.L1, o.ChainID, o.Contract)
	for i, f := range o.Funded {
		name := ""
		if i == 0 {
			name = "L1 accounts"
		}
		row(name, "0x%x, key 0x%s", f.Address, hex.EncodeToString(f.Key[:]))
	}
	if len(o.Funded) > 0 {
		row("", "these keys are public: use them on this chain only")
	}
	decimals := map[uint32]uint32{}
	for _, a := range o.Assets {
		decimals[a.GetId()] = a.GetDecimals()
	}
	for _, m := range o.Markets {
		row(fmt.Sprintf("market %d", m.GetId()), "asset %d (10^%d units are 1) for asset %d (10^%d), tick %d, lot %d",
			m.GetBase(), decimals[m.GetBase()], m.GetQuote(), decimals[m.GetQuote()], m.GetTick(), m.GetLot())
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("print the opening: %w", err)
	}
	_, err := fmt.Fprintf(w, "\nin another shell: export HOLDFAST_ENDPOINTS=%s; commands that ask L1 or DA need --config %s\n%s\n",
		strings.Join(o.RPC, ","), o.Config, o.lines())
	return err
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

// lines returns command lines that place an order, with a price too low for an immediate trade, and follow the trades.
func (o *Opening) lines() string {
	if len(o.Markets) == 0 {
		return ""
	}
	m := o.Markets[0]
	return fmt.Sprintf(`curl --json '{"transition":{"place":{"market":%d,"account":"%d","side":"SIDE_BID","type":"ORDER_TYPE_LIMIT","timeInForce":"TIME_IN_FORCE_GTC","price":"%d","size":"%d"}}}' http://%s/v1/transitions
%[7]s order place buy %[4]d --price %[3]d --market %[1]d --account %[2]d --endpoints %[6]s
curl -N http://%[5]s/v1/watch/fills`,
		m.GetId(), exampleAccount, m.GetTick(), m.GetLot(), o.HTTP[0], o.RPC[0], os.Args[0])
}

// commandLine returns a command of this program, quoted for a shell.
func commandLine(args ...string) string {
	words := append([]string{os.Args[0]}, args...)
	for i, word := range words {
		if needsQuotes.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

var needsQuotes = regexp.MustCompile(`[^\w@%+=:,./-]`)
