package stream_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// mirror is a reader that keeps the state. It knows only what the stream has told it, and checks each item against it.
type mirror struct {
	mark  *pb.StreamMark
	store *state.Native

	// To undo transitions, it starts again from its snapshot.
	pages       []*pb.Records
	base        uint64 // the snapshot's sequence
	transitions []command.Transition
}

var errReload = errors.New("the rollback goes below the reader's snapshot")

func (m *mirror) take(item *pb.FollowResponse) (err error) {
	switch it := item.GetItem().(type) {
	case *pb.FollowResponse_Records:
		if it.Records.GetFirst() {
			*m = mirror{}
		}
		if m.pages = append(m.pages, it.Records); it.Records.GetMore() {
			return nil
		}
		m.base = item.GetMark().GetSequence()
		err = errors.Join(m.rebuild(), m.agrees(it.Records.GetSealed().GetChecksums()))
	case *pb.FollowResponse_Transitions:
		err = m.apply(it.Transitions)
	case *pb.FollowResponse_Sealed:
		if it.Sealed.GetBatch() != m.mark.GetBatch()+1 {
			return fmt.Errorf("seal of batch %d after %v", it.Sealed.GetBatch(), m.mark)
		}
		if it.Sealed.GetChecksums() != nil {
			err = m.agrees(it.Sealed.GetChecksums())
		}
	case *pb.FollowResponse_RolledBack:
		to := it.RolledBack.GetToSequence()
		if to >= m.mark.GetSequence() {
			return fmt.Errorf("a rollback to %d voids nothing at %v", to, m.mark)
		}
		if to < m.base {
			m.mark = nil
			return errReload
		}
		m.transitions = m.transitions[:to-m.base]
		err = m.rebuild()
	case *pb.FollowResponse_CaughtUp:
		err = m.agrees(it.CaughtUp.GetChecksums())
	}
	if m.mark = item.GetMark(); err == nil && m.mark.GetSequence() != m.store.Counters().Sequence {
		return fmt.Errorf("mark %v at sequence %d", m.mark, m.store.Counters().Sequence)
	}
	return err
}

func (m *mirror) agrees(c *pb.Checksums) error {
	if own := wire.Checksums(m.store.Checksums()); !proto.Equal(own, c) {
		return fmt.Errorf("the stream has checksums %v, the reader %v", c, own)
	}
	return nil
}

func (m *mirror) apply(run *pb.AcceptedTransitions) error {
	for _, a := range run.GetAccepted() {
		if next := m.store.Counters().Sequence + 1; a.GetSequence() != next || run.GetBatch() != m.mark.GetBatch()+1 {
			return fmt.Errorf("transition %d of batch %d, want %d after %v",
				a.GetSequence(), run.GetBatch(), next, m.mark)
		}
		t, err := normalized(a.GetTransition())
		if err != nil {
			return err
		}
		m.transitions = append(m.transitions, t)
		if err = state.Version1.Replay(m.store, []command.Transition{t}); err != nil {
			return fmt.Errorf("transition %d: %w", a.GetSequence(), err)
		}
	}
	return nil
}

// normalized decodes a transition of the stream. Unlike a submission, a cancel or an amend has no account there.
func normalized(m *pb.Transition) (command.Transition, error) {
	switch k := m.GetKind().(type) {
	case *pb.Transition_Cancel:
		return command.Transition{Kind: command.Cancel, Order: k.Cancel.GetOrderId()}, nil
	case *pb.Transition_Amend:
		return command.Transition{
			Kind: command.Amend, Order: k.Amend.GetOrderId(), Price: k.Amend.GetPrice(), Size: k.Amend.GetSize(),
			STP: command.STP(k.Amend.GetSelfTradePrevention() - 1),
		}, nil
	default:
		return wire.Transition(m)
	}
}

