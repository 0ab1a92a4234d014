package conformance

// The generator executes the rules' steps with the replicas' own checks and state-transition function, and writes down
// the results. Each step names the code that it must get, so a rule cannot silently stop showing what its text says.

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"strconv"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

var update = flag.Bool("update", false, "rewrite rules.jsonl")

const (
	fileVersion = 3
	shownFills  = 8
	maxFileSize = 300 << 10
)

var notCovered = map[string]string{
	"malformed":                "depends on the cluster's versions and the lease's mode",
	"lease_required":           "depends on the session",
	"rollback_unacknowledged":  "depends on the session",
	"claim_differs":            "is what a wrong core gets",
	"refused used ids":         "depends on an option of the session",
	"an order ends the import": "a history has one import, and endImport ends this one",
}

func TestFileIsCurrent(t *testing.T) {
	g := &generator{t: t, store: state.NewNative(1)}
	g.write(File{Version: fileVersion, Program: uint32(state.Version2), NotCovered: notCovered})
	// A rule comes after those that it builds on, so that the first rule that differs names the defect.
	for _, part := range []func(*generator){
		genesisRules, roundingRules, matchingRules, adminRules, amendRules, fundsRules, feeRules, cancelRules,
		statusRules, marketBidRules, selfTradeRules, numberRules, invalidRules, queueRules, snapshotRules,
		productionRules, mixedRules, limitRules,
	} {
		part(g)
	}
	switch {
	case g.out.Len() > maxFileSize:
		t.Fatalf("the file has %d bytes; keep it below %d", g.out.Len(), maxFileSize)
	case *update:
		if err := os.WriteFile("rules.jsonl", g.out.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	case g.out.String() != rulesText:
		t.Fatal("rules.jsonl is stale: run `go generate` in this directory")
	}
}

type generator struct {
	t     *testing.T
	store *state.Native
	out   bytes.Buffer
	name  string // of the current rule

	market  uint32 // the current rule's
	account uint64 // the newest that trader has opened
	client  uint64 // the newest client id
}

func (g *generator) write(line any) {
	if err := json.NewEncoder(&g.out).Encode(line); err != nil {
		g.t.Fatal(err)
	}
}

// rule begins a rule in the market of the rule before.
func (g *generator) rule(name, text string) { g.flowRule("", name, text) }

func (g *generator) flowRule(flow Flow, name, text string) {
	g.name = name
	g.write(Rule{Name: name, Text: text, Flow: flow})
}

// policyRule begins a rule whose settings refuse some transitions after its steps.
func (g *generator) policyRule(name, text string, settings map[string]string, refused ...Step) {
	g.name = name
	g.write(Rule{Name: name, Text: text, Flow: Policy, Settings: settings, Refused: refused})
}

func (g *generator) refused(code state.Code, t tx) Step {
	text, err := protojson.Marshal(g.message(t))
	if err != nil {
		g.t.Fatal(err)
	}
	return Step{JSON: text, Code: code.String()}
}

// book begins a rule in a new market. Nothing is cleared after a rule, so a core's mistake stays in its checksums.
func (g *generator) book(name, text string) {
	g.rule(name, text)
	g.ok(g.newMarket())
}

// ok submits transitions that must be accepted, and returns the order id of the last receipt.
func (g *generator) ok(all ...tx) (order uint64) {
	g.t.Helper()
	for _, t := range all {
		order = g.want(Step{Code: accepted}, t)
	}
	return order
}

// no submits transitions that must be rejected with a code.
func (g *generator) no(code state.Code, all ...tx) {
	g.t.Helper()
	for _, t := range all {
		g.want(Step{Code: code.String()}, t)
	}
}

// want adds a step that must get the code of s.
func (g *generator) want(s Step, t tx) (order uint64) {
	g.t.Helper()
	r, code := g.add(s, g.message(t))
	if code != s.Code {
		g.t.Fatalf("rule %s: %+v is %s, want %s", g.name, t, code, s.Code)
	}
	return r.Order
}

func (g *generator) message(t tx) *pb.Transition {
	m, err := wire.TransitionProto((*command.Transition)(&t))
	if err != nil {
		g.t.Fatal(err)
	}
	// Most steps leave OFF out, which means the same.
	if p := m.GetPlace(); p != nil && t.STP == command.STPOff && t.ClientID == 0 {
		p.SelfTradePrevention = 0
	}
	if a := m.GetAmend(); a != nil && t.STP == command.STPOff {
		a.SelfTradePrevention = 0
	}
	return m
}

// add executes a transition, and writes its step.
func (g *generator) add(s Step, m *pb.Transition) (r state.Receipt, code string) {
	before := g.store.Checksums()
	t, err := wire.Transition(m)
	onlyFromL1 := t.Kind == command.Return || t.Kind == command.InboxExit // the server refuses these
	if s.Code = invalid; err == nil && (!onlyFromL1 || s.From == FromL1) {
		for range max(s.Times, 1) {
			r = execute(g.store, s.From, t)
		}
		s.Code = r.Code.String()
	}
	if s.JSON, err = protojson.Marshal(m); err != nil {
		g.t.Fatal(err)
	}
	after := g.store.Checksums()
	if s.Sequence, s.Rests = r.Sequence, r.Remaining; after.Orders != before.Orders {
		s.Orders = &after.Orders
	}
	if after.Funds != before.Funds {
		s.Funds = &after.Funds
	}
	for _, f := range r.Fills[:min(len(r.Fills), shownFills)] {
		var fill [5]string
		for i, n := range []uint64{f.Maker, f.Price, f.Size, f.MakerFee, f.TakerFee} {
			fill[i] = strconv.FormatUint(n, 10)
		}
		s.Fills = append(s.Fills, fill)
	}
	g.write(s)
	return r, s.Code
}

// execute is the state-transition function with the three rules of package fsm that depend only on the state. Play
// compares a real cluster with the file, which checks these three.
func execute(store *state.Native, from Source, t command.Transition) (r state.Receipt) {
	switch asset, known := store.Asset(t.Asset); {
	case t.Kind.FromInbox() && from != FromL1:
		return state.Receipt{Code: state.NotSubmittable}
	case t.Kind == command.Withdraw && known && t.Address == asset.Token:
		return state.Receipt{Code: state.InvalidAddress}
	case t.Kind == command.UpdateMarket && t.Status&command.KeepFees != 0:
		m, _ := store.Market(t.Market)
		t.MakerFee, t.TakerFee, t.Status = m.MakerFee, m.TakerFee, t.Status&^command.KeepFees
	}
	state.Version2.Apply(store, &t, &r, nil)
	return r
}
