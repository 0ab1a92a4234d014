package root

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	verifycmd "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cmd/verify"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/history"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/onchain"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
)

var update = flag.Bool("update", false, "write deploy/manual/reference/commands.md")

const commandsPageHead = "# Command line\n\n" +
	"`holdfast` is the replica and the tool to work with a cluster. `go generate ./cmd/holdfast` writes this page from its own help;\n" +
	"[Everyday tasks](../operate/tasks.md) shows the commands at work.\n\n" +
	"- `holdfast COMMAND --help` prints the same text.\n" +
	"- A [context](#holdfast-config-context) replaces the flags that name the cluster, your credentials and the L1.\n" +
	"- Every command prints a table for people. With `-o json` it prints one JSON document on standard output: the names of the\n" +
	"  protocol in snake case, bytes as hexadecimal digits, enumerations by their short names in lower case.\n" +
	"  Logs and progress go to standard error.\n" +
	"- In that JSON, amounts, prices, checksums, account ids, client ids and sessions are strings, and so is\n" +
	"  any value from 2^53 on. Counters are numbers: sequences, batches, blocks, times, counts, and ids of\n" +
	"  orders, markets and assets. `cluster follow` and `recover reverted watch` print\n" +
	"  [the JSON of the HTTP API](../integrate/http.md).\n" +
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

// flagSet is a set of flags that many commands have. The page lists it once.
type flagSet struct {
	name  string
	flags *pflag.FlagSet
}

func sharedFlagSets() (sets []flagSet) {
	for _, s := range []struct {
		name string
		add  func(*cobra.Command)
	}{
		{"L1", func(c *cobra.Command) { new(onchain.Flags).Add(c.Flags(), true) }},
		{"L1", func(c *cobra.Command) { new(onchain.Flags).Add(c.Flags(), false) }}, // of a command that makes the contract
		{"signer", func(c *cobra.Command) { new(onchain.SignerFlags).Add(c.Flags()) }},
		{"history", func(c *cobra.Command) { new(history.Flags).AddFallback(c.Flags()) }},
		{"trusted L1", new(verifycmd.TrustedL1Flags).Add},
		{"submission", func(c *cobra.Command) { new(submission.Request).Add(c.Flags()) }},
	} {
		c := &cobra.Command{}
		s.add(c)
		sets = append(sets, flagSet{s.name, c.Flags()})
	}
	return sets
}

// synopsis returns a command's usage line, and the flags that are in no shared set.
func synopsis(c *cobra.Command, sets []flagSet) string {
	line, own := strings.TrimSuffix(c.UseLine(), " [flags]"), map[string]*pflag.Flag{}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { own[f.Name] = f })
	for _, set := range sets {
		whole := true
		set.flags.VisitAll(func(f *pflag.Flag) { whole = whole && own[f.Name] != nil && own[f.Name].Usage == f.Usage })
		if whole {
			line += " [" + set.name + " flags]"
			set.flags.VisitAll(func(f *pflag.Flag) { delete(own, f.Name) })
		}
	}
	rest := pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, f := range own {
		rest.AddFlag(f)
	}
	return line + "\n" + rest.FlagUsages()
}

// deploy/manual/reference/commands.md is the program's own help.
func TestCommandsPage(t *testing.T) {
	var page bytes.Buffer
	program, sets := allCommands(), sharedFlagSets()
	page.WriteString(commandsPageHead + program.UsageString() + "```\n\n## Flags that commands share\n\n```\n")
	for _, set := range slices.CompactFunc(slices.Clone(sets), func(x, y flagSet) bool { return x.name == y.name }) {
		fmt.Fprintf(&page, "[%s flags]\n%s", set.name, set.flags.FlagUsages())
	}
	page.WriteString("```\n")
	for _, group := range program.Groups() {
		fmt.Fprintf(&page, "\n## %s\n", strings.TrimSuffix(group.Title, ":"))
		for _, top := range program.Commands() {
			if top.GroupID != group.ID {
				continue
			}
			for _, c := range listed(top) {
				if !c.HasSubCommands() || c.Long != "" {
					fmt.Fprintf(&page, "\n### %s\n\n```\n%s\n\n%s```\n",
						c.CommandPath(), strings.TrimSpace(about(c)), synopsis(c, sets))
				}
			}
		}
	}
	path := filepath.Join(root, "deploy", "manual", "reference", "commands.md")
	if *update {
		if err := os.WriteFile(path, page.Bytes(), 0o644); err != nil { //nolint:gosec // a page for everybody
			t.Fatal(err)
		}
	}
	if there, err := os.ReadFile(path); err != nil || !bytes.Equal(there, page.Bytes()) {
		t.Errorf("%s is not what the program's help says (%v): run `go generate ./cmd/holdfast`", path, err)
	}
}
