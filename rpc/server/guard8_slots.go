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

// Proofs and range reads on a sealed batch's state can use a core for as long
// as callers like. So there are only a few places for them, in threads that
// give way to submissions. Callers take turns: one that asks for much waits
// only for itself.

// MaxWaitingReads is how many reads may wait for a place. Beyond it each caller may still have sureReads, so that one
// caller cannot keep the others out.
const (
	MaxWaitingReads = 1024
	sureReads       = 4
)

// busyReads is the delay after which a refused read may try again.
const busyReads = 200 * time.Millisecond

// places limits how many reads use the processor at the same time.
type places struct {
	mostWaiting int

	mu      sync.Mutex // guards the fields below; nothing blocks under it
	free    int
	waiting map[string][]chan struct{} // by caller, in order; a read has the place when its channel is closed
	turns   []string                   // callers with waiting reads, in the order of their turns
	waits   int
}

func newPlaces(n, mostWaiting int) *places {
	return &places{mostWaiting: mostWaiting, free: n, waiting: map[string][]chan struct{}{}}
}

// do runs work in a place, on behalf of a caller.
func (p *places) do(ctx context.Context, who string, work func() error) error {
	if err := p.take(ctx, who); err != nil {
		return err
	}
	defer p.leave()
	return aside.Run(work)
}

func (p *places) take(ctx context.Context, who string) error {
	p.mu.Lock()
	switch {
	case p.free > 0:
		p.free--
		p.mu.Unlock()
		return nil
	case p.waits >= p.mostWaiting && len(p.waiting[who]) >= sureReads:
		p.mu.Unlock()
		return &cluster.OverloadError{RetryAfter: busyReads, Reason: fmt.Sprintf("%d reads wait for this replica's processor", p.mostWaiting)}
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
		p.withdraw(who, turn)
		return context.Cause(ctx)
	}
}

// withdraw removes a read from the queue. If the read got its place at the same
// moment, the place goes to the next read.
func (p *places) withdraw(who string, turn chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.waiting[who], turn)
	if i < 0 {
		p.pass()
		return
	}
	p.waits--
	if p.waiting[who] = slices.Delete(p.waiting[who], i, i+1); len(p.waiting[who]) == 0 {
		delete(p.waiting, who)
		p.turns = slices.DeleteFunc(p.turns, func(w string) bool { return w == who })
	}
}

func (p *places) leave() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pass()
}

// pass gives a place to the next caller in turn. The caller of pass holds mu.
func (p *places) pass() {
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

// party names the caller whose turn a call takes: its identity, or without TLS
// its connection.
func party(ctx context.Context) string {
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

// outsidePlaces returns places for each method by which a reader makes the replica read L1 or the archive. Anchoring needs
// the same endpoints.
func outsidePlaces() map[string]*places {
	of := map[string]*places{}
	for _, method := range []string{
		pb.VerifyService_VerifyAnchor_FullMethodName, pb.VerifyService_ProveWithdrawal_FullMethodName,
		pb.OperationsService_Verify_FullMethodName, pb.RecoveryService_ListCheckpoints_FullMethodName,
	} {
		of[method] = newPlaces(2, MaxWaitingReads)
	}
	return of
}
