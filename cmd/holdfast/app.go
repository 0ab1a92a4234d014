package main

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
)

// app is what all commands share. The global flags are in it once cobra has parsed them, which is before RunE runs.
type app struct {
	*output
	*remote

	listed *units.Catalog // nil until a replica was asked; see names.go

	env  []string
	args []string // of the command line

	contextFlag  string
	context      *contextfile.Context // nil if the command uses none
	contextNamed bool
	signingKey   config.Key // the context's, for a command that names no signer
}

func newApp(args, env []string, stdout, stderr io.Writer) *app {
	return &app{output: &output{stdout: stdout, stderr: stderr}, remote: &remote{asked: new(bool)}, env: env, args: args}
}

// loadConfig is readConfig that prints the warnings.
func (a *app) loadConfig(file string, set []string) (*config.Config, error) {
	cfg, warnings, err := a.readConfig(file, set)
	a.printWarnings(warnings)
	return cfg, err
}

// readConfig reads a replica's configuration file, and applies the environment and the overrides to it.
func (a *app) readConfig(file string, set []string) (cfg *config.Config, warnings []string, err error) {
	warn := func(w config.Fault) { warnings = append(warnings, w.String()) }
	cfg, err = config.Load(config.Sources{File: file, Env: a.env, Set: set, Arguments: a.args, Warn: warn})
	return cfg, warnings, err
}

func (a *app) printWarnings(warnings []string) {
	for _, w := range warnings {
		a.progress("warning: %s", w)
	}
}

func (a *app) getenv(name string) string { return environmentValue(a.env, name) }

// environmentValue returns the first value of a variable.
func environmentValue(env []string, name string) string {
	for _, kv := range env {
		if v, ok := strings.CutPrefix(kv, name+"="); ok {
			return v
		}
	}
	return ""
}

// pause waits for d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
