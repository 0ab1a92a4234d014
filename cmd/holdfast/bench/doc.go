// Package bench puts load on a cluster through its API, and measures what the clients see.
//
//	holdfast debug bench submit --replicas 3   # Submit: throughput and latency of a generated order flow
//
// The developers' loads in jepsen/bench use its [Generator] too.
// Package figures measures the parts below the API.
//
// # Duties of the caller
//
//   - Run one load at a time. A load changes GOGC, and some change GOMAXPROCS, for the whole process until they return.
//   - Give every option a value. The defaults are those of the commands' flags, and a wrong value is a usage error.
//   - Take the report in the function show. A load calls it before it stops its cluster, so an error at the stop does not cost
//     the figures.
//
// # How a load runs
//
// A load starts a rig, which is a cluster of package devnet whose replicas are processes. Only [Submit] can use a running
// cluster instead. A generator opens a session for each client, imports the flow's assets, markets and accounts, submits
// through the warm-up, and then counts acknowledgements and latencies until the time is up. If intake stays halted, the load
// ends with the reason of the halt.
package bench
