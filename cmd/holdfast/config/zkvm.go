package config

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// Heads may move without a real proof only on development chains.

func (c *Config) validateZKVM(v *validator) {
	z := &c.ZKVM
	v.oneOf("zkvm.executor", z.Executor, ExecutorRun, ExecutorPaused, ExecutorNone)
	if z.Executor == ExecutorNone && c.Anchoring() {
		v.fault("zkvm.executor", "none is for a cluster without an L1: no duty would follow the L1")
	}
	v.oneOf("zkvm.proofs", z.Proofs, ProofsExecution, ProofsDevelopment,
		cursor.ProofSP1.String(), cursor.ProofRiscZero.String(), cursor.ProofZiren.String())
	if c.OnRealChain() && (z.Proofs == ProofsExecution || z.Proofs == ProofsDevelopment) {
		v.fault("zkvm.proofs", z.Proofs+" is for the development chains 1337 and 31337 only")
	}
	if z.Rehearsal && (z.Proofs == ProofsExecution || !layer1.IsDevelopmentChain(c.L1.ChainID)) {
		v.fault("zkvm.rehearsal", "needs a proof system in zkvm.proofs, and one of the development chains 1337 and 31337")
	}
	if z.GenesisVersion > guest.ProgramVersion {
		v.fault("zkvm.genesis_version", fmt.Sprintf("is %d; the newest is %d", z.GenesisVersion, guest.ProgramVersion))
	}
	v.positive("zkvm.lease", z.Lease)
	if z.OverdueAfter != 0 {
		v.positive("zkvm.overdue_after", z.OverdueAfter)
	}
	v.notNegative("zkvm.range_age", z.RangeAge)
	if z.RangeAge > 0 && z.Proofs == ProofsExecution && !c.OnRealChain() { // there zkvm.proofs has the fault
		v.fault("zkvm.range_age", "needs a proof system in zkvm.proofs")
	}
	if z.RangeTransitions > 0 && z.RangeAge == 0 {
		v.fault("zkvm.range_transitions", "needs zkvm.range_age, which turns ranges on")
	}
	seen := map[uint32]bool{}
	for i, p := range z.Program {
		at := fmt.Sprintf("zkvm.program[%d]", i)
		if _, err := p.Hash(); err != nil {
			v.fault(at+".key", err.Error())
		}
		if p.Version == 0 || seen[p.Version] {
			v.fault(at+".version", "must be above 0, and only one row may have it")
		}
		seen[p.Version] = true
	}
	switch z.Proofs {
	case ProofsExecution, ProofsDevelopment:
		if len(z.Keys) > 0 || len(z.Program) > 0 {
			v.fault("zkvm.proofs", z.Proofs+" takes neither zkvm.keys nor zkvm.program: they are for the proofs of a proof system")
		}
	default:
		if len(z.Keys) == 0 {
			v.fault("zkvm.keys", "must name the files with the verifying keys of "+z.Proofs)
		}
		if len(z.Program) == 0 {
			v.fault("zkvm.program", "must name the key of each program version that is proved")
		}
	}
}

// warnOfMissingProgram warns if every key is of a program version from before the cluster's first one.
func (d *decoder) warnOfMissingProgram() {
	z := &d.config.ZKVM
	usable := func(p Program) bool { return p.Version >= z.GenesisVersion }
	if len(z.Program) == 0 || slices.ContainsFunc(z.Program, usable) {
		return
	}
	d.warn(Fault{Path: "zkvm.program", Problem: fmt.Sprintf(
		"has no key of program version %d, with which the cluster begins, so no batch can be proved: add one",
		z.GenesisVersion)})
}

// Hash returns the key as bytes.
func (p Program) Hash() (h [32]byte, err error) {
	text, prefixed := strings.CutPrefix(p.Key, "0x")
	b, err := hex.DecodeString(text)
	if err != nil || !prefixed || len(b) != len(h) {
		return h, fmt.Errorf("%q is not 0x and 64 hex digits", p.Key)
	}
	return [32]byte(b), nil
}

// System returns the proof system that finality needs, or 0 under execution.
func (z *ZKVM) System() cursor.ProofSystem {
	s, err := cursor.ParseProofSystem(z.Proofs)
	if err != nil {
		return 0
	}
	return s
}

// Caveat returns the note that must stand beside every proven head under a policy (zkvm.proofs). It returns "" for a
// real proof system.
func Caveat(policy string) string {
	switch policy {
	case ProofsExecution:
		return "executed, not proven"
	case ProofsDevelopment:
		return "development proofs, which prove nothing"
	default:
		return ""
	}
}
