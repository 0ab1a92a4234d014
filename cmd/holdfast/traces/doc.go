// Package traces follows submissions from their arrival until they are finalized, as OpenTelemetry traces.
//
//	tracer := traces.New(provider, 10, true) // ten traces a second, with an L1
//	span := tracer.Submitted(callerSpan, 3, outcome, 2*time.Millisecond)
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Call [Tracer.Submitted] for each group of submissions that has its outcome. The Tracer chooses the groups to trace.
//   - Run [Tracer.Follow] concurrently. Without that a trace has only its first span.
//   - Shut down the provider of [Export] at the end, so that the last spans reach the collector.
//
// # How a trace is made
//
// A trace has the span "submit", and below it one span for each head that the submission's batch reaches. Heads are replicated,
// so the replica that took a submission completes its trace even if another one leads by then. The traces in flight end with
// the process.
//
// # Why not pass a span along
//
// The span's context would have to enter the Raft log to reach the next leader's duties. Instead each span is made after the
// fact, from its two times, and neither the log nor the duties know of traces.
package traces
