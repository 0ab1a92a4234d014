// Package membership judges the health of members, and changes Raft's configuration without losing the quorum.
//
//	health := &membership.Health{Self: "node1", Peers: set, Replication: replication, Leads: leads, Own: ownStatus}
//	m := &membership.Manager{Raft: r, Health: health, ...}
//	index, err := m.Remove(ctx, "node3", seen, false) // a *QuorumError if too few healthy voters would remain
//	go m.Maintain(ctx)                                // for each leadership term
//
// The package's example shows such a refusal.
//
// # Why it is safe
//
// Raft makes each single change safe: it adds or removes one server at a time, so the majorities of the old and the new
// configuration overlap. This package adds the rules that keep the cluster available, and invariant 11.
//
//   - A change names the configuration index that its caller saw, and applies to that configuration or not at all. Raft
//     checks the index again when it appends the change.
//   - Unless it is forced, a change leaves a majority of healthy voters. On the leader, healthy means that the member
//     answers AppendEntries, keeps up, and has free disk space; its own status is not enough ([Health]).
//   - A refused command changes nothing. A replacement, which takes several changes, checks all of them first, and
//     that the new replica answers at its address.
//   - The leader never removes itself, nor a replica that is installing a snapshot.
//   - A member is promoted only after a short round of catching up (Ongaro's thesis, section 4.2.1), judged by statuses
//     that arrived after the wait began, and only if its state machine is at most one version away.
//   - A voter that lost durable state is demoted, resynced, and promoted again. It is invited only when its demotion is
//     committed and a quorum has confirmed this leader since ([Manager.Standing]): a deposed leader may not know of a
//     later promotion, after which the replica made promises again. A replica is told of its removal on the same terms.
//
// The leader's automatic changes, resyncs and the removal of dead voters, go through the same checks as an operator's,
// are never forced, and are written to the audit trail first.
package membership
