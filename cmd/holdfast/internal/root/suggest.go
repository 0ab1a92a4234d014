package root

// A command that is mistyped, or typed in the wrong group, is looked for in the whole tree.

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// withSuggestions adds the commands that the user may have meant to the error of a command line. c is the last command
// that cobra recognized in args.
func withSuggestions(c *cobra.Command, args []string, err error) error {
	if err == nil {
		return nil
	}
	if strings.HasPrefix(err.Error(), "unknown command") { // cobra has no type for it, and has not parsed the flags
		c.FParseErrWhitelist.UnknownFlags = true
		_ = c.ParseFlags(args) // the words before a malformed flag are enough
		err = exitcode.Usagef("%v; see `holdfast --help`", err)
	}
	words := c.Flags().Args()
	if exitcode.Of(err) != exitcode.Usage || len(words) == 0 {
		return err
	}
	if c.Name() == "help" {
		c, words, _ = c.Root().Find(words)
	} else if takesNone := c.ValidateArgs(nil) == nil && c.ValidateArgs(words[:1]) != nil; !takesNone &&
		!c.HasSubCommands() {
		return err // the word is an argument
	}
	if paths := suggestions(c, words); len(paths) > 0 {
		return exitcode.Usagef("%w\nDid you mean this?\n  %s", err, strings.Join(paths, "\n  "))
	}
	return err
}

// suggestions returns the paths of the commands that best match the words after c. The first word must resemble a
// command's name. The other words of the line choose among such commands, so "list orders" finds "order list".
func suggestions(c *cobra.Command, words []string) (paths []string) {
	if len(words) == 0 {
		return nil
	}
	others, best := slices.Concat(strings.Fields(c.CommandPath())[1:], words[1:]), unrelated
	for _, candidate := range listed(c.Root())[1:] {
		score := likeness(words[0], candidate)
		if score == unrelated || candidate == c {
			continue
		}
		if score == sameName && candidate.Parent() == c.Root() { // it has no group to name
			score += namedGroup
		}
		for group := candidate.Parent(); group.HasParent(); group = group.Parent() {
			if slices.ContainsFunc(others, func(word string) bool { return likeness(word, group) >= oneEdit }) {
				score += namedGroup
			}
		}
		if sub, _, err := candidate.Find(words[1:]); err == nil && sub != candidate && !sub.Hidden {
			candidate, score = sub, score+namedGroup
		}
		if score > best {
			paths, best = nil, score
		}
		if score == best {
			paths = append(paths, candidate.CommandPath())
		}
	}
	return paths
}

// How much a word resembles a command.
const (
	unrelated = iota
	inSummary
	twoEdits
	oneEdit // or the beginning of the name
	sameName
)

// namedGroup is what a command gains if the line also names its group.
const namedGroup = 2

func likeness(word string, c *cobra.Command) int {
	within := func(edits int) bool {
		group := &cobra.Command{SuggestionsMinimumDistance: edits} // cobra does not export its edit distance
		group.AddCommand(&cobra.Command{Use: c.Name(), RunE: cli.NeedsCommand})
		return len(word) >= edits+2 && len(group.SuggestionsFor(word)) > 0 // a shorter word resembles too many
	}
	switch {
	case strings.EqualFold(word, c.Name()), slices.Contains(c.SuggestFor, word):
		return sameName
	case within(1):
		return oneEdit
	case within(2):
		return twoEdits
	case len(word) > 4 && strings.Contains(" "+strings.ToLower(c.Short), " "+word):
		return inSummary
	}
	return unrelated
}

// listed returns a command and all commands below it that the help lists.
func listed(c *cobra.Command) []*cobra.Command {
	if c.Hidden {
		return nil
	}
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		all = append(all, listed(sub)...)
	}
	return all
}
