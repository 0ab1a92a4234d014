package main

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// app is what all commands share. The global flags are in it once cobra has parsed them, which is before RunE runs.
type app struct {
	*output
	*remote

	env  []string
	args []string // of the command line
}

func newApp(args, env []string, stdout, stderr io.Writer) *app {
	return &app{output: &output{stdout: stdout, stderr: stderr}, remote: &remote{asked: new(bool)}, env: env, args: args}
}

// loadConfig reads a replica's configuration file, and applies the environment and the overrides to it.
func (a *app) loadConfig(file string, set []string) (*config.Config, error) {
	return config.Load(config.Sources{
		File: file, Env: a.env, Set: set, Arguments: a.args, Warn: func(w config.Fault) { a.progress("warning: %s", w) },
	})
}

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
