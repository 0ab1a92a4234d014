package simulation

// partialMutants each lack a safeguard against a partial fault, or against a second fault during a repair.
func partialMutants() []quarry {
	const transport, stuck = "cluster/internal/transport/", "acknowledges no write"
	return []quarry{
		named("stalled-leader-stays", stuck, plays(heartbeatsOnly), "a stalled leader only tries a transfer",
			"cluster/stepdown.go", "if !mayStepDown(", "if true || !mayStepDown("),
		named("returned-follower-waits", stuck, plays(returnedFollower), "Raft's backoff ignores heartbeats",
			transport+"retry.go", "f.count > reportedFailures", "false"),
		named("snapshot-sender-lost", stuck, drawn("lostSnapshotSender", "shortLog:true"),
			"a receiver waits out the idle limit", transport+"idletimeout.go", "c.isAbandoned() ||", ""),
		named("vote-never-returns", "has no vote", plays(secondLoss), "only the member knows of its vote",
			"cluster/internal/membership/owed.go", "return age, e.Detail == demoted", "return age, false"),
		named("unwritten-configuration", "has configuration|has no vote", drawn("fullDiskAtAChange", "logStore:boltdb"),
			"a replica outlives the failed write of a configuration", "cluster/storage/failstop.go",
			" && !changesMembers(entries)", ""),
		named("nonvoter-not-judged", "in the minority", plays(wrongNonvoter), "only the voters' roots are judged",
			"cluster/internal/roots/claims.go", "r.claim() != majority {", "r.claim() != majority && slices.Contains(voters, id) {"),
	}
}
