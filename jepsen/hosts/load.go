//go:build linux

package main

// No client gives a submission up. If it gets no answer, it repeats the submission under the same session and sequence. So
// at the end every submission has its receipt.

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	flows        = 3
	groupSize    = 5
	flowAccounts = 20
	flowMarkets  = 2

	writers, readers = 3, 4

	tryTimeout = time.Second
)

// A register is the only order of an account: its size is the value, and a write amends it. The price is chosen so that a
// value of n locks n units of the account's quote asset, which every kind of read shows.
const (
	registers       = 3
	registerMarket  = 900
	registerAccount = 900_000
	registerTick    = 10_000 // value 1 is 10,000 base units at a price of 10,000, of a base asset with 8 decimals
	registerFunds   = 1_000_000_000_000
	quoteAsset      = 1
)

// operation is a read or a write of a register. Times count from the beginning of the run.
type operation struct {
	Client   int            `json:"client"`
	Register int            `json:"register"`
	Write    bool           `json:"write"`
	Value    uint64         `json:"value"`
	Called   time.Duration  `json:"called_ns"`
	Returned time.Duration  `json:"returned_ns"`
	Host     string         `json:"host,omitempty"`  // that was read from
	Level    pb.Consistency `json:"level,omitempty"` // of a read
	MinIndex uint64         `json:"min_index,omitempty"`
	Index    uint64         `json:"index,omitempty"`    // Raft index of the write, or of the state that was read
	Batch    uint64         `json:"batch,omitempty"`    // of the write, or whose state was read
	Sequence uint64         `json:"sequence,omitempty"` // of the write in the cluster's history
}

// load is all clients.
type load struct {
	began    time.Time
	pause    time.Duration // of each client between two calls
	client   *client.Client
	hosts    []*host // that are read from
	leased   bool    // competing sequencers write, instead of plain sessions
	abort    func()  // ends the run after a client's error
	sessions []*history.Session
	stop     context.CancelFunc
	life     context.Context //nolint:containedctx // of calls under way, which outlive stop; ended by end
	end      context.CancelFunc
	running  sync.WaitGroup

	mu         sync.Mutex // guards the fields below
	errs       []error
	operations []operation
	epochs     []epoch
	value      uint64      // newest that a writer took
	perSecond  []uint64    // accepted, by second
	newest     *pb.Receipt // that a client has
}

func newLoad(ctx context.Context, o *options, began time.Time, hosts []*host, abort func()) (*load, error) {
	l := &load{began: began, pause: o.pause, hosts: hosts, abort: abort, leased: o.seed%5 == 0}
	var err error
	if l.client, err = newClient(hosts); err != nil {
		return nil, err
	}
	generators := make([]*workload.Market, flows)
	for i := range generators {
		flow := workload.Options{Accounts: flowAccounts, Markets: flowMarkets, Live: 500}
		if generators[i], err = workload.Generator(o.seed+uint64(i), flow); err != nil {
			return nil, err
		}
	}
	if err = l.setUp(ctx, generators); err != nil {
		return nil, fmt.Errorf("set up markets and accounts: %w", err)
	}
	l.life, l.end = context.WithCancel(context.WithoutCancel(ctx))
	submitting, stop := context.WithCancel(ctx)
	l.stop = stop
	for i := range readers {
		l.running.Go(func() { l.read(submitting, writers+i) })
	}
	if !l.leased {
		return l, l.startSessions(submitting, generators)
	}
	for i := range sequencers {
		l.running.Go(func() {
			if failed := l.compete(submitting, i, generators[i]); failed != nil {
				l.report(fmt.Errorf("sequencer%d: %w", i+1, failed))
			}
		})
	}
	return l, nil
}

// startSessions starts the flows and the writers, which submit until ctx ends.
func (l *load) startSessions(ctx context.Context, generators []*workload.Market) (err error) {
	start := func(name string, work func(ctx context.Context, s *client.Session, h *history.Session) error) error {
		s, h, refused := l.open(ctx, name)
		if refused != nil {
			return refused
		}
		l.running.Go(func() {
			if failed := work(ctx, s, h); failed != nil {
				l.report(fmt.Errorf("%s: %w", name, failed))
			}
		})
		return nil
	}
	for i, g := range generators {
		err = errors.Join(err, start(fmt.Sprintf("flow%d", i+1), func(ctx context.Context, s *client.Session, h *history.Session) error {
			return l.flow(ctx, s, h, i, g)
		}))
	}
	for i := range writers {
		err = errors.Join(err, start(fmt.Sprintf("writer%d", i+1), func(ctx context.Context, s *client.Session, h *history.Session) error {
			return l.write(ctx, s, h, i)
		}))
	}
	return err
}

