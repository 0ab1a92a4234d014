package console

import (
	"strings"

	"github.com/yuin/goldmark/ast"
)

// section is a heading of the manual, with the text up to the next one.
type section struct {
	File, Page      string // the page's path in the manual, and its title
	Level           int
	Anchor, Heading string
	text            string // without markup, on one line
}

// sectionsOf returns a page's sections. Every page begins with its title.
func sectionsOf(file string, document ast.Node, source []byte) (all []section) {
	for block := document.FirstChild(); block != nil; block = block.NextSibling() {
		heading, ok := block.(*ast.Heading)
		if !ok {
			all[len(all)-1].text += plainText(block, source) + " "
			continue
		}
		id, _ := heading.AttributeString("id")
		anchor, _ := id.([]byte)
		s := section{File: file, Level: heading.Level, Anchor: string(anchor), Heading: plainText(heading, source)}
		if s.Page = s.Heading; len(all) > 0 {
			s.Page = all[0].Page
		}
		all = append(all, s)
	}
	return all
}

func plainText(root ast.Node, source []byte) string {
	var out []byte
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it fails only if this function does
		switch text, isText := n.(*ast.Text); {
		case !entering:
		case isText:
			if out = append(out, text.Value(source)...); text.SoftLineBreak() {
				out = append(out, ' ')
			}
		case n.Type() == ast.TypeBlock:
			if out = append(out, ' '); n.IsRaw() { // a block of code
				out = append(out, n.Lines().Value(source)...)
			}
		}
		return ast.WalkContinue, nil
	})
	return strings.Join(strings.Fields(string(out)), " ")
}
