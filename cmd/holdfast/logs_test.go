package main

// deploy/logs.md explains each error and warning that a replica can log: the messages are read from the source.

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// loggedMessages returns the level of each warning and error message in a replica's packages.
func loggedMessages(t *testing.T) map[string]string {
	t.Helper()
	levels := map[string]string{"Warn": "warning", "WarnContext": "warning", "Error": "error", "ErrorContext": "error"}
	skipped := []string{"sync/layer1/embedded", "sync/layer1/counterpart"} // run in no replica
	found := map[string]string{}
	for _, dir := range []string{
		"cluster", "cmd/holdfast/node", "cmd/holdfast/node.go", "cmd/holdfast/supervisor.go", "cmd/holdfast/traces", "fsm",
		"cmd/holdfast/hangup.go", "rpc/internal", "rpc/server", "sync",
	} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if d.IsDir() && slices.ContainsFunc(skipped, func(a string) bool { return path == filepath.Join(root, a) }) {
				return filepath.SkipDir
			}
			if filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return nil
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				call, ok := n.(*ast.CallExpr)
				if !ok {
					return true
				}
				method, ok := call.Fun.(*ast.SelectorExpr)
				if !ok || levels[method.Sel.Name] == "" {
					return true
				}
				if of, ok := method.X.(*ast.Ident); ok && (of.Name == "http" || of.Name == "status") { // answers to callers
					return true
				}
				if text, ok := message(call.Args); ok {
					found[text] = levels[method.Sel.Name]
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// message returns the constant text of a call of a logger. It is the first argument, or the second after a context.
func message(args []ast.Expr) (string, bool) {
	for _, arg := range args[:min(len(args), 2)] {
		if b, ok := arg.(*ast.BinaryExpr); ok {
			left, one := message([]ast.Expr{b.X})
			right, two := message([]ast.Expr{b.Y})
			return left + right, one && two
		}
		if l, ok := arg.(*ast.BasicLit); ok && l.Kind == token.STRING {
			text, err := strconv.Unquote(l.Value)
			return text, err == nil
		}
		if _, ok := arg.(*ast.Ident); !ok { // a context
			return "", false
		}
	}
	return "", false
}

var explained = regexp.MustCompile("(?m)^\\| (error|warning) \\| `([^`]+)` \\| [^|]+ \\|$")

func TestEveryLogMessageIsExplained(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, "deploy", "logs.md"))
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{}
	for _, r := range explained.FindAllStringSubmatch(string(page), -1) {
		if rows[r[2]] != "" {
			t.Errorf("%q is explained twice", r[2])
		}
		rows[r[2]] = r[1]
	}
	messages := loggedMessages(t)
	if len(messages) < 60 {
		t.Errorf("only %d messages are found in the source", len(messages))
	}
	for text, level := range messages {
		if rows[text] != level {
			t.Errorf("deploy/logs.md does not explain the %s %q", level, text)
		}
		delete(rows, text)
	}
	delete(rows, "raft log") // its level is Raft's own
	for text := range rows {
		t.Errorf("deploy/logs.md explains %q, which no replica logs", text)
	}
}
