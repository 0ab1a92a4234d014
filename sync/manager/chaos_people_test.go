package manager_test

import (
	"context"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// people are the actors around the cluster: traders who deposit on L1 and send orders, a prover, the contract's owner, and the
// operator. They act at every beat, and use only information that real ones have.
type people struct {
	c       *chaos
	random  *rand.Rand
	quiet   bool                 // nothing more comes in
	waiting []command.Submission // not answered yet: sent again until they are
	resting []command.Transition // cancellations of the orders that may rest
	halted  uint64               // block at which the operator saw a halt, or acted on it; 0 for none

	running sync.WaitGroup
	mu      sync.Mutex // guards tasks
	tasks   map[string]bool
}

func (c *chaos) newPeople() *people {
	p := &people{c: c, random: rand.New(rand.NewPCG(c.seed, 0)), tasks: map[string]bool{}}
	c.t.Cleanup(p.running.Wait)
	return p
}

func (p *people) act() {
	if !p.quiet {
		p.deposits(aliceKey, ether, gwei)
		p.deposits(bobKey, coin, 100_000_000)
	}
	if x := p.c.leading(); x != nil {
		p.trade(x)
		p.prove(x)
		p.operate(x)
	}
	p.own()
}

// idle says whether none of their submissions, tasks and transactions is in flight.
func (p *people) idle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waiting) > 0 || len(p.tasks) > 0 {
		return false
	}
	for _, key := range []int{aliceKey, bobKey} {
		mined, err := p.c.client.Nonce(p.c.t.Context(), embedded.DevAddress(key), layer1.Latest)
		p.c.check(err)
		sent, err := p.c.client.Nonce(p.c.t.Context(), embedded.DevAddress(key), "pending")
		p.c.check(err)
		if mined != sent {
			return false
		}
	}
	return true
}

// startTask starts a task that takes some blocks, unless it runs already. The task times out after some seconds, because L1 may
// drop a transaction; the caller then starts it again.
func (p *people) startTask(name string, do func(ctx context.Context) error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tasks[name] {
		return
	}
	p.tasks[name] = true
	p.running.Go(func() {
		ctx, cancel := context.WithTimeout(p.c.t.Context(), 40*poll)
		defer cancel()
		_ = do(ctx)
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.tasks, name)
	})
}

// order has a role of the contract send an order.
func (p *people) order(key int, o layer1.Order) {
	signer := p.c.signer(key)
	p.startTask(o.Name, func(ctx context.Context) error {
		_, err := p.c.bank.Send(ctx, signer, o)
		return err
	})
}

// deposits has a trader deposit up to so many units, now and then.
func (p *people) deposits(key int, asset uint32, most uint64) {
	if p.random.IntN(4) > 0 {
		return
	}
	token, amount := p.c.token, new(big.Int).SetUint64(1+p.random.Uint64N(most))
	if asset == ether {
		token, amount = [20]byte{}, amount.Mul(amount, big.NewInt(gwei))
	}
	signer := p.c.signer(key)
	p.startTask(fmt.Sprintf("deposit %d", asset), func(ctx context.Context) error {
		_, _, err := p.c.bank.Deposit(ctx, signer, token, embedded.DevAddress(key), amount)
		return err
	})
}

// trade sends some orders, or again those that were not answered.
func (p *people) trade(x *replica) {
	c := p.c
	if len(p.waiting) == 0 && !p.quiet {
		for _, t := range p.orders(x) {
			c.sequence++
			p.waiting = append(p.waiting, command.Submission{Session: c.session, Sequence: c.sequence, Transition: t})
		}
	}
	if len(p.waiting) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), 20*poll)
	defer cancel()
	receipts, _, err := x.node.Submit(ctx, p.waiting, []command.Ack{{Session: c.session, Low: p.waiting[0].Sequence - 1}})
	if err != nil {
		return
	}
	for i, r := range receipts {
		switch r.Status {
		case session.Halted:
			p.waiting = p.waiting[i:]
			return
		case session.Reverted: // and reported so
		case session.Executed, session.Duplicate:
			if r.Code != state.Accepted {
				continue
			}
			c.accepted++
			if t := p.waiting[i].Transition; t.Kind == command.Place {
				p.resting = append(p.resting, command.Transition{Kind: command.Cancel, Account: t.Account, Order: r.Order})
			}
		default:
			c.t.Fatalf("sequence %d: %v", r.Sequence, r.Status)
		}
	}
	p.waiting = nil
}

