package console

import (
	"bytes"
	"fmt"
	"html"
	"path"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"

	"github.com/holdfast-rollup/holdfast/deploy/manual/runbooks"
)

// runbookHead begins a runbook's page. Its paths are relative, because a proxy may serve the console under any path.
const runbookHead = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>%s</title>
<link rel="icon" href="../icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="../console.css">
<header><a class="brand" href="../"><img src="../icon.svg" alt="" width="24" height="24">Holdfast</a></header>
<main class="runbook">
`

// renderRunbook returns a runbook as HTML.
func renderRunbook(name string) ([]byte, error) {
	source, err := runbooks.Pages.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("read the runbook: %w", err)
	}
	markdown := goldmark.New(
		goldmark.WithExtensions(extension.Table), goldmark.WithParserOptions(parser.WithAutoHeadingID()),
	)
	document := markdown.Parser().Parse(text.NewReader(source))
	unlinkOtherPages(document)
	var page bytes.Buffer
	fmt.Fprintf(&page, runbookHead, html.EscapeString(strings.TrimSuffix(name, ".md")))
	if err = markdown.Renderer().Render(&page, source, document); err != nil {
		return nil, fmt.Errorf("render the runbook: %w", err)
	}
	page.WriteString("</main>\n")
	return page.Bytes(), nil
}

// unlinkOtherPages replaces each link to a page that is no runbook, and so is not in the binary, with its text and the
// page's path in the repository.
func unlinkOtherPages(parent ast.Node) {
	for n := parent.LastChild(); n != nil; {
		previous := n.PreviousSibling()
		if link, ok := n.(*ast.Link); ok && bytes.HasPrefix(link.Destination, []byte("../")) {
			for link.HasChildren() {
				parent.InsertBefore(parent, link, link.FirstChild())
			}
			target, _, _ := strings.Cut(string(link.Destination), "#")
			parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+path.Join("deploy/manual/runbooks", target)+")")))
		}
		unlinkOtherPages(n)
		n = previous
	}
}
