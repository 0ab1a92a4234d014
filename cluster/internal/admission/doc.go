// Package admission decides whether a replica may take part in Raft. It keeps out any that may have lost durable state.
//
//	gate, err := admission.New(cfg)       // closed: no Raft message, no vote
//	err = gate.Guard(stores, bootstrap)   // before Raft starts on the stores
//	gate.Start(raft, exchange, refresh)   // asks the other replicas, and opens when that is safe
//	if gate.Excluded() { ... }            // the transport asks before each message
//	err = gate.Compare(peer, connected)   // and this too, also for each new connection
//
// The caller passes every status exchange through [Gate.Describe], [Gate.Observe], [Gate.Remembered], and
// [Gate.VerifyCall] or [Gate.VerifyAnswer]. It calls [Gate.FinishResync] periodically. The package's example runs a
// replica that has lost a vote.
//
// Raft assumes that an acknowledged entry stays in a replica's log, and that a replica votes once per term. This
// package calls those acks and votes a replica's promises. An empty disk, damaged stores, and a disk restored from an
// older copy all break them. Of three replicas, one that lost an entry and one that never had it are a majority, and
// elect a leader that deletes the entry. This package enforces invariant 11, which prevents that.
//
// # Empty replicas
//
// A replica with empty stores may have the id of a voter. It takes no Raft message, and confirms no term to a reader,
// until one of two things is true (join.go).
//
// First: a leader invites it, which means that a committed configuration has it as a nonvoter. No majority then rests
// on its lost promises. The leader demotes such a replica, resyncs it, and promotes it again (package membership). The
// replica keeps asking for its vote until it has it, in its status and in the file REFILL, so a new leader finishes the
// job. It does not vote before its log reaches the commit index of its invitation. Otherwise two of five replicas that
// resync concurrently, and one that knows of neither demotion, would be a majority of the old configuration. A
// former leader that has stalled would count their acks in the same way. So the replica stores the inviting leader's
// term as its floor (see "A restored majority"), and takes no entry of an earlier term.
//
// Second: all founding members were empty at one instant, so nobody has promised anything. Each directory has a random
// number. A replica that finds all others empty in two rounds, under the same numbers, knows of such an instant between
// the rounds (a double collect; Afek et al., 1993). It bootstraps, and tells the others which directories it saw.
//
// # Damaged logs
//
// A replica whose log or snapshots are damaged may still have its term, its vote and the last entry of its log. It then
// discards the log but keeps its vote, and gives that only to a candidate whose log is as up to date as the lost one,
// itself included (damaged.go). Raft relies on an ack in one way alone: the replica will not elect a log that lacks the
// entry. That still holds, because the replica refuses every candidate that its whole log would have refused. The rule
// ends when its own log is as up to date again: it then has the lost end, or an entry of a later leader, who has every
// committed one. So damage on two of three replicas stops nothing, provided that the third has their entries. After
// further damage during that resync, the newer of the two lost logs counts. If term, vote or last entry is damaged, the
// replica counts as empty.
//
// # Older copies
//
// Nothing on a restored disk shows that it is old. But every promise has a receiver, so each replica records the
// others' promises (record.go): a leader the acks of its followers, a follower each leader's commit index, a
// candidate its votes. Each replica also numbers the runs of its process, gives each a random id, and counts its writes
// of the record, at least one per second. A copy lacks the later writes, and its later runs have other ids. The record
// is one small key in the stable store; no entry waits for it.
//
// A start has these steps, and survives a crash after each:
//
//  1. The replica adds a run to its record. After a crash it adds another; nobody has heard of either.
//  2. It asks every other replica what that has recorded of it, and stays excluded meanwhile (verify.go). A dead
//     process refuses the connection at once, and a silent host costs half a second, less than an election.
//  3. If nobody has recorded more than its own disk holds, it takes part.
//  4. Otherwise it writes the reason to REFILL and waits. After a crash before that write it learns the same again,
//     because no replica accepts a run list that lacks a run or a write that it has seen.
//  5. A leader demotes and invites it, as if it were empty. Its old promises are void, and it starts a new run list.
//     After a crash before that is written, it is invited again.
//
// # No message before the comparison
//
// A replica that was unreachable in step 2 may be the only witness of a loss. The comparison is repeated with every
// status exchange, but an election could be faster. So two replicas exchange no Raft message, and confirm no term to
// each other, until an exchange between them has found neither in doubt (compare.go). A message that lacks one starts
// it and waits for it. An exchange in either direction counts, because only one of the two may be able to dial.
//
// Each new connection needs a new comparison, since it may lead to another process. So one end is enough to enforce the
// rule, and a witness also keeps out a copy that runs an older release, if the copy lacks a run or a beat. Only the copy
// itself can find a smaller loss. A connection that has passed stays usable while status exchanges fail.
//
// # Why there are no false alarms
//
// Whatever others have recorded was on this disk before they heard of it: entries are synced before they are
// acknowledged, votes before they are granted, and runs before they are reported. A log may shrink when a new leader
// truncates uncommitted entries, so an index counts only together with the term of its ack. A replica in a later term
// owes the earlier leader nothing, and within one term the acknowledged prefix only grows.
//
// # Why it costs no availability
//
// A restart needs no answer, only an attempt: with one of three replicas dead, the other two start as usual. A
// comparison needs only the two replicas that want to talk, and adds one round trip to a new connection. If a
// majority has lost state, nobody leads. That is right, because nobody knows which entries they acknowledged.
// deploy/manual/runbooks/HoldfastReplicaForgot.md has the remedies.
//
// # A restored majority
//
// Backups that were taken one after the other remember each other's later runs, so after a restore of all of them a
// majority has lost promises. Whether newer directories exist, only the operator knows. On the operator's command
// (AwaitNever), such a replica rejoins without a leader (rejoin.go). It needs one round in which all voters answer,
// none knows a leader, none lacks an entry that it has committed, and the newest log covers every ack that any of them
// has recorded and every log that one has lost to damage. It then replaces its promises by a floor: the highest term
// and the newest log of that round. It keeps waiting if the intact voters can elect one of them. Their number does not
// show that, because a floor or a damaged log may demand entries that only the waiting replica has.
//
// A replica with a floor acts as Raft would with that term and that log, and with a vote given in that term. It takes
// no entry and confirms no read in an earlier term, votes only in later terms, and only for a log that is at least as
// new, its own included. Every lost promise that has left a trace on any voter is implied by this. A majority has a
// replica with a floor in it, or consists of replicas that kept their promises. So the next leader has every committed
// entry that any voter still holds, and a term in which no voter has an entry. The argument needs no agreement between
// the replicas on a round: each floor is safe alone. Entries from after the newest backup are on no voter; package
// manager finds their trace in the archive, and halts.
//
// A start raises Raft's own term to the floor's, unless the stores are empty. Until then it may be lower. A pre-vote
// promises nothing, so it is checked for its log alone. A candidate thus learns the others' terms, or raises its own
// with each failed election, until it is above the floor.
//
// # Who the voters are
//
// Wherever a replica must hear all voters, they are those of the newest log that it knows of. That log's latest
// configuration may never have been committed, and a voter that it removes may have led a later term. So the voters of
// the configuration before it count too, unless the log's owner knows that the latest is committed. A voter that was
// added after the end of every log that the replica hears of is not waited for.
//
// # Limits, and the last line of defence
//
// A loss goes unnoticed while every replica that recorded the promise is unreachable. So a replica whose files are
// visibly copies, or were overwritten with copies, waits for all voters (copied.go). With three replicas, losing an
// entry then takes three faults at once: a whole volume is restored and the operator does not say so; the replica that
// shared its acks is unreachable; and the third one has not heard from it since the copy was made, or since at most a
// second later. When the replica with the entry returns, it refuses to delete committed entries or to follow a leader
// that lacks them, and reports the fork (history.go).
//
// A leader sends entries before they are on its own disk, so followers record only its commit index, which they learn
// within 100 ms. They cannot notice that it lost later entries, unless it lost a write of its record too.
//
// A clone, a second process on a copy of a running member's directory, would vote twice under one id. A starting
// process therefore calls its own member address, and stays excluded while another process answers there (clone.go). A
// directory of another history is kept out by its lineage (lineage.go).
package admission
