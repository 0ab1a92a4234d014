package tables_test

import (
	"errors"
	"math"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/tables"
)

func TestNoAmountLosesADigit(t *testing.T) {
	for decimals, want := range map[uint8]string{
		0: "18446744073709551615", 9: "18446744073.709551615", 18: "18.446744073709551615",
	} {
		export := &tables.Export{Directory: t.TempDir(), Formats: []tables.Format{tables.CSV, tables.Parquet}}
		const most = math.MaxUint64
		write(export, command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: decimals},
			command.Transition{Kind: command.Deposit, Account: most, Asset: 1, Amount: most},
			command.Transition{Kind: command.Withdraw, Account: most, Asset: 1, Amount: most, Address: command.Address{1}})
		text, err := os.ReadFile(filepath.Join(export.Directory, "postings.csv"))
		must(err)
		rows, err := parquet.ReadFile[struct {
			Account uint64   `parquet:"account"`
			Amount  [16]byte `parquet:"amount"`
		}](filepath.Join(export.Directory, "postings", "000000000001.parquet"))
		must(err)
		for i, sign := range []string{"", "-"} {
			units := new(big.Int).SetBytes(rows[i].Amount[:])
			if units.Bit(127) == 1 {
				units.Sub(units, new(big.Int).Lsh(big.NewInt(1), 128))
			}
			exact, _ := new(big.Rat).SetString(sign + want)
			if got := new(big.Rat).SetFrac(units, big.NewInt(1e18)); got.Cmp(exact) != 0 || rows[i].Account != most {
				t.Errorf("Parquet has %s for account %d, want %s", got.FloatString(18), rows[i].Account, sign+want)
			}
			if !strings.Contains(string(text), ",18446744073709551615,1,,"+sign+want+",") {
				t.Errorf("CSV lacks %s:\n%s", sign+want, text)
			}
		}
	}
}

// A spreadsheet rewrites a file when it saves it. Rows that were appended to that would not be what they seem.
func TestAnEditedFileIsNotContinued(t *testing.T) {
	for name, edit := range map[string]func(text string) string{
		"with a byte order mark": func(text string) string { return "\ufeff" + text },
		"with semicolons":        func(text string) string { return strings.ReplaceAll(text, ",", ";") },
		"emptied":                func(string) string { return "" },
	} {
		export := &tables.Export{Directory: t.TempDir(), Formats: []tables.Format{tables.CSV}}
		w, err := tables.Open(export, 1, nil)
		must(err)
		ends, err := w.Close()
		must(err)
		path := filepath.Join(export.Directory, "fills.csv")
		text, err := os.ReadFile(path)
		must(errors.Join(err, os.WriteFile(path, []byte(edit(string(text))), 0o600)))
		_, err = tables.Open(export, 2, ends)
		if left, _ := os.ReadFile(path); !errors.Is(err, tables.ErrEdited) || string(left) != edit(string(text)) {
			t.Errorf("%s: %v, and the file has %q", name, err, left)
		}
	}
}
