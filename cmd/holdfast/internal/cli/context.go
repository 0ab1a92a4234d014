package cli

// A context gives flags their values before a command runs. So commands know only their flags, and a flag on the
// command line always wins.

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// UseContext fills the flags of a command that the user has not given from the context, if one applies.
func UseContext(a *app.App, cmd *cobra.Command, takes Trait) error {
	flags := cmd.Flags()
	if cmd.Name() == cobra.ShellCompRequestCmd {
		if c, _ := findContext(a, flags); c != nil { // completion never fails
			takeCluster(a, c, flags)
		}
		return nil
	}
	if takes == TakesNothing {
		return nil
	}
	c, err := findContext(a, flags)
	if c == nil {
		return err
	}
	a.Context = c
	takeCluster(a, c, flags)
	if takes == TakesL1 {
		if err = takeL1(a, c, flags); err != nil {
			return err
		}
	}
	if cmd.Annotations[string(OnlyReads)] == "" {
		a.NameContext()
	}
	return nil
}

// findContext returns the context that applies to a command line, or nil.
func findContext(a *app.App, flags *pflag.FlagSet) (*contextfile.Context, error) {
	place := a.ContextFlag
	if place == "" && flags.Changed("context") {
		return nil, exitcode.Usagef("--context is empty; name a file or a directory, or none")
	}
	if place == "" && a.Credentials == "" && !slices.ContainsFunc(append(L1Flags(), "config"), flags.Changed) {
		place = contextfile.Published(usercache.Dir(a.Getenv))
	}
	if place == "" || place == "none" {
		return nil, nil //nolint:nilnil // most commands have none
	}
	c, err := contextfile.Read(place)
	if err != nil {
		return nil, exitcode.Usagef("%v; correct --context or HOLDFAST_CONTEXT", err)
	}
	if c.Endpoints, err = remote.CheckEndpoints(c.Endpoints); err != nil {
		return nil, exitcode.Usagef("context %s: %v", c.Path, err)
	}
	// An empty --endpoints names no other cluster: it makes a command read L1 instead.
	if overrides(a, flags, "endpoints") && len(a.Endpoints) > 0 &&
		!slices.ContainsFunc(a.Endpoints, func(e string) bool { return slices.Contains(c.Endpoints, e) }) {
		if a.ContextFlag != "" {
			leaveContext(a, c, flags)
		}
		return nil, nil //nolint:nilnil // the command may be about another cluster
	}
	return c, nil
}

// leaveContext says that a context does not apply to the endpoints, and offers them its credentials. Its L1 and its key
// stay unused even if the credentials fit, because two clusters may share an authority.
func leaveContext(a *app.App, c *contextfile.Context, flags *pflag.FlagSet) {
	lacks := c.Path + ", which lacks the endpoints " + strings.Join(a.Endpoints, ",")
	if c.Credentials == "" || a.Credentials != "" || flags.Changed("credentials") {
		a.Progress("not using context %s", lacks)
	} else if err := a.Offer(c.Credentials); err != nil { // a plaintext cluster does not need them
		a.Progress("not using context %s, nor its credentials: %v", lacks, err)
	} else {
		a.Progress("not using context %s, except its credentials for replicas of the same authority", lacks)
	}
}

// overrides reports whether the user has set a global flag. Its variable counts, unless a flag selects the context.
func overrides(a *app.App, flags *pflag.FlagSet, name string) bool {
	return flags.Changed(name) || a.Getenv("HOLDFAST_"+strings.ToUpper(name)) != "" && !flags.Changed("context")
}

func takeCluster(a *app.App, c *contextfile.Context, flags *pflag.FlagSet) {
	if !overrides(a, flags, "endpoints") {
		a.Endpoints = c.Endpoints
	}
	if !overrides(a, flags, "credentials") {
		a.Credentials = c.Credentials
	}
}

// L1Flags returns the names of the flags that name an L1 without a configuration.
func L1Flags() []string { return []string{"l1", "chain-id", "contract"} }

// takeL1 fills the flags that name L1 and the data, and sets the default signer. A command with its own --config gets
// none of these.
func takeL1(a *app.App, c *contextfile.Context, flags *pflag.FlagSet) error {
	if flags.Changed("config") {
		return nil
	}
	values := map[string][]string{
		"l1": c.L1, "chain-id": {strconv.FormatUint(c.ChainID, 10)}, "contract": {c.Contract},
		"beacon": c.Beacon, "altda": {c.AltDA}, "archive": {c.Archive},
	}
	switch {
	case c.Config == "":
	case flags.Lookup("config") != nil && !slices.ContainsFunc(L1Flags(), flags.Changed):
		values["config"] = []string{c.Config}
	case flags.Lookup("l1") != nil:
		cfg, _, err := a.ReadConfig(c.Config, nil)
		if err != nil {
			return err
		}
		if cfg.Anchoring() {
			maps.Copy(values, l1FlagValues(cfg))
			if !flags.Changed("l1") { // the quorum belongs to the configuration's endpoints
				values["l1-quorum"] = []string{strconv.Itoa(cfg.L1.Quorum)}
			}
		}
	}
	for name, list := range values {
		if flags.Lookup(name) == nil || flags.Changed(name) {
			continue
		}
		for _, value := range list {
			if value == "" || value == "0" {
				continue
			}
			if err := flags.Set(name, value); err != nil {
				return exitcode.Usagef("the context's %s is not a value of --%s", name, name) // which may have an access key
			}
		}
	}
	a.SigningKey = c.Key
	return nil
}

// l1FlagValues returns the values of the flags that name a configuration's L1.
func l1FlagValues(cfg *config.Config) map[string][]string {
	values := map[string][]string{"chain-id": {strconv.FormatUint(cfg.L1.ChainID, 10)}, "contract": {cfg.L1.Contract}}
	for _, e := range cfg.L1.Endpoints {
		values["l1"] = append(values["l1"], string(e))
	}
	return values
}