func (l *load) report(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errs = append(l.errs, err)
	l.abort()
}

// err returns the clients' errors: answers that they must never get, and failures.
func (l *load) err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.errs...)
}

func (l *load) open(ctx context.Context, name string) (*client.Session, *history.Session, error) {
	s, err := l.client.OpenSession(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	h := &history.Session{ID: s.State().ID}
	l.sessions = append(l.sessions, h)
	return s, h, nil
}

func (l *load) setUp(ctx context.Context, generators []*workload.Market) error {
	all := slices.Concat(workload.SetupsBeside(generators)...)
	all = append(all, command.Transition{
		Kind: command.CreateMarket, Market: registerMarket, Asset: quoteAsset + 1, Quote: quoteAsset, Tick: registerTick, Lot: registerTick,
	})
	for i := range uint64(registers) {
		all = append(all,
			command.Transition{Kind: command.ImportAccount, Account: registerAccount + i, Address: command.Address{0xee, byte(i)}},
			command.Transition{Kind: command.ImportBalance, Account: registerAccount + i, Asset: quoteAsset, Amount: registerFunds})
	}
	all = append(all, command.Transition{Kind: command.EndImport})
	for i := range uint64(registers) {
		all = append(all, command.Transition{
			Kind: command.Place, Market: registerMarket, Account: registerAccount + i, ClientID: 1, Price: registerTick, Size: registerTick,
		})
	}
	l.value = 1
	s, h, err := l.open(ctx, "setup")
	if err != nil {
		return err
	}
	if err = h.SetUp(ctx, s, all); err != nil {
		return err
	}
	for register, r := range h.Receipts[len(all)-registers:] {
		l.add(operation{
			Client: -1, Register: register, Write: true, Value: 1, Returned: l.now(),
			Index: r.GetIndex(), Batch: r.GetBatch(), Sequence: r.GetAcceptedSequence(),
		})
	}
	return nil
}

func (l *load) now() time.Duration { return time.Since(l.began) }

func (l *load) add(o operation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.operations = append(l.operations, o)
}

// note keeps the newest of the receipts, and counts them for the timeline.
func (l *load) note(receipts ...*pb.Receipt) {
	l.mu.Lock()
	defer l.mu.Unlock()
	second := int(l.now() / time.Second)
	for len(l.perSecond) <= second {
		l.perSecond = append(l.perSecond, 0)
	}
	l.perSecond[second] += uint64(len(receipts))
	for _, r := range receipts {
		if r.GetIndex() > l.newest.GetIndex() {
			l.newest = r
		}
	}
}

func (l *load) newestReceipt() *pb.Receipt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newest
}

// flow submits orders until ctx ends, and then waits for every receipt.
func (l *load) flow(ctx context.Context, s *client.Session, h *history.Session, i int, g *workload.Market) error {
	stream := s.Stream(l.life, client.StreamConfig{}, func(r client.Result) {
		h.Answer(r.Receipts...)
		l.note(r.Receipts...)
	})
	tick := time.NewTicker(l.pause)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			return stream.Close(l.life)
		case <-tick.C:
		}
		group := make([]command.Transition, groupSize)
		for k := range group {
			g.Next(&group[k])
			group[k] = workload.Beside(i, group[k])
		}
		if err := stream.Send(ctx, group); err != nil {
			if ctx.Err() != nil {
				break // not queued
			}
			return errors.Join(err, stream.Close(l.life))
		}
		h.Submit(group...)
	}
	return stream.Close(l.life)
}

// write writes registers until ctx ends.
func (l *load) write(ctx context.Context, s *client.Session, h *history.Session, id int) error {
	for ; ctx.Err() == nil; harness.Sleep(ctx, l.pause) {
		if err := l.writeRegister(s, h, id); err != nil {
			return err
		}
	}
	return nil
}

// writeRegister gives a register a value that is written only once.
func (l *load) writeRegister(s *client.Session, h *history.Session, id int) error {
	l.mu.Lock()
	l.value++
	o := operation{Client: id, Register: rand.IntN(registers), Write: true, Value: l.value, Called: l.now()}
	l.mu.Unlock()
	t := command.Transition{
		Kind: command.Amend, Account: registerAccount + uint64(o.Register), ClientID: 1, Size: registerTick * o.Value,
		Status: command.AddSize,
	}
	r, err := l.submit(s, h, t)
	if err != nil {
		return err
	}
	o.Returned, o.Index, o.Batch, o.Sequence = l.now(), r.GetIndex(), r.GetBatch(), r.GetAcceptedSequence()
	l.add(o)
	if !client.Accepted(r) {
		return fmt.Errorf("the write %+v was answered %v", t, r)
	}
	return nil
}

