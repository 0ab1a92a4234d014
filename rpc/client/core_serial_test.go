package client_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A core that hangs loses its lease, whether it is idle, in a call, or bypassed by orders that renew the lease. When it
// answers again, it reloads and leads.
func TestHungCoreLosesItsLease(t *testing.T) {
	for name, c := range map[string]struct{ checked, trades bool }{
		"idle": {true, false}, "in Match": {true, true}, "while orders flow": {false, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g, _ := startExchange(t, 1)
			s := g.run(t, client.CoreConfig{Name: "a", Checked: c.checked, LeaseDuration: 2 * time.Second}, true)
			held := s.leads(1)
			func() {
				s.pause.Lock()
				defer s.pause.Unlock()
				go func() {
					for c.trades && held.Submit([]command.Transition{bid(1, 1, 0)}, nil) == nil {
						time.Sleep(100 * time.Millisecond)
					}
				}()
				eventually(t, "the lease ends", func() bool {
					return g.leader().machine.Status().Lease.State == fsm.LeaseEnded
				})
				receive(t, held.ctx.Done())
			}()
			s.leads(2).trades(bid(100, 1, 0))
		})
	}
}

// receiptCore counts what the receipts say was filled.
type receiptCore struct {
	sequencer
	filled, applied atomic.Uint64
}

func (c *receiptCore) ApplyWithReceipt(sequence uint64, t command.Transition, r *pb.Receipt) error {
	defer c.applied.Add(1)
	c.filled.Add(r.GetFilled())
	return c.Apply(sequence, t)
}

// A core gets receipts if it asks for them, and the hook sees its state before the reload.
func TestReceiptsAndTheDivergenceHook(t *testing.T) {
	t.Parallel()
	g, session := startExchange(t, 1)
	core, ended := &receiptCore{}, make(chan error, 1)
	ctx, stop := context.WithCancel(t.Context())
	var batch, funds uint64
	cfg := client.CoreConfig{Name: "a", Diverged: func(at uint64) {
		batch, funds = at, core.store.Balance(2, 1).Available
		time.Sleep(time.Second) // meanwhile the agreement with batch 2 is due, which must not hide the difference
		stop()
	}}
	c := g.client(nil)
	go func() { ended <- c.RunCore(ctx, core, cfg) }()
	eventually(t, "it loads", func() bool { return core.loads.Load() == 1 })
	mustAccept(t, session, bid(1, 1, 0))
	g.seal()
	eventually(t, "it follows", func() bool { return core.applied.Load() == 1 })
	core.drift.Store(true)
	mustAccept(t, session, bid(100, 7, 0))
	g.seal()
	if err := receive(t, ended); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if filled := core.filled.Load(); filled != 7 || batch != 3 || funds != 701 {
		t.Errorf("the receipts filled %d; the hook saw batch %d and funds %d", filled, batch, funds)
	}
	if attested := g.leader().machine.Cursor().Attestations(); len(attested) != 1 || attested[0].Equal {
		t.Errorf("the cluster was not told first: %+v", attested)
	}
}
