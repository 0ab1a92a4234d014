package textfile

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Names and reasons come from callers, configurations and L1 endpoints. When they are shown, no character of them may end
// a line, move a terminal's cursor or change the direction of the text after it. The program keeps them unchanged, and
// escapes them on output: Printable in a line for people, Escape in JSON and logs.

// Printable escapes every character that does not stay in its place: control characters, line and paragraph separators,
// marks that change the direction of text, and bytes that are not text.
func Printable(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)):
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case unicode.IsPrint(r):
			b.WriteRune(r)
		default:
			quoted := strconv.QuoteRune(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
	}
	return b.String()
}

// PrintableLines is Printable for text that may have several lines and tabs.
func PrintableLines(text string) string {
	var b strings.Builder
	for {
		end := strings.IndexAny(text, "\n\t")
		if end < 0 {
			b.WriteString(Printable(text))
			return b.String()
		}
		b.WriteString(Printable(text[:end]))
		b.WriteByte(text[end])
		text = text[end+1:]
	}
}

// Escape returns a writer that passes JSON and log lines on to w, with \uXXXX for every character that is not printable.
// A JSON reader turns that into the character again. Line ends stay. Each Write must hold whole characters.
func Escape(w io.Writer) io.Writer { return escaper{w} }

type escaper struct{ to io.Writer }

// Write implements io.Writer.
func (e escaper) Write(b []byte) (int, error) {
	text := b
	if bytes.ContainsFunc(b, needsEscape) {
		text = nil
		for _, r := range string(b) {
			if !needsEscape(r) {
				text = utf8.AppendRune(text, r)
				continue
			}
			for _, unit := range utf16.AppendRune(nil, r) {
				text = fmt.Appendf(text, `\u%04x`, unit)
			}
		}
	}
	if _, err := e.to.Write(text); err != nil {
		return 0, err
	}
	return len(b), nil
}

// needsEscape reports whether a character other than a line end is not printable.
func needsEscape(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }
