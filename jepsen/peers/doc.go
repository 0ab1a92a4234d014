// Command peers measures Holdfast and comparable systems in one run on one machine, and writes a report.
//
//	go run . -o RESULTS.md          everything, in about half an hour
//	go run . -short                 a quick look, to standard output
//	go run . -only tree,codec       some of the topics below
//	go run . -contenders 'etcd v|wal'  some of the contenders of replication and cloud
//	go run . -limit 5m              as many rounds as fit
//	go run . delayed COMMAND...     any command under cloud conditions; -sync and -round-trip set the delays
//
// It is a module of its own, so that the peers' dependencies never reach Holdfast's. Linux only.
//
// # What is compared
//
// Replication: three members as three processes over TCP on loopback, each with its own directory and fsync on; clients
// in another process call the leader with one request outstanding each, by their own Go client. The peers are etcd (its own server,
// embedded, and its own client), a store on hashicorp/raft and boltdb, and one on dragonboat. The last two are this
// package's, as small as they can be: a map behind the log and a gRPC method before it (package comment of store.go). A
// put carries a key of 16 bytes and as its value one transition of the generated flow in the row encoding, 96 bytes.
// Holdfast runs as `holdfast debug bench submit --replicas 3` starts it: it matches orders, keeps balances and
// receipts, and hashes the state at each seal, where the peers set a key. Its executor is paused, except in the row
// that says so.
//
// The baseline is the same RPC with nothing behind it: on a small machine clients and gRPC take most of the CPU time,
// and no store that takes a call for each request can be above that.
//
// Cloud: the same with 2 ms added to every fsync and fdatasync, and 1 ms to every round trip, also the clients'. A
// seccomp filter stops each sync, and a TUN device takes each packet of a private network namespace; one process
// releases both when they are due. The contenders are unchanged. This needs Linux 5.19, iproute2, and root or user
// namespaces. Only root can give that process the priority that keeps the delays exact on busy CPUs.
//
// Sustained: `holdfast devnet --processes` with the L1, the archive and the executor on. Alone: figures without a peer,
// by `holdfast debug bench` and jepsen/bench, such as the leader's CPU time for an order, keyed orders over HTTP,
// streams and a restart.
//
// Failover: the leader is frozen, and a client that knows all members writes. A killed leader is easier for both.
//
// Partial: the leader loses its large packets, or freezes while a follower receives its snapshot. Both contenders keep a
// short log, so that a follower soon needs a snapshot.
//
// Join: a member with ten million records loses its disk, and is filled by the others. Languages: one flow through the
// clients in Go, TypeScript and Python; this installs Node and Python.
//
// Tree: a batch of changes and the root after it, on the same records and changes, turn by turn in one process. Codec:
// the accepted transitions of the flows, as rows and as columns, through each packing.
//
// # How
//
// Rounds go through all contenders turn by turn and begin with another one each time; a figure is the median of the
// rounds. Each contender of replication starts anew in each round and has the machine for itself. A topic that takes too
// long has fewer rounds, and the report says how many. The report leaves out contenders that cannot be built or do not
// run, and names them.
package main
