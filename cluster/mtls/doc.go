// Package mtls is mutual TLS by identity: a certificate names a replica or a client, not a host. The package also reloads
// credentials when their files change, and has a small certificate authority for development.
//
//	store, err := mtls.Open(dir)                                               // tls.crt, tls.key and ca.crt
//	conn, peer, err := store.Accept(ctx, raw, "example/1", mtls.IsAnyNode)     // on the server
//	conn, peer, err := store.Dial(ctx, raw, "example/1", mtls.IsNode("node1")) // on the client
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Pass an accept function that refuses the identities that may not connect.
//   - Run [Store.Watch], or call [Store.Reload].
//   - Close the raw connection when Accept or Dial fails.
//
// Everything may be called concurrently.
//
// # Identities
//
// A certificate names its holder by exactly one URI among its subject alternative names:
//
//	holdfast://CLUSTER/node/NAME     a replica, NAME is its node id
//	holdfast://CLUSTER/client/NAME   a caller of the API
//
// The organizational units of the subject go with the identity (package rpc/server reads roles from them).
//
// # Reloads
//
// A [Store] holds the three files of a directory, named as in a Kubernetes TLS secret: tls.crt (certificate, then
// intermediates), tls.key, and ca.crt (every authority that may sign a peer's certificate). The store reads them again when
// they change. The next handshake uses the new files only if all of this is true: the key fits, the chain leads to an
// authority of the bundle, the identity is the same, and the certificate is valid now. Otherwise the old credentials stay in
// use and [Store.Status] says so.
//
// # Connections
//
// Connections use TLS 1.3 alone, without session tickets. So every connection proves its identity anew, and there is no
// early data to replay. A connection ends when the certificate that opened it expires, and at once when a reload takes its
// authority out of the bundle. A [Lobby] limits the connections that have not proven their identity. When it is full, it
// closes the oldest, because an honest handshake takes milliseconds.
//
// # Why not host names
//
// Members change their addresses, and clients have none to check. So host names and addresses play no part: a peer has the
// identity in its certificate, at whatever address.
//
// # What it assumes
//
//   - The holder of an authority's key can take any identity. The authority that [NewAuthority] makes keeps its key in a
//     file: it is for development.
//   - The host's clock is right enough to judge a certificate's validity.
//   - Certificates are not revoked one by one: they are short-lived, or their authority is taken out of the bundle.
//
// # Errors
//
// [ErrIdentity] (a certificate without an identity, or with another one than expected), [ErrMaterial] (files that do not fit
// together), [ErrProtocol] (the peer speaks another protocol). Failures of the chain are crypto/x509's own.
//
// Sources: RFC 8446 (TLS 1.3), RFC 5280 (certificates); naming by URI follows SPIFFE's X.509-SVID.
package mtls
