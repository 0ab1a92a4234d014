package simulation

// rollbackMutants each lack a safeguard of what follows a rollback.
func rollbackMutants() []quarry {
	replays := allOf(plays(theftIsReplayedWithout), newestVersion)
	tested := func(name, what, file, old, replacement, test string) quarry {
		q := named(name, "", nil, what, file, old, replacement)
		q.pkg, q.test = "fsm", test
		return q
	}
	return []quarry{
		named("rollback-undoes-cancels", "rule 8", newestVersion, "a rollback brings cancelled orders back", "fsm/redo.go",
			"return a.settle(unlimited)", "a.r.redo = redoQueue{}; return nil"),
		named("replay-ignores-exceptions", "rule 8", replays, "a replay leaves nothing out", "fsm/redo.go",
			"r.redo.except = &c.Except", "r.redo.except = &command.Exceptions{}"),
		named("replay-without-consent", "rule 7", replays, "a replay needs no consent", "sync/manager/replay.go",
			"out.Payout != nil && out.Payout.Consent != order.Consent", "false"),
		named("replayed-order-called-gone", "rule 8", replays, "a replayed transition is not listed", "fsm/redo_step.go",
			"b.fate.add(x.Sequence, done.Sequence)", "_ = done"),
		tested("replay-while-returnable", "a replay begins although a removed batch can return", "fsm/redo.go",
			"r.checkRedo(c.Except), r.cursor.CheckRemovalIsFinal()", "r.checkRedo(c.Except)",
			"TestARedoWaitsUntilNoRemovedBatchCanReturn"),
		tested("rollback-reopens-market", "a rollback opens a halted market", "fsm/redo.go",
			"if exists && m.Status != s.status", "if false && exists && m.Status != s.status",
			"TestProtectiveActsSurviveEveryRollback"),
	}
}
