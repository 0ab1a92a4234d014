package server

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The connection's certificate names the caller. Only a replica of the cluster may forward a call and name another caller, in
// the headers below. The same headers from any other caller end the call.

// Headers of a call that a replica passes on, in addition to forwardedKey.
const (
	forwardedIdentityKey = "holdfast-forwarded-identity" // the caller's identity, as its certificate states it
	forwardedUnitKey     = "holdfast-forwarded-unit"     // the organizational units of the caller's certificate, one value each
)

// caller is the identity behind a call.
type caller struct {
	// who is the identity within the cluster, such as "client/alice"; "plaintext ADDRESS" without TLS.
	who   string
	units []string
	roles []Role
	// via is the replica that passed the call on; empty if the caller is connected to this one.
	via string
	// proven is false without TLS. Then no role is needed.
	proven bool
}

// node reports whether the caller is a replica that calls in its own name.
func (c caller) node() bool { return len(c.roles) == 1 && c.roles[0] == roleNode }

type callerKey struct{}

func callerOf(ctx context.Context) caller {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c
}

// authenticator finds the identity and the roles of callers.
type authenticator struct {
	nodeID      string
	cluster     Cluster
	credentials *mtls.Store       // nil for plaintext
	roles       map[string][]Role // Config.Roles
}

// acceptPeer decides whether a peer may open a connection. Clients of the cluster and its present members may.
func (a *authenticator) acceptPeer(p mtls.Peer) error {
	if p.Kind == mtls.Node && !a.isMember(p.Name) {
		return fmt.Errorf("%w: %s is not a member of the cluster", mtls.ErrIdentity, p.Identity)
	}
	return nil
}

// identify returns the caller, or an error if its identity is missing or cannot be trusted.
func (a *authenticator) identify(ctx context.Context) (caller, error) {
	via := metadata.ValueFromIncomingContext(ctx, forwardedKey)
	if a.credentials == nil {
		c := caller{who: "plaintext"}
		if p, ok := peer.FromContext(ctx); ok {
			c.who += " " + meter.Host(p.Addr)
		}
		if len(via) > 0 {
			c.via = via[0]
		}
		return c, nil
	}
	p, ok := mtls.PeerOf(ctx)
	if !ok {
		p, ok = ctx.Value(httpPeerKey{}).(mtls.Peer)
	}
	if !ok {
		return caller{}, fail(wire.ReasonUnauthenticated, "the connection has no identity: show a client certificate of the cluster")
	}
	identity, units := metadata.ValueFromIncomingContext(ctx, forwardedIdentityKey), metadata.ValueFromIncomingContext(ctx, forwardedUnitKey)
	passedOn := len(via)+len(identity)+len(units) > 0
	switch {
	case p.Kind != mtls.Node && passedOn:
		return caller{}, fail(wire.ReasonDenied, "%s is not a replica; only replicas may pass calls on", p.Identity)
	case !passedOn:
		return a.withRoles(p.Identity, p.Units), nil
	case len(via) != 1 || via[0] != p.Name:
		return caller{}, fail(wire.ReasonDenied, "%s passes a call on as %q; it must give its own name, once", p.Identity, via)
	case len(identity) != 1:
		return caller{}, fail(wire.ReasonDenied, "%s passes a call on for %d identities; must be 1", p.Identity, len(identity))
	}
	original, err := mtls.ParseIdentity(p.Cluster, identity[0])
	if err != nil || original.Kind != mtls.Client {
		return caller{}, fail(wire.ReasonDenied, "%s passes a call on for %q, which is not a client of this cluster", p.Identity, identity[0])
	}
	c := a.withRoles(original, units)
	c.via = p.Name
	return c, nil
}

// withRoles gives an identity its roles: those of the configuration if it names the identity, otherwise those of the
// certificate's organizational units.
func (a *authenticator) withRoles(id mtls.Identity, units []string) caller {
	c := caller{who: id.String(), units: units, proven: true}
	if id.Kind == mtls.Node {
		c.roles = []Role{roleNode}
		return c
	}
	if roles, ok := a.roles[c.who]; ok {
		c.roles = roles
		return c
	}
	for _, u := range units {
		if r, err := ParseRole(u); err == nil {
			c.roles = append(c.roles, r)
		}
	}
	return c
}

// isMember reports whether a replica of this id is a member.
func (a *authenticator) isMember(id string) bool {
	named := func(p cluster.PeerStatus) bool { return p.ID == id }
	return id == a.nodeID || slices.ContainsFunc(a.cluster.Status().Peers, named)
}

// httpPeerKey is the context key for the identity of an HTTP caller.
type httpPeerKey struct{}

// WithPeer adds the caller's identity to an HTTP request's context. The certificate must have been verified for this
// request.
func WithPeer(ctx context.Context, p mtls.Peer) context.Context {
	return context.WithValue(ctx, httpPeerKey{}, p)
}