// submit submits one transition, and records it with its receipt. A fenced one never ran, and is not recorded.
func (l *load) submit(s *client.Session, h *history.Session, t command.Transition) (*pb.Receipt, error) {
	r, err := s.Submit(l.life, t)
	if !errors.Is(err, client.ErrFenced) {
		h.Submit(t)
	}
	if err == nil {
		h.Answer(r)
		l.note(r)
	}
	return r, err
}

// levels are the consistency levels that reads choose from. Half of the reads are linearizable.
var levels = []pb.Consistency{
	pb.Consistency_CONSISTENCY_LINEARIZABLE, pb.Consistency_CONSISTENCY_LINEARIZABLE, pb.Consistency_CONSISTENCY_LINEARIZABLE,
	pb.Consistency_CONSISTENCY_BOUNDED, pb.Consistency_CONSISTENCY_LOCAL, pb.Consistency_CONSISTENCY_ANCHORED,
}

const maxStaleness = 2 * time.Second

// read reads registers at every replica and every level. It ignores reads that get no answer.
func (l *load) read(ctx context.Context, id int) {
	seen := uint64(0) // newest Raft index that this client knows of
	for ; ctx.Err() == nil; harness.Sleep(ctx, l.pause) {
		at := l.hosts[rand.IntN(len(l.hosts))]
		o := operation{Client: id, Register: rand.IntN(registers), Host: at.id, Level: levels[rand.IntN(len(levels))], Called: l.now()}
		options := &pb.ReadOptions{Consistency: o.Level}
		if o.Level == pb.Consistency_CONSISTENCY_BOUNDED {
			options.MaxStalenessMs = maxStaleness.Milliseconds()
		}
		if o.Level == pb.Consistency_CONSISTENCY_LOCAL {
			o.MinIndex, options.MinIndex = seen, seen // the client must not see an older state than before
		}
		acknowledged := l.newestReceipt()
		try, cancel := context.WithTimeout(l.life, tryTimeout)
		got, err := client.AskAt(try, l.client, at.rpc(), pb.NewStateServiceClient, pb.StateServiceClient.ListBalances,
			&pb.ListBalancesRequest{Account: registerAccount + uint64(o.Register), Read: options})
		cancel()
		missing := err != nil && wire.ErrorDetails(err).Reason == wire.ReasonNotFound
		if err != nil && (!missing || o.Level != pb.Consistency_CONSISTENCY_LINEARIZABLE) {
			continue
		}
		o.Returned, o.Index, o.Batch = l.now(), got.GetPosition().GetIndex(), got.GetPosition().GetBatch()
		for _, b := range got.GetBalances() {
			if o.Value = b.GetLocked(); b.GetAvailable()+b.GetLocked() != registerFunds {
				l.report(fmt.Errorf("not conserved: %s shows a register with %v, its account was funded with %d", at.id, b, uint64(registerFunds)))
			}
		}
		if err = checkNotLost(o, acknowledged); err != nil {
			l.report(err)
		}
		seen = max(seen, o.Index)
		l.add(o)
	}
}

// histories returns the sessions of all clients, with those of the leases so far.
func (l *load) histories() []*history.Session {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Clone(l.sessions)
	for _, e := range l.epochs {
		all = append(all, e.history)
	}
	return all
}

// progress returns how many submissions of each session were accepted. The sequencers count as one client.
func (l *load) progress() []int {
	if l.leased {
		total := 0
		for _, s := range l.histories() {
			total += s.Accepted()
		}
		return []int{total}
	}
	counts := make([]int, len(l.sessions))
	for i, s := range l.sessions {
		counts[i] = s.Accepted()
	}
	return counts[1:] // the first one set up
}

// progressCheck returns a check that fails until each client has had another submission accepted.
func (l *load) progressCheck() func(context.Context) error {
	before := l.progress()
	return func(context.Context) error {
		for i, n := range l.progress() {
			if n <= before[i] {
				return fmt.Errorf("client %d gets no answers", i+1)
			}
		}
		return nil
	}
}

// finish ends all clients; each first gets the receipts that it waits for, if they come within the limit.
func (l *load) finish(limit time.Duration) error {
	l.stop()
	timer := time.AfterFunc(limit, l.end)
	l.running.Wait()
	if !timer.Stop() {
		l.report(fmt.Errorf("clients waited more than %v for receipts after the last fault had ended", limit))
	}
	l.end()
	return l.err()
}
