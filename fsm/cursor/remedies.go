package cursor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Remedy is one way to end a halt. Remedies are derived from the present state whenever they are shown. No command
// follows a recovery, because the recovered cluster can have other halts, and shows its own remedies.
type Remedy struct {
	Text     string   // when to choose it, what to do first, and what it costs; it may be empty
	Commands []string // whole command lines, to be run in this order
}

// Advice returns remedies as one line, with each command between backquotes.
func Advice(remedies []Remedy) string {
	var choices []string
	for _, r := range remedies {
		text := r.Text
		if len(r.Commands) > 0 {
			text = strings.TrimPrefix(text+": `"+strings.Join(r.Commands, "`, then `")+"`", ": ")
		}
		choices = append(choices, text)
	}
	return strings.Join(choices, "; or ")
}

// Remedies returns the ways to end a halt, the safe choice first. There is at least one.
func (c *Cursor) Remedies(h HaltRecord) []Remedy {
	remedies, others := c.ownRemedies(h), c.sharedReasons(h)
	resumes := func(line string) bool { return strings.HasPrefix(line, resumeScope) }
	for i, r := range remedies {
		if len(others) > 0 && slices.ContainsFunc(r.Commands, resumes) {
			remedies[i].Text = strings.TrimSpace(fmt.Sprintf("%s (the resume also ends the halts %q)", r.Text, others))
		}
	}
	return remedies
}

// ownRemedies is Remedies without the warning about halts that share a record.
func (c *Cursor) ownRemedies(h HaltRecord) []Remedy {
	f := remedyFacts{c: c, HaltRecord: h}
	if c.contract.Frozen {
		return f.frozen()
	}
	if h.recoveredWithoutL1() { // also if it only shares the record, because a resume would end it too
		return f.recoveredWithoutL1()
	}
	if scopes := h.Scope | c.HaltedFor(h.Kind); scopes != 0 {
		if h.Kind == HaltOperator { // an operator halts each scope for a reason of its own
			scopes = h.Scope
		}
		f.resume = resumeCommand(scopes, kindsOf(c.endedWith(scopes, []HaltKind{h.Kind}, !c.typed), h.Kind))
	}
	if dispute, _ := c.Dispute(); c.HaltsOn(dispute) && c.HaltedFor(HaltCoreDispute) == 0 &&
		h.Scope == ScopeAnchoring && h.Kind != HaltCoreDispute {
		// The dispute shares this halt's record, so a resume would accept the disputed batch.
		return c.ownRemedies(c.asHalt(LocalCore))
	}
	if c.disputedAgain(h) {
		f.Batch = min(h.Batch, c.core.differs)
	} else if h.Kind.row().disputes && c.removedSince(h) {
		return []Remedy{remedy(fmt.Sprintf("batch %d has been rolled back", h.Batch), f.resume)}
	}
	return c.avoidStoppedPlan(h.Kind.row().remedies(f))
}

// avoidStoppedPlan offers a recovery where remedies would repeat the newest plan, if that could not be carried out.
func (c *Cursor) avoidStoppedPlan(remedies []Remedy) []Remedy {
	last, _ := c.Reconciliation()
	if last.Outcome != Stopped {
		return remedies
	}
	const recovers = "stop the cluster and recover it, which keeps only what L1 holds"
	for i, r := range remedies {
		at := slices.Index(r.Commands, rollBackTo(last.Plan.To))
		if at >= 0 && last.Plan.Action == ActionRollBack {
			text := strings.TrimPrefix(r.Text+"; a rollback has failed, so "+recovers, "; ")
			remedies[i] = remedy(text, append(r.Commands[:at:at], recoverL1)...)
		}
		adopts := slices.Equal(r.Commands, []string{acceptForeign}) || slices.Equal(r.Commands, []string{dryRun, reconcile})
		if adopts && last.Plan.Action == ActionAdopt { // L1 may hold other batches by now
			return append(remedies, remedy("if the adoption fails again, "+recovers, recoverL1))
		}
	}
	return remedies
}

