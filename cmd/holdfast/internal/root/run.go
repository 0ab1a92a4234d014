package root

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// Main runs the command line of this process, and returns its exit status. version is the linker's, or empty.
func Main(version string) int {
	keepFilesFromOthers()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return Execute(ctx, version, os.Args[1:], os.Environ(), os.Stdout, os.Stderr)
}

// Execute runs one command line in an environment. It returns the exit status.
func Execute(ctx context.Context, version string, args, env []string, stdout, stderr io.Writer) int {
	a := app.New(programVersion(version), args, env, stdout, stderr)
	cmd := newRoot(a)
	cmd.SetArgs(args)
	cmd.SetOut(stdout)
	cmd.SetErr(stderr)
	last, err := cmd.ExecuteContextC(layer1.WithJournal(ctx, usercache.Dir(a.Getenv), a.Progress))
	if failed := a.GiveFiles(); failed != nil {
		err = errors.Join(err, failed)
	}
	return reportError(a, withSuggestions(last, args, err))
}

// ProgramVersion returns the version that the linker set, or else the one of the module's build information.
func programVersion(version string) string {
	if version != "" {
		return version
	}
	if bi, ok := debug.ReadBuildInfo(); ok && bi.Main.Version != "" {
		return bi.Main.Version
	}
	return "unknown"
}
