package manager

// What must hold here: only facts that were observed are recorded, each with its evidence, and nothing is sent to L1
// that the cursor does not already hold as an intent.

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// replica is shared by all parts of a Manager: the local state, its cluster, and the leadership that the duties run in.
type replica struct {
	config Config
	parts  Parts
	log    *slog.Logger
	l1     *l1Reader     // nil without an L1
	term   atomic.Uint64 // of the duties that run
	// hurriedCommit and hurriedProof are the newest batches whose commit and whose proof an operator has waited for. No
	// batch up to them waits for later ones.
	hurriedCommit, hurriedProof atomic.Uint64
	// leading is the duties' context while they run.
	leading atomic.Pointer[context.Context]
}

// deployment returns the chain and the contract that the guest's journal names.
func (r *replica) deployment() guest.Deployment {
	genesis := r.parts.Machine.Status().Genesis
	return guest.Deployment{ChainID: genesis.ChainID, Contract: genesis.Contract}
}

// fence confirms, right before a send, that a quorum still knows this node as the leader of the duties' term.
func (r *replica) fence(ctx context.Context) error {
	term, err := r.parts.Cluster.ConfirmLeadership(ctx)
	if err != nil {
		return err
	}
	if want := r.term.Load(); term != want {
		return fmt.Errorf("duties of term %d, the quorum is in term %d", want, term)
	}
	return nil
}

// record commits one fact about a layer through Raft; applyCursor in fsm/commands.go applies it on every replica. An event that
// the cursor refuses is an error.
func (r *replica) record(ctx context.Context, event cursor.Event) error {
	if e, ok := event.(cursor.Failed); ok {
		e.Reason = clip(e.Reason, cursor.MaxText)
		event = e
	}
	if !r.parts.Machine.Status().Allows(event) {
		return fmt.Errorf("record %s: it needs the minimum version %d", cursor.Name(event), cursor.Since(event))
	}
	return r.commit(ctx, cursor.Name(event), command.TypeCursor, cursor.Append(nil, event))
}

func (r *replica) propose(ctx context.Context, t command.Type, body []byte) error {
	return r.commit(ctx, t.String(), t, body)
}

// commit brings one step of a duty into the replicated state. Everything that a duty does goes through here or through
// an anchor's steps, so these are the places where it may die.
func (r *replica) commit(ctx context.Context, fact string, t command.Type, body []byte) error {
	if err := r.parts.Failpoint.at(ctx, fact+Unrecorded); err != nil {
		return err
	}
	result, err := r.parts.Cluster.Propose(ctx, t, body)
	if err != nil {
		return err
	}
	if result.Err != nil {
		return result.Err
	}
	return r.parts.Failpoint.at(ctx, fact+Recorded)
}

// clip makes another program's text fit to be recorded: at most limit bytes of valid UTF-8. An endpoint's error may
// hold a whole page.
func clip(s string, limit int) string { return cursor.Clip(strings.ToValidUTF8(s, "?"), limit) }

// ageOf returns the time since the seal of a batch that the cursor records.
func (r *replica) ageOf(cur *cursor.Cursor, n uint64) time.Duration {
	record, _ := cur.Batch(n)
	return time.Duration(max(0, r.parts.Cluster.TimeMs()-record.SealedMs)) * time.Millisecond
}