func (m *mirror) rebuild() error {
	s := state.NewNative(1)
	var orders []*pb.RestingOrder // the store takes them by id
	for _, page := range m.pages {
		for _, a := range page.GetAssets() {
			s.PutAsset(a.GetId(), state.Asset{
				Decimals: uint8(a.GetDecimals()), Token: command.Address(a.GetToken()), Supply: a.GetSupply(),
			})
		}
		for _, k := range page.GetMarkets() {
			base, _ := s.Asset(k.GetBase())
			s.PutMarket(k.GetId(), state.Market{
				Base: k.GetBase(), Quote: k.GetQuote(), Tick: k.GetTick(), Lot: k.GetLot(), Decimals: base.Decimals,
				MakerFee: uint16(k.GetMakerFee()), TakerFee: uint16(k.GetTakerFee()),
				Status: command.MarketStatus(k.GetStatus() - 1),
			})
		}
		for _, a := range page.GetAccounts() {
			s.PutAccount(a.GetId(), state.Account{Address: command.Address(a.GetAddress())})
		}
		for _, b := range page.GetBalances() {
			held := b.GetBalance()
			s.PutBalance(b.GetAccount(), held.GetAsset(),
				state.Balance{Available: held.GetAvailable(), Locked: held.GetLocked()})
		}
		orders = append(orders, page.GetOrders()...)
		s.PutInbox(state.Inbox{Next: page.GetNextInbox()})
	}
	slices.SortFunc(orders, func(a, b *pb.RestingOrder) int {
		return cmp.Compare(a.GetOrder().GetId(), b.GetOrder().GetId())
	})
	for _, resting := range orders {
		o := resting.GetOrder()
		side := command.Side(o.GetSide() - 1)
		s.InsertOrder(
			state.OrderKey{Market: o.GetMarket(), Side: side, Price: o.GetPrice(), ID: o.GetId()},
			state.Order{
				Account: o.GetAccount(), Remaining: o.GetRemaining(), PostOnly: o.GetPostOnly(),
				ClientID: o.GetClientOrderId(), FeeCap: uint16(resting.GetFeeCap()),
			})
	}
	s.PutCounters(state.Counters{Sequence: m.base})
	m.store = s
	return errors.Join(s.Err(), state.Version1.Replay(s, m.transitions))
}

// records returns the assets, markets, accounts, balances and orders of a state.
func (w *world) records(of state.Ascender) map[string]string {
	w.Helper()
	all := map[string]string{}
	for prefix := byte(1); prefix <= 5; prefix++ {
		w.check(of.Ascend([]byte{prefix}, nil, func(key, value []byte) bool {
			all[string(key)] = string(value)
			return true
		}))
	}
	return all
}

func (w *world) assertMirrored(m *mirror) {
	w.Helper()
	w.check(w.machine.Read(func(r *fsm.Reader) error {
		if want, got := w.records(r.Records()), w.records(m.store); !maps.Equal(got, want) {
			w.Errorf("the reader's %d records differ from the replica's %d", len(got), len(want))
		}
		return nil
	}))
}

// chaos changes the world at random, at every point at which a stream lets other work run. It is also the replica that
// is read: one that lags, and catches up by the log or by a snapshot.
type chaos struct {
	*fsm.Machine
	w      *world
	random *rand.Rand
	left   int            // changes
	seen   map[string]int // what happened, of all seeds
}

func (c *chaos) change() {
	w, status := c.w, c.w.machine.Status()
	c.left--
	switch x := c.random.IntN(100); {
	case x < 40:
		w.trade(1 + c.random.IntN(30))
	case x < 50 && status.Cut.Number == 0 && status.Open.Transitions > 0:
		w.cut()
	case x < 72 && !status.AllSealed():
		w.seal()
	case x < 79:
		w.finalize(status.Batch - min(status.Batch, c.random.Uint64N(3)))
	case x < 87:
		floor := max(status.Heads.Finalized, 1)
		if err := w.rollBack(floor + c.random.Uint64N(status.Batch-floor+1)); !errors.Is(err, fsm.ErrVersionReleased) {
			w.check(err)
		}
	case x < 92:
		w.deposit(command.Address{byte(c.random.IntN(4)), 1}, 100)
	case x < 98:
		w.credit()
	default:
		w.checkpoint()
	}
}

func (c *chaos) sometimes() {
	if c.random.IntN(3) == 0 {
		for n := 1 << c.random.IntN(5); n > 0 && c.left > 0; n-- {
			c.change()
		}
		c.catchUp()
	}
}

func (c *chaos) catchUp() {
	if c.random.IntN(6) == 0 {
		c.seen["restore"]++
		c.w.check(c.Restore(c.w.snapshot()))
	}
	for _, entry := range c.w.log[c.AppliedIndex():] {
		c.Apply(entry)
	}
}

var errCut, errEnd = errors.New("the connection broke"), errors.New("the end")

