package book_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

const small = `holdfast book 1
asset,1,2,0x0000000000000000000000000000000000000000,100
asset,2,2,0x00000000000000000000000000000000000000ff,18446744073709551615
market,7,1,2,10,20,30,65535,cancel_only
account,9,0x0102030405060708090a0b0c0d0e0f1011121314
balance,9,1,100
order,7,9,ask,10,20,0
order,7,9,bid,10,20,5
end,7
`

func records(in io.Reader) (out []book.Record, err error) {
	r := book.NewReader(in)
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return out, err
		}
		out = append(out, record)
	}
}

func written(tb rapid.TB, rs []book.Record) []byte {
	tb.Helper()
	var out bytes.Buffer
	w := book.NewWriter(&out)
	for _, r := range rs {
		if err := w.Write(r); err != nil {
			tb.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		tb.Fatal(err)
	}
	return out.Bytes()
}

// The reader reads every field of every kind, and numbers the records.
func TestRead(t *testing.T) {
	got, err := records(iotest.OneByteReader(strings.NewReader(small)))
	if err != nil {
		t.Fatal(err)
	}
	want := []book.Record{
		{1, 2, command.Transition{Kind: command.RegisterAsset, Asset: 1, Decimals: 2}, 100, ""},
		{2, 3, command.Transition{Kind: command.RegisterAsset, Asset: 2, Decimals: 2, Address: command.Address{19: 0xff}}, 1<<64 - 1, ""},
		{3, 4, command.Transition{
			Kind: command.CreateMarket, Market: 7, Asset: 1, Quote: 2, Tick: 10, Lot: 20, MakerFee: 30, TakerFee: 65535, Status: command.CancelOnly,
		}, 0, ""},
		{4, 5, command.Transition{
			Kind: command.ImportAccount, Account: 9, Address: command.Address{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20},
		}, 0, ""},
		{5, 6, command.Transition{Kind: command.ImportBalance, Account: 9, Asset: 1, Amount: 100}, 0, ""},
		{6, 7, command.Transition{Kind: command.ImportOrder, Market: 7, Account: 9, Side: command.Ask, Price: 10, Size: 20}, 0, ""},
		{7, 8, command.Transition{Kind: command.ImportOrder, Market: 7, Account: 9, Side: command.Bid, Price: 10, Size: 20, ClientID: 5}, 0, ""},
	}
	if len(got) != len(want) {
		t.Fatalf("%d records, want %d", len(got), len(want))
	}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("record %d: %+v", i, got[i])
		}
	}
	if text := written(t, got); string(text) != small {
		t.Errorf("written again:\n%s", text)
	}
}

