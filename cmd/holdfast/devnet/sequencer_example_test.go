package devnet

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// The primary and the standby of rpc/examples/typescript/sequencer run next to three replicas and an L1.
func TestSequencerExample(t *testing.T) {
	if os.Getenv("HOLDFAST_WEB") == "" {
		t.Skip("needs Node: `make test-web` runs it")
	}
	x := startExample(t)
	x.sequencers = []*exampleSequencer{x.start("a", "checked"), x.start("b", "checked")}
	x.rejectsAsHoldfastDoes()
	x.refusesWhatItCannotDo()

	x.trade(func() {
		for _, fault := range []func(){x.killPrimary, x.killLeader, x.reorganize, x.handOver} {
			x.awaitOrders()
			fault()
		}
		x.awaitOrders()
	})
	x.awaitEqualChecksums()
	x.checkAcknowledged()

	x.followsInAttestedMode()
}

// Accounts 1 to 3 have plenty. The id of the poor account and the client ids lie beyond 2^53.
const (
	poorAccount            = 1<<63 + 1
	firstClientID          = 1<<63 + 1
	etherAsset, quoteAsset = 1, 2
	tick, lot              = 100, 10
)

func exampleSetup() []command.Transition {
	setup := []command.Transition{
		{Kind: command.RegisterAsset, Asset: etherAsset, Decimals: 0},
		{Kind: command.RegisterAsset, Asset: quoteAsset, Decimals: 6, Address: command.Address{1}},
	}
	for market := range uint32(2) {
		setup = append(setup, command.Transition{
			Kind: command.CreateMarket, Market: market + 1, Asset: etherAsset, Quote: quoteAsset, Tick: tick, Lot: lot,
			MakerFee: 100, TakerFee: 500,
		})
	}
	for i, account := range []uint64{1, 2, 3, poorAccount} {
		amount := []uint64{1 << 60, 1 << 60, 1 << 60, 30 * tick * lot}[i]
		setup = append(setup,
			command.Transition{Kind: command.ImportAccount, Account: account, Address: command.Address{2, byte(i)}},
			command.Transition{Kind: command.ImportBalance, Account: account, Asset: etherAsset, Amount: amount},
			command.Transition{Kind: command.ImportBalance, Account: account, Asset: quoteAsset, Amount: amount})
	}
	return append(setup, command.Transition{Kind: command.EndImport})
}

// anyOrder draws from all kinds of orders. Prices and client ids are few, so that orders meet.
func anyOrder(r *rand.Rand) command.Transition {
	t := command.Transition{Account: 1 + r.Uint64N(3)}
	id, price, size := firstClientID+r.Uint64N(12), (10+r.Uint64N(3))*tick, (1+r.Uint64N(6))*lot
	stp := command.STP(r.IntN(int(command.STPDecrement) + 1))
	switch draw := r.IntN(100); {
	case draw < 2:
		t.Kind, t.Market = command.CancelAll, r.Uint32N(3)
	case draw < 8:
		t.Kind, t.ClientID = command.Cancel, id
	case draw < 40:
		t.Kind, t.ClientID, t.Price, t.Size, t.STP = command.Amend, id, price*r.Uint64N(2), size, stp
		t.Status = command.AddSize
	default:
		t.Kind, t.ClientID, t.Price, t.Size, t.STP = command.Place, id, price, size, stp
		t.Market, t.Side = 1+r.Uint32N(10)/9, command.Side(r.IntN(2))
		t.Price += uint64(t.Side) * tick
		t.TIF = []command.TIF{command.IOC, command.FOK, command.PostOnly, command.GTC}[min(r.IntN(8), 3)]
		if t.TIF != command.PostOnly && r.IntN(10) == 0 {
			t.Type, t.Price = command.Market, 0
		}
		if draw == 99 {
			t.Size++
		}
	}
	return t
}

