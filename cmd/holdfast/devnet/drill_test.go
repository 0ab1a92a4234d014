package devnet

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A drill's report has its fields for scripts and its table for people. A drill that was cut short counts as broken.
func TestDrillReport(t *testing.T) {
	d := &drill{
		kind: drillKind{name: "leader-kill"}, o: DrillOptions{Rounds: 3, Replicas: 3},
		firsts:     []time.Duration{300 * time.Millisecond, 100 * time.Millisecond, 200 * time.Millisecond},
		consistent: []time.Duration{time.Second, 3 * time.Second, 2 * time.Second},
		timeline:   []DrillEvent{{AtMs: 1500, Round: 1, Event: "node1 killed"}},
	}
	rep := d.report(&Summary{Broken: []string{}})
	if rep.TimeToFirstWriteMs.MedianMs < 199 || rep.TimeToFirstWriteMs.MaximumMs != 300 || rep.TimeToConsistentMs.MaximumMs != 3000 || len(rep.Broken) != 0 {
		t.Errorf("report %+v", rep)
	}
	doc, err := json.Marshal(rep)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`"drill":"leader-kill"`, `"rounds":3`, `"time_to_first_write_ms":{`, `"median":`, `"p90":`, `"maximum":300`, `"time_to_consistent_ms":{`,
		`"acknowledged_lost":0,"lost_beyond_l1":0`, `"anchors_doubled":0`, `"timeline":[{"at_ms":1500,"round":1,"event":"node1 killed"}]`, `"broken":[]`,
	} {
		if !strings.Contains(string(doc), want) {
			t.Errorf("no %s in %s", want, doc)
		}
	}
	var text bytes.Buffer
	rep.WriteTable(&text)
	if !strings.Contains(text.String(), "1.500 s\tround 1: node1 killed") {
		t.Errorf("table:\n%s", &text)
	}
	d.consistent = d.consistent[:2]
	if rep = d.report(&Summary{}); !slices.Contains(rep.Broken, "only 2 of 3 rounds were completed") {
		t.Errorf("broken: %v", rep.Broken)
	}
	if rep = d.report(&Summary{Broken: []string{"acknowledged transitions are lost"}}); len(rep.Broken) != 2 {
		t.Errorf("broken: %v", rep.Broken)
	}
}

// After the loss of a cluster, transitions newer than the recovered state count as lost, and all others are still audited. A
// recovered state older than L1's finalized batch is a defect (invariant 9).
func TestReportOfALostCluster(t *testing.T) {
	l := &load{accepted: []acknowledged{{1, 11}, {2, 12}, {3, 13}, {4, 14}}}
	d := &drill{
		kind: drillKind{name: "cluster-loss", losesCluster: true}, o: DrillOptions{Rounds: 1}, consistent: []time.Duration{1},
	}
	if d.lost = l.forget(2); d.lost != 2 || !slices.Equal(l.accepted, []acknowledged{{1, 11}, {2, 12}}) {
		t.Errorf("lost %d, still audited %v", d.lost, l.accepted)
	}
	if again := l.forget(2); again != 0 {
		t.Errorf("%d of them twice", again)
	}
	if rep := d.report(&Summary{AcknowledgedLost: 1}); rep.AcknowledgedLost != 3 || rep.LostBeyondL1 != 2 || len(rep.Broken) != 0 {
		t.Errorf("report %+v", rep)
	}
	d.unanchored = append(d.unanchored, "batch 9 was final on L1 and batch 8 came back")
	if rep := d.report(&Summary{}); len(rep.Broken) != 1 {
		t.Errorf("broken %v", rep.Broken)
	}
	if got := string(lastLine([]byte("a\nb: c\n"))); got != "b: c" {
		t.Errorf("last line %q", got)
	}
}

// The audit finds an epoch that wrote after its successor began, or before it began itself.
func TestOverlappingEpochsAreFound(t *testing.T) {
	wrote := func(number, began, first, last uint64) *epoch {
		granted := &pb.LeadResponse{Lease: &pb.Lease{Epoch: number}, Mark: &pb.StreamMark{Sequence: began}}
		return &epoch{granted: granted, first: first, last: last}
	}
	for want, epochs := range map[string][]*epoch{
		"": {wrote(1, 5, 6, 9), wrote(2, 9, 0, 0), wrote(4, 11, 12, 12)},
		"epoch 1 wrote sequence 10, and epoch 2 began after 9": {wrote(1, 5, 6, 10), wrote(2, 9, 11, 12)},
		"epoch 1 wrote sequence 9, and epoch 1 began after 9":  {wrote(1, 5, 6, 9), wrote(1, 9, 10, 12)},
		"epoch 2 began after sequence 9, and wrote 9":          {wrote(1, 5, 6, 8), wrote(2, 9, 9, 12)},
	} {
		if got := strings.Join(overlaps(epochs), "; "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A disputed order may be on L1 only in a block after the operator's decision.
func TestDisputeEndsWithTheDecision(t *testing.T) {
	d := dispute{account: 3, clientID: 8, decided: 20}
	order := command.Transition{Kind: command.Place, Account: 3, ClientID: 8}
	if !d.forbids(&order, 20) || d.forbids(&order, 21) {
		t.Errorf("forbidden in block 20: %v, in block 21: %v", d.forbids(&order, 20), d.forbids(&order, 21))
	}
}

// The safe drill runs on a cluster that it did not start, and does not change the book.
func TestDrillOnANamedCluster(t *testing.T) {
	t.Parallel()
	o := shortRun(t)
	r := newRun(o)
	defer func() {
		if err := r.close(); err != nil {
			t.Error(err)
		}
	}()
	dir, _, err := directory(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if err = r.start(context.WithoutCancel(t.Context()), dir); err != nil {
		t.Fatal(err)
	}
	events := 0
	rep, err := DrillNamed(t.Context(), NamedOptions{
		Endpoints: r.replicas.endpoints(), Rounds: 2, Settle: 2 * time.Minute, Event: func(DrillEvent) { events++ },
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(rep.Broken) != 0 || rep.AcknowledgedLost != 0 || rep.TimeToFirstWriteMs.Rounds != 2 || rep.Replicas != 3 || events != 6 || len(rep.Timeline) != events {
		t.Errorf("%+v", rep)
	}
	heads, err := askUntilAnswered(t.Context(), r.heads)
	if err != nil {
		t.Fatal(err)
	}
	if heads.GetApplied() != 0 {
		t.Errorf("%d transitions were accepted by a drill on somebody's cluster", heads.GetApplied())
	}
}
