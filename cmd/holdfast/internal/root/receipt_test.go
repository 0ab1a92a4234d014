package root

import (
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
	line, err := recoverplan.DescribeExecuted(&batch.Header{Number: 3, SealTimeMs: 2000},
		&withdraw, &state.Receipt{Sequence: 12})
	if err != nil {
		t.Fatal(err)
	}
	text, err := exactjson.Marshal(line)
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(text), `"withdraw":{"account":"7","address":"ab00`, `"code_name":"accepted"`,
		`"seal_time_ms":2000`, `"accepted_sequence":12`)
}
