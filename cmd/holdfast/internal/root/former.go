package root

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/former"
)

// addFormerNames adds the former commands to root, hidden from its help. A cobra command has one parent, so they are
// taken from spare, a second instance of the same tree.
func addFormerNames(root, spare *cobra.Command) {
	for old, now := range former.Commands() {
		c := commandAt(spare, now)
		c.Parent().RemoveCommand(c)
		parent, name := root, old
		if groupName, rest, nested := strings.Cut(old, " "); nested {
			if parent, name = commandAt(root, groupName), rest; parent == nil {
				parent = cli.Group(groupName, "These commands have other names now")
				parent.Hidden = true
				root.AddCommand(parent)
			}
		}
		c.Use = name + strings.TrimPrefix(c.Use, c.Name())
		c.Long = "This is a former name of `holdfast " + now + "`.\n\n" + about(c)
		c.Hidden = !parent.Hidden
		parent.AddCommand(c)
	}
	for _, f := range former.Flags() {
		for path := range strings.SplitSeq(f.Commands, ", ") {
			c := commandAt(root, path)
			now := c.Flags().Lookup(f.Now)
			c.Flags().Var(flagAlias{now}, f.Former, "former name of --"+f.Now)
			if complete, ok := c.GetFlagCompletionFunc(f.Now); ok {
				_ = c.RegisterFlagCompletionFunc(f.Former, complete) // it cannot fail for a new flag
			}
		}
	}
}

// commandAt returns the command with a path such as "cluster members", or nil.
func commandAt(c *cobra.Command, path string) *cobra.Command {
	for name := range strings.FieldsSeq(path) {
		i := slices.IndexFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == name })
		if i < 0 {
			return nil
		}
		c = c.Commands()[i]
	}
	return c
}

// flagAlias is the value of a former flag. It sets today's flag, so that the command sees that one as given.
type flagAlias struct{ now *pflag.Flag }

func (f flagAlias) Type() string { return f.now.Value.Type() }

// String is empty, so that the help states the default only once.
func (flagAlias) String() string { return "" }

func (f flagAlias) Set(text string) error {
	f.now.Changed = true
	return f.now.Value.Set(text)
}
