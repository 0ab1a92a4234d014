// Package meter bounds the connections, the calls and the memory that a server's callers can occupy.
//
//	m := meter.New(log)
//	g := grpc.NewServer(grpc.Creds(m.Credentials(transport)), grpc.ReadBufferSize(0), grpc.InTapHandle(tap))
//	go m.Run(ctx)
//
// The package's example runs this. The caller has three duties:
//
//   - Give gRPC no read buffer, and call [BeginCall] in the tap handle. The buffer is in this package, so the last
//     frame that was scanned belongs to the call that gRPC begins.
//   - Tell each [Call] when its handler waits for a request, has taken one, and sends an answer.
//   - Make each HTTP request a [Holder] with [Meter.Join], so that both protocols share one budget.
//
// # Why not gRPC's own limits
//
// gRPC bounds one message, and the streams of one connection, but not their sum. It keeps a request in memory until a
// handler takes it, and an answer until the caller has read it, even after the handler has returned. It does not report
// these bytes. A few misbehaving clients could so fill a replica's memory. That is why this package counts below gRPC,
// by the HTTP/2 frames of each connection.
//
// # Why it is safe
//
//   - It only observes. The bytes of a connection pass unchanged, and gRPC alone judges whether they are well formed.
//   - It has two remedies, and clients must cope with both anyway: it refuses a call before its handler starts, or it
//     closes a connection. Sessions make the retry of a submission harmless.
//   - Nothing leaks. Closing a connection frees all that gRPC keeps for it, and a holder that leaves takes its whole
//     usage along, including frames that are counted later.
//   - One caller may have only a part of each limit, and an eviction hits the caller with the most bytes. So a caller
//     cannot evict a smaller one, or lock the others out.
//   - Timeouts count ticks, not the clock, so a pause of the replica does not count against its callers.
package meter
