package wire_test

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The checksum vectors in deploy/manual/integrate/api.md, which other programs test against, are right.
func TestChecksumVectorsOfTheAPIPage(t *testing.T) {
	page, err := os.ReadFile("../../deploy/manual/integrate/api.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "| bids, price:size | asks | checksum |\n| --- | --- | --- |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	rows := strings.Split(table, "\n")
	if len(rows) < 5 {
		t.Fatalf("%d vectors", len(rows))
	}
	for _, row := range rows {
		cells := strings.Split(strings.Trim(row, "| "), " | ")
		b := wire.NewBook()
		for side, cell := range cells[:2] {
			for level := range strings.FieldsSeq(strings.Trim(cell, "-")) {
				price, size, _ := strings.Cut(level, ":")
				b.Set(command.Side(side), state.Level{Price: number(t, price), Size: number(t, size), Orders: 1})
			}
		}
		if want := number(t, cells[2]); uint64(b.Checksum()) != want {
			t.Errorf("%s: %d", row, b.Checksum())
		}
	}
}

func number(t *testing.T, text string) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// A clone of a book does not change with the original.
func TestBookCloneStays(t *testing.T) {
	b := wire.NewBook()
	for i := range uint64(1000) {
		b.Set(command.Bid, state.Level{Price: i + 1, Size: 1, Orders: 1})
	}
	before := b.Clone()
	b.Set(command.Bid, state.Level{Price: 1000})
	if n, m := b.Len(), before.Len(); n != 999 || m != 1000 || before.Best(command.Bid, 1)[0].Price != 1000 || b.Best(command.Bid, 1)[0].Price != 999 {
		t.Errorf("%d levels, %d before", n, m)
	}
}

// A level above 64 bits shows the largest size, and is exact again once it fits.
func TestALevelBeyond64Bits(t *testing.T) {
	b := wire.NewBook()
	b.SetOrder(command.Bid, wire.BookOrder{ID: 1, Price: 1, Size: 1 << 63})
	b.SetOrder(command.Bid, wire.BookOrder{ID: 2, Price: 1, Size: 1 << 63})
	before, after := b.SetOrder(command.Bid, wire.BookOrder{ID: 1, Price: 1})
	if before != (state.Level{Price: 1, Size: 1<<64 - 1, Orders: 2}) || after != (state.Level{Price: 1, Size: 1 << 63, Orders: 1}) {
		t.Errorf("%+v, then %+v", before, after)
	}
}
