// Package app holds what every command gets: its printer, its cluster, its context, and the catalog of symbols.
//
//	asset, err := a.AssetID(ctx, "ETH")
//	a.Progress("asset %d", asset)
package app

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/ownership"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
)

// App is what all commands share. The global flags are in it once cobra has parsed them, which is before RunE runs.
type App struct {
	*output.Printer
	*remote.Cluster

	Version string // of the program

	Listed      *units.Catalog // nil until a replica was asked; see catalog.go
	usesSymbols bool           // an asset or a market was named by its symbol; see mixed.go

	Env  []string
	args []string // of the command line

	forced bool // see guard.go

	written []ownership.Tree // see ownership.go

	ContextFlag  string
	Context      *contextfile.Context // nil if the command uses none
	contextNamed bool
	SigningKey   config.Key // the context's, for a command that names no signer
}

// New returns the App of one command line.
func New(version string, args, env []string, stdout, stderr io.Writer) *App {
	return &App{
		Printer: output.NewPrinter(stdout, stderr),
		Cluster: &remote.Cluster{Asked: new(bool)},
		Version: version, Env: env, args: args,
	}
}

// LoadConfig is ReadConfig that prints the warnings.
func (a *App) LoadConfig(file string, set []string) (*config.Config, error) {
	cfg, warnings, err := a.ReadConfig(file, set)
	a.PrintWarnings(warnings)
	return cfg, err
}

// ReadConfig reads a replica's configuration file, and applies the environment and the overrides to it.
func (a *App) ReadConfig(file string, set []string) (cfg *config.Config, warnings []string, err error) {
	warn := func(w config.Fault) { warnings = append(warnings, w.String()) }
	cfg, err = config.Load(config.Sources{File: file, Env: a.Env, Set: set, Arguments: a.args, Warn: warn})
	if err == nil {
		a.mayWriteAs(cfg)
	}
	return cfg, warnings, err
}

// PrintWarnings prints each warning on standard error.
func (a *App) PrintWarnings(warnings []string) {
	for _, w := range warnings {
		a.Progress("warning: %s", w)
	}
}

// Getenv returns a variable of the command's environment, or "".
func (a *App) Getenv(name string) string { return shell.Getenv(a.Env, name) }

// NameContext prints which context the command uses, at most once.
func (a *App) NameContext() {
	if a.Context != nil && !a.contextNamed {
		a.Progress("using context %s (%s)", a.Context.Path, cmp.Or(strings.Join(a.Endpoints, ","), "no endpoints"))
		a.contextNamed = true
	}
}

// HasArgument reports whether the command line has a word.
func (a *App) HasArgument(word string) bool { return slices.Contains(a.args, word) }
