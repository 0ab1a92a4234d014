// Package remote connects a command to the cluster of --endpoints. Ask makes one call, and WithClient several.
//
//	reply, err := remote.Ask(ctx, rem, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
package remote

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Cluster is the cluster that a command talks to, as the global flags name it.
type Cluster struct {
	Endpoints []string
	// Credentials is the directory of the client's certificate. It is empty for plaintext.
	Credentials string
	// offer has the credentials of a context that lacks the Endpoints, or is nil.
	offer   *offer
	Timeout time.Duration
	// RefuseUsed is for how long the command's session refuses used client ids.
	RefuseUsed time.Duration
	// Logger gets what the client logs; nil for none.
	Logger *slog.Logger
	// l1 is the L1 against which the client verifies proofs. Most commands have none.
	l1 client.AnchorReader
	// Asked is set once the command has asked the endpoints. Only then does exit status 3 come with a diagnosis of the
	// Endpoints. Copies of the remote share it.
	Asked *bool
}

// DialOptions returns the client's credentials for the endpoints, from --credentials or from Offer.
func (rem *Cluster) DialOptions() ([]grpc.DialOption, error) {
	*rem.Asked = true
	if rem.Credentials == "" {
		if rem.offer != nil {
			return []grpc.DialOption{grpc.WithTransportCredentials(rem.offer)}, nil
		}
		return nil, nil
	}
	store, err := mtls.Open(rem.Credentials)
	if err != nil {
		return nil, exitcode.Usagef("--credentials: %v", err)
	}
	return []grpc.DialOption{grpc.WithTransportCredentials(store.ClientCredentials(mtls.IsAnyNode))}, nil
}

// NewClient returns a client of the endpoints. The caller must close it.
func (rem *Cluster) NewClient() (*client.Client, error) {
	dial, err := rem.DialOptions()
	if err != nil {
		return nil, err
	}
	if rem.Credentials != "" {
		dial = nil // the client reads them itself, and again when they are renewed
	}
	c, err := client.New(client.Config{
		Endpoints: rem.Endpoints, Credentials: rem.Credentials, DialOptions: dial, L1: rem.l1,
		TryTimeout: max(rem.Timeout/3, time.Second), RefuseUsedIDs: rem.RefuseUsed, Logger: rem.Logger,
	})
	if err != nil {
		return nil, exitcode.Usagef("%v; give --endpoints host:port", err)
	}
	return c, nil
}

// WithClient runs fn with a client of the endpoints, within the timeout.
func (rem *Cluster) WithClient(ctx context.Context, fn func(ctx context.Context, c *client.Client) error) (err error) {
	c, err := rem.NewClient()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, rem.Timeout)
	defer cancel()
	return fn(ctx, c)
}

// Obtain is WithClient for a function with a result.
func Obtain[T any](
	ctx context.Context, rem *Cluster, fn func(ctx context.Context, c *client.Client) (T, error),
) (result T, err error) {
	err = rem.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		result, err = fn(ctx, c)
		return err
	})
	return result, err
}

// Ask calls a method on some replica of the endpoints, within the timeout. The call may be repeated, so it must be safe
// to repeat.
func Ask[S, Q, A any](
	ctx context.Context, rem *Cluster, service func(grpc.ClientConnInterface) S, method client.Method[S, Q, A], req *Q,
) (*A, error) {
	return Obtain(ctx, rem, func(ctx context.Context, c *client.Client) (*A, error) {
		return client.Ask(ctx, c, service, method, req)
	})
}

// Within returns a copy whose calls have another timeout.
func (rem *Cluster) Within(timeout time.Duration) *Cluster {
	other := *rem
	other.Timeout = timeout
	return &other
}

// Allowing returns a copy whose calls may take as long as wait, or --timeout if that is longer.
func (rem *Cluster) Allowing(wait time.Duration) *Cluster { return rem.Within(max(rem.Timeout, wait)) }

// Trusting returns a copy whose client verifies proofs against this L1.
func (rem *Cluster) Trusting(l1 client.AnchorReader) *Cluster {
	other := *rem
	other.l1 = l1
	return &other
}

// DefaultEndpoints returns the default of --endpoints.
func DefaultEndpoints(env []string) []string {
	if v := shell.Getenv(env, "HOLDFAST_ENDPOINTS"); v != "" {
		return strings.Split(v, ",")
	}
	return []string{config.Default().RPC.Bind}
}

// CheckEndpoints refuses values that cannot be addresses, before the command waits for an answer.
func CheckEndpoints(endpoints []string) ([]string, error) {
	var out []string
	for _, e := range endpoints {
		e = strings.TrimSpace(e)
		if e == "" {
			continue
		}
		if _, rest, ok := strings.Cut(e, "://"); ok {
			return nil, exitcode.Usagef("--endpoints has %q; write host:port alone, such as %s",
				e, strings.TrimRight(rest, "/"))
		}
		if _, _, err := net.SplitHostPort(e); err != nil {
			return nil, exitcode.Usagef("--endpoints has %q; write host:port, with the port of the replica's rpc.bind",
				e)
		}
		out = append(out, e)
	}
	return out, nil
}
