package admission

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// statusAt returns the status of b after so many beats of its first run.
func statusAt(beats uint64) *peerv1.NodeStatus {
	runs := &peerv1.Biography{Runs: 1, Latest: []*peerv1.Run{{Id: 1, Beats: beats}}}
	return &peerv1.NodeStatus{Node: "b", Biography: runs}
}

// startedAlone returns a replica that reached nobody at its start, and remembers five beats of b.
func startedAlone(t *testing.T) *replica {
	t.Helper()
	r := newReplica(AwaitIfCopied)
	r.Observe(statusAt(5))
	r.start()
	t.Cleanup(r.stop)
	synctest.Wait()
	return r
}

func TestWhichAnswersAreAComparison(t *testing.T) {
	type answer = peerv1.ExchangeResponse
	for name, c := range map[string]struct {
		answer *answer
		counts bool
	}{
		"both are intact":    {&answer{Status: statusAt(5)}, true},
		"none":               {nil, false},
		"this one is a copy": {&answer{Status: statusAt(5), Remembered: &peerv1.Promise{Runs: 2}}, false},
		"the peer is a copy": {&answer{Status: &peerv1.NodeStatus{Node: "b", Waiting: true}}, false},
		"it may be a clone":  {&answer{Status: &peerv1.NodeStatus{Node: "b", Unproven: true}}, false},
		"of another replica": {&answer{Status: &peerv1.NodeStatus{Node: "c"}}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, began := startedAlone(t), time.Now()
			r.set(func() { r.answer = c.answer })
			if err := r.Compare("b", time.Time{}); (err == nil) != c.counts || time.Since(began) > 0 {
				t.Errorf("%s: %v after %v", name, err, time.Since(began))
			}
		})
	}
}

// The peer has connected, and cannot be called. Its own call arrives a second later.
func TestWhichCallsAreAComparison(t *testing.T) {
	type call = peerv1.ExchangeRequest
	for name, c := range map[string]struct {
		call   *call
		counts bool
	}{
		"both are intact":    {&call{Status: statusAt(5), Callee: "a"}, true},
		"this one is a copy": {&call{Status: statusAt(5), Remembered: &peerv1.Promise{Runs: 2}}, false},
		"the peer is a copy": {&call{Status: statusAt(4), Callee: "a"}, false},
		"before a transfer":  {&call{Status: statusAt(5)}, false},
		"a probe":            {&call{Status: &peerv1.NodeStatus{Node: "b", Unproven: true}}, false},
		"it names no callee": {&call{Status: statusAt(5), Remembered: &peerv1.Promise{}}, true},
		"it lists no runs":   {&call{Status: &peerv1.NodeStatus{Node: "b"}, Callee: "a"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := startedAlone(t)
			time.AfterFunc(time.Second, func() { r.VerifyCall(c.call) })
			if err := r.Compare("b", time.Now()); (err == nil) != c.counts {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestAComparisonCoversOnlyEarlierConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, earlier := startedAlone(t), time.Now()
		r.VerifyAnswer(&peerv1.ExchangeResponse{Status: statusAt(5)})
		time.Sleep(time.Millisecond)
		if r.Compare("b", time.Now()) == nil {
			t.Error("a later connection passes")
		}
		if err := r.Compare("b", earlier); err != nil {
			t.Errorf("an earlier connection fails with the status exchange: %v", err)
		}
	})
}
