package simulation

import (
	raftwal "github.com/hashicorp/raft-wal"
)

// mutant is the program without one of its safeguards.
type mutant struct {
	what  string
	file  string            // from the directory of package cluster
	edits map[string]string // each text stands once in the file, and is replaced
}

// mutants are in the order of the faults in cluster/README.md.
var mutants = []mutant{
	{"the commit index is not limited", "internal/transport/guarded.go", map[string]string{
		"q.LeaderCommitIndex = last": "",
	}},
	{"every heartbeat takes the fast path", "internal/transport/guarded.go", map[string]string{
		" || !t.Terms.Enter(beat.Term)": "",
		"defer t.Terms.Leave()":         "_ = beat",
		" || !n.followsIn(beat.Term)":   "",
	}},
	{"a vote is written term first, and repeated after a start", "storage/votes.go", map[string]string{
		"p.pendingTerm = value\n\t\treturn nil": "p.pendingTerm = value",
		"return noCandidate, nil":               "",
	}},
	{"a log that cannot rotate does not end the process", "storage/failstop.go", map[string]string{
		"NoRoom(err) && l.transactional && !l.cut.Load() &&": `err.Error() == "` + raftwal.ErrSealed.Error() +
			`" || NoRoom(err) && l.transactional && !l.cut.Load() &&`,
	}},
	{"the log's end is deleted without room for its replacement", "storage/disklog.go", map[string]string{
		"err = l.guard.take(0)":   "",
		" && !l.replacing.Load()": "",
	}},
	{"`meta.json` is believed", "storage/snapshotfiles.go", map[string]string{
		"(summed bool, err error) {": "(summed bool, err error) { return true, nil",
	}},
	{"a write that fails after it took effect does not end the process", "storage/failstop.go", map[string]string{
		"NoRoom(err) && l.transactional && !l.cut.Load() &&": "!l.endsBefore(entries[0].Index) || NoRoom(err) && l.transactional && !l.cut.Load() &&",
	}},
	{"a silent connection is not replaced", "internal/peers/set.go", map[string]string{
		"if !dead || ": "if true || !dead || ",
	}},
	{"no entries are kept for a member that restores", "storage/disklog.go", map[string]string{
		"last = l.keep.compactionLimit(last)": "",
	}},
	{"a replica ignores what the others remember of it", "internal/admission/verify.go", map[string]string{
		`g.requestResync(by + " remembers " + lost)`: "",
	}},
	{"a node does not look at its directory", "storage/dirwatch.go", map[string]string{
		"return &MovedError{Path: path}": "",
	}},
	{"Raft's own transfer is used", "transfer.go", map[string]string{
		"able, unable := ho.successors(ctx)": `if s, ok := ho.raft.Servers()[to]; ok {
			if err := ho.raft.LeadershipTransferToServer(s.ID, s.Address).Error(); err != nil {
				return &TransferError{To: to, Why: err.Error()}
			}
			return nil
		}
		able, unable := ho.successors(ctx)`,
	}},
	{"the leader stamps its own clock", "internal/logclock/logclock.go", map[string]string{
		"return c.advance(time.Now()) / int64(time.Millisecond)": "return c.WallMs()",
	}},
	{"heartbeats go on while the disk hangs", "leader.go", map[string]string{
		"n.replication.Mute()\n\tn.writes.ready.Store(0)": "",
	}},
	{"a member is healthy if its status arrives", "internal/membership/health.go", map[string]string{
		"return hc.Replication.Silence(id)": `return ""`,
		"!hc.Replication.KeepsUp(id)":       "false",
	}},
	{"new addresses are ignored", "internal/peers/moves.go", map[string]string{
		"err = json.Unmarshal(raw, &b.moved)": "err = json.Unmarshal(raw, new(any))",
	}},
	{"a process does not look for another of its name", "internal/admission/clone.go", map[string]string{
		"addr := c.find(ctx, timeout)": `addr := ""; _ = timeout`,
	}},
}

// coreMutant lacks a safeguard of the lease or of the comparison with the trading core. The seeds with competing sequencers
// must flag it. For a safeguard that they do not reach, a test is named that must fail.
type coreMutant struct {
	mutant
	pkg, test string
}

func without(what, file, old, replacement string) mutant {
	return mutant{what, "../fsm/" + file, map[string]string{old: replacement}}
}

