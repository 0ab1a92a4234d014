package root

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
)

// Each entry of the completion table belongs to a command or flag that exists. If completion offers words for a flag, the
// flag's default is one of them.
func TestCompletionsAreOfPlacesThatThereAre(t *testing.T) {
	a := app.New(programVersion(""), []string{cobra.ShellCompRequestCmd}, nil, io.Discard, io.Discard)
	root := newRoot(a)
	used := addCompletions(a, newRoot(a))
	for place := range completions(a) {
		if !used[place] {
			t.Errorf("no command has %s", place)
		}
	}
	offered := 0
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for place := range completions(a) {
			_, name, _ := strings.Cut(place, "--")
			f := c.LocalFlags().Lookup(name)
			fn, ok := c.GetFlagCompletionFunc(name)
			if f == nil || !ok || f.DefValue == "" || strings.HasPrefix(f.DefValue, "[") {
				continue
			}
			words, directive := fn(c, nil, "")
			plain := directive&(cobra.ShellCompDirectiveFilterFileExt|cobra.ShellCompDirectiveFilterDirs) == 0
			if !plain || len(words) == 0 {
				continue
			}
			offered++
			found := false
			for _, w := range words {
				found = found || w == f.DefValue
			}
			if !found {
				t.Errorf("%s --%s: the default %s is not among %v", c.CommandPath(), name, f.DefValue, words)
			}
		}
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(root)
	if offered < 10 {
		t.Errorf("%d flags were looked at", offered)
	}
}

// pflag shows the backquoted part of a flag's text as the name of its value. So a flag's text must not quote a command that
// way.
func TestHelpOfFlagsNamesNoCommandAsAValue(t *testing.T) {
	words := regexp.MustCompile(`(?m)^ +(?:-\w, )?--[\w-]+ \S+ \S.*$`)
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for _, line := range words.FindAllString(c.LocalFlags().FlagUsages(), -1) {
			t.Errorf("%s: %s", c.CommandPath(), line)
		}
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(allCommands())
}
