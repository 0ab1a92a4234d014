package config

// Word processors and web pages put typographic quotes and spaces in place of those that YAML knows. Around a value
// they are read as plain ones. Inside a value they may be part of a name on the disk, so they stay.

import (
	"fmt"
	"regexp"
	"strings"
)

var plainPunctuation = strings.NewReplacer(
	"\u201c", `"`, "\u201d", `"`, "\u201e", `"`, "\u2018", "'", "\u2019", "'",
	"\u00a0", " ", "\u202f", " ", "\u200b", "")

const (
	anySpace  = `[ \t\x{a0}\x{202f}\x{200b}]`
	anyDouble = `["\x{201c}\x{201d}\x{201e}]`
	anySingle = `['\x{2018}\x{2019}]`
)

// beforeScalar matches the syntax in front of a key or a value: spaces, indicators, anchors, tags and comments.
var beforeScalar = regexp.MustCompile(
	`^(?:` + anySpace + `|[\[\]{},]|[-:?](?:` + anySpace + `|$)|[&!][\w!-]*|#.*)*`)

// The forms of a scalar outside brackets, and inside them.
var blockScalars, flowScalars = scalarForms(`$`), scalarForms(`$|[,\]}]`)

// scalarForms returns the forms of a scalar that is followed by a colon, a comment or an end. Their groups are the
// opening quote, the content, the closing quote, and the colon of a key. The last form matches any text.
func scalarForms(end string) (forms []*regexp.Regexp) {
	const comment = `[ \t]` + anySpace + `*#|` + anySpace + `#(?:` + anySpace + `|$)`
	for _, form := range []struct{ scalar, colon string }{
		{`(")((?:[^"\\]|\\.)*)(")`, ":"},
		{`(')((?:[^']|'')*)(')`, ":"},
		{`(` + anyDouble + `)((?:[^"\\]|\\.)*?)(` + anyDouble + `)`, ":"},
		{`(` + anySingle + `)((?:[^']|'')*?)(` + anySingle + `)`, ":"},
		{`()(.+?)()`, `:(?:` + anySpace + `|$)`},
	} {
		pattern := fmt.Sprintf(`^%s%s*(?:(%s)|%s|%s)`, form.scalar, anySpace, form.colon, comment, end)
		forms = append(forms, regexp.MustCompile(pattern))
	}
	return forms
}

// plainSyntax replaces the typographic characters of a YAML text that are not inside a value. It also returns the
// number of the first line that changed, or 0.
func plainSyntax(text string) (plain string, changed int) {
	if plainPunctuation.Replace(text) == text {
		return text, 0
	}
	lines := strings.Split(text, "\n")
	depth := 0 // of brackets
	for i, line := range lines {
		var out strings.Builder
		for rest := line; rest != ""; {
			syntax := beforeScalar.FindString(rest)
			rest = rest[len(syntax):]
			syntax, comment, commented := strings.Cut(syntax, "#")
			out.WriteString(plainPunctuation.Replace(syntax))
			if commented {
				out.WriteString("#" + comment)
			}
			depth += strings.Count(syntax, "[") + strings.Count(syntax, "{")
			depth -= strings.Count(syntax, "]") + strings.Count(syntax, "}")
			rest = copyScalar(&out, rest, depth > 0)
		}
		if lines[i] = out.String(); lines[i] != line && changed == 0 {
			changed = i + 1
		}
	}
	return strings.Join(lines, "\n"), changed
}

// copyScalar copies the scalar at the beginning of text, with plain quotes around it, and returns the rest.
func copyScalar(out *strings.Builder, text string, inBrackets bool) string {
	forms := blockScalars
	if inBrackets {
		forms = flowScalars
	}
	for _, form := range forms {
		switch m := form.FindStringSubmatch(text); {
		case m == nil:
		case m[4] != "": // no key has a typographic character
			out.WriteString(plainPunctuation.Replace(m[0]))
			return text[len(m[0]):]
		default:
			out.WriteString(plainPunctuation.Replace(m[1]) + m[2] + plainPunctuation.Replace(m[3]))
			return text[len(m[1])+len(m[2])+len(m[3]):]
		}
	}
	return text // empty
}