var coreMutants = []coreMutant{
	{mutant: without("Lead does not compare the epoch", "lease.go", "c.ExpectedEpoch != l.Epoch:", "false:")},
	{mutant: without("Lead takes a lease that is held", "lease.go", "l.State == LeaseHeld && !c.TakeOver:", "false:")},
	{mutant: without("an ended lease keeps its session", "lease.go", "r.sessions.EndLease(l.Session, r.clockMs)", "")},
	{mutant: without("other sessions trade", "commands.go", "r.lease.excludes(s):", "false:")},
	{mutant: without("a rollback does not end the lease", "lease.go", "r.endLease(cause, detail)", "")},
	{mutant: without("a submission does not renew the lease", "commands.go", "r.lease.Renewed = r.index", "")},
	{mutant: mutant{"the lease never expires", "leader.go", map[string]string{"n.watchLease(": "func(context.Context) {}("}}},
	{mutant: without("claims are not compared", "checked.go", " && c.Orders == sums.Orders", "")},
	{mutant: without("a disputed transition is not undone", "checked.go", "return r.undo(before)", "")},
	{mutant: without("another writer does not end a checked lease", "checked.go",
		"r.endLease(EndOtherSession,", "func(...any) {}(")},
	{mutant: without("the leader credits under a checked lease", "deposits.go", "if a.r.lease.Checked() {", "if false {")},
	{mutant: without("an unattested batch is anchored", "cursor/clearance.go", "if c.CoreRequired() {", "if false {")},
	{mutant: without("by default the leader ignores the core", "cursor/coredefault.go", "if c.AwaitsCore() {",
		"if c.CoreRequired() {")},
	{without("an expiry wins against a renewal", "lease.go", " || l.Renewed != c.Seen", ""), "fsm", "TestExpiryLosesToARenewal"},
	{without("an adoption does not end the lease", "adopt.go", "r.historyReplaced(", "func(...any) {}("), "fsm", "TestEndsOfALease"},
	{
		without("a differing attestation does not end the lease", "attest.go", "r.endLease(EndAttestationDiffers, difference)", ""),
		"fsm", "TestDifferingAttestationOfTheHolderEndsTheLease",
	},
	{
		without("the dead man's switch runs under a successor", "deadman.go", "!l.SwitchPending() || l.Session != c.Session:", "false:"),
		"fsm", "TestSuccessorOrReleaseStopsTheSwitch",
	},
	{
		without("a reloaded core ends its own dispute", "cursor/core.go", "disputed && c.HaltsOn(last.Verdict):", "false:"),
		"fsm/cursor", "TestCursorStories",
	},
}

// writerMutants each lack a safeguard of the leader's background writes, and must fail a test.
func writerMutants() []coreMutant {
	const log, one, others = "storage/backgroundlog.go", "TestCommitWaitsForOneSync", "TestOtherWritesWaitForPendingEntries"
	const failed = "TestFailedBackgroundWriteIsFinal"
	m := func(what, file, old, replacement, pkg, test string) coreMutant {
		return coreMutant{mutant{what, file, map[string]string{old: replacement}}, pkg, test}
	}
	return []coreMutant{
		m("acks do not wait for the leader's disk", "internal/transport/guarded.go",
			"return n.durable(lastCompared(q))", "return nil", "", ""),
		m("a single voter writes in the background", "open.go", "n.raft.SeveralVoters()", "true", "cluster", one),
		m("a follower writes in the background", "open.go", "n.raft.Leads() && n.raft.ConfigCommitted()", "true", "cluster", one),
		m("a configuration is written in the background", log, "|| !commands", "|| !commands && false", "cluster/storage", others),
		m("a term does not wait", "storage/votes.go", "_ = p.log.drain()", "", "cluster/storage", others),
		m("a truncation does not wait", log, "last uint64) error {\n\tif err := l.drain();", "last uint64) error {\n\tif err := error(nil);",
			"cluster/storage", others),
		m("acks pass after a failed write", log, "\t\t\treturn l.failed", "return nil", "cluster/storage", failed),
		m("lost entries can be read", log, "\tif l.failed != nil {\n\t\treturn l.failed\n\t}\n\t*entry", "*entry", "cluster/storage", failed),
		m("a full disk does not end the process", log, "if err != nil { // whatever", "if false { //", "cluster/storage", failed),
		m("a sent entry is the leader's promise", "internal/transport/guarded.go", "q.Term, q.LeaderCommitIndex)",
			"q.Term, lastCompared(q))", "cluster/internal/transport", "TestGuardsSeeEveryMessage"),
	}
}

// keyMutants each lack a safeguard of idempotency keys.
func keyMutants() []coreMutant {
	const keys, activation = "session/keys.go", "TestKeysAcrossTheActivation"
	return []coreMutant{
		{mutant: without("a rollback leaves a key's receipt", keys, "!t.Reverted(t.keys.session, k.sequence)", "true")},
		{
			without("a snapshot lacks the keys", "session/keycodec.go", "k != nil && err == nil", "false"),
			"fsm", "TestKeyTakesEffectOnce",
		},
		{without("a key's earlier session is ignored", keys, "ok && hash", "false && ok && hash"), "fsm", activation},
		{without("a used key gets a session", "session/session.go", "return 0, ErrKeyed", ""), "fsm", activation},
		{without("keys are forgotten early", keys, "min(keepMs, MinKeyMs)", "0"), "fsm/session", "TestKeysAgainstAModel"},
	}
}