// Holdfast checks the claim of each order that the core accepts. This also checks those that it rejects.
func (x *example) rejectsAsHoldfastDoes() {
	reference, random, seen := state.NewNative(1), rand.New(rand.NewPCG(1, 1)), map[state.Code]bool{}
	var want state.Receipt
	for _, t := range exampleSetup() {
		state.Version1.Apply(reference, &t, &want, nil)
	}
	for i := range 600 {
		t := anyOrder(random)
		got := x.order(t)
		if t.TIF == command.FOK && t.STP != command.STPOff && got.CodeName == "unsupported" {
			continue
		}
		state.Version1.Apply(reference, &t, &want, nil)
		if seen[want.Code] = true; got.CodeName != want.Code.String() || got.AcceptedSequence != want.Sequence {
			x.t.Fatalf("order %d, %+v: %+v; want %s at sequence %d", i, t, got, want.Code, want.Sequence)
		}
	}
	if len(seen) < 9 {
		x.t.Errorf("the flow met only the codes %v", seen)
	}
}

func (x *example) refusesWhatItCannotDo() {
	ask := func(account, price, size uint64) command.Transition {
		return command.Transition{
			Kind: command.Place, Market: 2, Account: account, Side: command.Ask, Price: price, Size: size,
		}
	}
	for _, c := range []struct {
		order command.Transition
		want  string
	}{
		{ask(1, (1<<53-1)*tick, lot), "accepted"},
		{ask(1, 1<<53*tick, lot), "unsupported"},
		{ask(1, 20*tick, 1<<53*lot), "unsupported"},
		{ask(poorAccount, 20*tick, 1<<20*lot), "claim_differs"}, // the core has no ledger
		{ask(poorAccount, 20*tick, lot), "accepted"},
	} {
		if got := x.order(c.order); got.CodeName != c.want {
			x.t.Fatalf("%+v: %+v; want %s", c.order, got, c.want)
		}
	}
	for _, body := range []string{`{`, `{}`, `{"place":{"market":1,"account":"1","size":"10"}}`, `{"endImport":{}}`} {
		if got, err := x.primary().post(x.t.Context(), body); got.status != http.StatusBadRequest {
			x.t.Errorf("%s: %+v, %v", body, got, err)
		}
	}
}

// trade runs faults while several traders send orders, each with a client id of its own, to both sequencers in turn.
func (x *example) trade(faults func()) {
	ctx, stop := context.WithCancel(x.t.Context())
	var traders sync.WaitGroup
	defer traders.Wait()
	defer stop()
	for account := uint64(1); account <= 3; account++ {
		traders.Go(func() {
			r := rand.New(rand.NewPCG(2, account))
			for n := uint64(0); harness.Sleep(ctx, 10*time.Millisecond); n++ {
				id := account<<32 + n
				got, err := x.pair()[n%2].post(ctx, x.json(command.Transition{
					Kind: command.Place, Market: 1, Account: account, ClientID: id, Side: command.Side(r.IntN(2)),
					Price: (10 + r.Uint64N(4)) * tick, Size: (1 + r.Uint64N(6)) * lot,
				}))
				if err == nil && got.status == http.StatusUnprocessableEntity {
					x.t.Errorf("order %d: %+v", id, got)
				}
				x.mu.Lock()
				x.answers[id] = got
				x.mu.Unlock()
			}
		})
	}
	faults()
}

// awaitOrders waits until some more orders are acknowledged.
func (x *example) awaitOrders() {
	count := func() (n int) {
		x.mu.Lock()
		defer x.mu.Unlock()
		for _, a := range x.answers {
			if a.status == http.StatusOK {
				n++
			}
		}
		return n
	}
	want := count() + 20
	x.await("acknowledged orders", func(context.Context) error { return is(count() >= want) })
}

func (x *example) killPrimary() { x.replacePrimary(syscall.SIGKILL, -1, "expired", "checked") }