// remedyFacts is what the remedies of one halt are derived from.
type remedyFacts struct {
	HaltRecord
	c      *Cursor
	resume string // the command that ends this halt, and those that share its record; empty if nothing is halted
}

// Parts of commands. A replica cannot know where the operator keeps files, so the paths are those of the runbooks.
// Nor can it know how the guardian signs, so the guardian adds those flags.
const (
	resumeScope   = "holdfast cluster resume --scope "
	withReason    = " --reason WHY"
	withConfig    = " --config cluster/node1/holdfast.yaml"
	reconcile     = "holdfast recover reconcile"
	dryRun        = reconcile + " --dry-run"
	acceptForeign = reconcile + " --accept-foreign" + withReason
	recoverL1     = "holdfast recover l1 --dir recovered --force" + withConfig // it is meant to drop what L1 lacks
	recoverAll    = "holdfast recover" + withConfig
	exportBook    = "holdfast market book export --help"
	newContract   = "export the book, and begin a new contract with it"
)

// remedy leaves empty commands out.
func remedy(text string, commands ...string) Remedy {
	return Remedy{text, slices.DeleteFunc(commands, func(line string) bool { return line == "" })}
}

func revertFrom(n uint64) string {
	return fmt.Sprintf("holdfast contract revert --from %d", n)
}

func rollBackTo(n uint64) string { return fmt.Sprintf("%s --batch %d", reconcile, n) + withReason }

// removal returns the remedy that removes the halt's batch, and the unanchored ones above the trusted one. There is
// none if L1 has verified the batch. It removes the guardian's reverted batches too, because a rollback would send
// those that it keeps to L1 again.
func (f remedyFacts) removal(trusted uint64) []Remedy {
	if f.Batch <= f.c.heads.Proven {
		return nil
	}
	landed := f.c.Landed(^uint64(0))
	if v, _ := f.c.LastVerdict(LocalL1); v.Finding == Reverted {
		landed, trusted = min(landed, v.Batch-1), min(trusted, v.Batch-1)
	}
	keep, revert := min(max(trusted, landed), f.Batch-1), ""
	text := fmt.Sprintf("remove batch %d and everything after it", keep+1)
	if keep < landed {
		text, revert = text+", first from L1 with the guardian's key", revertFrom(keep+1)
	}
	return []Remedy{remedy(text, revert, rollBackTo(keep), f.resume)}
}

func (f remedyFacts) other() []Remedy {
	text := "find and remove the cause"
	for _, h := range f.c.halts { // only its author knows more about this halt
		if h.Kind == HaltOther && h.Scope == f.Scope {
			text = cmp.Or(h.Exit, text)
		}
	}
	return []Remedy{remedy(text, f.resume)}
}

func (f remedyFacts) operator() []Remedy { return []Remedy{remedy("", f.resume)} }

func (f remedyFacts) disputedRoots() []Remedy {
	if f.c.recoveredSince(f.HaltRecord) {
		return []Remedy{remedy("the cluster has been recovered since", f.resume)}
	}
	return []Remedy{remedy(
		"stop all replicas, and restart them from the data of a correct one, here node1 (disputed-roots.md)",
		"holdfast recover quorum --survivor cluster/node1/data --dir recovered --accept-data-loss"+withConfig)}
}

func (f remedyFacts) execution() []Remedy {
	text := fmt.Sprintf("fix the build or the machine that is wrong, and batch %d is executed again", f.Batch)
	return append([]Remedy{remedy(text, f.resume)}, f.removal(f.Batch-1)...)
}

// coreDispute goes back to the attested head, because a statement also covers the batches since the one before it.
func (f remedyFacts) coreDispute() []Remedy {
	text := fmt.Sprintf("if the core was wrong and the orders were right, reload the core and keep batch %d", f.Batch)
	return append(f.removal(f.c.heads.Attested), remedy(text, f.resume))
}

