package main

import (
	"cmp"
	"context"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// remote is the cluster that a command talks to, as the global flags name it.
type remote struct {
	endpoints []string
	// credentials is the directory of the client's certificate. It is empty for plaintext.
	credentials string
	timeout     time.Duration
	// refuseUsed is for how long the command's session refuses used client ids.
	refuseUsed time.Duration
	// l1 is the L1 against which the client verifies proofs. Most commands have none.
	l1 client.AnchorReader
	// asked is set once the command has asked the endpoints. Only then does exit status 3 come with a diagnosis of the
	// endpoints. Copies of the remote share it.
	asked *bool
}

// dialOptions returns the client's credentials for the endpoints, from --credentials.
func (rem *remote) dialOptions() ([]grpc.DialOption, error) {
	*rem.asked = true
	if rem.credentials == "" {
		return nil, nil
	}
	store, err := mtls.Open(rem.credentials)
	if err != nil {
		return nil, usage("--credentials: %v", err)
	}
	return []grpc.DialOption{grpc.WithTransportCredentials(store.ClientCredentials(mtls.IsAnyNode))}, nil
}

// newClient returns a client of the endpoints. The caller must close it.
func (rem *remote) newClient() (*client.Client, error) {
	dial, err := rem.dialOptions()
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{
		Endpoints: rem.endpoints, DialOptions: dial, L1: rem.l1, TryTimeout: max(rem.timeout/3, time.Second),
		RefuseUsedIDs: rem.refuseUsed,
	})
	if err != nil {
		return nil, usage("%v; give --endpoints host:port", err)
	}
	return c, nil
}

// withClient runs fn with a client of the endpoints, within the timeout.
func (rem *remote) withClient(ctx context.Context, fn func(ctx context.Context, c *client.Client) error) (err error) {
	c, err := rem.newClient()
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, rem.timeout)
	defer cancel()
	return fn(ctx, c)
}

// obtain is withClient for a function with a result.
func obtain[T any](
	ctx context.Context, rem *remote, fn func(ctx context.Context, c *client.Client) (T, error),
) (result T, err error) {
	err = rem.withClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		result, err = fn(ctx, c)
		return err
	})
	return result, err
}

// ask calls a method on some replica of the endpoints, within the timeout. The call may be repeated, so it must be safe
// to repeat.
func ask[S, Q, A any](
	ctx context.Context, rem *remote, service func(grpc.ClientConnInterface) S, method client.Method[S, Q, A], req *Q,
) (*A, error) {
	return obtain(ctx, rem, func(ctx context.Context, c *client.Client) (*A, error) {
		return client.Ask(ctx, c, service, method, req)
	})
}

// within returns a copy whose calls have another timeout.
func (rem *remote) within(timeout time.Duration) *remote {
	other := *rem
	other.timeout = timeout
	return &other
}

// allowing returns a copy whose calls may take as long as wait, or --timeout if that is longer.
func (rem *remote) allowing(wait time.Duration) *remote { return rem.within(max(rem.timeout, wait)) }

// trusting returns a copy whose client verifies proofs against this L1.
func (rem *remote) trusting(l1 client.AnchorReader) *remote {
	other := *rem
	other.l1 = l1
	return &other
}

// defaultEndpoints returns the default of --endpoints.
func defaultEndpoints(env []string) []string {
	if v := environmentValue(env, "HOLDFAST_ENDPOINTS"); v != "" {
		return strings.Split(v, ",")
	}
	return []string{config.Default().RPC.Bind}
}

// checkEndpoints refuses values that cannot be addresses, before the command waits for an answer.
func checkEndpoints(endpoints []string) ([]string, error) {
	var out []string
	for _, e := range endpoints {
		e = strings.TrimSpace(e)
		if e == "" {
			continue
		}
		if _, rest, ok := strings.Cut(e, "://"); ok {
			return nil, usage("--endpoints has %q; write host:port alone, such as %s", e, strings.TrimRight(rest, "/"))
		}
		if _, _, err := net.SplitHostPort(e); err != nil {
			return nil, usage("--endpoints has %q; write host:port, with the port of the replica's rpc.bind", e)
		}
		out = append(out, e)
	}
	return out, nil
}
