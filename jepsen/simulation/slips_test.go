package simulation

// Slips are mistakes of one line. A model wrote them from the product's source, without sight of the simulation.

// servingSlips are those in the state machine, the cluster and the API.
func servingSlips() []quarry {
	return []quarry{
		named("rollback-frees-surviving-client-ids", "placed again", drawn("leased:false", "earlyCredit:true"),
			"a rollback frees the client ids of orders that stay", "fsm/rollback.go",
			"r.sessions.ReleaseIDs(r.base.counters.Sequence)", "r.sessions.ReleaseIDs(c.ToBatch)"),
		named("exit-leaves-market-cancel-only", "nobody sent", drawn("program:2"),
			"a forced exit does not halt the market again", "fsm/exits.go", "slices.Concat(reopen, step, restore)",
			"slices.Concat(reopen, step)"),
		named("resume-ignores-scope", "operator's halt", plays(haltByHand),
			"resuming one scope ends the halt in both", "fsm/cursor/halts.go",
			"return h.Scope&e.Scope != 0 && slices.Contains(e.Kinds, h.Kind)",
			"return slices.Contains(e.Kinds, h.Kind)"),
		named("straddling-anchor-not-stale", "invariant 5", drawn("earlyCredit:true"),
			"an anchor that a rollback cuts in two stays live", "fsm/cursor/rollback.go", "if a.Last > n {",
			"if a.First > n {"),
		named("limit-change-resets-outflow", "rule 5", drawn("limited:true"),
			"changing a withdrawal limit forgets the day's outflow", "fsm/cursor/outflow.go",
			"c.outflows[i].daily = e.Daily", "c.outflows[i] = outflow{asset: e.Asset, daily: e.Daily}"),
		named("lost-leadership-means-not-applied", "rule 3", drawn("leased:false"),
			"a write in flight at a failover counts as not applied", "cluster/propose.go",
			"case errors.Is(err, raft.ErrNotLeader), ",
			"case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost), "),
		named("follower-clamps-read-index", "rule 4", drawn(),
			"a follower caps the read index at its own commit index", "cluster/internal/readindex/readindex.go",
			"Commit: resp.GetIndex(),", "Commit: min(resp.GetIndex(), rd.raft.CommitIndex()),"),
		named("group-waits-for-first-transition", "rule 1", drawn("engines:false"),
			"a group's wait looks at its first transition only", "rpc/server/service_finality.go",
			"range slices.Backward(receipts)", "range slices.All(receipts)"),
		named("reverted-offset-carries-over", "rule 6", drawn(), "a resumed watch skips entries of later rollbacks",
			"rpc/server/watch_reverted.go", "next, offset = next+1, 0 {", "next++ {"),
		named("receipt-wait-forgets-rejection", "rule 1", drawn("leased:false"),
			"a wait by receipt forgets that it was rejected", "rpc/client/finality.go",
			"q.MinIndex, q.Rejected = r.GetIndex(), r.GetCode() != 0", "q.MinIndex = r.GetIndex()"),
		named("fills-watch-drops-start-mark", "rule 4", drawn(),
			"a watch of fills ignores marks that come without a fill", "rpc/client/watch.go",
			"} else { // where the watch begins\n\t\t\tbegun()\n",
			"} else { // where the watch begins\n\t\t\tbegun()\n\t\t\treturn false, nil\n"),
	}
}

// layerSlips are those in anchoring, reconciliation and recovery.
func layerSlips() []quarry {
	newest := named("recovery-ends-halt-of-newest-batch", "", nil, "a recovery ends a halt about its newest batch",
		"sync/recovery/internal/decide/begin.go", "o.Batch <= r.Newest", "o.Batch < r.Newest")
	newest.pkg, newest.test = "sync/recovery/internal/decide", "TestBegin" // few recoveries end at a disputed batch
	openBatch := named("restore-ignores-rest-of-open-batch", "recovery keeps", plays(restoreBackup),
		"a restore drops the rest of the backup's open batch", "sync/recovery/internal/decide/restore.go",
		"&& h.LastSequence <= f.Backup.Sequence", "&& h.FirstSequence <= f.Backup.Sequence")
	openBatch.also = []mutant{{file: "../sync/recovery/newest.go", edits: map[string]string{
		"; same || err != nil {": "; true || same {", // it would find that the backup lacks those transitions
	}}}
	return []quarry{
		named("decisions-noted-before-written", "decision",
			drawn("changeSetting", "leased:false", "earlyCredit:false"),
			"a failed write of the decisions is never repeated", "sync/manager/decisions.go",
			"\t\tvar signer layer1.Signer\n", "\t\tr.written = digest\n\t\tvar signer layer1.Signer\n"),
		named("any-rollback-excuses-older-copy", "older copies|remedies", plays(restoreVolumes),
			"any past rollback turns off the check for older copies",
			"sync/manager/internal/oldercopy/oldercopy.go", "if f.Mark.Sequence == 0 {",
			"if f.Mark.Sequence == 0 || len(f.Rollbacks) > 0 {"),
		named("next-nonce-counts-as-used", "", drawn(), "the anchor at the next nonce is never sent again",
			"sync/anchoring/maintain.go", "if a.Nonce >= next {", "if a.Nonce > next {"),
		named("l1-compared-only-to-committed", "l1_differs", plays(foreignCommit),
			"L1 is compared only up to the committed head", "sync/consistency/l1.go",
			"firstDifference(ctx, l1, cur, min(last, cur.Heads().Sealed))",
			"firstDifference(ctx, l1, cur, min(last, cur.Heads().Committed))"),
		named("recovery-drops-last-batch-keys", "used key", allOf(drawn("leased:false"), plays(loseCluster)),
			"a recovery drops the keys of the last shared batch", "sync/recovery/decisions.go",
			"return h.LastSequence, nil", "return h.FirstSequence, nil"),
		openBatch,
		named("evidence-hides-later-mark", "rule 6", plays(loseCluster),
			"the loss report prefers old evidence to a newer mark", "sync/recovery/loss.go",
			"m.Sequence > r.Lost.LastSequence {", "m.Sequence > 0 && r.Lost.Basis == \"none\" {"),
		newest,
	}
}
