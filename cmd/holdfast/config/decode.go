package config

// Every key is decoded on its own, so that one bad value hides no other.

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// plainPunctuation replaces characters that a word processor or a web page puts in place of those that YAML knows.
var plainPunctuation = strings.NewReplacer("\u201c", `"`, "\u201d", `"`, "\u201e", `"`, "\u2018", "'", "\u2019", "'", "\u00a0", " ", "\u202f", " ", "\u200b", "")

func decodeFile(c *Config, name string, text []byte, warn func(Fault)) []Fault {
	plain := plainPunctuation.Replace(string(text))
	file, err := parser.ParseBytes([]byte(plain), 0, parser.AllowDuplicateMapKey())
	if err != nil {
		return []Fault{syntaxFault(name, plain, err)}
	}
	d := decoder{name: name, config: c, warn: warn, given: map[string]bool{}}
	if len(file.Docs) > 1 {
		return []Fault{{Path: "(file)", Source: name, Problem: "holds more than one document"}}
	}
	for _, doc := range file.Docs {
		if doc.Body != nil {
			d.object(doc.Body, reflect.ValueOf(c).Elem(), "")
		}
	}
	return d.faults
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

type decoder struct {
	name   string
	config *Config
	warn   func(Fault)
	given  map[string]bool // paths of the given keys
	faults []Fault
}

func (d *decoder) at(n ast.Node, path, problem string) Fault {
	path = cmp.Or(path, "(file)")
	return Fault{Path: path, Source: fmt.Sprintf("%s:%d", d.name, n.GetToken().Position.Line), Problem: problem}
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
		at := join(path, token.Value)
		field, ok := fieldByKey(v, token.Value)
		switch {
		case !ok && d.retired(it.Key(), it.Value(), at):
		case !ok:
			d.fault(it.Key(), at, "unknown key; "+suggestKey(v, path, token.Value))
		case seen[token.Value] > 0:
			d.fault(it.Key(), at, fmt.Sprintf("is given twice; line %d has it too: remove one", seen[token.Value]))
		default:
			d.value(it.Value(), field, at)
		}
		seen[token.Value] = token.Position.Line
	}
}

// suggestKey suggests the key that the user may have meant, and lists the known ones.
func suggestKey(v reflect.Value, path, key string) string {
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
	d.given[path] = true
	switch {
	case n.Type() == ast.NullType: // a key without a value keeps its default
	case isSection(v):
		d.object(n, v, path)
	case v.Kind() == reflect.Slice:
		d.list(n, v, path)
	case v.Type() == reflect.TypeFor[Key]():
		if err := yaml.NodeToValue(n, v.Addr().Interface(), yaml.Strict()); err != nil {
			d.fault(n, path, ErrLiteralKey.Error())
		}
	default:
		d.scalar(n, v, path)
	}
}

// scalar reads the text of a value as it was typed, because an address, for example, can look like a number.
func (d *decoder) scalar(n ast.Node, v reflect.Value, path string) {
	if a, ok := n.(*ast.AnchorNode); ok {
		n = a.Value
	}
	_, key := cutLast(path)
	text := ""
	switch n := n.(type) {
	case *ast.StringNode:
		text = n.Value
	case *ast.LiteralNode:
		text = n.Value.Value
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		text = n.GetToken().Value
	default:
		d.fault(n, path, "must be one value, not a list or a section")
		return
	}
	if err := setText(v, key, text); err != nil {
		d.fault(n, path, err.Error())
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
