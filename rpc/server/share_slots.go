package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/peer"

	"github.com/holdfast-rollup/holdfast/cluster"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// Proofs and range reads of a sealed batch can use a core for as long as callers like. So they need one of a few slots, and
// run in threads that give way to submissions. Callers take turns, so a caller with many reads delays only itself.

// MaxWaitingReads is how many reads may wait for a slot. Beyond it each caller may still have guaranteedReads, so that one
// caller cannot keep the others out.
const (
	MaxWaitingReads = 1024
	guaranteedReads = 4
)

// readRetryDelay is the delay after which a refused read may try again.
const readRetryDelay = 200 * time.Millisecond

// slots is a semaphore that serves its waiting callers round-robin.
type slots struct {
	mostWaiting int

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	free    int
	waiting map[string][]chan struct{} // by caller, in order; a read has the slot when its channel is closed
	turns   []string                   // callers with waiting reads, in the order of their turns
	waits   int
}

func newSlots(n, mostWaiting int) *slots {
	return &slots{mostWaiting: mostWaiting, free: n, waiting: map[string][]chan struct{}{}}
}

// do runs work in a slot, on behalf of a caller.
func (p *slots) do(ctx context.Context, who string, work func() error) error {
	if err := p.acquire(ctx, who); err != nil {
		return err
	}
	defer p.release()
	return aside.Run(work)
}

func (p *slots) acquire(ctx context.Context, who string) error {
	p.mu.Lock()
	switch {
	case p.free > 0:
		p.free--
		p.mu.Unlock()
		return nil
	case p.waits >= p.mostWaiting && len(p.waiting[who]) >= guaranteedReads:
		p.mu.Unlock()
		return &cluster.OverloadError{RetryAfter: readRetryDelay, Reason: fmt.Sprintf("%d reads wait for this replica's processor", p.mostWaiting)}
	}
	turn := make(chan struct{})
	if len(p.waiting[who]) == 0 {
		p.turns = append(p.turns, who)
	}
	p.waiting[who] = append(p.waiting[who], turn)
	p.waits++
	p.mu.Unlock()
	select {
	case <-turn:
		return nil
	case <-ctx.Done():
		p.dequeue(who, turn)
		return context.Cause(ctx)
	}
}

// dequeue removes a read from the queue. If the read got its slot at the same moment, the slot goes to the next read.
func (p *slots) dequeue(who string, turn chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.waiting[who], turn)
	if i < 0 {
		p.handOn()
		return
	}
	p.waits--
	if p.waiting[who] = slices.Delete(p.waiting[who], i, i+1); len(p.waiting[who]) == 0 {
		delete(p.waiting, who)
		p.turns = slices.DeleteFunc(p.turns, func(w string) bool { return w == who })
	}
}

func (p *slots) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handOn()
}

// handOn gives a slot to the next caller in turn. It runs under mu.
func (p *slots) handOn() {
	if len(p.turns) == 0 {
		p.free++
		return
	}
	who := p.turns[0]
	p.turns = p.turns[1:]
	next := p.waiting[who][0]
	if p.waiting[who] = p.waiting[who][1:]; len(p.waiting[who]) > 0 {
		p.turns = append(p.turns, who)
	} else {
		delete(p.waiting, who)
	}
	p.waits--
	close(next)
}

// turnKey names the caller whose turn a call takes: its identity, or without TLS its connection.
func turnKey(ctx context.Context) string {
	if c := callerOf(ctx); c.proven {
		return c.who
	}
	if c := callOf(ctx); c != nil {
		return c.conn.holder.address
	}
	if p, ok := peer.FromContext(ctx); ok {
		return p.Addr.String()
	}
	return ""
}

// externalReadSlots returns slots for each method that makes the replica read L1 or the archive. The limit protects anchoring,
// which needs the same endpoints.
func externalReadSlots() map[string]*slots {
	of := map[string]*slots{}
	for _, method := range []string{
		pb.VerifyService_VerifyAnchor_FullMethodName, pb.VerifyService_ProveWithdrawal_FullMethodName,
		pb.OperationsService_Verify_FullMethodName, pb.RecoveryService_ListCheckpoints_FullMethodName,
	} {
		of[method] = newSlots(2, MaxWaitingReads)
	}
	return of
}
