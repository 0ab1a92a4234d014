package mutation

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"testing"
)

// Variable names the mutant that is switched on in a build of [Switchable].
const Variable = "HOLDFAST_MUTANT"

// Mutant is the edits of one source file, as for [Overlay]. They may change the bodies of functions and the values of
// variables.
type Mutant struct {
	Name, Path string
	Edits      map[string]string
}

// Switchable returns an overlay with all mutants, so that they need only one build. A changed function begins with a
// switch to its mutated body.
func Switchable(t *testing.T, mutants []Mutant) string {
	t.Helper()
	byPath, files := map[string][]Mutant{}, map[string]string{}
	for _, m := range mutants {
		byPath[m.Path] = append(byPath[m.Path], m)
	}
	for i, path := range slices.Sorted(maps.Keys(byPath)) {
		original, chosen := parse(t, edited(t, path, nil)), fmt.Sprint("chosenMutant", i)
		inserts := map[token.Pos]string{
			original.Name.End(): `; import mutantos "os"`,
			original.FileEnd:    fmt.Sprintf("\nvar %s = mutantos.Getenv(%q)\n", chosen, Variable),
		}
		for _, m := range byPath[path] {
			original.addSwitches(t, inserts, parse(t, edited(t, path, m.Edits)), fmt.Sprintf("%s == %q", chosen, m.Name))
		}
		text := original.text
		for _, at := range slices.Backward(slices.Sorted(maps.Keys(inserts))) {
			text = text[:at-1] + inserts[at] + text[at-1:]
		}
		files[path] = text
	}
	return write(t, files)
}

// source is a file whose positions are its offsets plus one.
type source struct {
	*ast.File
	text string
}

func parse(t *testing.T, text string) source {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return source{f, text}
}

func (s source) of(n ast.Node) string { return s.text[n.Pos()-1 : n.End()-1] }

// addSwitches adds the code that replaces each changed declaration if condition is true.
func (s source) addSwitches(t *testing.T, inserts map[token.Pos]string, mutated source, condition string) {
	t.Helper()
	for i, d := range mutated.Decls {
		function, _ := d.(*ast.FuncDecl)
		other, _ := d.(*ast.GenDecl)
		switch {
		case s.of(s.Decls[i]) == mutated.of(d):
		case function != nil:
			call := "func() " + mutated.of(function.Body) + "(); return"
			if results := function.Type.Results; results != nil {
				call = "return func() " + mutated.of(results) + mutated.of(function.Body) + "()"
			}
			inserts[s.Decls[i].(*ast.FuncDecl).Body.Lbrace+1] += fmt.Sprintf("if %s { %s };", condition, call)
		case other.Tok == token.VAR && len(other.Specs) == 1:
			inserts[s.FileEnd] += fmt.Sprintf("func init() { if %s { %s } }\n", condition, mutated.of(other.Specs[0]))
		default:
			t.Fatalf("%s changes neither a function nor a single variable", condition)
		}
	}
}
