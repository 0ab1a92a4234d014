package config

// Every key is decoded on its own, so that one bad value hides no other.

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	yamltoken "github.com/goccy/go-yaml/token"

	"github.com/holdfast-rollup/holdfast/fsm/textfile/yamltext"
)

// decoder reads the sources of one configuration, and collects their faults.
type decoder struct {
	config *Config
	dir    string // where relative paths begin
	warn   func(Fault)
	faults []Fault

	source string            // the file or the override that is being read
	inFile bool              // the source is a file
	given  map[string]string // the sources of the given keys, by path

	hasRetiredKey bool
}

func newDecoder(c *Config, dir string, warn func(Fault)) *decoder {
	if warn == nil {
		warn = func(Fault) {}
	}
	return &decoder{config: c, dir: dir, warn: warn, given: map[string]string{}}
}

// file reads the text of a configuration file.
func (d *decoder) file(name, text string) {
	d.source, d.inFile = name, true
	if i := slices.IndexFunc(strings.Split(text, "\n"), hiddenSyntax.MatchString); i >= 0 {
		d.faults = append(d.faults, Fault{
			Path: "(file)", Source: fmt.Sprintf("%s:%d", name, i+1),
			Problem: "has a no-break or zero-width space before a key or a value: replace it by a plain space",
		})
		return
	}
	file, err := yamltext.Parse(text, parser.AllowDuplicateMapKey())
	switch {
	case err != nil:
		d.faults = append(d.faults, syntaxFault(name, text, err))
	case len(file.Docs) > 1:
		d.faults = append(d.faults, Fault{Path: "(file)", Source: name, Problem: "holds more than one document"})
	case len(file.Docs) == 1 && file.Docs[0].Body != nil && file.Docs[0].Body.Type() != ast.NullType:
		d.object(file.Docs[0].Body, reflect.ValueOf(d.config).Elem(), "")
	default:
		d.faults = append(d.faults, Fault{
			Path: "(file)", Source: name,
			Problem: "has no keys: restore its content, or write {} for a new single replica with all defaults",
		})
	}
}

// syntaxFault describes how to correct a text that is not YAML.
func syntaxFault(name, text string, err error) Fault {
	for i, line := range strings.Split(text, "\n") {
		if indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]; strings.Contains(indent, "\t") && strings.TrimSpace(line) != "" {
			return Fault{Path: "(file)", Source: fmt.Sprintf("%s:%d", name, i+1), Problem: fmt.Sprintf("line %d is indented with a tab; use spaces", i+1)}
		}
	}
	wrong, ok := errors.AsType[*yaml.SyntaxError](err)
	if !ok || wrong.Token == nil {
		return Fault{Path: "(file)", Source: name, Problem: yaml.FormatError(err, false, false)}
	}
	at := wrong.Token.Position
	return Fault{Path: "(file)", Source: fmt.Sprintf("%s:%d", name, at.Line), Problem: fmt.Sprintf(
		"is not YAML at line %d, column %d: %s; the keys of a section begin in one column, each with a colon and a space behind it, and a quote needs its partner",
		at.Line, at.Column, wrong.Message)}
}

// at describes a problem of the value at a node. The node of an override may be nil.
func (d *decoder) at(n ast.Node, path, problem string) Fault {
	f := Fault{Path: cmp.Or(path, "(file)"), Source: d.source, Problem: problem}
	if d.inFile {
		f.Source = fmt.Sprintf("%s:%d", d.source, n.GetToken().Position.Line)
	}
	return f
}

func (d *decoder) fault(n ast.Node, path, problem string) {
	d.faults = append(d.faults, d.at(n, path, problem))
}

// object decodes a mapping into a struct, key by key.
func (d *decoder) object(n ast.Node, v reflect.Value, path string) {
	if n.Type() == ast.NullType {
		return
	}
	m, ok := n.(ast.MapNode)
	if !ok {
		d.fault(n, path, "must hold keys, one a line, each with a colon and a space behind it: "+strings.Join(keys(v), ", "))
		return
	}
	seen := map[string]int{}
	for it := m.MapRange(); it.Next(); {
		token := it.Key().GetToken()
		key := token.Value
		at := join(path, key)
		field, ok := fieldByKey(v, key)
		switch {
		case at == retiredKey:
			d.hasRetiredKey = true
		case !ok:
			d.fault(it.Key(), at, "unknown key; "+suggestKey(v, path, key))
		case seen[key] > 0:
			d.fault(it.Key(), at, fmt.Sprintf("is given twice; line %d has it too: merge the two", seen[key]))
		default:
			d.value(it.Value(), field, at)
		}
		seen[key] = token.Position.Line
	}
}

