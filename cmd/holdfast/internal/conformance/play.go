package conformance

// The public protocol shows a core in two ways. One that follows attests the batches of what the player submits
// (following.go). One that leads in checked mode gets the steps at its own order entry, and claims their results
// (matching.go). Either way the cluster makes the comparison, and the player compares the cluster with the file.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/sidecar"
)

// Options connect the player with a cluster and a core.
type Options struct {
	// Client reaches a cluster with the empty state, which requires the core and anchors nothing.
	Client *client.Client
	// Core is the name under which the core attests and leads.
	Core string
	// Orders is the URL at which a core in checked mode takes transitions. It is empty for a core that follows.
	Orders string
	// Engine is a core for which Play runs the loop, in a Mode. It is nil for a core that connects by itself.
	Engine client.GroupCore
	Mode   sidecar.Mode
	// Failover makes another replica the leader than the one that the core was told of, and stops it.
	Failover func(context.Context) error
	// Queue puts the entry for a deposit, a returned deposit or an exit into the L1 queue.
	Queue func(context.Context, command.Transition) error
	// Wait is how long the core may take to connect, and for any one answer.
	Wait time.Duration
	// Agreed is called after each rule that the core has got right; nil for none.
	Agreed func(*Rule)
}

type player struct {
	Options
	own   *client.Lease // the player's lease; nil if it has none
	epoch uint64        // of the lease under which the core matches; 0 if it has none
	led   bool          // the core has taken the lease when it was offered
	// post gives a core in checked mode a transition. It is nil for a core that follows.
	post func(context.Context, []byte) (answer, error)
}

// Play plays the rules until one differs. An error means that there is no verdict about the core.
func Play(ctx context.Context, f *File, o Options) (*Verdict, error) {
	p := &player{Options: o}
	if o.Orders != "" {
		p.post = p.postHTTP
	}
	if o.Engine != nil {
		var stop func()
		ctx, stop = p.runEngine(ctx)
		defer stop()
	}
	v := &Verdict{Version: f.Version, Core: o.Core, Matched: p.post != nil, Rules: len(f.Rules)}
	for i := range f.Rules {
		rule := &f.Rules[i]
		var err error
		if i > 0 && rule.Flow == Standby && f.Rules[i-1].Flow != Standby && !v.Matched {
			err = p.offerLease(ctx)
		}
		if err == nil {
			err = p.playFlow(ctx, rule)
		}
		if failed, ok := errors.AsType[*engineError](context.Cause(ctx)); ok && err != nil {
			err = rule.Steps[0].difference("in this step or a later one of the rule: %v", failed)
		}
		if d, ok := errors.AsType[*Difference](err); ok && (i > 0 || !d.silent) {
			d.Rule, d.Text, v.Difference = rule.Name, rule.Text, d
			break
		} else if ok {
			return nil, fmt.Errorf("no core named %s has connected: %w", o.Core, err)
		} else if err != nil {
			return nil, fmt.Errorf("play the rule %s: %w", rule.Name, err)
		}
		if v.Agreed++; o.Agreed != nil {
			o.Agreed(rule)
		}
	}
	v.NotChecked = p.notChecked(f, v)
	return v, nil
}

// matches reports whether the core executes a rule's steps first.
func (p *player) matches(rule *Rule) bool {
	return p.post != nil && rule.Flow != Standby
}

func (p *player) playFlow(ctx context.Context, rule *Rule) error {
	play := p.follow
	if p.matches(rule) {
		play = p.match
	}
	switch {
	case rule.Flow == Rollback:
		return p.playTwice(ctx, rule, play)
	case rule.Flow == Policy && p.matches(rule):
		return p.matchUnderPolicy(ctx, rule)
	case rule.Flow == Failover && p.matches(rule):
		return p.matchDuringFailover(ctx, rule)
	case rule.Flow == Failover:
		if err := cmp.Or(p.takeLease(ctx), p.Failover(ctx)); err != nil {
			return err
		}
	}
	return play(ctx, rule)
}

// playTwice plays a rule, rolls it back, and plays it again.
func (p *player) playTwice(ctx context.Context, rule *Rule, play func(context.Context, *Rule) error) error {
	before, err := p.seal(ctx)
	if err == nil {
		err = play(ctx, rule)
	}
	if err == nil {
		err = p.rollBack(ctx, before)
	}
	if err == nil {
		err = play(ctx, rule)
	}
	return err
}

// seal seals the open batch, and returns the number of the newest one.
func (p *player) seal(ctx context.Context) (batch uint64, err error) {
	req := &pb.SynchronizeRequest{Until: pb.Head_HEAD_SEALED}
	err = p.Client.Synchronize(ctx, req, func(m *pb.SynchronizeResponse) error {
		batch = m.GetHeads().GetSealed()
		return nil
	})
	return batch, err
}

// rollBack removes the batches after one, which ends any lease.
func (p *player) rollBack(ctx context.Context, to uint64) error {
	if _, err := p.seal(ctx); err != nil {
		return err
	}
	var result *pb.ReconcileResult
	req := &pb.ReconcileRequest{To: &to, Reason: "a core's conformance is checked"}
	err := p.Client.Reconcile(ctx, req, func(m *pb.ReconcileResponse) error {
		result = m.GetResult()
		return nil
	})
	if err == nil && !result.GetDone() {
		err = fmt.Errorf("roll back to batch %d: %s", to, result.GetReason())
	}
	p.own, p.epoch = nil, 0
	for _, scope := range []pb.HaltScope{pb.HaltScope_HALT_SCOPE_ANCHORING, pb.HaltScope_HALT_SCOPE_INTAKE} {
		if err == nil {
			err = p.resume(ctx, &pb.ResumeRequest{Scope: scope, Reason: req.GetReason()})
		}
	}
	return err
}

// resume opens a scope that a rollback has closed, and consents to whatever the earlier rules pay out.
func (p *player) resume(ctx context.Context, req *pb.ResumeRequest) error {
	for {
		resp, err := client.Ask(ctx, p.Client, pb.NewAdminServiceClient, pb.AdminServiceClient.Resume, req)
		if err != nil || resp.GetResumed() || resp.GetPayout() == nil {
			return err
		}
		req.Consent = resp.GetPayout().GetConsent()
	}
}

// queue sends a step's entry to L1, and waits until the cluster has consumed it.
func (p *player) queue(ctx context.Context, s *Step) error {
	if err := p.Queue(ctx, s.Transition); err != nil {
		return fmt.Errorf("queue the entry of line %d on L1: %w", s.Line, err)
	}
	consumed, err := await(ctx, max(p.Wait, time.Minute), func() (bool, error) {
		now, err := p.Client.GetLease(ctx)
		return now.GetMark().GetSequence() >= s.Sequence, err
	})
	if err == nil && !consumed {
		err = fmt.Errorf("the cluster has not consumed the entry of line %d", s.Line)
	}
	return err
}

// playable reports whether a step is the player's to cause. The cluster itself makes the steps before an exit, and
// never offers a core an entry of the L1 queue that the rules reject.
func (s *Step) playable() bool { return s.From == "" || s.From == FromL1 && s.Code == accepted }

const pollEvery = 5 * time.Millisecond

// await reports whether a condition has come true within a time.
func await(ctx context.Context, limit time.Duration, condition func() (bool, error)) (bool, error) {
	for began := time.Now(); time.Since(began) < limit; {
		if met, err := condition(); met || err != nil {
			return met, err
		}
		if !harness.Sleep(ctx, max(pollEvery, time.Since(began)/20)) {
			return false, ctx.Err()
		}
	}
	return false, nil
}