// l1Details returns what is known about the difference from L1: the leader's survey, or else the verdict.
func (f remedyFacts) l1Details() HaltDetails {
	for _, h := range append([]HaltRecord{f.HaltRecord}, f.c.halts...) {
		if h.Kind == HaltL1Differs && h.Obstacle != 0 {
			return h.HaltDetails
		}
	}
	if v, _ := f.c.LastVerdict(LocalL1); v.Finding == Reverted {
		return HaltDetails{Batch: v.Batch, Obstacle: ObstacleReverted}
	}
	return HaltDetails{}
}

func (f remedyFacts) l1Differs() []Remedy {
	if _, active := f.c.Reconciling(); active {
		return []Remedy{remedy("it ends with the reconciliation in flight; to see that", dryRun)}
	}
	v, _ := f.c.LastVerdict(LocalL1)
	revert, reverted := f.c.GuardianRevert()
	missing := v.Finding == Unknown || v.Finding.Stops() && v.Batch <= revert.Batch
	if reverted && !missing && revert.precedes(v.TimeMs, v.Index) {
		return f.revertUndone(max(revert.Batch, f.c.heads.Proven+1))
	}
	details := f.l1Details()
	agrees := v.Finding != Unknown && !v.Finding.Stops() && f.precedes(v.FirstMs, v.FirstIndex)
	if agrees && details.Obstacle != ObstacleOlderLineage { // the checker does not compare lineages
		return []Remedy{remedy("L1 agrees with this history again", reconcile)}
	}
	return details.L1Remedies()
}

// revertUndone is for the reverted batches from first on, which L1 holds again, or would take again.
func (f remedyFacts) revertUndone(first uint64) []Remedy {
	const undone = "L1 no longer shows the guardian's revert, so a reorg has undone it or an endpoint was wrong; "
	if first > f.c.heads.Sealed {
		return []Remedy{remedy(undone+"read the plan, and carry it out", dryRun, reconcile)}
	}
	f.Batch, f.resume = first, "" // the rollback ends this halt
	remove := f.removal(first - 1)[0]
	remove.Text = undone + remove.Text
	return []Remedy{remove, remedy(fmt.Sprintf("if batch %d and the later ones are right, keep them", first), reconcile)}
}

// L1Remedies returns the ways past the obstacle of a difference from L1, the safe choice first.
func (d HaltDetails) L1Remedies() []Remedy {
	rollBack := remedy(fmt.Sprintf("remove batch %d and everything after it", d.Batch), rollBackTo(max(d.Batch, 1)-1))
	switch d.Obstacle {
	case ObstacleUnvouched:
		return d.revertOr(remedy("adopt L1's batches in place of this history's", acceptForeign))
	case ObstacleUnreadable:
		return d.revertOr(remedy("make the payload readable again (archive, blobs or the alt-DA server)", reconcile))
	case ObstacleRefused:
		return d.revertOr(remedy("if this release lacks the batch's program, upgrade it; otherwise "+newContract,
			exportBook))
	case ObstacleNetDiffs:
		return d.revertOr(remedy("stop the cluster, and recover it from L1", recoverAll))
	case ObstacleFinalized:
		return []Remedy{remedy("L1 contradicts what it had finalized, so stop the cluster and recover it", recoverAll)}
	case ObstacleReverted:
		return []Remedy{rollBack, remedy("send the reverted batches to L1 again", reconcile+" --re-anchor"+withReason)}
	case ObstacleOlderLineage:
		return []Remedy{{Commands: rollBack.Commands}}
	case ObstacleConsent, ObstacleReplaced, obstacleEnd:
	}
	return []Remedy{remedy("read the plan, and carry it out", dryRun, reconcile)}
}

// revertOr puts the guardian's revert before another remedy, while the contract allows it.
func (d HaltDetails) revertOr(other Remedy) []Remedy {
	if d.Verified {
		other.Text = fmt.Sprintf("L1 has verified batch %d, so it cannot be reverted; %s", d.Batch, other.Text)
		return []Remedy{other}
	}
	text := fmt.Sprintf("unless L1 verifies batch %d first, have the contract's guardian revert it", d.Batch)
	return []Remedy{remedy(text, revertFrom(d.Batch), reconcile), other}
}