// WaitApplied implements stream.Machine.
func (c *chaos) WaitApplied(_ context.Context, index uint64) error {
	for c.AppliedIndex() < index {
		if c.left == 0 {
			return errEnd
		}
		c.sometimes()
	}
	return nil
}

// A reader that applies the stream, and is cut and resumed at random places, ends with the replica's state and with
// the receipts that the submitter got.
func TestReaderEndsWithTheReplicasState(t *testing.T) {
	first, count, err := seeds.Chosen(16)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]int{}
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { followUnderChaos(t, seed, seen) })
	}
	for _, what := range []string{"restore", "cut", "cut in a snapshot", "rollback", "reload", "archive", "receipt"} {
		if count > 1 && seen[what] == 0 {
			t.Errorf("no seed had this: %s", what)
		}
	}
}

func followUnderChaos(t *testing.T, seed uint64, seen map[string]int) {
	t.Helper()
	genesis, accounts := testGenesis(), 5
	genesis.MinVersion = []uint32{2, 3, fsm.Annexes, fsm.Annexes, fsm.Annexes}[seed/2%5]
	if seed%3 == 0 {
		genesis.Limits.RetainedBytes = 1 // releases each payload once it is committed
	}
	if seed%5 == 0 {
		accounts = 600 // a snapshot of two pages
	}
	w := newWorld(t, genesis, seed, accounts)
	w.trade(60)
	w.seal()
	c := &chaos{Machine: fsm.New(fsm.Config{}), w: w, random: rand.New(rand.NewPCG(seed, 0)), left: 250, seen: seen}
	c.catchUp()
	source := w.source()
	source.Machine, source.Pace = c, unpaced{between: c.sometimes}

	var m mirror
	receipts := map[uint64]*pb.Receipt{}
	for err := errCut; !errors.Is(err, errEnd); {
		req := &pb.FollowRequest{After: m.mark, WithReceipts: seed%4 < 2}
		err = follow(t.Context(), source, req, func(item *pb.FollowResponse) error {
			if _, released := c.Sealed(item.GetSealed().GetBatch()); errors.Is(released, fsm.ErrVersionReleased) {
				seen["archive"]++
			}
			if item.GetRolledBack() != nil {
				seen["rollback"]++
			}
			for _, a := range item.GetTransitions().GetAccepted() {
				receipts[a.GetSequence()] = a.GetReceipt()
			}
			if failed := m.take(item); failed != nil {
				return failed
			}
			switch c.sometimes(); {
			case item.GetRecords().GetMore() && c.random.IntN(2) == 0:
				seen["cut in a snapshot"]++
			case c.random.IntN(8) == 0:
				seen["cut"]++
			default:
				return nil
			}
			return errCut
		})
		switch {
		case errors.Is(err, errReload):
			seen["reload"]++
		case errors.Is(err, errEnd) && w.machine.Status().Cut.Number != 0: // the reader waits for this seal
			w.seal()
			c.catchUp()
			err = errCut
		case !errors.Is(err, errCut) && !errors.Is(err, errEnd):
			t.Fatal(err)
		}
	}
	w.assertMirrored(&m)
	for sequence := m.base + 1; seed%4 < 2 && sequence <= w.applied(); sequence++ {
		seen["receipt"]++
		w.assertReceipt(sequence, receipts[sequence])
	}
}

func (w *world) assertReceipt(sequence uint64, got *pb.Receipt) {
	w.Helper()
	submitters, submitted := w.receipts[sequence]
	if !submitted { // a rollback has kept a cancel effective
		if got.GetAcceptedSequence() != sequence || got.GetOrderId() == 0 || got.GetOrderId() >= sequence {
			w.Fatalf("receipt of %d, which nobody has submitted: %v", sequence, got)
		}
		return
	}
	want := receiptSummary(&submitters.Receipt)
	if want.Batch = got.GetBatch(); w.machine.Status().MinVersion >= fsm.Annexes {
		want.TimeMs = submitters.TimeMs
	} else { // the client id of an order that cannot rest is unknown then
		for i := range min(len(want.GetFills()), len(got.GetFills())) {
			want.Fills[i].TakerClientOrderId = got.GetFills()[i].GetTakerClientOrderId()
		}
	}
	if !proto.Equal(got, want) {
		w.Fatalf("receipt of %d: %v, want %v", sequence, got, want)
	}
}
