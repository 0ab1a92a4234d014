package main

// A context gives flags their values before a command runs. So commands know only their flags, and a flag on the
// command line always wins.

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

const contextHelp = `A context is a file that names a cluster, your credentials and the L1, so that commands need no
flags for them. Init and devnet write one, context.yaml, into their --dir. Select that file or
its directory with --context or HOLDFAST_CONTEXT; "none" selects none. Otherwise, while a devnet
runs at the default address, commands that name no L1 or credentials use its context.

  endpoints: [a.example:7101, b.example:7101]
  credentials: clients/operator      # paths begin at the file's directory
  config: node1/holdfast.yaml        # or l1, chain-id, contract, beacon, altda, archive
  key: {keystore: me.json, passphrase: me.txt}   # written like l1.submitter_key

Flags and their environment variables override the context. If they name none of its endpoints,
nothing of it is used. Commands that run, check or recover one replica always need --config.
Errors, and commands that change something, name the context on standard error.`

func newConfigContext(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "context", Short: "Show the context that commands use", Long: contextHelp, Args: noArgs,
		Annotations: traits(onlyReads),
		RunE: func(*cobra.Command, []string) error {
			c := a.context
			if c == nil {
				return notFound("no context is in use, so commands ask %s; see `holdfast config context --help`",
					strings.Join(a.endpoints, ","))
			}
			doc := map[string]any{
				"context": c.Path, "endpoints": a.endpoints, "credentials": a.credentials, "config": c.Config,
				"contract": c.Contract, "has_key": c.Key.Given(),
			}
			return a.print(doc, func(w io.Writer) {
				for _, r := range [][2]string{
					{"context", c.Path},
					{"endpoints", strings.Join(a.endpoints, ",")},
					{"credentials", a.credentials},
					{"config", c.Config},
					{"contract", c.Contract},
					{"key", yesNo(c.Key.Given())},
				} {
					if r[1] != "" {
						row(w, r[0], r[1])
					}
				}
			})
		},
	}
}

// trait says how a command uses the context. A command declares its traits with Annotations: traits(...).
type trait string

// A command takes one of the first three. Unless it says so, it takes what its parent does, or else the cluster.
const (
	// takesNothing is for a command that asks no cluster. A wrong context must not stop it.
	takesNothing trait = "nothing"
	// takesCluster fills --endpoints and --credentials.
	takesCluster trait = "cluster"
	// takesL1 also fills the L1, the archive and the signer. It is not for a command that writes a replica's data, nor
	// for one whose L1 is optional, because that would then do something else.
	takesL1 trait = "l1"
	// onlyReads is for a command that changes nothing in the cluster or on L1. Others name the context before they run.
	onlyReads trait = "only reads"
)

const takesAnnotation = "takes"

func traits(list ...trait) map[string]string {
	annotations := map[string]string{}
	for _, t := range list {
		if t == onlyReads {
			annotations[string(t)] = "yes"
		} else {
			annotations[takesAnnotation] = string(t)
		}
	}
	return annotations
}

// taken returns what a command takes from the context. Those that cobra adds, such as help, have no annotations.
func taken(cmd *cobra.Command) trait {
	return cmp.Or(trait(cmd.Annotations[takesAnnotation]), takesNothing)
}

// useContext fills the flags of a command that the user has not given from the context, if one applies.
func (a *app) useContext(cmd *cobra.Command, takes trait) error {
	flags := cmd.Flags()
	if cmd.Name() == cobra.ShellCompRequestCmd {
		if c, _ := a.findContext(flags); c != nil { // completion never fails
			a.takeCluster(c, flags)
		}
		return nil
	}
	if takes == takesNothing {
		return nil
	}
	c, err := a.findContext(flags)
	if c == nil {
		return err
	}
	a.context = c
	a.takeCluster(c, flags)
	if takes == takesL1 {
		if err = a.takeL1(c, flags); err != nil {
			return err
		}
	}
	if cmd.Annotations[string(onlyReads)] == "" {
		a.nameContext()
	}
	return nil
}

// nameContext prints which context the command uses, at most once.
func (a *app) nameContext() {
	if a.context != nil && !a.contextNamed {
		a.progress("using context %s (%s)", a.context.Path, cmp.Or(strings.Join(a.endpoints, ","), "no endpoints"))
		a.contextNamed = true
	}
}

// findContext returns the context that applies to a command line, or nil.
func (a *app) findContext(flags *pflag.FlagSet) (*contextfile.Context, error) {
	place := a.contextFlag
	if place == "" && flags.Changed("context") {
		return nil, usage("--context is empty; name a file or a directory, or none")
	}
	if place == "" && a.credentials == "" && !slices.ContainsFunc(append(l1Flags(), "config"), flags.Changed) {
		place = contextfile.Published(usercache.Dir(a.getenv))
	}
	if place == "" || place == "none" {
		return nil, nil //nolint:nilnil // most commands have none
	}
	c, err := contextfile.Read(place)
	if err != nil {
		return nil, usage("%v; correct --context or HOLDFAST_CONTEXT", err)
	}
	if c.Endpoints, err = checkEndpoints(c.Endpoints); err != nil {
		return nil, usage("context %s: %v", c.Path, err)
	}
	// An empty --endpoints names no other cluster: it makes a command read L1 instead.
	if a.overrides(flags, "endpoints") && len(a.endpoints) > 0 &&
		!slices.ContainsFunc(a.endpoints, func(e string) bool { return slices.Contains(c.Endpoints, e) }) {
		if a.contextFlag != "" {
			a.progress("not using context %s, which lacks the endpoints %s", c.Path, strings.Join(a.endpoints, ","))
		}
		return nil, nil //nolint:nilnil // the command is about another cluster
	}
	return c, nil
}

// overrides reports whether the user has set a global flag. Its variable counts, unless a flag selects the context.
func (a *app) overrides(flags *pflag.FlagSet, name string) bool {
	return flags.Changed(name) || a.getenv("HOLDFAST_"+strings.ToUpper(name)) != "" && !flags.Changed("context")
}

func (a *app) takeCluster(c *contextfile.Context, flags *pflag.FlagSet) {
	if !a.overrides(flags, "endpoints") {
		a.endpoints = c.Endpoints
	}
	if !a.overrides(flags, "credentials") {
		a.credentials = c.Credentials
	}
}

func l1Flags() []string { return []string{"l1", "chain-id", "contract"} }

// takeL1 fills the flags that name L1 and the data, and sets the default signer. A command with its own --config gets
// none of these.
func (a *app) takeL1(c *contextfile.Context, flags *pflag.FlagSet) error {
	if flags.Changed("config") {
		return nil
	}
	values := map[string][]string{
		"l1": c.L1, "chain-id": {strconv.FormatUint(c.ChainID, 10)}, "contract": {c.Contract},
		"beacon": c.Beacon, "altda": {c.AltDA}, "archive": {c.Archive},
	}
	switch {
	case c.Config == "":
	case flags.Lookup("config") != nil && !slices.ContainsFunc(l1Flags(), flags.Changed):
		values["config"] = []string{c.Config}
	case flags.Lookup("l1") != nil:
		cfg, _, err := a.readConfig(c.Config, nil)
		if err != nil {
			return err
		}
		if cfg.Anchoring() {
			maps.Copy(values, l1FlagValues(cfg))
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
				return usage("the context's %s is not a value of --%s", name, name) // which may have an access key
			}
		}
	}
	a.signingKey = c.Key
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
