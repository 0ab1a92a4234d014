package textfile_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// An escaped text cannot end a line, a cell or a colour, or change the direction of the text after it.
func TestPrintable(t *testing.T) {
	for text, want := range map[string]string{
		"node1":                      "node1",
		"é 名 “quoted” C:\\new":       "é 名 “quoted” C:\\new",
		"a\nb\r\tc":                  `a\nb\r\tc`,
		"\x1b[31mred\x07\x00":        `\x1b[31mred\a\x00`,
		"\u0085\u009b1m\u2028\u2029": `\u0085\u009b1m\u2028\u2029`,
		"\u202eevil\u2066":           `\u202eevil\u2066`,
		"bad \xff\xfe end":           `bad \xff\xfe end`,
		"\ufffd":                     "\ufffd",
	} {
		if got := textfile.Printable(text); got != want {
			t.Errorf("%q is shown as %s, want %s", text, got, want)
		}
	}
	if got := textfile.PrintableLines("a\x00\n\tb\r\n"); got != "a\\x00\n\tb\\r\n" {
		t.Errorf("lines are shown as %q", got)
	}
}

// Escape changes the bytes of a JSON document, but not its values.
func TestEscape(t *testing.T) {
	const text = "\u202eevil\u2066 \x7f\u009b1m é 名 \U000e0001"
	var out bytes.Buffer
	if err := json.NewEncoder(textfile.Escape(&out)).Encode(text); err != nil {
		t.Fatal(err)
	}
	if want := `"\u202eevil\u2066 \u007f\u009b1m é 名 \udb40\udc01"` + "\n"; out.String() != want {
		t.Errorf("%s, want %s", out.String(), want)
	}
	var back string
	if err := json.Unmarshal(out.Bytes(), &back); err != nil || back != text {
		t.Errorf("read back as %q (%v)", back, err)
	}
}
