package root

// deploy/manual/repair/logs.md explains each error and warning that a replica can log: the messages are read from the
// source.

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
		"cluster", "cmd/holdfast/node", "cmd/holdfast/internal/cmd/node", "cmd/holdfast/internal/daemon",
		"cmd/holdfast/internal/supervisor", "cmd/holdfast/traces", "fsm", "rpc/internal", "rpc/server", "sync",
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

var (
	// logEntry matches an item of the page: one or more messages, a colon, and an explanation.
	logEntry = regexp.MustCompile("(?m)^- ((?:`[^`]+`,\\s+)*`[^`]+`):\\s+\\S")
	// logQuote matches one of these messages.
	logQuote = regexp.MustCompile("`([^`]+)`")
)

// quotedMessages returns the messages that a part of the page explains.
func quotedMessages(part string) (quotes []string) {
	for _, entry := range logEntry.FindAllStringSubmatch(part, -1) {
		for _, quote := range logQuote.FindAllStringSubmatch(entry[1], -1) {
			quotes = append(quotes, quote[1])
		}
	}
	return quotes
}

// Each message is explained exactly once, under its level, and is quoted whole, so that a search for it succeeds.
func TestEveryLogMessageIsExplained(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, "deploy", "manual", "repair", "logs.md"))
	if err != nil {
		t.Fatal(err)
	}
	messages := loggedMessages(t)
	if len(messages) < 60 {
		t.Errorf("only %d messages are found in the source", len(messages))
	}
	messages["raft log"] = "warning" // its level is Raft's own
	errorPart, warningPart, _ := strings.Cut(string(page), "\n## Warnings\n")
	explained := map[string]int{}
	for level, part := range map[string]string{"error": errorPart, "warning": warningPart} {
		for _, quote := range quotedMessages(part) {
			if messages[quote] != level {
				t.Errorf("repair/logs.md explains the %s %q, which no replica logs", level, quote)
			}
			explained[quote]++
		}
	}
	for text, level := range messages {
		if explained[text] != 1 {
			t.Errorf("repair/logs.md explains the %s %q %d times, want once", level, text, explained[text])
		}
	}
}
