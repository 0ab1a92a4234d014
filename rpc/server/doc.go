// Package server serves the protocol of package holdfastv1 on one replica. Its handlers are thin: they check the parts of a
// request that need no state, ask the replica, and translate the answer.
//
//	api, err := server.New(server.Config{NodeID: "node1", Cluster: node, Machine: machine})
//	g := grpc.NewServer(api.Options()...)
//	api.Register(g)
//	go api.Run(ctx)
//	go g.Serve(listener)
//
// The package's example runs this. deploy/manual/integrate/api.md has the API as callers see it, with its errors and
// roles, and deploy/manual/reference/api-limits.md has every limit.
//
// # Duties of the caller
//
//   - Make the gRPC server with [Server.Options]. Without them no guard below checks identities, roles or rates.
//   - Keep [Server.Run] running while the services are used. It feeds the watches, checks readiness, and closes connections
//     that stall.
//   - Give Credentials on every address but loopback. Without them every caller may do everything, and the audit trail says
//     "plaintext".
//   - Give each new method a row in guard_roles.go, and each list or field of bytes in its request a row in
//     [wire.FieldLimits].
//
// All methods may be called concurrently.
//
// # The way of a call
//
// server.go wires the parts together, and config.go says what they need of the replica. A call passes the guards in the order
// of their numbers. The interceptors in intercept.go run guards 4 to 7. A stream passes 4 and 5 once, before its first message,
// and then 3, 6 and 7 with each message.
//
//	1  guard_meter.go         bounds the connections, after the TLS handshake; guard_connections_http.go does so for HTTP
//	2  guard_meter.go         bounds the calls and the bytes that they hold; guard_calls_http.go does so for HTTP
//	3  guard_size.go          measures a request before it is decoded
//	4  guard_identity.go      names the caller by its certificate, or by the headers of a member that forwards the call
//	5  guard_roles.go         has the role that each method needs; a method without a row is refused
//	6  guard_rate.go          limits an identity's messages and bytes: a unary call gets OVERLOADED, a stream is read slowly
//	7  guard_audit.go         puts a call that changes the cluster into the replicated audit trail before it runs
//
// Package rpc/internal/meter implements guards 1 and 2, below gRPC. Package rpc/internal/share has the rate limiters, and the
// slots and pacers that give each caller a fair share of the resource that its method uses. Handlers ask for their share when
// they need it:
//
//	share_inflight.go      transitions in flight
//	share_sessions.go      sessions and their receipts
//	share_slots.go         the few proofs and long reads that run at a time, at low priority
//	share_watchers.go      CPU time for watches
//
// Then the handler runs. Each service is in the files of its name: service_admin*.go has AdminService, service_state*.go has
// StateService, and so on. SequencerService, which carries the orders, has more files:
//
//	service_sequencer.go    sessions
//	submit.go               SubmitOne, and the steps of every submission: start here
//	submit_stream.go        Submit: many orders of one session
//	submit_shared.go        SubmitShared: single orders of many sessions
//	submit_once.go          SubmitOnce: one order with a key
//	submit_encode.go        their answers, encoded by hand
//	watch_history.go        the bounded history behind watch_fills.go, watch_heads.go and watch_book*.go
//	watch_reverted.go       WatchReverted, which reads the replicated state instead
//
// StreamService is served by package rpc/internal/stream; service_stream.go admits its readers, and paces them.
// Package rpc/internal/alert computes the alerts; service_alerts.go gathers its facts.
//
// The handlers share these parts:
//
//	forward.go              passes a write on to the leader; trace.go passes its span on
//	read.go                 reads one state, as fresh as the caller asked
//	readiness.go            says whether the replica is current, or cut off
//	watcher.go              what a watcher serves, and what takes the place of its cluster
//	withdrawal_index.go     remembers the batch of each withdrawal, in a file
//	messages.go             turns the core's values into messages
//	errors.go               turns errors into a status code, a [wire.Reason] and details; a rejection is a receipt instead
//
// # Any replica takes any call
//
// A replica answers reads itself. A follower forwards writes to the leader over a kept connection, and the answer names the
// leader. A call is forwarded only once: if it reaches another follower, it fails with NOT_LEADER. So two replicas that take
// each other for the leader cannot pass a call back and forth. If the connection to the leader breaks, the follower cannot know
// whether the write was taken, and answers UNKNOWN_OUTCOME. SubmitShared is not forwarded: a follower answers NOT_LEADER.
//
// A replica that has known no leader for five seconds is cut off. It ends watches with STALE, and also calls that wait for a
// head, because only other replicas may have news. A submission that waits for a head still gets its receipt, and the head that
// it had reached.
//
// # Submissions
//
// Submit, SubmitOne and SubmitShared pass gRPC in their encoded form ([wire.Raw]). If they have the usual shape, they are
// decoded and encoded by hand. A follower passes the requests of a Submit stream on without decoding them.
//
// If a stream meets an overload, the server first waits for capacity, and so slows the caller down by HTTP/2's flow control. The
// overload ends the stream only if it lasts. A stream also takes no more requests while its caller has thousands of receipts
// to read. Each call in a message of SubmitShared counts as a message of the rate limit; the client repeats those beyond the
// limit as SubmitOne.
package server

//go:generate go test -count=1 -run TestCodesPage . -write
