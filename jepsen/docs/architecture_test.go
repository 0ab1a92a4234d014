package docs

import (
	"go/scanner"
	"go/token"
	"path"
	"regexp"
	"strings"
	"testing"
)

// A newcomer searches the code for the functions and types that ARCHITECTURE.md names.
func TestArchitectureNamesCodeThatExists(t *testing.T) {
	identifiers := map[string]bool{}
	for name, source := range read(t, ".go") {
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(name, -1, len(source)), []byte(source), nil, 0)
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			if kind == token.IDENT {
				identifiers[text] = true
			}
		}
	}
	named := find(regexp.MustCompile("`([A-Za-z][A-Za-z0-9.]*)`"), read(t, ".md")["ARCHITECTURE.md"])
	for _, name := range named {
		if path.Ext(name) == ".go" || name == strings.ToUpper(name) { // a file, or a value of the API
			continue
		}
		for part := range strings.SplitSeq(name, ".") {
			if !identifiers[part] {
				t.Errorf("ARCHITECTURE.md names %s, but the code has no %s", name, part)
			}
		}
	}
	if len(named) < 30 {
		t.Errorf("found only %d names", len(named))
	}
}

// Each doc.go shows code in its first lines. That of a library has an example too, which runs as a test.
func TestPackageCommentsOpenWithAnExample(t *testing.T) {
	sources, examples := read(t, ".go"), map[string]bool{}
	for name, source := range sources {
		if strings.Contains(source, "\nfunc Example") && strings.Contains(source, "// Output:") {
			examples[path.Dir(name)] = true
		}
	}
	opening := regexp.MustCompile(`\A(?://go:build .*\n\n)?(?://.*\n){1,8}//\t`)
	// Programs and harnesses open with a command line instead, and package rpc has no code.
	withoutExample := regexp.MustCompile(`^(cmd/|deploy/|jepsen/|sync/layer1/counterpart/|rpc/doc.go)`)
	for name, source := range sources {
		if path.Base(name) != "doc.go" {
			continue
		}
		if !opening.MatchString(source) {
			t.Errorf("%s shows no code in its first lines", name)
		}
		if !withoutExample.MatchString(name) && !examples[path.Dir(name)] {
			t.Errorf("%s has no example with an output", path.Dir(name))
		}
	}
}
