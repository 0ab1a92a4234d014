package layer1

import (
	"strings"
	"testing"
)

func TestDecodeSymbol(t *testing.T) {
	number := func(n byte) string { return strings.Repeat("\x00", 31) + string([]byte{n}) }
	text := "DAI" + strings.Repeat("\x00", 29)
	for out, want := range map[string]string{
		number(32) + number(3) + text:  "DAI",
		text:                           "DAI",
		number(32) + number(99) + text: "",
		number(99) + number(3) + text:  "",
		"":                             "",
	} {
		if got := decodeSymbol([]byte(out)); got != want {
			t.Errorf("%x is read as %q, want %q", out, got, want)
		}
	}
}
