// Package commandline runs holdfast's commands inside another program. It is for tests that cannot start a process,
// such as those in simulated time.
//
//	status := commandline.Run(ctx, []string{"status", "--endpoints", address}, nil, os.Stdout, os.Stderr)
package commandline

import (
	"context"
	"io"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/root"
)

// Run runs the command that args name, and returns its exit status. env has the form of os.Environ. The commands that
// start this executable again, such as node and devnet, do not work here.
func Run(ctx context.Context, args, env []string, stdout, stderr io.Writer) int {
	return root.Execute(ctx, "", args, env, stdout, stderr)
}