func (f remedyFacts) anotherChain() []Remedy {
	if v, _ := f.c.LastVerdict(LocalL1); v.Finding.Stops() && f.precedes(v.FirstMs, v.FirstIndex) {
		return f.l1Differs() // the chain is back; below TypedHalts, this halt hides the one for the difference
	}
	return []Remedy{
		remedy("correct l1.endpoints and restart the replicas, or restore a development chain's data", reconcile),
		remedy("if the chain is gone for good, "+newContract, exportBook),
	}
}

// superseded relies on two rules of the contract: it is handed over only at its newest batch, and it reverts no batch
// that is verified.
func (f remedyFacts) superseded() []Remedy {
	if f.Obstacle == ObstacleReplaced || f.c.epoch.Counter != 0 && f.Obstacle != ObstacleOlderLineage {
		return []Remedy{remedy("stop this cluster: another one has taken its place")}
	}
	v, _ := f.c.LastVerdict(LocalL1)
	if f.Batch == 0 && v.Finding == Foreign { // an old halt is never updated
		f.Batch = v.Batch
	}
	last, _ := f.c.Batch(f.c.heads.Committed)
	takeOver := fmt.Sprintf("holdfast contract take-over --lineage %x --last %d --header-hash %x",
		f.c.epoch.Lineage, last.Number, last.HeaderHash)
	again := remedy("recover again from L1, which has moved on", recoverAll)
	switch {
	case f.Verified, v.Finding == Reverted:
		return []Remedy{again}
	case f.Batch != 0:
		const text = "revert L1's later batches before they are verified"
		return []Remedy{again, remedy(text, revertFrom(f.Batch), takeOver, reconcile)}
	}
	return []Remedy{remedy("have the contract's guardian hand it over", takeOver, reconcile)}
}

func (f remedyFacts) finalityReorg() []Remedy {
	return []Remedy{
		remedy("compare the finalized block with sources that you trust, and take an endpoint that lies out of "+
			"l1.endpoints", f.resume),
		remedy("if the chain itself went back, stop the cluster and recover it as a new lineage", recoverAll),
	}
}

func (f remedyFacts) orphanedDeposits() []Remedy {
	return []Remedy{
		remedy("wait until L1 has queued the same deposits again", f.resume),
		remedy("if it never does, stop the cluster and recover it as a new lineage", recoverAll),
	}
}

func (f remedyFacts) olderCopy() []Remedy {
	if f.c.recoveredSince(f.HaltRecord) {
		return []Remedy{remedy("the cluster has been recovered since", f.resume)}
	}
	return []Remedy{
		remedy("stop all replicas, and put back newer data directories, or catch up from the archive and L1",
			recoverAll),
		remedy("continue from this state, and lose the later transitions that L1 lacks", acceptForeign, f.resume),
	}
}

func (remedyFacts) frozen() []Remedy {
	return []Remedy{remedy("it cannot be ended, and users take their money from the contract", "holdfast exit --help")}
}

func (f remedyFacts) thawed() []Remedy {
	return []Remedy{remedy("find out whether a reorg removed the freeze or an endpoint lied", f.resume)}
}

func (remedyFacts) recoveredWithoutL1() []Remedy {
	return []Remedy{remedy("when L1 answers, stop the replicas, and recover again", recoverAll)}
}

func (f remedyFacts) heldBack() []Remedy {
	if h := f.c.heads; h.Proven < h.Sealed { // a verification in flight may have taken only the first ones
		f.Batch = max(f.Batch, h.Proven+1)
	}
	remedies := f.removal(f.Batch - 1)
	for i, r := range remedies {
		remedies[i].Text = fmt.Sprintf("check the batches from %d on, and if one is wrong, %s", f.Batch, r.Text)
	}
	text := fmt.Sprintf("if batch %d and the later ones are right, anchor them", f.Batch)
	return append(remedies, remedy(text, f.resume))
}

func (f remedyFacts) recovered() []Remedy {
	return []Remedy{remedy("check the limits and settings, and cancel again the orders whose cancels were lost",
		f.resume)}
}
