// Package web serves the services of package server over HTTP, for browsers, scripts and every language without gRPC.
//
//	handler, err := web.New(api, web.Options{})
//	mux := http.NewServeMux()
//	handler.Register(mux) // GET /v1/markets/9 is now StateService.GetMarket
//
// The package's example runs this, and deploy/manual/integrate/http.md shows how to call it. Most tests are with those
// of the client, in rpc/client.
//
// # Duties of the caller
//
//   - Serve the mux with [server.HTTPServer], on a listener from [server.LimitConnections]. They bound headers, idle time and
//     connections.
//   - With TLS, give Options.Credentials. Without them no caller has an identity.
//
// # How a request becomes a call
//
// The handler reads the whole request, and a library decodes it: connectrpc.com/connect for Connect and gRPC-Web, and
// connectrpc.com/vanguard for REST. The call is then relayed to the replica's gRPC server in memory. So no method has
// code of its own here. The calls pass the same interceptors as those of gRPC, and have the same roles, rates, limits,
// audit trail and errors.
//
// # Who may call
//
// With http.tls the caller is the holder of the certificate that the connection shows. Without TLS in the whole cluster,
// every program that reaches the replica may do everything, as over gRPC; this is for loopback. A browser sends requests
// for any page that its user opens. So the handler refuses requests of other origins unless the configuration allows the
// origin. On loopback without TLS it also refuses requests that name this host by a DNS name other than localhost or
// that of an allowed origin. deploy/manual/operate/proxies.md says what that means for a proxy.
package web
