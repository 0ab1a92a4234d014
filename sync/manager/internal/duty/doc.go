// Package duty runs the leader's loops. It retries a step that fails, with backoff, and notices a step that hangs.
//
//	runner := duty.NewRunner(log)
//	go runner.Run(ctx, duty.Loop{Name: "publish", Idle: 50 * time.Millisecond, Step: publishNext})
//	go runner.Watch(ctx, node.Yield)
//	statuses := runner.Statuses()
//
// The package's example runs this. The caller ends ctx when its leadership ends, and waits for each Run to return
// before it runs a loop of the same name again. A step must return soon after its context ends.
//
// # Why it is safe
//
//   - No layer stalls unnoticed. [Runner.Run] returns only when its context ends, whatever errors a step returns. The
//     last error stays in the loop's [Status], where alerts find it.
//   - The steps of one loop never overlap, so they need no lock for their own state. Run returns only after its last
//     step and Loop.End have, so nothing of one leadership is in flight when the next begins.
//   - A step that fails waits before it runs again, unless it is woken, so it does not flood the system that it calls.
//     The wait is bounded, so the loop continues soon after an outage of any length.
//   - [Runner.Watch] cancels a step that hangs. A step that ignores this cannot be killed, and a second one next to
//     it could send twice. Only then the replica gives up the leadership, and another one continues from the
//     replicated state.
package duty
