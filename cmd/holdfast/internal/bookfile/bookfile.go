// Package bookfile reads the file of an order book, describes it, and archives it as the beginning of a history.
//
//	state, imported, err := bookfile.Read(out, path)
package bookfile

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Document summarizes a book.
type Document struct {
	Root     string          `json:"root"`
	Records  uint64          `json:"records"`
	Accounts uint64          `json:"accounts"`
	Markets  uint64          `json:"markets"`
	Orders   uint64          `json:"orders"`
	Assets   []assetDocument `json:"assets"`
}

type assetDocument struct {
	ID       uint32 `json:"id"`
	Token    string `json:"token"`
	Supply   uint64 `json:"supply"`
	Decimals uint8  `json:"decimals"`
	Symbol   string `json:"symbol"`
}

// DocumentOf describes a book that was read.
func DocumentOf(imported fsm.Imported) Document {
	doc := Document{
		hex.EncodeToString(imported.Root[:]),
		imported.Records, imported.Accounts, imported.Markets, imported.Orders,
		[]assetDocument{},
	}
	for _, x := range imported.Assets {
		doc.Assets = append(doc.Assets, assetDocument{x.ID, output.TokenText(x.Token), x.Supply, x.Decimals, x.Symbol})
	}
	return doc
}

// Rows prints the description as rows of a table.
func (d *Document) Rows(w io.Writer) {
	output.Row(w, "root", d.Root)
	output.Row(w, "records", d.Records)
	output.Row(w, "accounts", d.Accounts)
	output.Row(w, "markets", d.Markets)
	output.Row(w, "orders", d.Orders)
	for _, x := range d.Assets {
		asset := units.Asset{Symbol: x.Symbol, Decimals: x.Decimals}
		output.Row(w, fmt.Sprintf("asset %d", x.ID),
			fmt.Sprintf("supply %d of token %s, which is %s", x.Supply, x.Token, asset.Worth(x.Supply)))
		output.Row(w, "", fmt.Sprintf("capacity %s, smallest amount and finest price %s",
			asset.Capacity(), asset.Worth(1)))
	}
}

// Read imports the book of a new history into a state of its own, which no replica runs. It also refuses values that
// the rules allow, but that nobody could correct afterwards.
func Read(out *output.Printer, path string) (*fsm.Replayer, fsm.Imported, error) {
	state, imported, err := ReadExisting(out, path)
	doubts := imported.Doubts
	for _, x := range imported.Assets {
		if why := (units.Asset{Symbol: x.Symbol, Decimals: x.Decimals}).Cramped(); why != "" {
			doubts = append(doubts, fmt.Sprintf("line %d: asset %d: %s", x.Line, x.ID, why))
		}
	}
	if len(doubts) > 0 {
		return nil, fsm.Imported{}, exitcode.Usagef("%s: %s; nothing was imported", path, strings.Join(doubts, "\n  "))
	}
	return state, imported, err
}

// ReadExisting is Read for a book that a history has begun with or has exported, whose values are facts by now.
func ReadExisting(out *output.Printer, path string) (*fsm.Replayer, fsm.Imported, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fsm.Imported{}, fmt.Errorf("open the book: %w", err)
	}
	defer f.Close() //nolint:errcheck // read only
	out.Progress("importing %s", path)
	state, imported, err := fsm.ImportBook(offline.MachineConfig(), f)
	if _, wrong := errors.AsType[*book.LineError](err); wrong {
		err = exitcode.Usagef("%s: %w; nothing was imported: correct that line and begin again", path, err)
	}
	return state, imported, err
}

// Catalog returns the catalog of a book's assets.
func Catalog(assets []fsm.ImportedAsset) units.Catalog {
	list := make([]*pb.Asset, len(assets))
	for i, x := range assets {
		list[i] = &pb.Asset{Id: x.ID, Symbol: x.Symbol, Decimals: uint32(x.Decimals), Token: x.Token[:]}
	}
	return units.NewCatalog(list, nil)
}
