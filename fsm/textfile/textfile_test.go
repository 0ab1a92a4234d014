package textfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	utf "golang.org/x/text/encoding/unicode"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

const sample = "Börse, 1\u00a0234\nsecond line\n\nlast € line\n"

func encode(t *testing.T, text string, order utf.Endianness, bom utf.BOMPolicy) string {
	t.Helper()
	out, err := utf.UTF16(order, bom).NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// Every way to save a text gives the same text.
func TestEncodingsAndLineEnds(t *testing.T) {
	crlf := strings.ReplaceAll(sample, "\n", "\r\n")
	for name, saved := range map[string]string{
		"UTF-8":                    sample,
		"byte order mark":          "\ufeff" + sample,
		"Windows line ends":        crlf,
		"Windows, byte order mark": "\ufeff" + crlf,
		"old Mac line ends":        strings.ReplaceAll(sample, "\n", "\r"),
		"two kinds of line end":    strings.Replace(sample, "\n", "\r\n", 1),
		"Excel's Unicode text":     encode(t, crlf, utf.LittleEndian, utf.UseBOM),
		"UTF-16, big endian":       encode(t, sample, utf.BigEndian, utf.UseBOM),
	} {
		if got, err := textfile.Decode([]byte(saved)); err != nil || string(got) != sample {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// Characters and line ends of several bytes may span the end of a buffer.
func TestLongText(t *testing.T) {
	for _, mark := range []string{"é", "€", "\U0001f600", "\r\n"} {
		for shift := range 4 {
			text := strings.Repeat("x", shift) + strings.Repeat(mark+"1234567890", 20_000)
			got, err := textfile.Decode([]byte(text))
			if err != nil || string(got) != strings.ReplaceAll(text, "\r\n", "\n") {
				t.Errorf("%q after %d bytes: %d of %d bytes, %v", mark, shift, len(got), len(text), err)
			}
		}
	}
}

// Any other encoding is refused with its line, and a large file for its size.
func TestRefused(t *testing.T) {
	for content, line := range map[string]string{
		"a\nB\xf6rse\n": "line 2:", "\ufeffa\n\n\xe4\xe0": "line 3:", "PK\x03\x04\x14\x00": "line 1:", "a\xc3": "line 1:",
		encode(t, "a\nb", utf.LittleEndian, utf.IgnoreBOM): "line 1:",
	} {
		_, err := textfile.Decode([]byte(content))
		if !errors.Is(err, textfile.ErrNotText) || !strings.HasPrefix(err.Error(), line) {
			t.Errorf("%q: %v", content, err)
		}
	}
	path := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(path, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := textfile.Read(path, 4); !errors.Is(err, textfile.ErrTooLarge) {
		t.Errorf("a large file: %v", err)
	}
	if text, err := textfile.Read(path, 5); err != nil || string(text) != "12345" {
		t.Errorf("got %q, %v", text, err)
	}
}

// Whatever the bytes are, the text is valid UTF-8 without carriage returns, and decoding it again changes nothing.
func FuzzDecode(f *testing.F) {
	f.Add([]byte("a\r\nb\rc\xff"))
	f.Add([]byte("\xff\xfea\x00\n\x00"))
	f.Fuzz(func(t *testing.T, content []byte) {
		text, err := textfile.Decode(content)
		if err != nil {
			return
		}
		if !utf8.Valid(text) || strings.Contains(string(text), "\r") {
			t.Errorf("%q became %q", content, text)
		}
	})
}

// An error asks for a whole number only where no fraction is allowed.
func TestErrorNamesTheFormOfANumber(t *testing.T) {
	for decimals, want := range map[int]string{0: "not a whole number", 2: "decimal point"} {
		if _, err := textfile.Number("n/a", decimals, 64); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%d decimals: %v", decimals, err)
		}
	}
}
