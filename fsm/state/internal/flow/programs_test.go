package flow_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/state/internal/flow"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

// Today's source agrees with every committed program on random transitions. What the source accepts, the program
// accepts with the same result, so no rule was loosened. What the source rejects, the program refuses, so none was
// tightened.
func TestSourceAgreesWithEveryProgram(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs each program some hundred times")
	}
	executor, err := zkvm.Open(t.Context(), zkvm.Config{CacheDir: zkvm.SharedCache(t.Context())})
	check(t, err)
	t.Cleanup(func() { check(t, executor.Close(context.Background())) })
	for _, version := range zkvm.Versions() {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			executable, _, err := zkvm.SP1Program(version)
			check(t, err)
			sp1, err := rv64im.Load(executable)
			check(t, err)
			p := program{version: version, wasm: executor, sp1: sp1, seen: map[outcome]int{}}
			for seed := range uint64(8) {
				p.play(t, seed)
			}
			for kind := command.Place; kind <= command.NewestKind; kind++ {
				// The flow's first order ends the import.
				if kind != command.EndImport && state.Rules(version).Allows(kind) && p.seen[outcome{kind, state.Accepted}] == 0 {
					t.Errorf("no %v was accepted", kind)
				}
			}
			t.Logf("%d pairs of kind and receipt code", len(p.seen))
		})
	}
}

// program is one committed version in both of its forms.
type program struct {
	version uint32
	wasm    *zkvm.Executor
	sp1     *rv64im.Program
	seen    map[outcome]int
}

type outcome struct {
	kind command.Kind
	code state.Code
}

// play applies a flow with today's source. The program gets the accepted transitions in batches, and a sample of the
// rejected ones, each alone on the state that rejected it.
func (p *program) play(t *testing.T, seed uint64) {
	t.Helper()
	const transitions, batchSize, samples = 2000, 200, 3
	f, records := flow.New(seed, state.Rules(p.version)), tree.New(tree.Options{})
	store := state.NewTreeStore(records, state.NewMapIndex())
	pre := p.inputOn(t, records)
	var payload []command.Transition
	var r state.Receipt
	for i := range transitions {
		next := f.Next()
		payload = state.Rules(p.version).Apply(store, &next, &r, payload)
		check(t, store.Err())
		f.Observe(&next, &r)
		o := outcome{next.Kind, r.Code}
		if o.kind > command.NewestKind {
			o.kind = 0 // all unknown kinds are one case
		}
		p.seen[o]++
		if n := p.seen[o]; r.Code != state.Accepted && (n <= samples || n%100 == 0) {
			if next.Kind == command.Cancel || next.Kind == command.Amend {
				next.Account, next.Market, next.ClientID = 0, 0, 0 // a payload names the order by its id alone
			}
			p.compare(t, p.inputOn(t, records), []command.Transition{next})
		}
		if len(payload) >= batchSize || i == transitions-1 && len(payload) > 0 {
			root, accepted := p.compare(t, pre, payload)
			if !accepted || root != records.Root() {
				t.Fatalf("seed %d, transition %d: accepted %v with root %x, want %x", seed, i, accepted, root, records.Root())
			}
			pre, payload = p.inputOn(t, records), payload[:0]
		}
	}
}

// inputOn returns an input without transitions. Its witness and hints cover the whole state, so that a refusal can only
// come from a rule.
func (p *program) inputOn(t *testing.T, records *tree.Tree) guest.Input {
	t.Helper()
	version, root := records.Seal()
	view, err := records.View(version)
	check(t, err)
	defer view.Close()
	fork := view.Fork(tree.Options{})
	check(t, fork.Ascend(nil, nil, func(_, _ []byte) bool { return true }))
	var hints []state.Hint
	check(t, state.AscendOrders(view, func(k state.OrderKey, _ state.Order) bool {
		at := state.Location{Market: k.Market, Side: k.Side, Price: k.Price}
		hints = append(hints, state.Hint{Order: k.ID, Location: at})
		return true
	}))
	slices.SortFunc(hints, func(a, b state.Hint) int { return cmp.Compare(a.Order, b.Order) })
	header := batch.Header{
		Number: 1, PreRoot: root, PayloadKind: batch.PayloadTransitions, Transitions: 1, FirstSequence: 1, LastSequence: 1,
		ProgramVersion: p.version,
	}
	return guest.Input{Header: header.Append(nil), Hints: state.AppendHints(nil, hints), Witness: fork.Witness()}
}

// compare runs a payload in today's source and in the program. Both must refuse it, or give the same output.
func (p *program) compare(t *testing.T, in guest.Input, payload []command.Transition) (root tree.Hash, accepted bool) {
	t.Helper()
	in.Transitions = batch.EncodePayload(nil, payload)
	input := in.Append(nil)
	want, refusal := guest.Run(input, guest.Host{})
	if refusal != nil && guest.CodeOf(refusal) != guest.CodeTransition && guest.CodeOf(refusal) != guest.CodeInput {
		t.Fatalf("%+v: the source refuses for another reason than a rule: %v", payload[0], refusal)
	}
	// The header is made up, so the executor returns a result together with a divergence.
	result, err := p.wasm.Execute(t.Context(), input)
	_, refused := errors.AsType[*zkvm.RefusalError](err)
	if refused != (refusal != nil) || !refused && result == nil {
		t.Fatalf("%d transitions from %+v: the source says %v, the wasm program %v", len(payload), payload[0], refusal, err)
	}
	if refused {
		return root, false
	}
	if got := append(result.Journal.Append(nil), result.Diff...); !bytes.Equal(got, want) {
		t.Fatalf("%d transitions from %+v: the wasm program has another result than the source", len(payload), payload[0])
	}
	run, err := p.sp1.Run(t.Context(), input)
	check(t, err)
	if run.Status != 0 || !bytes.Equal(slices.Concat(run.Output, run.Hints), want) {
		t.Fatalf("%d transitions from %+v: the SP1 program has another result than the source", len(payload), payload[0])
	}
	return result.Journal.PostRoot, true
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
