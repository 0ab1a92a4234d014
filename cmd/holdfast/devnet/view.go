package devnet

// The view uses only requests that any client can make.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Sample is the state of a run while it goes on.
type Sample struct {
	Elapsed      time.Duration
	Draining     bool
	Acknowledged uint64
	PerSecond    float64
	Latency      Latency
	Replicas     []ReplicaSample
	Verdicts     []*pb.Verdict
	ProofPolicy  string
	DA           string // provider of payloads beside the archive
}

// ReplicaSample is the state of one replica, or in Err the reason why it does not answer.
type ReplicaSample struct {
	ID     string
	State  string
	Heads  *pb.Heads
	Halts  []string
	Err    error
	Leader bool
	// Restart is the command line that starts the replica again if a user has stopped it, and otherwise empty.
	Restart string
}

const (
	viewEvery  = 500 * time.Millisecond
	drainEvery = 200 * time.Millisecond
	askLimit   = 2 * time.Second
	// disputeLimit is how long a disagreement of the audit may last after the drain.
	disputeLimit = 30 * time.Second
)

// watch shows the run until ctx ends. At half time it records the executed lag.
func (r *run) watch(ctx context.Context, half <-chan time.Time) {
	tick := time.NewTicker(viewEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-half:
			if h, err := r.heads(ctx); err == nil {
				r.halfway = h.GetSealed() - h.GetExecuted()
			}
		case <-tick.C:
			r.show(ctx, false)
		}
	}
}

func (r *run) show(ctx context.Context, draining bool) {
	accepted, rejected, _ := r.load.counts()
	s := Sample{
		Elapsed: time.Since(r.began), Draining: draining, Acknowledged: accepted + rejected, Latency: r.load.latency(), DA: r.o.DA,
	}
	s.PerSecond = float64(r.load.measured()) / s.Elapsed.Seconds()
	for _, m := range r.replicas.members {
		if m.down() {
			s.Replicas = append(s.Replicas, ReplicaSample{ID: m.config.Node.ID, Err: errDown, Restart: m.restartCommand()})
			continue
		}
		st, err := r.status(ctx, m.config.RPC.Bind)
		s.Replicas = append(s.Replicas, ReplicaSample{
			ID: m.config.Node.ID, State: st.GetState(), Heads: st.GetHeads(), Halts: st.GetHalts(), Err: err,
			Leader: err == nil && st.GetLeader() == m.config.Node.ID,
		})
		s.ProofPolicy = cmp.Or(st.GetProofPolicy(), s.ProofPolicy)
	}
	if resp, err := r.consistency(ctx); err == nil {
		s.Verdicts = resp.GetVerdicts()
	}
	if r.o.View != nil {
		r.o.View(s)
	}
}

func (r *run) status(ctx context.Context, addr string) (*pb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	resp, err := client.AskAt(ctx, r.client, addr, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		return nil, fmt.Errorf("status of %s: %w", addr, err)
	}
	return resp, nil
}

// statuses returns the status of every replica that is not down. There is at least one.
func (r *run) statuses(ctx context.Context) ([]*pb.StatusResponse, error) {
	var out []*pb.StatusResponse
	for _, m := range r.replicas.up() {
		st, err := r.status(ctx, m.config.RPC.Bind)
		if err != nil {
			return nil, err
		}
		out = append(out, st)
	}
	if len(out) == 0 {
		return nil, errDown
	}
	return out, nil
}

// heads returns the heads from the first replica that answers.
func (r *run) heads(ctx context.Context) (*pb.Heads, error) {
	var last error
	for _, addr := range r.replicas.endpoints() {
		st, err := r.status(ctx, addr)
		if err == nil {
			return st.GetHeads(), nil
		}
		last = err
	}
	return nil, last
}

func (r *run) consistency(ctx context.Context) (*pb.ConsistencyResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	resp, err := client.Ask(ctx, r.client, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency, &pb.ConsistencyRequest{})
	r.recordVerdicts(resp.GetVerdicts())
	r.recordSolvency(resp.GetSolvency())
	return resp, err
}

// recordVerdicts records divergences. A divergence between layers counts even if it has ended. A disagreement of the audit
// counts only while it lasts: a follower that sees a reorganization before a busy leader does reports one, and no state is
// wrong.
func (r *run) recordVerdicts(verdicts []*pb.Verdict) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range verdicts {
		switch found := (divergence{v.GetLayers(), v.GetBatch()}); {
		case r.drill != nil && r.drill.kind.drifts && found.layers == cursor.LocalCore.String():
		case cursor.Finding(v.GetKind()).Stops():
			r.diverged[found] = fmt.Sprintf("%s at batch %d: %s", found.layers, found.batch, v.GetDetail())
		case found.ofAudit() && v.GetKind() == pb.VerdictKind_VERDICT_KIND_CONSISTENT:
			maps.DeleteFunc(r.diverged, func(d divergence, _ string) bool { return d.ofAudit() })
		}
	}
}

// lastVerdicts records the verdicts at the end of a run. A follower withdraws a disagreement only with its next audit, so
// lastVerdicts waits for that, and for a replica that has just started to compare the contract's money.
func (r *run) lastVerdicts(ctx context.Context) error {
	for began := time.Now(); ; time.Sleep(drainEvery) {
		_, err := askUntilAnswered(ctx, r.consistency)
		disputed := slices.ContainsFunc(slices.Collect(maps.Keys(r.diverged)), divergence.ofAudit)
		unsettled := r.o.Beginning == nil && r.solvency != pb.SolvencyKind_SOLVENCY_KIND_SOLVENT && len(r.diverged) == 0
		if err != nil || !disputed && !unsettled || time.Since(began) > disputeLimit {
			return err
		}
	}
}

// divergence names two layers that differ at a batch.
type divergence struct {
	layers string
	batch  uint64
}

func (d divergence) ofAudit() bool { return d.layers == cursor.Audit.String() }

// drain waits until all acknowledged transitions are sealed and final on every replica that is not down.
func (r *run) drain(ctx context.Context) (bool, error) {
	var hurrying sync.WaitGroup
	defer hurrying.Wait()
	ctx, cancel := context.WithTimeout(ctx, r.o.Drain)
	defer cancel()
	if r.o.ProductionRate > 0 {
		hurrying.Go(func() { r.hurry(ctx) })
	}
	shown := time.Now()
	for {
		if done, err := r.final(ctx); done || err != nil {
			return done, err
		}
		if time.Since(shown) >= viewEvery {
			r.show(ctx, true)
			shown = time.Now()
		}
		if !harness.Sleep(ctx, drainEvery) {
			return false, nil // the time of the drain is over
		}
	}
}

func (r *run) final(ctx context.Context) (bool, error) {
	if err := errors.Join(r.replicas.restoreQuorum(), r.replicas.failure()); err != nil {
		return false, err
	}
	status, err := r.statuses(ctx)
	if err != nil {
		return false, nil //nolint:nilerr // a replica that has just started does not answer yet
	}
	for _, st := range status {
		h, open := st.GetHeads(), st.GetOpenBatch()
		// Neither of the two counts a batch that was cut and is not sealed yet.
		if open.GetTransitions() > 0 || open.GetNumber() != h.GetSealed()+1 || h.GetFinalized() != h.GetSealed() || h.GetSealed() != status[0].GetHeads().GetSealed() {
			return false, nil
		}
	}
	return true, nil
}
