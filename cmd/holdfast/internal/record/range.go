package record

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Selection is the records that a command line names: single keys, or one range.
type Selection struct {
	Keys      [][]byte
	Span      *pb.KeyRange
	FirstOnly bool
}

func selectRecords(names []string) (s Selection, err error) {
	if len(names) == 0 {
		return s, exitcode.Usagef("name at least one record\n%s", Help)
	}
	for _, name := range names {
		parts := strings.Split(name, "/")
		if slices.Contains([]string{"balances", "book", "best", "range"}, parts[0]) {
			if len(names) > 1 {
				return s, exitcode.Usagef("%s is a range, which needs a proof of its own; name it alone", name)
			}
			if s.Span, s.FirstOnly = keyRange(parts[0], parts[1:]), parts[0] == "best"; s.Span == nil {
				return s, exitcode.Usagef("%q is not a range\n%s", name, Help)
			}
			return s, nil
		}
		key, err := Key(name)
		if err != nil {
			return s, err
		}
		s.Keys = append(s.Keys, key)
	}
	return s, nil
}

// keyRange returns the range of a kind with these fields; nil if they do not fit.
func keyRange(kind string, parts []string) *pb.KeyRange {
	under := func(prefix []byte) *pb.KeyRange { return &pb.KeyRange{From: prefix, To: tree.PrefixEnd(prefix)} }
	switch {
	case kind == "balances" && len(parts) == 1:
		if account, err := literal.Uint(parts[0], 64); err == nil {
			return under(state.AppendBalancePrefix(nil, account))
		}
	case (kind == "book" || kind == "best") && len(parts) == 2:
		side, ok := map[string]command.Side{"bid": command.Bid, "ask": command.Ask}[parts[1]]
		if market, err := literal.Uint(parts[0], 32); err == nil && market != 0 && ok {
			return under(state.AppendBookPrefix(nil, uint32(market), side))
		}
	case kind == "range" && len(parts) == 2:
		from, fromErr := arg.Bytes(parts[0])
		to, toErr := arg.Bytes(parts[1])
		if fromErr == nil && toErr == nil && max(len(from), len(to)) <= tree.MaxKey && (len(to) == 0 || bytes.Compare(from, to) < 0) {
			return &pb.KeyRange{From: from, To: to}
		}
	}
	return nil
}

// RangeTable prints a proved range, and the best price if the range shows one.
func RangeTable(w io.Writer, names units.Catalog, span *pb.KeyRange, records []wire.Record) {
	from, to := span.GetFrom(), span.GetTo()
	output.Row(w, "complete", fmt.Sprintf("range/%x/%x has these records and no others: %d", from, to, len(records)))
	if len(from) != len(state.AppendBookPrefix(nil, 0, 0)) {
		return
	}
	market, side := binary.BigEndian.Uint32(from[1:]), command.Side(from[len(from)-1])
	if side > command.Ask || !bytes.Equal(from, state.AppendBookPrefix(nil, market, side)) {
		return
	}
	m := names.Market(market)
	in := " in market " + provedID(market, m.Symbol)
	if len(records) > 0 && bytes.HasPrefix(records[0].Key, from) {
		if k, err := state.DecodeOrderKey(records[0].Key); err == nil {
			output.Row(w, "best "+side.String(), provedAmount(m.Quote, k.Price)+in)
		}
	} else if len(to) == 0 || bytes.Compare(to, tree.PrefixEnd(from)) >= 0 {
		output.Row(w, "best "+side.String(), "none"+in)
	}
}
