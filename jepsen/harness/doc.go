// Package harness has the parts that all runners of clusters need: a process with a log file, and waits that end with a
// context. The devnet, jepsen/process and jepsen/hosts use it.
//
//	p, err := harness.Start(exec.Command("echo", "ready"), logPath, nil)
//	err = harness.Await(ctx, time.Minute, 10*time.Millisecond, func(context.Context) error {
//		if p.Running() {
//			return errors.New("it still runs")
//		}
//		return nil
//	})
//
// The package's example runs this. On Linux a process ends with the program that started it (package child).
package harness
