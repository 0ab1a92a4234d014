package sweep

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/payplan"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// book returns the text of the new book, and how many orders it drops.
func (s *sweep) book(
	ctx context.Context, balances []payplan.Balance, withdrawn map[payplan.Payee]uint64,
) (_ []byte, dropped int, _ error) {
	records, dropped, err := s.plan.Book(balances, withdrawn, s.Heir)
	if errors.Is(err, payplan.ErrNoHeir) {
		return nil, 0, exitcode.Usagef("%v: name one with --fees-to", err)
	}
	if err != nil {
		return nil, 0, exitcode.Inconsistentf("%v", err)
	}
	assets, err := remote.ListAssets(ctx, s.client)
	if err != nil {
		return nil, 0, err
	}
	markets, err := remote.ListMarkets(ctx, s.client)
	if err != nil {
		return nil, 0, err
	}
	symbols := map[cursor.Listing]string{}
	for _, a := range assets.GetAssets() {
		symbols[cursor.Listing{ID: a.GetId()}] = a.GetSymbol()
	}
	for _, m := range markets.GetMarkets() {
		symbols[cursor.Listing{Market: true, ID: m.GetId()}] = m.GetSymbol()
	}
	var text bytes.Buffer
	w := book.NewWriter(&text)
	for _, r := range records {
		if t := &r.Transition; t.Kind == command.RegisterAsset {
			r.Symbol = symbols[cursor.Listing{ID: t.Asset}]
		} else if t.Kind == command.CreateMarket {
			r.Symbol = symbols[cursor.Listing{Market: true, ID: t.Market}]
		}
		err = cmp.Or(err, w.Write(r))
	}
	if err = cmp.Or(err, w.Close()); err == nil {
		_, _, err = fsm.ImportBook(offline.MachineConfig(), bytes.NewReader(text.Bytes()))
	}
	if err != nil {
		return nil, 0, fmt.Errorf("a new cluster would refuse the book: %w", err)
	}
	return text.Bytes(), dropped, nil
}

// writeBook writes the new book. It replaces no file, but an earlier run may have written the same book.
func (s *sweep) writeBook(ctx context.Context, balances []payplan.Balance, withdrawn map[payplan.Payee]uint64) error {
	assets, err := remote.ListAssets(ctx, s.client)
	for _, a := range assets.GetAssets() { // one reading of all balances, whatever the plan knows
		if s.plan.Listed[a.GetId()] && a.GetSupply() != 0 {
			return fmt.Errorf("%d units of asset %d are still in the rollup: run this again", a.GetSupply(), a.GetId())
		}
	}
	if err != nil {
		return err
	}
	text, dropped, err := s.book(ctx, balances, withdrawn)
	if err != nil {
		return err
	}
	if old, absent := os.ReadFile(s.Out); absent == nil && !bytes.Equal(old, text) {
		return exitcode.Usagef("--out: %s exists, and is not this sweep's book; run this again with another name", s.Out)
	}
	if err = durable.WriteFile(s.Out, text, 0o600); err != nil {
		return fmt.Errorf("write the book: %w; running this again writes the same one", err)
	}
	s.app.Progress("the new book is %s; it leaves out %d orders that were cancelled or whose funds have left", s.Out, dropped)
	return nil
}
