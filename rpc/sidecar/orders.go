package sidecar

// Each group of orders gets exactly one EngineReceipts while the engine lives, also after the lease has ended.

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Run keeps the engine in step with the cluster until ctx ends or the engine fails. Unless it only follows, it takes
// the lease when it may, and submits the engine's orders. Run sets Checked, Trade, Diverged and RolledBack.
func (e *Engine) Run(parent context.Context, c *client.Client, cfg client.CoreConfig, mode Mode) error {
	ctx, stop := context.WithCancelCause(parent)
	defer stop(nil)
	defer context.AfterFunc(e.alive, func() { stop(context.Cause(e.alive)) })()
	d := &desk{engine: e, checked: mode == Checked, results: make(chan *pb.EngineReceipts, maxPending)}
	if cfg.Checked = d.checked; mode != Following {
		cfg.Trade = d.trade
	}
	cfg.Diverged = func(batch uint64) {
		_, _ = e.ask("diverged", &pb.ToEngine{Kind: &pb.ToEngine_Diverged{Diverged: batch}}) // a failure ends ctx
	}
	if e.withRollbacks {
		cfg.RolledBack = e.tellFates
	}
	var workers sync.WaitGroup
	ended := make(chan struct{})
	workers.Go(func() { d.submitAll(ended) })
	workers.Go(d.deliver)
	err := c.RunGroupCore(ctx, e, cfg)
	close(ended)
	workers.Wait()
	return err
}

// desk takes the engine's orders to the lease, and their receipts back.
type desk struct {
	engine  *Engine
	checked bool
	tenure  atomic.Pointer[client.Tenure] // nil without the lease
	results chan *pb.EngineReceipts       // has space for all pending groups, so the client never waits for the engine
	groups  []*pb.EngineReceipts          // of the groups that are added, and not yet submitted
	valid   []command.Transition          // their valid transitions
}

func (d *desk) trade(ctx context.Context, t *client.Tenure) error {
	d.tenure.Store(t)
	d.engine.notify(&pb.ToEngine{Kind: &pb.ToEngine_Trading{Trading: true}})
	<-ctx.Done()
	d.tenure.Store(nil)
	d.engine.notify(&pb.ToEngine{Kind: &pb.ToEngine_Trading{}})
	return nil
}

// submitAll submits orders until the loop has ended, and then refuses those that still wait. The groups that have
// queued up go together, so that in checked mode they share one call of the engine.
func (d *desk) submitAll(ended <-chan struct{}) {
	defer close(d.results)
	for last := false; !last; {
		select {
		case g := <-d.engine.orders:
			d.add(g)
		case <-ended:
			last = true
		}
		for range len(d.engine.orders) {
			d.add(<-d.engine.orders)
		}
		d.submit()
	}
}

// add answers a group's invalid transitions itself, so that one trader's mistake does not fail the others' orders.
func (d *desk) add(g *group) {
	if len(d.valid)+len(g.transitions) > wire.MaxGroup {
		d.submit()
	}
	out := &pb.EngineReceipts{Id: g.id, Receipts: make([]*pb.Receipt, len(g.transitions))}
	d.groups = append(d.groups, out)
	for i, t := range g.transitions {
		err := cmp.Or(g.faults[i], client.CheckTradable(&t, d.checked))
		if err == nil {
			d.valid = append(d.valid, t)
			continue
		}
		out.Receipts[i] = &pb.Receipt{
			Status: pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED,
			Code:   uint32(state.Malformed), CodeName: state.Malformed.String(),
		}
		if out.GetProblem() == "" {
			out.Problem = fmt.Sprintf("transition %d: %v", i, err)
		}
	}
}

// submit submits the valid transitions of the added groups. Their receipts go into the places that add has left empty.
func (d *desk) submit() {
	groups, valid := d.groups, d.valid
	d.groups, d.valid = nil, d.valid[:0]
	finish := func(receipt func(valid int) *pb.Receipt) {
		n := 0
		for _, out := range groups {
			for i := range out.Receipts {
				if out.Receipts[i] == nil {
					out.Receipts[i] = receipt(n)
					n++
				}
			}
			d.results <- out
		}
	}
	done := func(r client.Result) { finish(func(i int) *pb.Receipt { return receiptOf(r, i) }) }
	if t := d.tenure.Load(); t == nil || len(valid) == 0 || t.Submit(valid, done) != nil {
		finish(func(int) *pb.Receipt { return fenced() })
	}
}

// returnedAtOnce keeps a notice of a rollback far below the most bytes of a message.
const returnedAtOnce = 1 << 16

func (e *Engine) tellFates(f client.Fates) {
	for rest, more := f.GetReturned(), true; more; {
		n := min(len(rest), returnedAtOnce)
		page := &pb.GetRollbackResponse{Rollback: f.GetRollback(), Stage: f.GetStage(), Returned: rest[:n]}
		if rest, more = rest[n:], n < len(rest); more {
			page.NextSequence = rest[0].GetFirstSequence()
		}
		e.notify(&pb.ToEngine{Kind: &pb.ToEngine_RolledBack{RolledBack: page}})
	}
}

func fenced() *pb.Receipt { return &pb.Receipt{Status: pb.ReceiptStatus_RECEIPT_STATUS_FENCED} }

// receiptOf reduces the statuses to the three of the protocol. Those of retries and sessions are not the engine's
// concern.
func receiptOf(r client.Result, i int) *pb.Receipt {
	switch r.Outcome(i) {
	case client.OutcomeAcknowledged, client.OutcomeRejected:
		r.Receipts[i].Status = pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED
		return r.Receipts[i]
	case client.OutcomeFenced:
		return fenced()
	default:
		return &pb.Receipt{}
	}
}

func (d *desk) deliver() {
	for r := range d.results {
		d.engine.pending.Add(-int64(len(r.GetReceipts()))) // first, because the engine may send more at once
		d.engine.notify(&pb.ToEngine{Kind: &pb.ToEngine_Receipts{Receipts: r}})
	}
}