// suggestKey suggests the key that the user may have meant, and lists the known ones.
func suggestKey(v reflect.Value, path, key string) string {
	if section, rest, dotted := strings.Cut(key, "."); dotted && slices.Contains(keys(v), section) {
		return fmt.Sprintf("a file nests the parts of a key: write \"%s:\", and \"%s:\" on the next line, indented by two spaces",
			section, rest)
	}
	var below []string
	for _, p := range Paths() {
		if section, last := cutLast(p); last == key && path == "" {
			below = append(below, section)
		}
	}
	if len(below) > 0 {
		return fmt.Sprintf("it stands below %s, indented by two spaces", strings.Join(below, " or "))
	}
	all := keys(v)
	if near := nearest(key, all); near != "" {
		return fmt.Sprintf("did you mean %s? Known here: %s", near, strings.Join(all, ", "))
	}
	return "known here: " + strings.Join(all, ", ")
}

// cutLast splits a key's path into its section, which may be empty, and its name.
func cutLast(path string) (section, key string) {
	i := strings.LastIndexByte(path, '.')
	return path[:max(i, 0)], path[i+1:]
}

func (d *decoder) value(n ast.Node, v reflect.Value, path string) {
	d.given[path] = d.at(n, path, "").Source
	switch {
	case n.Type() == ast.NullType && n.GetToken().Type != yamltoken.ImplicitNullType: // null asks for the default
		delete(d.given, path)
	case n.Type() == ast.NullType && isSection(v):
		d.fault(n, path, "has no keys: indent its keys by two spaces, or remove the line")
	case n.Type() == ast.NullType:
		d.fault(n, path, "has no value: give it one, or remove the line")
	case isSection(v):
		d.object(n, v, path)
	case v.Type() == reflect.TypeFor[Key]():
		d.key(n, v, path)
	case v.Kind() == reflect.Slice:
		d.list(n, v, path)
	default:
		d.scalar(n, v, path)
	}
}

// key decodes the reference to a key.
func (d *decoder) key(n ast.Node, v reflect.Value, path string) {
	if yamltext.Decode(n, v.Addr().Interface()) != nil {
		d.fault(n, path, ErrLiteralKey.Error())
		return
	}
	for i, name := range keys(v) {
		d.checkText(n, join(path, name), v.Field(i).String())
	}
}

// scalar reads the text of a value as it was typed, because an address, for example, can look like a number.
func (d *decoder) scalar(n ast.Node, v reflect.Value, path string) {
	if a, ok := n.(*ast.AnchorNode); ok {
		n = a.Value
	}
	text := ""
	switch n := n.(type) {
	case *ast.StringNode:
		text = n.Value
	case *ast.LiteralNode:
		text = n.Value.Value
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		text = n.GetToken().Value
	case *ast.AliasNode:
		d.fault(n, path, "must be a value, not an alias: write the value again")
		return
	case *ast.TagNode:
		d.fault(n, path, "must be a plain value: remove the tag, which begins with !")
		return
	default:
		d.fault(n, path, "must be one value, not a list or a section")
		return
	}
	d.setScalar(n, v, path, text)
}

func (d *decoder) setScalar(n ast.Node, v reflect.Value, path, text string) {
	_, key := cutLast(path)
	var err error
	if limit, isCap := d.config.L1.feeCaps()[path]; isCap {
		err = limit.set(key, text)
	} else {
		err = setText(v, key, text)
	}
	if err != nil {
		d.fault(n, path, err.Error())
	} else if v.Kind() == reflect.String {
		d.checkText(n, path, text)
	}
}

// list decodes a sequence. It accepts a single value as a list of one.
func (d *decoder) list(n ast.Node, v reflect.Value, path string) {
	seq, ok := n.(*ast.SequenceNode)
	if _, words := n.(*ast.StringNode); !ok && (!words || isSection(reflect.Zero(v.Type().Elem())) || strings.ContainsAny(n.GetToken().Value, ", ")) {
		d.fault(n, path, "must be a list: write [A, B], or each on a line of its own behind a dash and a space")
		return
	}
	nodes := []ast.Node{n}
	if ok {
		nodes = seq.Values
	}
	out := reflect.MakeSlice(v.Type(), len(nodes), len(nodes))
	for i, e := range nodes {
		d.value(e, out.Index(i), fmt.Sprintf("%s[%d]", path, i))
	}
	v.Set(out)
}

// nearest returns the candidate that a mistyped word most likely means, or "" if none is near.
func nearest(word string, candidates []string) string {
	best, distance := "", len(word)/2+1
	for _, c := range candidates {
		if n := editDistance(strings.ToLower(word), strings.ToLower(c)); n < distance {
			best, distance = c, n
		}
	}
	return best
}

// editDistance returns the Levenshtein distance: the number of characters to insert, remove or replace.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal, row[j+1] = row[j+1], min(cost, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
