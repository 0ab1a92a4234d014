package console

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"

	"github.com/holdfast-rollup/holdfast/deploy/manual"
)

// leastContents is the number of sections from which a page has a table of contents. An alert's runbook has fewer.
const leastContents = 5

// layout is a page of the manual. All its links are relative, because a proxy may serve the console under any path.
//
//go:embed manual.html
var layout string

// page fills in the layout.
type page struct {
	Title     string
	Anchor    string // of the title
	ToConsole string // the relative path
	Contents  []section
	Body      template.HTML
	Search    *search // in place of the two above
}

func (p page) render() ([]byte, error) {
	var out bytes.Buffer
	if err := parsedLayout().Execute(&out, p); err != nil {
		return nil, fmt.Errorf("render %s: %w", p.Title, err)
	}
	return out.Bytes(), nil
}

var parsedLayout = sync.OnceValue(func() *template.Template { return template.Must(template.New("").Parse(layout)) })

// newMarkdown aligns cells with an attribute. The default is an inline style, which the policy forbids.
func newMarkdown() goldmark.Markdown {
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	return goldmark.New(goldmark.WithExtensions(tables), goldmark.WithParserOptions(parser.WithAutoHeadingID()))
}

// runbookAt returns the file name of the runbook for a path /manual/runbooks/ALERT. Several alerts may share a runbook,
// whose title then lists them all.
func runbookAt(urlPath string) (file string, ok bool) {
	alert, ok := strings.CutPrefix(urlPath, "/manual/runbooks/")
	if !ok || path.Ext(alert) != "" {
		return "", false
	}
	for _, s := range index() {
		if strings.HasPrefix(s.File, "runbooks/Holdfast") && slices.Contains(strings.Split(s.Page, ", "), alert) {
			return path.Base(s.File), true
		}
	}
	return "", false
}

// readManual returns the manual's file for a URL's path: a page as HTML, a picture as it is.
func readManual(urlPath string) ([]byte, error) {
	name := strings.TrimPrefix(urlPath, "/manual/")
	source, err := manual.Files.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("read the manual: %w", err)
	}
	if path.Ext(name) != ".md" {
		return source, nil
	}
	p, markdown := page{ToConsole: strings.Repeat("../", strings.Count(urlPath, "/")-1)}, newMarkdown()
	document := markdown.Parser().Parse(text.NewReader(source))
	sections := sectionsOf(name, document, source)
	if p.Title = sections[0].Heading; len(sections) > leastContents {
		p.Contents = sections[1:]
	}
	document.RemoveChild(document, document.FirstChild()) // the layout has the title, above the contents
	rewriteLinks(document, path.Dir(name), p.ToConsole)
	var body strings.Builder
	if err = markdown.Renderer().Render(&body, source, document); err != nil {
		return nil, fmt.Errorf("render %s: %w", name, err)
	}
	p.Anchor, p.Body = sections[0].Anchor, template.HTML(body.String()) //nolint:gosec // goldmark escapes all text
	return p.render()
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
