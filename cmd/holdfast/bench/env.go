package bench

import (
	"context"
	"io"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Env is everything that a load takes from the program that runs it. All functions must be set.
type Env struct {
	// Endpoints and Credentials name a running cluster. A load that starts its own cluster does not use them.
	Endpoints   []string
	Credentials string // directory of the client's certificate; empty for plaintext
	// Timeout bounds the search for the leader and the opening of all sessions.
	Timeout time.Duration
	// Dial returns the options of a connection with these credentials.
	Dial func(credentials string) ([]grpc.DialOption, error)
	// Executable returns the path of the holdfast program, for the replicas of a new cluster.
	Executable func() (string, error)
	// Halted returns an error that names the halts of intake, or nil if it learns of none.
	Halted func(context.Context, *client.Client) error
	// Progress prints a line for people.
	Progress figures.Progress
	// Terminal is the output of Progress if that is a terminal, on which the running count rewrites one line. Otherwise it is nil.
	Terminal io.Writer
}
