package fsm_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func named(asset uint32, symbol string) cursor.Named {
	return cursor.Named{Listing: cursor.Listing{ID: asset}, Symbol: symbol}
}

func TestSymbolsNeedMinimumVersion3(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Settings
	h.begin(batch.PayloadTransitions)
	if r := h.event(named(1, "ETH")); r.Err == nil {
		t.Error("a symbol is accepted at minimum version 2")
	}
}

func TestSymbolsWithALeadingDigitNeedMinimumVersion4(t *testing.T) {
	for version, want := range map[uint32]string{3: "", 4: "1INCH"} {
		h := newHarness(t, testConfig())
		h.minVersion = version
		h.begin(batch.PayloadTransitions)
		r := h.event(named(1, "1INCH"))
		if got := h.restart(testConfig()).m.Cursor().Symbol(cursor.Listing{ID: 1}); got != want {
			t.Errorf("at minimum version %d the symbol is %q, want %q: %v", version, got, want, r.Err)
		}
	}
}

// A symbol lasts as long as its asset: through a restart and a recovery, but not through the asset's rollback.
func TestSymbolsFollowTheirAssets(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores
	f := h.begin(batch.PayloadTransitions)
	h.seal()
	if r := h.event(named(77, "NEW")); !errors.Is(r.Err, fsm.ErrNotListed) {
		t.Errorf("a symbol for an unknown asset: %v", r.Err)
	}
	expectCode(h, f, state.Accepted, command.Transition{Kind: command.RegisterAsset, Asset: 77})
	h.must(command.TypeCursor, cursor.Append(nil, named(1, "ETH")))
	h.must(command.TypeCursor, cursor.Append(nil, named(77, "NEW")))
	expect := func(when string, m *fsm.Machine, want string) {
		t.Helper()
		got := m.Cursor().Symbol(cursor.Listing{ID: 1}) + "," + m.Cursor().Symbol(cursor.Listing{ID: 77})
		if got != want {
			t.Errorf("after %s the symbols are %s, want %s", when, got, want)
		}
	}
	expect("a restart", h.restart(testConfig()).m, "ETH,NEW")

	for _, version := range []uint32{fsm.Cores, fsm.Settings} {
		p, err := fsm.ReplayFrom(testConfig(), bytes.NewReader(h.snapshot()))
		if err != nil {
			t.Fatal(err)
		}
		genesis := h.m.Status().Genesis
		genesis.Lineage, genesis.MinVersion = [16]byte{9}, version
		var out bytes.Buffer
		standing := fsm.Standing{Lineage: genesis.Lineage, FirstSession: 100}
		if err = p.WriteSnapshot(&out, fsm.Handover{Genesis: genesis, Index: 1, Standing: standing}); err != nil {
			t.Fatal(err)
		}
		expect("a recovery", machineFrom(t, &out), "ETH,")
	}

	if r := h.rollback(1); r.Err != nil {
		t.Fatal(r.Err)
	}
	expect("a rollback", h.m, "ETH,")
}

func machineFrom(t *testing.T, snapshot *bytes.Buffer) *fsm.Machine {
	t.Helper()
	m := fsm.New(testConfig())
	if err := m.Restore(io.NopCloser(snapshot)); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestABookHasSymbolsOutsideItsRoot(t *testing.T) {
	const usdc, other = "0x00000000000000000000000000000000000000aa", "0x00000000000000000000000000000000000000bb"
	const rest = "account,1," + other + "\nbalance,1,1,5\norder,1,1,Sell,10,5,0\nend,7\n"
	_, plain, err := fsm.ImportBook(testConfig(), strings.NewReader("holdfast book 1\nasset,1,0,eth,5\n"+
		"asset,2,0,"+usdc+",0\nasset,3,0,"+other+",0\nmarket,1,1,2,1,1,0,0,open\n"+rest))
	if err != nil {
		t.Fatal(err)
	}
	p, got, err := fsm.ImportBook(testConfig(), strings.NewReader("holdfast book 1\nasset,1,0,ETH,5,ETH\n"+
		"asset,symbol,id,decimals,token,supply\nasset,eth,2,0,"+usdc+",0\nasset,1INCH,3,0,"+other+",0\n"+
		"market,1,1,2,1,1,0,0,open,ETH-USDC\n"+rest))
	if err != nil || got.Root != plain.Root || len(got.Doubts) != 1 {
		t.Fatalf("root %x, want %x; doubts %q; %v", got.Root, plain.Root, got.Doubts, err)
	}
	genesis := command.Genesis{
		Lineage: [16]byte{1}, PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits(),
		MinVersion: fsm.Cores, // which does not allow 1INCH
	}
	var snapshot, exported bytes.Buffer
	if err = p.WriteGenesis(&snapshot, genesis); err != nil {
		t.Fatal(err)
	}
	if _, err = fsm.ExportBook(testConfig(), &snapshot, 0, &exported); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"00,5,ETH\n", "aa,0\n", "bb,0\n", "open,ETH-USDC\n", ",ask,10,5,0\n"} {
		if !strings.Contains(exported.String(), want) {
			t.Errorf("the exported book lacks %q:\n%s", want, &exported)
		}
	}
}

func TestTheZeroAddressInABookIsADoubt(t *testing.T) {
	text := fmt.Sprintf("holdfast book 1\naccount,1,0x%040d\naccount,2,0x%040d\naccount,3,0x%040d\nend,3\n", 1, 0, 0)
	_, got, err := fsm.ImportBook(fsm.Config{}, strings.NewReader(text))
	if err != nil || len(got.Doubts) != 1 || !strings.HasPrefix(got.Doubts[0], "line 3: the account has the zero address (2 ") {
		t.Errorf("doubts %q; %v", got.Doubts, err)
	}
}
