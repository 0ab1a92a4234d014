package root

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

func TestHelpFitsOneScreen(t *testing.T) {
	var help bytes.Buffer
	if code := run(t.Context(), []string{"--help"}, &help, io.Discard); code != exitcode.OK {
		t.Fatalf("status %d", code)
	}
	lines := strings.Split(strings.TrimSpace(help.String()), "\n")
	if len(lines) > 40 || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 100 }) {
		t.Errorf("the help is larger than 40 lines of 100 columns:\n%s", &help)
	}
	for _, task := range []string{
		"batch synchronize", "verify consistency", "recover reconcile", "debug drill", "recover", "exit watcher",
	} {
		_, unknown, err := allCommands().Find(strings.Fields(task))
		if !strings.Contains(help.String(), task) || err != nil || len(unknown) > 0 {
			t.Errorf("the help does not lead to %s", task)
		}
	}
	top := slices.DeleteFunc(slices.Clone(allCommands().Commands()), func(c *cobra.Command) bool { return c.Hidden })
	if len(top) > 24 {
		t.Errorf("%d top-level commands; put new ones into the group of their noun", len(top))
	}
	for _, c := range top {
		if !regexp.MustCompile(`(?m)^  ` + c.Name() + ` +\S|also:.* ` + c.Name()).Match(help.Bytes()) {
			t.Errorf("the help lacks %s", c.Name())
		}
	}
}

// A flag has one type in all commands, and a flag with a vague name has one meaning.
func TestEachFlagHasOneMeaning(t *testing.T) {
	meanings := map[string]string{
		"wait": "^how long", "until": "head", "account": "id of the account|account's id|this account|owner|to credit",
		"address": "address whose|to this L1 address", "to": "to pay to|to credit", "from": "to debit",
		"batch": "^(?:an exact |any )?batch|(?:the|this) batch",
	}
	// These were released, in commands that keep their names.
	released := []string{
		"contract revert --from", "recover range --from", "recover range --to", "recover l1 --to",
		"recover checkpoint --to", "devnet --drain", " --version",
	}
	// An id may be given as a number or as a name.
	kinds := strings.NewReplacer("uint32", "string", "uint64", "string", "int64", "string", "uint", "string",
		"int", "string", "float64", "string", "id|symbol", "string", "id|address", "string", "amount", "string",
		"Slice", "", "Array", "")
	first := map[string]*pflag.Flag{}
	for _, c := range listed(allCommands()) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			place := strings.TrimSpace(strings.TrimPrefix(c.CommandPath(), "holdfast")) + " --" + f.Name
			if slices.Contains(released, place) {
				return
			}
			if !regexp.MustCompile(meanings[f.Name]).MatchString(f.Usage) {
				t.Errorf("%s means %q; elsewhere it means /%s/", place, f.Usage, meanings[f.Name])
			}
			if other, seen := first[f.Name]; !seen {
				first[f.Name] = f
			} else if kinds.Replace(other.Value.Type()) != kinds.Replace(f.Value.Type()) {
				t.Errorf("%s is a %s; elsewhere it is a %s: %s", place, f.Value.Type(), other.Value.Type(), other.Usage)
			}
		})
	}
}

// Every command of every remedy can be pasted: it has today's names, and its flags and arguments parse.
func TestRemediesAreCommands(t *testing.T) {
	lines := map[string]bool{}
	for _, kind := range cursor.HaltKinds() {
		for obstacle := range cursor.ObstacleReplaced + 1 {
			h := cursor.HaltRecord{Scope: cursor.ScopeIntake, Kind: kind}
			h.Batch, h.Obstacle = 3, obstacle
			for _, remedy := range remedy.Of(cursor.New(), h) {
				for _, line := range remedy.Commands {
					lines[line] = true
				}
			}
		}
	}
	program := allCommands()
	for line := range lines {
		args := strings.Fields(line)[1:]
		if problem := unknownPart(program, args); problem != "" {
			t.Fatalf("%s: %s", line, problem)
		}
		c, rest, _ := program.Find(args)
		c.InitDefaultHelpFlag()
		if err := errors.Join(c.ParseFlags(rest), c.ValidateArgs(c.Flags().Args())); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// Hints and errors quote commands by today's names. The former names in fsm are stored, and never shown.
func TestHintsUseCurrentNames(t *testing.T) {
	program, quoted, seen := allCommands(), regexp.MustCompile("`holdfast ([a-z][\\w -]*)"), 0
	for _, top := range []string{"cluster", "sync", "rpc/server", "rpc/client", "rpc/internal", "cmd/holdfast"} {
		tree := os.DirFS(filepath.Join(root, top))
		err := fs.WalkDir(tree, ".", func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(tree, path)
			for _, line := range quoted.FindAllSubmatch(source, -1) {
				seen++
				if problem := unknownPart(program, strings.Fields(string(line[1]))); problem != "" {
					t.Errorf("%s/%s: `holdfast %s`: %s", top, path, line[1], problem)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if seen < 100 {
		t.Errorf("found only %d commands: the pattern misses them", seen)
	}
}
