package simulation

// promiseMutants keep the replicas equal and their records consistent, but tell somebody what is not true.
func promiseMutants() []quarry {
	return []quarry{
		named("final-before-verification-is", "rule 1", drawn(), "a final commit makes a batch final",
			"fsm/cursor/cursor.go", " && b.Verify.Block.Number <= final;", ";"),
		named("finality-always-reached", "rule 1", drawn(), "every wait for a head ends at once",
			"rpc/server/service_finality.go", "reached(c.ValidHeads(), head, f)", "true"),
		named("final-without-l1", "rule 1", plays(loseClusterAndL1), "a recovery without L1 calls its batches final",
			"fsm/cursor/contract.go", "last = 0", ""),
		named("every-reorg-drops-open-orders", "rule 2", drawn("earlyCredit:true"), "a reorg removes the open batch",
			"fsm/deposits.go", "consumed <= recorded {",
			"consumed <= recorded && "+
				"!(r.genesis.DepositDepth > 0 && len(r.open.transitions) > 0 && r.newestBatch() > 5) {"),
		named("client-forgets-unknown-outcome", "rule 3", allOf(drawn("leased:false"), recoversAny),
			"the Go client reports only its last try", "rpc/client/client.go",
			"if applied && !refusedForContent", "if write && perhapsApplied(err) && !refusedForContent"),
		named("cancels-refused", "rule 4", drawn(), "cancels are rejected", "fsm/commands.go",
			"r.fullFor(s.Session):", "r.fullFor(s.Session), t.Kind == command.Cancel && !s.Claim.Stated():"),
		named("limit-not-enforced", "rule 5", drawn("limited:true"), "the withdrawal limit is ignored",
			"fsm/cursor/outflow.go", "return amount <=", "return true || amount <="),
		named("prune-takes-withdrawals", "rule 5", drawn("prunePayloads", "primary:archive"),
			"payloads with withdrawals are pruned", "sync/recovery/payload_prune.go",
			"h.WithdrawalsRoot != none:", "h.WithdrawalsRoot != none && false:"),
		named("loss-always-unknown", "rule 6", plays(loseCluster), "a report never counts a loss",
			"sync/recovery/loss.go", "l := &r.Lost",
			`l := &r.Lost; if l.LastSequence > sequence { *l = Loss{Basis: "none", Text: "unknown"} }`),
		named("recovery-forgets-lease", "lease", drawn("leased:true", "loseCluster"), "a recovery has an older lease",
			"fsm/inherit.go", "r.lease = d.Lease", "if r.lease.Epoch == d.Lease.Epoch { r.lease = d.Lease }"),
		named("fees-never-rise", "", drawn(), "an anchor is never replaced", "sync/anchoring/maintain.go",
			"return head-m.oldest.block >= m.cfg.ReplaceAfter", "return false"),
	}
}

// theftMutants let L1 verify a batch that an operator has removed, may have removed, or has never accepted.
func theftMutants() []quarry {
	const adopt = "sync/reconcile/adopt.go"
	foreign := drawn("foreignCommit", "trusting:true")
	return []quarry{
		named("foreign-batch-vouched", "rule [25]", foreign, "an accepted submitter needs no proof", adopt,
			"h.Verified && in.L1.Verifies &&", "h.Verified ||"),
		named("unvouched-adopted", "rule [25]|l1_differs", allOf(foreign, drawn("proved:true")),
			"only the first foreign batch is judged", adopt,
			"unvouched := slices.IndexFunc(above,", "unvouched := slices.IndexFunc(above[:1],"),
		named("rolled-back-theft-returns", "rule [25]|l1_differs", plays(removedBatchLands),
			"a batch that an operator removed counts as the cluster's own", adopt,
			" && !slices.ContainsFunc(since, byOperator)", ""),
		named("reorg-undoes-rollback", "rule [25]|l1_differs", plays(revertUndone), "the same, after a reorg", adopt,
			" && !slices.ContainsFunc(since, byOperator)", ""),
		withoutOpenReverts(named("reorg-undoes-revert", "rule 5|l1_differs", plays(revertUndone),
			"a revert's halt ends with the revert", "sync/reconcile/decide.go", "if !reverted {", "if true || !reverted {")),
		named("revert-unseen", "rule 5|l1_differs", plays(revertBetweenPolls), "the events of reverts are ignored",
			"sync/anchoring/reverts.go", "if b.HeaderHash != r.HeaderHash ||", "if true ||"),
		named("recovery-begins-open", "does not begin closed", recoversAny, "a recovered cluster has no halt of its own",
			"sync/recovery/internal/decide/begin.go", "return []cursor.Halting{cursor.Closed()}", "return nil"),
		named("consent-not-needed", "rule 7", recoversAny, "doubtful batches are released without a consent",
			"sync/consent/consent.go", "p, q.Given ==", "p, true || q.Given =="),
		named("payout-omits-withdrawals", "rule 7", recoversAny, "a payout begins after the committed batches",
			"sync/consent/consent.go", "First: heads.Proven + 1", "First: heads.Committed + 1"),
	}
}

// withoutOpenReverts also removes the record of a revert, which would bring its halt back.
func withoutOpenReverts(q quarry) quarry {
	q.also = append(q.also,
		mutant{file: "../fsm/cursor/reverts.go", edits: map[string]string{"r.open = later": "_ = later"}})
	return q
}