// orders draws some transitions of the two traders. A trader has an account once a deposit is credited.
func (p *people) orders(x *replica) (ts []command.Transition) {
	accounts := map[command.Address]uint64{}
	p.c.check(x.machine.Read(func(r *fsm.Reader) error {
		return state.AscendAccounts(r.Records(), func(id uint64, a state.Account) bool {
			accounts[a.Address] = id
			return true
		})
	}))
	for range 1 + p.random.IntN(8) {
		address := command.Address(embedded.DevAddress(aliceKey + p.random.IntN(2)))
		id := accounts[address]
		switch n := p.random.IntN(30); {
		case id == 0:
		case n == 0:
			ts = append(ts, command.Transition{
				Kind: command.Withdraw, Account: id, Asset: ether + p.random.Uint32N(2), Amount: 1 + p.random.Uint64N(1_000_000), Address: address,
			})
		case n < 10 && len(p.resting) > 0:
			ts, p.resting = append(ts, p.resting[0]), p.resting[1:]
		default:
			ts = append(ts, command.Transition{
				Kind: command.Place, Side: command.Bid + command.Side(p.random.IntN(2)), Market: 1, Account: id,
				Price: 100_000_000 + 1_000*p.random.Uint64N(100), Size: 1_000_000 * (1 + p.random.Uint64N(50)),
			})
		}
	}
	return ts
}

// prove proves a batch that waits for it.
func (p *people) prove(x *replica) {
	if !p.c.proofs {
		return
	}
	a, err := x.manager.Prover.LeaseProof("honest", queue.Worker{1}, 0)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(p.c.t.Context(), 20*poll)
	defer cancel()
	if input, ok := p.c.input(a); ok {
		_, _, _ = x.manager.Prover.SubmitProof(ctx, a.ID, p.c.proveInput(a, input)) // it may end with the lease
	} else {
		_ = x.manager.Prover.ReleaseProofLease(a.ID)
	}
}

// own has the contract's owner end a pause and fund the anchors' accounts, once those faults are over.
func (p *people) own() {
	c, ctx := p.c, p.c.t.Context()
	if c.onL1(0).State.PausedSince != 0 && !c.lasts(paused) {
		p.order(ownerKey, c.bank.UnpauseOrder())
	}
	for _, key := range []int{submitterKey, proverKey} {
		to := embedded.DevAddress(key)
		has, err := c.client.Balance(ctx, to, layer1.Latest)
		c.check(err)
		if has.Cmp(big.NewInt(1e18)) < 0 && !c.lasts(emptied) {
			signer := c.signer(strangerKey)
			p.startTask("fund", func(ctx context.Context) error {
				_, err := layer1.Transact(ctx, c.client, signer, &to, new(big.Int).Mul(big.NewInt(100), big.NewInt(1e18)), nil)
				return err
			})
		}
	}
}

// operate takes the exits that halts name, some blocks after they came.
func (p *people) operate(x *replica) {
	const thinks = 8 // blocks
	halts, head := remedy.Causes(x.machine.Cursor()), p.c.chain.Head().Number
	switch {
	case len(halts) == 0:
		p.halted = 0
	case p.halted == 0:
		p.halted = head
		for _, h := range halts {
			p.c.note("halted: %s", h.Reason)
		}
	case head >= p.halted+thinks:
		p.halted = head
		for _, h := range halts {
			p.exit(x, h)
		}
	}
}

func (p *people) exit(x *replica, h cursor.HaltRecord) {
	c := p.c
	c.note("the operator reads: %s", h.Exit)
	switch {
	case h.Kind == cursor.HaltRolledBack:
		ctx, cancel := context.WithTimeout(c.t.Context(), 20*poll)
		defer cancel()
		for _, e := range resumeEvents(x.machine.Cursor(), h.Kind) {
			_, _ = x.node.Propose(ctx, command.TypeCursor, cursor.Append(nil, e)) // or at the next try
		}
	case strings.Contains(h.Exit, " reconcile"):
		order := reconcile.Order{Who: "operator", Reanchor: strings.Contains(h.Exit, "--re-anchor")}
		order.AcceptForeign = strings.Contains(h.Exit, "--accept-foreign") // a batch that it removed has returned
		if last := max(setup, c.onL1(0).State.LastCommitted); order.Reanchor && p.random.IntN(3) == 0 {
			order = reconcile.Order{Who: "operator", To: &last}
			c.note("and goes back to batch %d", last)
		}
		p.startTask("reconcile", func(ctx context.Context) error {
			_, err := consentTo(ctx, x.manager, order)
			return err
		})
	case strings.Contains(h.Exit, " resume"):
		ctx, cancel := context.WithTimeout(c.t.Context(), 20*poll)
		defer cancel()
		_, _ = x.node.Propose(ctx, command.TypeResume, command.Resume{Scope: h.Scope, Reason: "mended", TimeMs: now()}.Append(nil))
	case !strings.Contains(h.Exit, "it ends"): // by itself
		c.t.Errorf("a halt whose exit nobody knows how to take: %+v", h)
	}
}
