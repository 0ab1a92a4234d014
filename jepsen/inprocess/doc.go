// Package inprocess is the cluster fixture of tests and examples: real nodes and state machines in this process, on real
// disks and TCP.
//
//	c, err := inprocess.Start(inprocess.Options{IDs: []string{"a", "b", "c"}})
//	defer c.Close()
//	leader, err := c.Leader(ctx)
//	err = leader.Stop() // and leader.Open() brings it back, with its directory and address
//
// A test puts what it examines, such as a server or a manager, on each replica with [Options.Attach]. The timeouts suit a
// busy machine: no leader steps down because the CPU or the disk is slow.
//
// Two suites cannot use it. Package cluster tests the node from the inside, with a state machine of its own, and package
// simulation replaces the network, the disks and the clock.
package inprocess
