package root

import (
	"io"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

func TestSuggestionsComeFromTheWholeTree(t *testing.T) {
	for line, want := range map[string]string{
		"sync":                        "batch synchronize",
		"-o json sync --until proven": "batch synchronize",
		"watcher --help":              "exit watcher",
		"help watcher":                "exit watcher",
		"node watcher":                "exit watcher",
		"restore b --config c":        "backup restore",
		"recover restore":             "backup restore",
		"reconsile":                   "recover reconcile",
		"cluster reconcile --dry-run": "recover reconcile",
		"cluster status":              "cluster core status\n  holdfast cluster upgrade status\n  holdfast status",
		"drills":                      "debug drill",
		"halt --reason theft":         "cluster halt",
		"members list":                "cluster members list",
		"reconcile --to 3":            "recover reconcile",
		"list orders":                 "order list",
		"member list":                 "cluster members list",
		"order lsit":                  "order list",
		"account opne":                "account open",
		"xyzzy":                       "",
		"batch show list":             "",
		"account 7 --nonsense":        "",
	} {
		var said strings.Builder
		code := run(t.Context(), strings.Fields(line), io.Discard, &said)
		_, got, _ := strings.Cut(strings.TrimSpace(said.String()), "Did you mean this?\n  holdfast ")
		if code != exitcode.Usage || got != want {
			t.Errorf("%s: status %d, want the suggestion %q in:\n%s", line, code, want, &said)
		}
	}
}
