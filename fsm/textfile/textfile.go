package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var (
	// ErrNotText is wrapped by the refusal of a file that is not text.
	ErrNotText = errors.New("the file is not text")
	// ErrTooLarge is wrapped by the refusal of a file above a limit.
	ErrTooLarge = errors.New("the file is too large")
)

// binaryFormats lists the first bytes of files that people mistake for text files, each with a way to get text.
var binaryFormats = []struct{ begins, advice string }{
	{"PK\x03\x04", "it is a workbook or a zip archive: save the sheet as CSV, or unpack the archive"},
	{"\xd0\xcf\x11\xe0", "it is an old Excel workbook: save the sheet as CSV"},
	{"\x1f\x8b", "it is compressed: unpack it with gunzip"},
	{"\xfd7zXZ\x00", "it is compressed: unpack it with unxz"},
	{"\x28\xb5\x2f\xfd", "it is compressed: unpack it with unzstd"},
	{"BZh", "it is compressed: unpack it with bunzip2"},
	{"%PDF", "it is a PDF: export the text itself"},
}

// NewReader returns a reader of in's text. It reads about 64 KiB ahead of its caller, and keeps no more in memory.
func NewReader(in io.Reader) (io.Reader, error) {
	buffered := bufio.NewReaderSize(in, 1<<16)
	head, err := buffered.Peek(512)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	for _, b := range binaryFormats {
		if bytes.HasPrefix(head, []byte(b.begins)) {
			return nil, fmt.Errorf("%w: %s", ErrNotText, b.advice)
		}
	}
	var fallback transform.Transformer = transform.Nop
	marked := bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
	switch {
	case marked || bytes.IndexByte(head, 0) < 0:
	case len(head) > 1 && head[0] != 0 && head[1] == 0:
		fallback = utf.UTF16(utf.LittleEndian, utf.IgnoreBOM).NewDecoder()
	case len(head) > 1 && head[0] == 0 && head[1] != 0:
		fallback = utf.UTF16(utf.BigEndian, utf.IgnoreBOM).NewDecoder()
	default:
		return nil, fmt.Errorf("%w: it holds zero bytes: name another file, or save this one as text", ErrNotText)
	}
	return transform.NewReader(transform.NewReader(buffered, utf.BOMOverride(fallback)), normalizer{}), nil
}

// normalizer ends every line with a line feed, and decodes bytes that are not UTF-8 as Windows-1252.
type normalizer struct{ transform.NopResetter }

func (normalizer) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	for nSrc < len(src) {
		if run := plain(src[nSrc:]); run > 0 {
			n := copy(dst[nDst:], src[nSrc:nSrc+run])
			nDst, nSrc = nDst+n, nSrc+n
			if n < run {
				return nDst, nSrc, transform.ErrShortDst
			}
			continue
		}
		if len(dst)-nDst < utf8.UTFMax {
			return nDst, nSrc, transform.ErrShortDst
		}
		rest := src[nSrc:]
		switch {
		case !atEOF && (len(rest) == 1 || !utf8.FullRune(rest)):
			return nDst, nSrc, transform.ErrShortSrc
		case rest[0] == '\r':
			dst[nDst] = '\n'
			nDst++
			nSrc++
			if len(rest) > 1 && rest[1] == '\n' {
				nSrc++
			}
		default:
			r, size := utf8.DecodeRune(rest)
			if r == utf8.RuneError && size == 1 {
				r = charmap.Windows1252.DecodeByte(rest[0])
			}
			nDst += utf8.EncodeRune(dst[nDst:], r)
			nSrc += size
		}
	}
	return nDst, nSrc, nil
}

// plain returns how many bytes at the beginning of b need no change.
func plain(b []byte) int {
	for i, c := range b {
		if c == '\r' || c >= utf8.RuneSelf {
			return i
		}
	}
	return len(b)
}

// Decode returns the text of a small file's content.
func Decode(content []byte) ([]byte, error) {
	r, err := NewReader(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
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

// Value returns the single value in a file, such as a key, a token or a URL, without white space and quotes around
// it.
func Value(text []byte) string {
	v := Trim(string(text))
	for _, pair := range []string{`""`, `''`, "\u201c\u201d", "\u201e\u201c", "\u2018\u2019", "``"} {
		runes := []rune(pair)
		if inner, ok := strings.CutPrefix(v, string(runes[0])); ok {
			if inner, ok = strings.CutSuffix(inner, string(runes[1])); ok {
				return Trim(inner)
			}
		}
	}
	return v
}

// Trim removes white space around text, and characters without width, which text from a web page may have.
func Trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || r == '\u200b' || r == '\u2060' || r == '\ufeff' || r == 0
	})
}
