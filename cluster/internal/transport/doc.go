// Package transport carries Raft's messages between replicas, and corrects what hashicorp/raft does with them.
//
//	listener := transport.Listen(tcp, identity, onRefusal)  // handshakes, and sorts connections by kind
//	guarded := transport.NewGuarded(listener.RaftWire(ctx, cfg), gate, maxAppendEntries)
//	replication := transport.NewReplication(guarded, lastIndex, resolve, timeout)
//	r, err := raft.NewRaft(config, machine, log, stable, snapshots, replication)
//	guarded.Attach(id, r, stores.Config, stores.AwaitDurable)
//	replication.Attach(r)
//
// The stores must use [Guarded.Terms] and [Guarded.Retention], and stay open until the transport is closed. The
// package's example shows a message that is corrected.
//
// # Why it is safe
//
// Every Raft message passes [Guarded], in both directions. It only refuses a message, delays it, or makes it claim
// less, and Raft tolerates all of that from any network. The three rewrites below that go further have their own
// arguments.
//
//   - An excluded replica exchanges no message, and one that may not vote does not campaign. The [Guard] is there from
//     the start, so there is no window without it. It is told of every vote for this replica, and of every ack that can
//     commit an entry. It does not judge the term of a pre-vote, which binds nobody; the vote that follows is judged in
//     full.
//   - No message goes to a peer, or is taken from it, before the two have compared their records of each other. Both
//     ends of a new connection wait for another comparison, because the peer may have restarted on an older disk.
//   - A member that is no voter in its own configuration refuses TimeoutNow, and asks for no votes. Raft's timers
//     never make it a candidate, but that message would, and it could win.
//   - A follower commits only up to the last entry that the leader's message matched with its log. Raft would commit up
//     to the end of the follower's log, and the log of a former leader can end in entries that were never committed.
//     Both ends apply this limit, because the other end may run an older release.
//   - A leader's request is dropped once its term has passed, because it may hold entries of two logs.
//   - A heartbeat takes Raft's fast path only while it cannot change the term or the state (storage.TermFence), and not
//     after Close. Otherwise a term could go back, and Raft's shutdown does not wait for the fast path.
//   - A follower's ack is held back until the leader's own disk has the same entries, which the leader may write in the
//     background (storage/backgroundlog.go). Every ack takes one path, because no request is pipelined.
//   - Rewrite: entries that directly follow the follower's snapshot skip the log check. Index and term of the snapshot
//     match the leader's, and a snapshot holds only committed entries; the log may have a stale entry at that index.
//   - Rewrite: every candidate is presented as a voter of this replica's configuration, so that its log decides.
//     Raft's safety does not depend on the voter's configuration (Ongaro's thesis, section 4.1): a replica still votes
//     once per term and only for a log as up to date as its own, and the candidate counts a majority of the latest
//     configuration in its own log. A replica that missed its removal lacks a committed entry, so no majority elects
//     it, and its pre-vote fails before it raises a term.
//   - Rewrite: a candidate judges a request for its vote as if it knew no leader. Raft refuses votes for a leader's sake
//     only to spare that leader an election, and ignores the rule itself in a transfer. The term, the earlier vote and
//     the log still decide.
//
// [Replication] observes which followers answer and keep up, for the health check. It falls silent when the local disk
// hangs, because heartbeats would otherwise keep a leader in office that can commit nothing.
//
// # Wire format
//
// No byte of Raft or of the peer service is exchanged before both ends know that they belong to the same cluster and,
// as far as they know it, the same lineage. Every connection begins with a hello; integers are big-endian:
//
//	kind u8 ('R' Raft, 'G' gRPC, 'V' liveness) | version u8 = 1 | cluster 16 | lineage 16 | length u8 | node id
//
// cluster is the start of the SHA-256 of the cluster's name, and a lineage of zeroes means that it is not known yet.
// The answer is status u8 | lineage 16. Status zero accepts, and has "holdfast" and the start of the SHA-256 of the
// accepting node's id in the place of the lineage; releases up to 0.4.0 neither send nor check that.
// A call of the peer service may speak only for the node
// that its connection's hello named (peerauth.go).
//
// A replica refuses a node that it does not know, unless it is without a leader: it may then have missed that node's
// addition. Such a stranger may exchange statuses, and nothing else until it is known (see package peers).
//
// With TLS all of that is inside the connection, whose protocol (ALPN) is "holdfast-peer/1". The certificate must be
// that of the node that the hello names, and of the member at the address that was dialled. A plaintext hello to such a
// listener is answered with status 5. The listener keeps a limited number of connections that have not sent their
// hello; beyond the limit, it closes the oldest.
package transport