// Each form that doc.go lists gives the records of the clean book, with their line numbers.
func TestForms(t *testing.T) {
	want, err := records(strings.NewReader(small))
	if err != nil {
		t.Fatal(err)
	}
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(strings.ReplaceAll(small, ",", "\t"), "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	all := func(from, to string) string { return strings.ReplaceAll(small, from, to) }
	once := func(from, to string) string {
		if !strings.Contains(small, from) {
			t.Fatalf("%q is not in the book", from)
		}
		return strings.Replace(small, from, to, 1)
	}
	for name, text := range map[string]string{
		"Windows line ends":          all("\n", "\r\n"),
		"byte order mark":            "\ufeff" + small,
		"Excel's Unicode text":       utf16,
		"no line end at the end":     strings.TrimSuffix(small, "\n"),
		"blank lines":                all("\n", "\n\n  \n") + "\n\n",
		"rows of separators":         all("\n", "\n,,,,\n"),
		"padded rows":                all("\n", ",,,\n"),
		"trailing separator":         all("\n", ",\n"),
		"semicolons":                 all(",", ";"),
		"semicolons, padded":         strings.ReplaceAll(all(",", ";"), "\n", ";;;\n"),
		"tabs":                       all(",", "\t"),
		"pipes":                      all(",", "|"),
		"spaces around fields":       all(",", " , "),
		"quoted fields":              strings.ReplaceAll(`"`+strings.ReplaceAll(strings.TrimSuffix(small, "\n"), "\n", "\"\n\"")+`"`, ",", `","`),
		"each line in one cell":      `"` + strings.ReplaceAll(strings.TrimSuffix(small, "\n"), "\n", "\"\n\"") + `"`,
		"capitals":                   strings.ToUpper(small),
		"a title above, a hint":      "sep=,\nOur book of May,,\n,,\n" + small,
		"thousands as text":          once(",18446744073709551615", `,"18,446,744,073,709,551,615"`),
		"thousands by points":        once(",18446744073709551615", ",18.446.744.073.709.551.615"),
		"no-break spaces":            once(",18446744073709551615", ",18\u00a0446\u00a0744\u202f073\u00a0709\u00a0551\u00a0615"),
		"Swiss thousands":            once(",18446744073709551615", ",18'446'744'073'709'551'615"),
		"decimals that are zero":     all(",20,", ",20.0,"),
		"decimal comma":              strings.ReplaceAll(all(",", ";"), ";20;", ";20,00;"),
		"thousands and decimals":     once(",65535,", `,"65,535.00",`),
		"exponent":                   all(",20,", ",2E+1,"),
		"exponent with all digits":   once(",18446744073709551615", ",1.8446744073709551615e19"),
		"plus sign":                  all(",20,", ",+20,"),
		"apostrophe of a text cell":  all(",20,", ",'20,"),
		"leading zeros":              all(",9,", ",0009,"),
		"address from a database":    once("0x0102030405060708090a0b0c0d0e0f1011121314", `\x0102030405060708090a0b0c0d0e0f1011121314`),
		"status in words":            once("cancel_only", "Cancel Only"),
		"column names":               once("order,7,9,ask", "ORDER,Market,Account,Side,Price,Size,Client_ID\norder,7,9,ask"),
		"columns in another order":   strings.NewReplacer("order,7,9,ask,10,20,0\n", "Client ID,,Side,Size,Price,Account,Market,order\n0,,ask,20,10,9,7,order\n", "order,7,9,bid,10,20,5", "5,,bid,20,10,9,7,order").Replace(small),
		"balances in another order":  once("balance,9,1,100", "balance,amount,asset,account\nbalance,100,1,9"),
		"a comma too many in quotes": once("balance,9,1,100", `"balance","9","1"," 100 "`),
	} {
		got, wrong := records(strings.NewReader(text))
		if wrong != nil || len(got) != len(want) {
			t.Errorf("%s: %d records, %v", name, len(got), wrong)
			continue
		}
		for i := range want {
			if got[i].Line = want[i].Line; got[i] != want[i] {
				t.Errorf("%s: record %d: %+v", name, i, got[i])
			}
		}
	}
	got, err := records(strings.NewReader("Book\r\n\r\n" + all("\n", "\r\n\r\n")))
	if err != nil || got[0].Line != 5 || got[6].Line != 17 {
		t.Errorf("lines of records: %+v, %v", got, err)
	}
}

// An address in both letter cases carries a checksum. The addresses are those of EIP-55.
func TestAddressChecksum(t *testing.T) {
	const with = "holdfast book 1\naccount,1,%s\nend,1\n"
	for _, a := range []string{"0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359"} {
		if got, err := records(strings.NewReader(fmt.Sprintf(with, a))); err != nil || hex.EncodeToString(got[0].Transition.Address[:]) != strings.ToLower(a[2:]) {
			t.Errorf("%s: %+v, %v", a, got, err)
		}
		mistyped := strings.Replace(a, "9", "8", 1)
		if _, err := records(strings.NewReader(fmt.Sprintf(with, mistyped))); err == nil || !strings.Contains(err.Error(), "line 2, column 3") || !strings.Contains(err.Error(), "checksum") {
			t.Errorf("%s: %v", mistyped, err)
		}
	}
}

// The reader refuses every other form, and names the place, the cause and the fix.
func TestMalformed(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		line           uint64
		column         int
		says           string
	}{
		{"title", "book 1", "book 2", 1, 0, `version 2`},
		{"no title", "holdfast book 1\n", "", 1, 0, `make "holdfast book 1" the first line`},
		{"sorted lines", "holdfast book 1\n", "account,1,0x\nholdfast book 1\n", 1, 0, `do not sort`},
		{"another file", small, "id;name\n1;x\n", 1, 0, `want the first line "holdfast book 1"`},
		{"an empty file", small, "", 1, 0, "empty"},
		{"a workbook", small, "PK\x03\x04\x14\x00", 1, 0, "a spreadsheet as CSV"},
		{"old Mac line ends", small, strings.ReplaceAll(small, "\n", "\r"), 1, 0, "carriage return"},
		{"Windows-1252", "balance,9,1,100", "balance,9,1,1\xa0000", 6, 0, "not text in UTF-8"},
		{"the same, far down", "balance,9,1,100", strings.Repeat(" \n", 1<<19) + "\xa0", 6 + 1<<19, 0, "not text in UTF-8"},
		{"cut off", "order,7,9,bid,10,20,5\nend,7\n", "", 7, 0, "ends before its last line: if nothing is missing, add the line end,6"},
		{"a record missing", "balance,9,1,100\n", "", 8, 0, `6 records stand above, the last line says 7`},
		{"last line with more", "end,7", "end,7,7", 9, 3, `"7" follows the last column of end`},
		{"behind the last line", "end,7\n", "end,7\n\norder,7\n", 11, 0, `"order,7" follows the last line`},
		{"unknown kind", "balance", "balances", 6, 1, `"balances" is none of`},
		{"field missing", "bid,10,20,5", "bid,10,20", 8, 7, `client id "" is empty`},
		{"field too many", "bid,10,20,5", "bid,10,20,5,6", 8, 8, "follows the last column"},
		{"empty number", "balance,9,1,100", "balance,9,,100", 6, 3, "asset"},
		{"not decimal", "balance,9,1,100", "balance,9,0x1,100", 6, 3, "digits alone"},
		{"a fraction", "balance,9,1,100", "balance,9,1,100.5", 6, 4, `amount "100.5" is not a whole number: write it in the smallest unit`},
		{"a small number", "balance,9,1,100", "balance,9,1,1E-2", 6, 4, "not a whole number"},
		{"a point or thousands", "balance,9,1,100", "balance,9,1,1.234", 6, 4, `"1.234" can mean 1234 or 1.234`},
		{"a comma or thousands", "balance,9,1,100", `balance,9,1,"123,456"`, 6, 4, `"123,456" can mean 123456 or 123.456`},
		{"uneven groups", "balance,9,1,100", `balance,9,1,"1,23,4"`, 6, 4, "uneven groups"},
		{"mixed groups", "balance,9,1,100", "balance,9,1,1.234 567", 6, 4, "uneven groups"},
		{"lost digits", "balance,9,1,100", "balance,9,1,1.23457E+15", 6, 4, "lost digits"},
		{"perhaps lost digits", "balance,9,1,100", "balance,9,1,1.50E+10", 6, 4, "lost digits"},
		{"negative", "balance,9,1,100", "balance,9,1,-100", 6, 4, "negative"},
		{"negative in brackets", "balance,9,1,100", "balance,9,1,(100)", 6, 4, "negative"},
		{"a unit", "balance,9,1,100", "balance,9,1,100 USD", 6, 4, "digits alone"},
		{"33 bits", "balance,9,1,100", "balance,9,4294967296,100", 6, 3, "above 4294967295"},
		{"65 bits", ",18446744073709551615", ",18446744073709551616", 3, 5, "above 18446744073709551615"},
		{"fee of 17 bits", "65535", "65536", 4, 8, "taker fee"},
		{"decimals of 9 bits", "asset,1,2", "asset,1,256", 2, 3, "above 255"},
		{"status", "cancel_only", "closed", 4, 9, "open, halted, cancel_only"},
		{"side", "bid", "long", 8, 4, "bid, ask"},
		{"short address", "1314\n", "13\n", 5, 3, "40 hexadecimal"},
		{"long address", "1314\n", "131415\n", 5, 3, "40 hexadecimal"},
		{"column names with one missing", "balance,9,1", "balance,account,asset\nbalance,9,1", 6, 0, `no "amount"`},
		{"an unread column", "balance,9,1", "balance,account,asset,amount,Frozen\nbalance,9,1", 6, 5, `"Frozen" of balance is none`},
		{"a column twice", "balance,9,1", "balance,account,asset,amount,AMOUNT\nbalance,9,1", 6, 5, "given twice"},
		{"a symbol of a balance", "balance,9,1", "balance,account,asset,amount,symbol\nbalance,9,1", 6, 5, "is none of"},
		{"a column without a name", "balance,9,1", "balance,account,,asset,amount\nbalance,9,5,1", 7, 3, "without a name"},
		{"quote in a cell", "balance,9,1,100", `balance,9,1,1"00`, 6, 0, "quote"},
		{"quote without its partner", "balance,9,1,100", `balance,9,1,"100`, 6, 0, "quote"},
		{"endless line", "bid,10,20,5", "bid,10,20,5" + strings.Repeat("0", 1<<21), 8, 0, "longer than"},
		{"endless quote", "bid,10,20,5", `bid,10,20,"5` + strings.Repeat("\n", 1<<21), 8, 0, "longer than"},
		{"endless first line", "holdfast", strings.Repeat(" ", 1<<21), 1, 0, "longer than"},
	} {
		text := strings.Replace(small, c.from, c.to, 1)
		if text == small {
			t.Fatalf("%s changes nothing", c.name)
		}
		_, err := records(strings.NewReader(text))
		wrong, ok := errors.AsType[*book.LineError](err)
		if !ok || !errors.Is(err, book.ErrMalformed) || wrong.Line != c.line || wrong.Column != c.column || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	broken := errors.New("broken disk")
	if _, err := records(io.MultiReader(strings.NewReader(small[:50]), iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("an error of the reader: %v", err)
	}
}

// The writer refuses a record that no book can hold.
func TestWriteRefuses(t *testing.T) {
	w := book.NewWriter(io.Discard)
	for _, tr := range []command.Transition{
		{Kind: command.Place}, {Kind: command.EndImport}, {}, {Kind: command.CreateMarket, Market: 1, Status: 3},
	} {
		if err := w.Write(book.Record{Transition: tr}); !errors.Is(err, book.ErrMalformed) {
			t.Errorf("%v: %v", tr.Kind, err)
		}
	}
}

// Any record is read as it was written.
func TestRoundTrip(t *testing.T) {
	n64, n32 := rapid.Uint64(), rapid.Uint32()
	address := rapid.Custom(func(t *rapid.T) (a command.Address) {
		copy(a[:], rapid.SliceOfN(rapid.Byte(), len(a), len(a)).Draw(t, "address"))
		return a
	})
	record := rapid.Custom(func(t *rapid.T) (r book.Record) {
		tr := &r.Transition
		switch rapid.IntRange(0, 4).Draw(t, "kind") {
		case 0:
			tr.Kind, tr.Asset, tr.Decimals, tr.Address = command.RegisterAsset, n32.Draw(t, "id"), rapid.Uint8().Draw(t, "decimals"), address.Draw(t, "token")
			r.Supply = n64.Draw(t, "supply")
		case 1:
			tr.Kind, tr.Market, tr.Asset, tr.Quote = command.CreateMarket, n32.Draw(t, "id"), n32.Draw(t, "base"), n32.Draw(t, "quote")
			tr.Tick, tr.Lot = n64.Draw(t, "tick"), n64.Draw(t, "lot")
			tr.MakerFee, tr.TakerFee = rapid.Uint16().Draw(t, "maker"), rapid.Uint16().Draw(t, "taker")
			tr.Status = command.MarketStatus(rapid.IntRange(0, 2).Draw(t, "status"))
		case 2:
			tr.Kind, tr.Account, tr.Address = command.ImportAccount, n64.Draw(t, "id"), address.Draw(t, "address")
		case 3:
			tr.Kind, tr.Account, tr.Asset, tr.Amount = command.ImportBalance, n64.Draw(t, "account"), n32.Draw(t, "asset"), n64.Draw(t, "amount")
		case 4:
			tr.Kind, tr.Market, tr.Account = command.ImportOrder, n32.Draw(t, "market"), n64.Draw(t, "account")
			tr.Side = command.Side(rapid.IntRange(0, 1).Draw(t, "side"))
			tr.Price, tr.Size, tr.ClientID = n64.Draw(t, "price"), n64.Draw(t, "size"), n64.Draw(t, "client")
		}
		return r
	})
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.SliceOf(record).Draw(t, "records")
		got, err := records(bytes.NewReader(written(t, want)))
		if err != nil || len(got) != len(want) {
			t.Fatalf("%d of %d records: %v", len(got), len(want), err)
		}
		for i := range want {
			want[i].Number, want[i].Line = uint64(i)+1, uint64(i)+2
			if got[i] != want[i] {
				t.Fatalf("record %d: %+v, wrote %+v", i, got[i], want[i])
			}
		}
	})
}

// The reader refuses a file with a line number, or its records survive being written and read again.
func FuzzRead(f *testing.F) {
	f.Add([]byte(small))
	f.Add([]byte("holdfast book 1\nend,0\n"))
	f.Add([]byte("x\r\nHoldfast Book 1;;\r\nbalance;amount;asset;account\r\nbalance;1.234.567,0;'1;2E+3\r\nend;1"))
	f.Fuzz(func(t *testing.T, text []byte) {
		rs, err := records(bytes.NewReader(text))
		if err != nil {
			if _, ok := errors.AsType[*book.LineError](err); !ok {
				t.Fatalf("an error without a line: %v", err)
			}
			return
		}
		again, err := records(bytes.NewReader(written(t, rs)))
		if err != nil || len(again) != len(rs) {
			t.Fatalf("%q: %d records, written again %d: %v", text, len(rs), len(again), err)
		}
		for i := range rs {
			if again[i].Line = rs[i].Line; again[i] != rs[i] {
				t.Errorf("%q: record %+v became %+v", text, rs[i], again[i])
			}
		}
	})
}
