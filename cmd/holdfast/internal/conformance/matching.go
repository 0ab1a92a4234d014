package conformance

// A rule for a core in checked mode. The core's answer says only whether it accepted a step. A wrong claim ends its
// lease, and a step that it wrongly keeps from the cluster leaves the cluster behind the file.

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// shownAnswer is the most bytes of a core's answer that a verdict quotes.
const shownAnswer = 200

// match gives the core a rule's steps.
func (p *player) match(ctx context.Context, rule *Rule) error {
	if err := p.awaitLead(ctx, rule); err != nil {
		return err
	}
	for i := range rule.Steps {
		if s := &rule.Steps[i]; s.playable() {
			if err := p.matchStep(ctx, s); err != nil {
				return err
			}
		}
	}
	return nil
}

// matchDuringFailover stops the leader while the core submits. No lease ends by that, and no step runs twice.
func (p *player) matchDuringFailover(ctx context.Context, rule *Rule) error {
	if err := p.awaitLead(ctx, rule); err != nil {
		return err
	}
	stopped := make(chan error, 1)
	go func() { stopped <- p.Failover(ctx) }()
	// Rejected steps keep a submission in flight for as long as the failover takes.
	var err error
	for probe := &rule.Steps[0]; err == nil && len(stopped) == 0; {
		err = p.matchStep(ctx, probe)
	}
	if err = cmp.Or(<-stopped, err); err != nil {
		return err
	}
	return p.match(ctx, rule)
}

// awaitLead has the core take the lease, unless it holds it.
func (p *player) awaitLead(ctx context.Context, rule *Rule) error {
	if p.epoch == 0 {
		lease, err := p.handOver(ctx, p.Wait)
		switch {
		case err != nil:
			return err
		case lease == nil:
			return rule.Steps[0].silence("it has not taken the lease within %v", p.Wait)
		case lease.GetMode() != pb.CoreMode_CORE_MODE_CHECKED || lease.GetHolder() != p.Core:
			return fmt.Errorf("%s leads in %v, but the orders are for %s in checked mode",
				lease.GetHolder(), lease.GetMode(), p.Core)
		}
		p.epoch = lease.GetEpoch()
	}
	return nil
}

func (p *player) matchStep(ctx context.Context, s *Step) (err error) {
	a := answer{status: http.StatusOK}
	if s.From == FromL1 {
		err = p.queue(ctx, s)
	}
	for n := 0; s.From == "" && n < s.Times && err == nil && a.status == http.StatusOK; n++ {
		a, err = p.enter(ctx, s)
	}
	if err != nil {
		return err
	}
	now, err := p.Client.GetLease(ctx)
	refused := a.status == http.StatusBadRequest || a.status == http.StatusUnprocessableEntity
	switch lease := now.GetLease(); {
	case err != nil:
		return err
	case lease.GetEpoch() != p.epoch:
		return s.difference("its lease has ended, and it has led again; it answered %s", a)
	case !holds(lease, p.epoch):
		return s.difference("its lease has ended, %s: %s", lease.GetEndCause(), lease.GetEndDetail())
	case s.Code == accepted && a.status != http.StatusOK, s.Code != accepted && !refused:
		return s.difference("it answered %s", a)
	case s.differsFrom(now) != "":
		return s.difference("%s", s.differsFrom(now))
	}
	return nil
}

// answer is a core's answer at its order entry.
type answer struct {
	status int
	body   []byte
}

func (a answer) String() string { return fmt.Sprintf("%d %q", a.status, bytes.TrimSpace(a.body)) }

// enter posts a step's transition, again and again while the core says that it has not executed it.
func (p *player) enter(ctx context.Context, s *Step) (a answer, err error) {
	_, err = await(ctx, p.Wait, func() (bool, error) {
		var failed error
		if a, failed = p.post(ctx, s.JSON); failed != nil && ctx.Err() == nil {
			failed = s.silence("its order entry does not answer: %v", failed)
		}
		return a.status != http.StatusServiceUnavailable, failed
	})
	return a, err
}

func (p *player) postHTTP(ctx context.Context, transition []byte) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Wait)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.Orders, bytes.NewReader(transition))
	if err != nil {
		return answer{}, err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return answer{}, err
	}
	defer func() { _ = resp.Body.Close() }() // it was only read
	body, err := io.ReadAll(io.LimitReader(resp.Body, shownAnswer))
	if err == nil {
		_, err = io.Copy(io.Discard, resp.Body) // so that the connection is used again
	}
	return answer{resp.StatusCode, body}, err
}
