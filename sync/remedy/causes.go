package remedy

import (
	"cmp"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// byKind returns the remedies of the halt's cause.
func (f facts) byKind() []Remedy {
	switch f.Kind {
	case cursor.HaltOperator:
		return f.operator()
	case cursor.HaltDisputedRoots:
		return f.disputedRoots()
	case cursor.HaltExecution:
		return f.execution()
	case cursor.HaltCoreDispute:
		return f.coreDispute()
	case cursor.HaltL1Differs:
		return f.l1Differs()
	case cursor.HaltAnotherChain:
		return f.anotherChain()
	case cursor.HaltSuperseded:
		return f.superseded()
	case cursor.HaltFinalityReorg:
		return f.finalityReorg()
	case cursor.HaltOrphanedDeposits:
		return f.orphanedDeposits()
	case cursor.HaltOlderCopy:
		return f.olderCopy()
	case cursor.HaltFrozen:
		return f.frozen()
	case cursor.HaltThawed:
		return f.thawed()
	case cursor.HaltRecoveredWithoutL1:
		return f.recoveredWithoutL1()
	case cursor.HaltHeldBack:
		return f.heldBack()
	case cursor.HaltRecovered:
		return f.recovered()
	case cursor.HaltRolledBack:
		return f.rolledBack()
	case cursor.HaltOther:
	}
	return f.other()
}

// removal returns the remedy that removes the halt's batch, and the unanchored ones above the trusted one. There is
// none if L1 has verified the batch. It removes the guardian's reverted batches too, because a rollback would send
// those that it keeps to L1 again.
func (f facts) removal(trusted uint64) []Remedy {
	if f.Batch <= f.c.Heads().Proven {
		return nil
	}
	landed := f.c.Landed(^uint64(0))
	if v, _ := f.c.LastVerdict(cursor.LocalL1); v.Finding == cursor.Reverted {
		landed, trusted = min(landed, v.Batch-1), min(trusted, v.Batch-1)
	}
	keep, revert := min(max(trusted, landed), f.Batch-1), ""
	text := fmt.Sprintf("remove batch %d and everything after it", keep+1)
	if keep < landed {
		text, revert = text+", first from L1 with the guardian's key", revertFrom(keep+1)
	}
	return []Remedy{choice(text, revert, rollBackTo(keep), f.reopen)}
}

func (f facts) other() []Remedy {
	text := "find and remove the cause"
	for _, h := range f.c.Halts() { // only its author knows more about this halt
		if h.Kind == cursor.HaltOther && h.Scope == f.Scope {
			text = cmp.Or(h.Exit, text)
		}
	}
	return []Remedy{choice(text, f.resume)}
}

func (f facts) operator() []Remedy { return []Remedy{choice("", f.resume)} }

func (f facts) disputedRoots() []Remedy {
	if f.c.Inherited(f.HaltRecord) {
		return []Remedy{choice("the cluster has been recovered since", f.resume)}
	}
	return []Remedy{recovery(
		"stop all replicas, and restart them from the data of a correct one, here node1 (disputed-roots.md)",
		"holdfast recover quorum --survivor cluster/node1/data --dir recovered --accept-data-loss"+withConfig)}
}

func (f facts) execution() []Remedy {
	text := fmt.Sprintf("fix the build or the machine that is wrong, and batch %d is executed again", f.Batch)
	return append([]Remedy{choice(text, f.resume)}, f.removal(f.Batch-1)...)
}

// coreDispute goes back to the attested head, because a statement also covers the batches since the one before it.
func (f facts) coreDispute() []Remedy {
	text := fmt.Sprintf("if the core was wrong and the orders were right, reload the core and keep batch %d", f.Batch)
	return append(f.removal(f.c.Heads().Attested), choice(text, f.resume))
}

func (f facts) finalityReorg() []Remedy {
	return []Remedy{
		choice("compare the finalized block with sources that you trust, and take an endpoint that lies out of "+
			"l1.endpoints", f.resume),
		recovery("if the chain itself went back, stop the cluster and recover it as a new lineage", recoverAll),
	}
}

func (f facts) orphanedDeposits() []Remedy {
	return []Remedy{
		choice("wait until L1 has queued the same deposits again", f.resume),
		recovery("if it never does, stop the cluster and recover it as a new lineage", recoverAll),
	}
}

func (f facts) olderCopy() []Remedy {
	if f.c.Inherited(f.HaltRecord) {
		return []Remedy{choice("the cluster has been recovered since", f.resume)}
	}
	return []Remedy{
		recovery("stop all replicas, and put back newer data directories, or catch up from the archive and L1",
			recoverAll),
		choice("continue from this state, and lose the later transitions that L1 lacks", acceptForeign, f.resume),
	}
}

func (facts) frozen() []Remedy {
	return []Remedy{choice("it cannot be ended, and users take their money from the contract", "holdfast exit --help")}
}

func (f facts) thawed() []Remedy {
	return []Remedy{choice("find out whether a reorg removed the freeze or an endpoint lied", f.resume)}
}

func (facts) recoveredWithoutL1() []Remedy {
	return []Remedy{recovery("when L1 answers, stop the replicas, and recover again", recoverAll)}
}

func (f facts) heldBack() []Remedy {
	if h := f.c.Heads(); h.Proven < h.Sealed { // a verification in flight may have taken only the first ones
		f.Batch = max(f.Batch, h.Proven+1)
	}
	remedies := f.removal(f.Batch - 1)
	for i, r := range remedies {
		remedies[i].Text = fmt.Sprintf("check the batches from %d on, and if one is wrong, %s", f.Batch, r.Text)
	}
	text := fmt.Sprintf("if batch %d and the later ones are right, anchor them", f.Batch)
	return append(remedies, choice(text, f.resume))
}

func (f facts) recovered() []Remedy {
	return []Remedy{choice("check the limits and settings, and cancel again the orders whose cancels were lost",
		f.resume)}
}

func (f facts) rolledBack() []Remedy {
	return []Remedy{choice("put the honest transitions back first, if you want them "+
		"(`holdfast recover reverted replay --help`), because that is not possible afterwards", f.resume)}
}
