package main

// Every released command and flag keeps working under the name that it was released with. The two tables here are all
// that is left of those names: the commands themselves know only today's.

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// formerCommands maps the former name of a command or a group to today's.
func formerCommands() map[string]string {
	names := map[string]string{
		"prove": "verify fetch", "verify proof": "verify file", "prove-worker": "proof worker",
		"withdrawals list": "claim list", "withdrawals prove": "claim prove",
	}
	for parent, moved := range map[string]string{
		"account": "balances",
		"backup":  "checkpoint",
		"batch":   "anchor da finality synchronize",
		"cluster": "audit core halt leader members resume sessions tls top upgrade", // a replicated text names core
		"debug":   "bench drill evidence log snapshot",
		"market":  "asset book trades",
		"recover": "reconcile reverted",
		"verify":  "consistency",
	} {
		for name := range strings.FieldsSeq(moved) {
			names[name] = parent + " " + name
		}
	}
	return names
}

// formerFlag is a flag that was released under another name.
type formerFlag struct {
	former, now string
	commands    string // as they were released, separated by commas
}

func formerFlags() []formerFlag {
	return []formerFlag{
		{"wait", "until", "asset register, finality, market create, market update, order amend, order cancel, " +
			"order place, withdraw"},
		{"account", "signer-address", "claim, contract deploy, contract deposits close, contract deposits open, " +
			"contract fund, contract list-token, contract pause, contract program retire, contract program schedule, " +
			"contract revert, contract roles, contract take-over, contract unpause, contract verifier, " +
			"recover checkpoint, recover l1, recover quorum"},
		{"from", "first", "da check, log inspect, reverted watch"},
		{"to", "last", "da check, log inspect"},
		{"to", "batch", "reconcile"},
		{"to", "member", "leader transfer"},
		{"to", "store", "log move"},
		{"address", "raft-address", "members replace"},
		{"batch", "batch-size", "bench codec, bench prove, bench state"},
		{"price", "cycle-price", "bench prove"},
	}
}

// addFormerNames adds the former commands to root, hidden from its help. A cobra command has one parent, so they are
// taken from spare, a second instance of the same tree.
func addFormerNames(root, spare *cobra.Command) {
	for former, now := range formerCommands() {
		c := commandAt(spare, now)
		c.Parent().RemoveCommand(c)
		parent, name := root, former
		if groupName, rest, nested := strings.Cut(former, " "); nested {
			if parent, name = commandAt(root, groupName), rest; parent == nil {
				parent = group(groupName, "These commands have other names now")
				parent.Hidden = true
				root.AddCommand(parent)
			}
		}
		c.Use = name + strings.TrimPrefix(c.Use, c.Name())
		c.Long = "This is a former name of `holdfast " + now + "`.\n\n" + about(c)
		c.Hidden = !parent.Hidden
		parent.AddCommand(c)
	}
	for _, f := range formerFlags() {
		for path := range strings.SplitSeq(f.commands, ", ") {
			c := commandAt(root, path)
			now := c.Flags().Lookup(f.now)
			c.Flags().Var(flagAlias{now}, f.former, "former name of --"+f.now)
			if complete, ok := c.GetFlagCompletionFunc(f.now); ok {
				_ = c.RegisterFlagCompletionFunc(f.former, complete) // it cannot fail for a new flag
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

// withCurrentNames rewrites the commands that a replica's text quotes. Replicas store the texts of halts, so those keep
// the names of their time.
func withCurrentNames(text string) string {
	if !strings.Contains(text, "`holdfast ") {
		return text
	}
	pairs := []string{"`holdfast " + "reconcile --to ", "`holdfast recover reconcile --batch "}
	for former, now := range formerCommands() {
		for _, end := range []string{" ", "`"} {
			pairs = append(pairs, "`holdfast "+former+end, "`holdfast "+now+end)
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
