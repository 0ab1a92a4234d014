package remote

// An address that a context lacks may be another name of one of its replicas, or belong to another cluster, which may
// have no TLS. Only the server's certificate tells. The choice is made for each connection, because a command may wait
// for a replica that has not started yet.

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
)

// Offer makes a cluster without Credentials use those in dir with servers that prove to be replicas under the same
// authority. Other servers never see the client's certificate, and are asked in plaintext.
func (rem *Cluster) Offer(dir string) error {
	store, err := mtls.Open(dir)
	if err != nil {
		return err
	}
	rem.offer = &offer{TransportCredentials: store.ClientCredentials(mtls.IsAnyNode), dir: dir}
	return nil
}

// usedCredentials returns the directory of the certificate that the command has used, or "" for plaintext.
func (rem *Cluster) usedCredentials() string {
	if rem.offer != nil && rem.offer.taken.Load() {
		return rem.offer.dir
	}
	return rem.Credentials
}

type offer struct {
	credentials.TransportCredentials
	dir   string
	taken atomic.Bool // once a replica has proved itself, no connection falls back to plaintext
}

func (o *offer) Clone() credentials.TransportCredentials { return o }

func (o *offer) ClientHandshake(
	ctx context.Context, addr string, raw net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	if !o.taken.Load() && !o.recognizes(ctx, addr) {
		return insecure.NewCredentials().ClientHandshake(ctx, addr, raw)
	}
	o.taken.Store(true)
	return o.TransportCredentials.ClientHandshake(ctx, addr, raw)
}

// recognizes tries a handshake on a separate connection, because a plaintext server closes one that begins with TLS.
func (o *offer) recognizes(ctx context.Context, addr string) bool {
	limit := probeLimit
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline) / 2 // a plaintext proxy may stay silent, and the real connection needs time too
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	if conn, _, err = o.TransportCredentials.ClientHandshake(ctx, addr, conn); err != nil {
		return false // the handshake has closed the connection
	}
	_ = conn.Close() // nothing was sent
	return true
}
