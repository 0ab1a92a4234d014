package simulation

// decisionMutants each have a fault that shows only where features meet. No scene stages one: the seeds draw the
// incidents that together reveal it.
func decisionMutants() []quarry {
	production := func(seed uint64) bool { p := planOf(seed); return p.leased && p.limited && p.quorum > 1 }
	older := func(seed uint64) bool { return !newestVersion(seed) }
	lagging := func(seed uint64) bool { return planOf(seed).lag != nil && recoversAny(seed) }
	logs := named("quorum-skips-logs", "L1 contract holds|is consumed as", production,
		"one endpoint's logs are believed",
		"sync/layer1/queue.go", "!linked || hash != after.Hash", "false && linked && hash != after.Hash")
	logs.also = []mutant{{file: "../sync/layer1/quorum.go", edits: map[string]string{
		"\tif q.key == nil {": `if q.key == nil || q.method == "eth_getLogs" {`,
	}}}
	stopped := named("stopped-rollback-resumes", "without a decision", plays(lateRevert),
		"a rollback that fails forgets the revert, and holds no batch back", "sync/manager/reconcile_plan.go",
		"r.checkRestorable(plan.To)", "error(nil)")
	stopped.edits["r.halt(ctx, cursor.NotRolledBack(plan.To+1))"] = "error(nil)"
	stopped = withoutOpenReverts(stopped)
	return []quarry{
		logs, stopped,
		named("restore-undoes-revert", "without a decision", allOf(plays(guardianReverts, lateRevert), recoversAny),
			"a restore holds no batch back", "sync/recovery/internal/decide/begin.go", `b.Hold != "" {`, "false {"),
		named("recovery-drops-limit", "the daily limit", allOf(production, plays(loseCluster)),
			"a recovery drops the limits", "fsm/cursor/decisions.go", "range d.outflows {", "range d.outflows[:0] {"),
		named("recovery-drops-guards", "only a lease trades", allOf(production, plays(loseCluster)),
			"a recovery frees the lease", "fsm/inherit.go", "r.lease = d.Lease", "r.lease = Lease{}"),
		named("recovery-activates-version", "the minimum version", allOf(older, plays(loseCluster)),
			"a recovery raises the minimum version", "fsm/inherit.go", "= d.RecoveredMinVersion(), d.Genesis",
			"= Version, d.Genesis"),
		named("lag-as-reorg", "behind a recovery|halts for finality_reorg", lagging,
			"a recovered cluster follows an endpoint that is behind",
			"sync/anchoring/inherited.go", "head.Number >= reached", "true"),
		named("lag-as-revert", "cause the verdict reverted", lagging, "it compares its batches with that endpoint's",
			"sync/consistency/l1.go", "cur.ReachedBlock()", "cur.Follow().Latest.Number"),
		named("lag-as-superseded", "cause the halt superseded", lagging, "it concludes that L1 has moved on",
			"sync/manager/lineage.go", "seen.Block.Number < cur.ReachedBlock()", "false"),
		named("loss-omits-lineage", "counts only for an earlier one", plays(loseClusterTwice),
			"a report passes over a cluster that L1 lacks", "sync/recovery/loss.go", "m.TimeMs > afterMs", "false"),
		named("loss-of-idle-lineage", "a repeated recovery|rule 6: the sources", plays(loseRecovery),
			"a lineage that has the contract is taken to have run", "sync/recovery/holders.go",
			"slices.Compact(holders)", "holders[:1]"),
		named("key-twice-after-recovery", "a used key", allOf(newestVersion, recoversAny),
			"a request's lineage is ignored", "rpc/server/submit_once.go", "case len(named) == 0:", "case true:"),
		named("halt-hidden", "no halt says", plays(rootsDiffer), "a scope has one halt",
			"fsm/cursor/halts.go", "h.Kind == e.Kind && !c.outdates", "h.Kind != e.Kind || !c.outdates"),
		named("leader-without-l1", "still leads", plays(leaderLosesL1), "a leader without L1 keeps leading",
			"sync/manager/manager.go", "m.parts.HandOver != nil &&", "false &&"),
		named("first-endpoint-empty", "members replace", plays(replaceMember),
			"only the first endpoint is asked for the members",
			"cmd/holdfast/internal/remote/lists.go", `err != nil || first.GetLeader() != ""`, "true"),
		named("votes-not-synced", "", plays(powerCutOfAll), "bbolt does not sync",
			"cluster/storage/stores.go", "BoltOptions:", "NoSync: true, BoltOptions:"),
		named("limit-ends-lease", "claim_differs", production, "a withdrawal over the limit ends a checked lease",
			"fsm/checked.go", "case r.lease.declines(s):", "case false:"),
	}
}
