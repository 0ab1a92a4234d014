package root

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/recoverplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from\n%s", part, text)
		}
	}
}

func TestOrderTableShowsEveryChange(t *testing.T) {
	var out strings.Builder
	output.ReceiptTable(&out, units.Catalog{}, 0, 0, wire.ReceiptProto(&state.Receipt{
		Order: 9, Fills: []state.Fill{{Maker: 4, MakerClientID: 44, Price: 100, Size: 2}},
		Reductions: []state.Reduction{{Order: 5, Price: 90, Size: 3, Cause: state.CauseReplace}},
		Dropped:    1, DropCause: state.CauseSelfTrade,
	}, 7, 1000))
	wantAll(t, out.String(), "2 at 100 with order 4 (client id 44)", "3 at 90 from order 5, 0 left (replace)",
		"dropped\t1 (self_trade)")
	out.Reset()
	output.ReceiptTable(&out, units.Catalog{}, 0, 0, wire.ReceiptProto(&state.Receipt{
		Reductions: []state.Reduction{{Order: 5, Size: 3, Cause: state.CauseCancel}}, RemainingOrders: 4,
	}, 7, 1000))
	wantAll(t, out.String(), "orders cancelled\t1", "orders left\t4")
}

func TestRecoveredHistoryIsNamedAsInTheAPI(t *testing.T) {
	withdraw := command.Transition{
		Kind: command.Withdraw, Account: 7, Asset: 1, Amount: 5,
		Address: command.Address{0xab},
	}
	text, err := recoverplan.NewHistoryLines().Append(nil, &batch.Header{Number: 3, SealTimeMs: 2000}, 1500,
		&withdraw, &state.Receipt{Sequence: 12})
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(text), `"withdraw":{"account":"7","address":"ab00`, `"code_name":"accepted"`,
		`"seal_time_ms":2000`, `"accepted_sequence":12`)
}

// The lines are encoded without the documents of the other commands, and must still be equal to those.
func TestHistoryLinesAreTheCommandsDocuments(t *testing.T) {
	lines, h := recoverplan.NewHistoryLines(), &batch.Header{Number: 1 << 60, FirstTimeMs: 5, SealTimeMs: 6}
	receipts := []state.Receipt{{}, {
		Order: 9, Sequence: 1 << 53, Fills: []state.Fill{{Maker: 4, MakerClientID: 44, Price: 100}, {Taker: 1 << 63}},
		Reductions: []state.Reduction{{Order: 5, Cause: state.CauseReplace}}, DropCause: 99,
	}}
	for kind := command.Place; kind <= command.NewestKind; kind++ {
		x, r := command.Transition{Kind: kind, Account: 7, Order: 8, Price: 1 << 60, Inbox: 3, MakerFee: 2}, &receipts[kind%2]
		got, err := lines.Append(nil, h, 7, &x, r)
		m, unknown := wire.TransitionProto(&x)
		want, unencoded := exactjson.Marshal(map[string]any{
			"batch": h.Number, "first_time_ms": h.FirstTimeMs, "seal_time_ms": h.SealTimeMs, "sequence": r.Sequence,
			"transition": output.Document(m), "receipt": output.Document(wire.ReceiptProto(r, h.Number, 7)),
		})
		if err = errors.Join(err, unknown, unencoded); err != nil || string(got) != string(want) {
			t.Errorf("%s: %v\n%s, want\n%s", kind, err, got, want)
		}
	}
}