// handOver leaves a standby that will lead in attested mode.
func (x *example) handOver() { x.replacePrimary(syscall.SIGTERM, 0, "resigned", "attested") }

// replacePrimary ends the primary, waits for the standby to lead, and starts the old primary again in a mode. The
// audit trail says why its lease ended.
func (x *example) replacePrimary(signal os.Signal, status int, cause, mode string) {
	x.awaitStandby()
	old := x.primary()
	epoch := x.lease().GetLease().GetEpoch()
	x.must(old.process.Signal(signal))
	if got := old.process.Wait(); got != status {
		x.t.Fatalf("after %v the exit status is %d", signal, got)
	}
	if next := x.primary(); next == old || x.lease().GetLease().GetHolder() != next.name {
		x.t.Fatalf("after %v the lease is %v", signal, x.lease())
	}
	x.restart(old, mode)
	x.awaitStandby()
	if want := fmt.Sprintf("epoch %d ended, %s", epoch, cause); !strings.Contains(x.auditTrail(), want) {
		x.t.Fatalf("the audit trail lacks %q: %s", want, x.auditTrail())
	}
}

// killLeader kills the Raft leader, and the replica that the sequencers call first.
func (x *example) killLeader() {
	id, _, err := x.client.FindLeader(x.t.Context())
	x.must(err)
	victims := []*member{x.replicas.byID(id)}
	if first := x.replicas.members[0]; first != victims[0] {
		victims = append(victims, first)
	}
	for _, victim := range victims {
		x.must(x.replicas.kill(victim))
		x.await("another leader", func(ctx context.Context) error {
			now, _, err := x.client.FindLeader(ctx)
			return errors.Join(err, is(now != victim.config.Node.ID))
		})
		x.awaitOrders()
		x.must(x.replicas.start(victim))
	}
}

// reorganize has the primary credit a deposit and trade on, and then has L1 lose that deposit.
func (x *example) reorganize() {
	ctx, chain, contract := x.t.Context(), x.chain.embedded, layer1.NewContract(x.chain.client, x.chain.contract)
	trader, err := signer.NewKey(embedded.DevKey(traderKey))
	x.must(err)
	chain.Stall(true) // however slow the machine is, the deposit does not become final
	ancestor := chain.Head().Number
	var sent sync.WaitGroup
	sent.Go(func() { _, _, err = contract.Deposit(ctx, trader, [20]byte{}, trader.Address(), big.NewInt(1e18)) })
	x.await("the deposit in L1's pool", func(ctx context.Context) error {
		nonce, failed := x.chain.client.Nonce(ctx, trader.Address(), "pending")
		return errors.Join(failed, is(nonce > 0))
	})
	_, failed := chain.Mine(2)
	sent.Wait()
	x.must(errors.Join(err, failed))
	x.await("the credit", func(ctx context.Context) error {
		_, failed := client.Ask(ctx, x.client, pb.NewStateServiceClient, pb.StateServiceClient.GetAccount,
			&pb.GetAccountRequest{Address: fmt.Sprintf("0x%x", trader.Address())})
		return failed
	})
	x.awaitOrders()
	_, err = chain.Reorg(chain.Head().Number-ancestor, 3)
	x.must(err)
	x.await("the rollback", func(context.Context) error { return is(x.lease().GetMark().GetRollbacks() > 0) })
	chain.DropPending() // or L1 would mine the deposit again
	chain.Stall(false)
	trail := x.auditTrail()
	if !strings.Contains(trail, "ended, rollback") || strings.Contains(trail, "deposit_ignored") {
		x.t.Fatalf("the primary did not credit the deposit, or kept its lease: %s", trail)
	}
}

var errRead = errors.New("read to the end")

