package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

//go:generate go test -count=1 -run TestCommandsPage . -update

var update = flag.Bool("update", false, "write cmd/README.md")

const commandsPageHead = "# Command line\n\n" +
	"`holdfast` is the replica and the tool to work with a cluster. `go generate ./cmd/holdfast` writes this page from its own help;\n" +
	"[operating](../deploy/operating.md) shows the commands at work.\n\n" +
	"- `holdfast COMMAND --help` prints the same text.\n" +
	"- Every command prints a table for people. With `-o json` it prints one JSON document on standard output: the names of the\n" +
	"  protocol in snake case, 64-bit numbers as numbers, bytes as hexadecimal digits, enumerations by their short names in lower case.\n" +
	"  Logs and progress go to standard error.\n" +
	"- JavaScript's `JSON.parse`, jq before 1.7, arithmetic in any jq, and Go's decoding into `any` lose digits of numbers above 2^53.\n" +
	"  Python's `json` keeps them. [The API over HTTP](../rpc/web/web.md) writes these numbers as strings.\n" +
	"- `holdfast completion bash` (or `zsh`, `fish`, `powershell`) prints the completion script. It completes values of flags, and names of\n" +
	"  members and of checkpoints as the cluster and the archive have them.\n\n" +
	"| exit status | means |\n| --- | --- |\n" +
	"| 0 | done |\n" +
	"| 1 | failed; the message says what to do next |\n" +
	"| 2 | the command line or the configuration is wrong |\n" +
	"| 3 | the cluster cannot be reached, or has no leader |\n" +
	"| 4 | the outcome is unknown: the request may or may not have taken effect |\n" +
	"| 5 | something is inconsistent: a divergence, a proof that does not hold, an invariant that broke |\n" +
	"| 6 | the named thing does not exist |\n" +
	"| 7 | a devnet is not final yet, and nothing is lost |\n\n" +
	"## Overview\n\n```\n"

// cmd/README.md is the program's own help.
func TestCommandsPage(t *testing.T) {
	var page bytes.Buffer
	program := allCommands()
	page.WriteString(commandsPageHead + strings.TrimSpace(program.UsageString()) + "\n```\n")
	var describe func(c *cobra.Command)
	describe = func(c *cobra.Command) {
		if c.Hidden {
			return
		}
		if !c.HasSubCommands() || c.Long != "" {
			about := c.Long
			if about == "" {
				about = c.Short
			}
			fmt.Fprintf(&page, "\n### %s\n\n```\n%s\n", c.CommandPath(), strings.TrimSpace(about))
			if c.Runnable() {
				fmt.Fprintf(&page, "\n%s\n%s", c.UseLine(), c.LocalNonPersistentFlags().FlagUsages())
			}
			page.WriteString("```\n")
		}
		for _, sub := range c.Commands() {
			describe(sub)
		}
	}
	for _, group := range program.Groups() {
		fmt.Fprintf(&page, "\n## %s\n", strings.TrimSuffix(group.Title, ":"))
		for _, c := range program.Commands() {
			if c.GroupID == group.ID {
				describe(c)
			}
		}
	}
	path := filepath.Join(root, "cmd", "README.md")
	if *update {
		if err := os.WriteFile(path, page.Bytes(), 0o644); err != nil { //nolint:gosec // a page for everybody
			t.Fatal(err)
		}
	}
	if there, err := os.ReadFile(path); err != nil || !bytes.Equal(there, page.Bytes()) {
		t.Errorf("%s is not what the program's help says (%v): run `go generate ./cmd/holdfast`", path, err)
	}
}
