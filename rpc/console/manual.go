package console

import (
	"bytes"
	"fmt"
	"html"
	"net/url"
	"path"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"

	"github.com/holdfast-rollup/holdfast/deploy/manual"
)

// pageHead begins a page of the manual. Its arguments are the title, and the relative path to the console.
const pageHead = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>%[1]s</title>
<link rel="icon" href="%[2]sicon.svg" type="image/svg+xml">
<link rel="stylesheet" href="%[2]sconsole.css">
<header>
<a class="brand" href="%[2]s"><img src="%[2]sicon.svg" alt="" width="24" height="24">Holdfast</a>
<nav><a href="%[2]s">Console</a><a href="%[2]smanual/">Manual</a><a href="%[2]smanual/repair/README.md">Repair</a></nav>
</header>
<main class="manual">
`

// readManual returns the manual's file for a URL's path: a page as HTML, a picture as it is. A runbook is served under
// /manual/runbooks/ and under its released path, /runbooks/.
func readManual(urlPath string) ([]byte, error) {
	name := strings.TrimPrefix(urlPath[1:], "manual/")
	source, err := manual.Files.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("read the manual: %w", err)
	}
	if path.Ext(name) != ".md" {
		return source, nil
	}
	// All links are relative, because a proxy may serve the console under any path.
	toConsole := strings.Repeat("../", strings.Count(urlPath, "/")-1)
	// By default cells are aligned with inline styles, which the policy forbids.
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	markdown := goldmark.New(goldmark.WithExtensions(tables), goldmark.WithParserOptions(parser.WithAutoHeadingID()))
	document := markdown.Parser().Parse(text.NewReader(source))
	rewriteLinks(document, path.Dir(name), toConsole)
	title, _, _ := strings.Cut(strings.TrimPrefix(string(source), "# "), "\n")
	var page bytes.Buffer
	fmt.Fprintf(&page, pageHead, html.EscapeString(title), toConsole)
	if err = markdown.Renderer().Render(&page, source, document); err != nil {
		return nil, fmt.Errorf("render %s: %w", name, err)
	}
	page.WriteString("</main>\n")
	return page.Bytes(), nil
}

// rewriteLinks points the links of a page in the manual's directory dir to /manual/. A file outside the manual is not
// in the binary, so a link to it becomes its text and the file's path in the repository.
func rewriteLinks(parent ast.Node, dir, toConsole string) {
	var previous ast.Node
	for n := parent.LastChild(); n != nil; n = previous {
		previous = n.PreviousSibling()
		link, ok := n.(*ast.Link)
		if !ok {
			rewriteLinks(n, dir, toConsole)
			continue
		}
		target, err := url.Parse(string(link.Destination))
		if err != nil || target.IsAbs() || target.Path == "" {
			continue
		}
		file := path.Join("deploy/manual", dir, target.Path)
		if name, served := strings.CutPrefix(file, "deploy/manual/"); served {
			target.Path = toConsole + "manual/" + name
			link.Destination = []byte(target.String())
			continue
		}
		for link.HasChildren() {
			parent.InsertBefore(parent, link, link.FirstChild())
		}
		parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+file+")")))
	}
}
