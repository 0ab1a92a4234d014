package root

// Completion never fails and never takes long, because the user is in the middle of a line. It leaves out names that
// it cannot get.

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/offline"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// completionTimeout bounds the requests of completion to replicas or an archive.
const completionTimeout = 2 * time.Second

// completions returns the completion function of each place. A place is "--flag" (in every command that has this flag
// with a text value), "command --flag", or "command" for its arguments. The more specific place has priority.
func completions(a *app.App) map[string]cobra.CompletionFunc {
	layers := arg.BatchHeads()
	var roles []string
	for _, r := range server.Roles() {
		roles = append(roles, string(r))
	}
	words := func(list ...string) cobra.CompletionFunc {
		return cobra.FixedCompletions(list, cobra.ShellCompDirectiveNoFileComp)
	}
	members := func(c *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return completeMembers(a.Cluster, c, args)
	}
	checkpoints := func(c *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return completeCheckpoints(a, c, args)
	}
	modes := words("following", "attested", "checked")
	targets := cobra.FixedCompletions([]string{"latest", "finalized", "batch ", "block ", "root 0x"}, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace)
	out := map[string]cobra.CompletionFunc{
		"--output": words("table", "json"), "--scope": words("intake", "anchoring", "all"),
		"batch synchronize --until": words(layers...), "--at": words(layers...),
		"--drain": words(append([]string{"auto", "none"}, layers...)...),
		"--until": words(append([]string{"applied"}, layers...)...), "--level": words("latest", "safe", "finalized"),
		"--log-store": words("boltdb", "wal"), "--log-level": words("debug", "info", "warn", "error"), "--mode": words("stream", "unary"),
		"--da": words("archive", "blob", "calldata", "altda"), "--provider": words("archive", "blob", "calldata", "altda"),
		"--proofs": words(config.ProofsExecution, config.ProofsDevelopment), "--prover": words("development"),
		"--system": words("sp1", "risc0", "ziren"), "--encoding": words("auto", "hex", "json", "raw"),
		"--executor": words("run", "paused", "none"), "--role": words(roles...),
		"contract deploy --prover": words(), "contract roles --prover": words(), // addresses
		"--config":        cobra.FixedCompletions([]string{"yaml", "yml"}, cobra.ShellCompDirectiveFilterFileExt),
		"recover l1 --to": targets, "recover checkpoint --to": targets,
		"--store": words("boltdb", "wal"), "--member": members,
		"cluster core run --mode": modes, "devnet conformance --mode": modes,
		"--dead-mans-switch": words("none", "cancel-only", "cancel-all"),
		"--engine":           cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
	}
	for _, flag := range []string{"--dir", "--data-dir", "--credentials", "--survivor", "--evidence", "--authority", "--cache", "--profile"} {
		out[flag] = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs)
	}
	for _, command := range []string{"authority", "inspect", "rotate", "trust"} {
		out["cluster tls "+command] = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs)
	}
	for _, command := range []string{
		"verify file", "debug evidence list", "debug evidence show", "debug evidence replay", "market book check",
		"market book archive",
	} {
		out[command] = cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault)
	}
	for _, command := range []string{"promote", "demote", "remove", "replace"} {
		out["cluster members "+command] = members
	}
	for _, command := range []string{
		"backup checkpoint inspect", "backup checkpoint verify", "backup checkpoint export", "recover checkpoint",
	} {
		out[command] = checkpoints
	}
	records := cobra.FixedCompletions([]string{"asset/", "market/", "account/", "balance/", "order/", "raw/"}, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace)
	out["config set"], out["config unset"] = words(cursor.SettingKeys()...), words(cursor.SettingKeys()...)
	out["verify fetch"], out["verify record"] = records, records
	out["batch finality"] = cobra.FixedCompletions([]string{"submission/", "transition/", "batch/"},
		cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace)
	return out
}

// addCompletions registers the completions of each command, and returns the places that exist.
func addCompletions(a *app.App, root *cobra.Command) (used map[string]bool) {
	table, used := completions(a), map[string]bool{}
	places := slices.Sorted(maps.Keys(table))
	slices.Reverse(places) // "command --flag" before "--flag": a flag keeps the function that it gets first
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		path := strings.TrimPrefix(c.CommandPath(), root.Name()+" ")
		flags := c.LocalFlags()
		for _, place := range places {
			command, name, isFlag := strings.Cut(place, "--")
			if !isFlag || command != "" && command != path+" " {
				continue
			}
			if f := flags.Lookup(name); f == nil || !strings.HasPrefix(f.Value.Type(), "string") {
				continue
			}
			used[place] = true
			_ = c.RegisterFlagCompletionFunc(name, table[place]) // fails for a flag that has a function already
		}
		switch fn, ok := table[path]; {
		case ok:
			used[path], c.ValidArgsFunction = true, fn
		case len(c.ValidArgs) == 0 && c.ValidArgsFunction == nil && !c.HasSubCommands():
			c.ValidArgsFunction = cobra.NoFileCompletions
		}
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(root)
	return used
}

// completeMembers completes the names of the cluster's members.
func completeMembers(
	rem *remote.Cluster, c *cobra.Command, args []string,
) (names []cobra.Completion, d cobra.ShellCompDirective) {
	d = cobra.ShellCompDirectiveNoFileComp
	if len(args) > 0 {
		return nil, d
	}
	_ = rem.Within(completionTimeout).WithClient(c.Context(), func(ctx context.Context, c *client.Client) error {
		resp, err := remote.ListMembers(ctx, c)
		for _, m := range resp.GetMembers() {
			if textfile.Printable(m.GetId()) != m.GetId() {
				continue // a user cannot type it
			}
			what := "votes"
			if !m.GetVoter() {
				what = "does not vote"
			}
			names = append(names, cobra.CompletionWithDesc(m.GetId(), what))
		}
		return err
	})
	return names, d
}

// completeCheckpoints completes the names of the checkpoints in the archive of --config.
func completeCheckpoints(
	a *app.App, c *cobra.Command, args []string,
) (names []cobra.Completion, d cobra.ShellCompDirective) {
	d = cobra.ShellCompDirectiveNoFileComp
	file, err := c.Flags().GetString("config")
	if err != nil || file == "" || len(args) > 0 {
		return nil, d
	}
	ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
	defer cancel()
	_ = offline.WithCheckpoints(ctx, a, file, func(_ *config.Config, cs *archive.Checkpoints) error {
		list, err := cs.List(ctx)
		for _, m := range list {
			if textfile.Printable(m.Name) == m.Name {
				names = append(names, m.Name)
			}
		}
		return err
	})
	return names, d
}
