package root

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func TestDelistLeavesNoFundsLocked(t *testing.T) {
	t.Parallel()
	endpoint := startAlone(t)
	expect := func(args string, code int, want string) (stdout string) {
		t.Helper()
		var out, said strings.Builder
		got := run(t.Context(), append(strings.Fields(args), "--timeout=1m", "--endpoints", endpoint), &out, &said)
		all := strings.Join(strings.Fields(out.String()+said.String()), " ")
		if got != code || !strings.Contains(all, want) {
			t.Fatalf("%s: status %d, want %d and %q:\n%s%s", args, got, code, want, &out, &said)
		}
		return out.String()
	}
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	listTwoMarkets(t, c)
	lead := func(epoch uint64, mode pb.CoreMode) {
		t.Helper()
		req := &pb.LeadRequest{
			ExpectedEpoch: epoch, TakeOver: true, Holder: "a", Mode: mode, DurationMs: command.MaxLeaseMs,
			Protocol: command.Protocol2,
		}
		if _, err = c.Lead(t.Context(), req); err != nil {
			t.Fatal(err)
		}
	}
	expect("market name 1 A-B", 0, "")
	expect("market delist A-B --replacement 9 --tick 50", exitcode.Usage, "by its id")
	expect("market delist 1 --tick 50", exitcode.Usage, "goes together")
	expect("market delist 1 --replacement 9 --tick 1 --lot 1", exitcode.Failed, "invalid_market")
	expect("market show 1", 0, "status open")

	// In attested mode the lease stays. The market was halted too early, so its orders could not be cancelled.
	lead(0, pb.CoreMode_CORE_MODE_ATTESTED)
	expect("market update 1 --status halted", 0, "")
	for range 2 {
		expect("market delist 1 --replacement 9 --tick 50", 0, "market 9, open, symbol A-B")
	}
	expect("market show A-B.1", 0, "status halted")
	expect("market show A-B", 0, "tick 50 lot 10 fees 3 maker, 4 taker")
	expect("account balances 1", 0, "990 10") // its order in market 2
	expect("cluster core status", 0, "a holds epoch 1")

	lead(1, pb.CoreMode_CORE_MODE_CHECKED)
	lines := strings.Split(strings.TrimSpace(expect("market delist 2", exitcode.Failed, "--end-lease")), "\n")
	if cancel := (&pb.Transition{}); len(lines) != 3 || protojson.Unmarshal([]byte(lines[2]), cancel) != nil ||
		cancel.GetCancelAll().GetAccount() != 2 {
		t.Fatalf("the sequencer is to submit %q", lines)
	}
	expect("cluster core status", 0, "a holds epoch 2")
	expect("market delist 2 --end-lease", 0, "market 2 is halted")
	expect("account balances 1", 0, "1000 0")
	expect("account balances 2", 0, "1000 0")
}

// listTwoMarkets gives account 1 an ask in each of two markets, and account 2 a bid.
func listTwoMarkets(t *testing.T, c *client.Client) {
	t.Helper()
	setup := []command.Transition{
		{Kind: command.RegisterAsset, Asset: 1, Decimals: 1}, {Kind: command.RegisterAsset, Asset: 2},
	}
	for id := range uint32(2) {
		setup = append(setup, command.Transition{
			Kind: command.CreateMarket, Market: id + 1, Asset: 1, Quote: 2, Tick: 10, Lot: 10, MakerFee: 3, TakerFee: 4,
		})
	}
	for account, side := range map[uint64]command.Side{1: command.Ask, 2: command.Bid} {
		order := command.Transition{
			Kind: command.ImportOrder, Account: account, Side: side, Price: 100 / account, Size: 10,
		}
		setup = append(setup, command.Transition{Kind: command.ImportAccount, Account: account},
			command.Transition{Kind: command.ImportBalance, Account: account, Asset: uint32(account), Amount: 1000})
		for order.Market = 1; order.Market <= 2; order.Market++ {
			setup = append(setup, order)
		}
	}
	session, err := c.OpenSession(t.Context(), "setup")
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range setup {
		if r, failed := session.Submit(t.Context(), step); failed != nil || !client.Accepted(r) {
			t.Fatalf("%s: %v, %v", step.Kind, r, failed)
		}
	}
}
