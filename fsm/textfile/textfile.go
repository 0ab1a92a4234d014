package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"

	"golang.org/x/text/encoding"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	// ErrNotText is wrapped by the refusal of a file that is neither UTF-8 nor UTF-16 with a byte order mark.
	ErrNotText = errors.New("the file is not text in UTF-8: save it as UTF-8, and a spreadsheet as CSV UTF-8")
	// ErrTooLarge is wrapped by the refusal of a file above a limit.
	ErrTooLarge = errors.New("the file is too large")
)

// newReader returns a reader of in's text, which fails with encoding.ErrInvalidUTF8 at the first other byte. The
// validator comes second, because BOMOverride checks nothing behind the mark of UTF-8.
func newReader(in io.Reader) io.Reader {
	return transform.NewReader(in, transform.Chain(utf.BOMOverride(transform.Nop), encoding.UTF8Validator))
}

// notTextAt returns the line, from 1, at which the text that was read until err stops being text, or 0. A zero byte is
// valid UTF-8, but only binary files and UTF-16 without its mark have one.
func notTextAt(text []byte, err error) uint64 {
	before, _, zero := bytes.Cut(text, []byte{0})
	if !zero && !errors.Is(err, encoding.ErrInvalidUTF8) {
		return 0
	}
	return uint64(bytes.Count(before, []byte("\n"))) + 1
}

var lineFeeds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Decode returns the text of a small file's content, with line feeds as its line ends.
func Decode(content []byte) ([]byte, error) {
	text, err := io.ReadAll(newReader(bytes.NewReader(content)))
	if line := notTextAt(text, err); line > 0 {
		return nil, fmt.Errorf("line %d: %w", line, ErrNotText)
	}
	return []byte(lineFeeds.Replace(string(text))), err
}

// Read returns the text of the file at path. It refuses a file of more than limit bytes, without reading the rest.
func Read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	content, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("%s: %w: it holds more than %d bytes", path, ErrTooLarge, limit)
	}
	text, err := Decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Trim removes white space around text, and characters without width, which text from a web page may have.
func Trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || r == '\u200b' || r == '\u2060' || r == '\ufeff'
	})
}