// checkAcknowledged looks for each acknowledged order in the history, or among those that the rollback removed. An
// order that was answered with 503 must not be in the history.
func (x *example) checkAcknowledged() {
	history, reverted := map[uint64]uint64{}, map[uint64]uint64{} // accepted sequences by client id
	var left uint64                                               // entries of the rollback that is being read
	rollbacks := x.lease().GetMark().GetRollbacks()
	errs := []error{
		x.client.Follow(x.t.Context(), &pb.FollowRequest{FromSequence: 1}, func(m *pb.FollowResponse) error {
			for _, a := range m.GetTransitions().GetAccepted() {
				history[a.GetTransition().GetPlace().GetClientOrderId()] = a.GetSequence()
			}
			return readUntil(m.GetCaughtUp() != nil)
		}),
		x.client.WatchReverted(x.t.Context(), nil, func() {}, func(m *pb.WatchRevertedResponse) error {
			t := m.GetTransition()
			reverted[t.GetTransition().GetPlace().GetClientOrderId()] = t.GetAcceptedSequence()
			if left--; m.GetRollback() != nil {
				left = m.GetRollback().GetEntries()
			}
			return readUntil(left == 0 && m.GetMark().GetRollback() == rollbacks)
		}),
	}
	if !errors.Is(errs[0], errRead) || !errors.Is(errs[1], errRead) {
		x.t.Fatal(errs)
	}
	kept, lost := 0, 0
	for id, a := range x.answers {
		switch {
		case a.status == http.StatusOK && history[id] == a.AcceptedSequence:
			kept++
		case a.status == http.StatusOK && reverted[id] == a.AcceptedSequence:
			lost++
		case a.status == http.StatusOK, a.status == http.StatusServiceUnavailable && history[id] != 0:
			x.t.Errorf("order %d was answered with %+v, but has the sequence %d", id, a, history[id])
		}
	}
	if x.t.Logf("%d acknowledged orders are kept, and %d were rolled back", kept, lost); kept == 0 || lost == 0 {
		x.t.Error("want some of both")
	}
}

func readUntil(end bool) error {
	if end {
		return errRead
	}
	return nil
}

// In attested mode Holdfast matches, so the core also meets the orders that it would refuse, and scarce funds.
func (x *example) followsInAttestedMode() {
	checked, s := x.pair()[0], x.pair()[1]
	if checked.mode != "checked" {
		checked, s = s, checked
	}
	x.must(checked.process.Signal(syscall.SIGTERM))
	checked.process.Wait()
	x.sequencers = []*exampleSequencer{s}
	if x.primary(); x.lease().GetLease().GetMode() != pb.CoreMode_CORE_MODE_ATTESTED {
		x.t.Fatalf("the lease is %v", x.lease())
	}
	random := rand.New(rand.NewPCG(3, 3))
	for range 200 {
		x.order(anyOrder(random))
	}
	ask := command.Transition{
		Kind: command.Place, Market: 1, Account: 1, Side: command.Ask, Price: 1 << 53 * tick, Size: lot,
	}
	if got := x.order(ask); got.CodeName != "unsupported" {
		x.t.Fatalf("an order that the engine cannot hold: %+v", got)
	}
	ask.Price, ask.Size = 14*tick, 1<<20*lot
	x.order(ask)
	cut := x.order(command.Transition{
		Kind: command.Place, Market: 1, Account: poorAccount, Type: command.Market, Size: 1 << 20 * lot,
	})
	if cut.DropCause != pb.Cause_CAUSE_INSUFFICIENT_BALANCE.String() {
		x.t.Fatalf("the market order was not cut short: %+v", cut)
	}
	x.awaitEqualChecksums()
	x.await("the attestation", func(ctx context.Context) error {
		layers, err := client.Ask(ctx, x.client, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers,
			&pb.LayersRequest{})
		return errors.Join(err, is(layers.GetHeads().GetAttested() >= cut.Batch))
	})
	if log := s.log(); strings.Contains(log, "differs") || strings.Contains(log, "rejects") {
		x.t.Errorf("the core has diverged: %s", log)
	}
}
