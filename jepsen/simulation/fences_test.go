package simulation

import (
	"bytes"
	"encoding/hex"
	"iter"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// anchorMutants lack a part of one of an anchor's three fences, or another safeguard on a batch's way to L1.
func anchorMutants() []mutant {
	edit := func(what, file, old, replacement string) mutant {
		return mutant{what, "../" + file, map[string]string{old: replacement}}
	}
	all := []mutant{
		edit("the cursor ignores the epoch", "fsm/cursor/anchoring.go", " || e.Epoch != c.epoch.Counter", ""),
		edit("the cursor takes other batches than the next", "fsm/cursor/anchoring.go", "e.First != next {", "false {"),
		edit("the cursor takes a used nonce", "fsm/cursor/anchoring.go", "NonceFree(e); err != nil", "NonceFree(e); false"),
		edit("no quorum confirms the leadership", "sync/anchoring/send.go", "err = m.fence(ctx); err != nil", "false"),
		edit("a replacement is sent without a record", "sync/anchoring/maintain.go",
			"err = m.record(ctx, cursor.Replaced{", "err = func(any, any) error { return nil }(ctx, cursor.Replaced{"),
		edit("a proof is not verified", "sync/manager/prove.go",
			"err = p.proofs.Verifier.Verify(", "err = func(...any) error { return nil }("),
		edit("a pending anchor does not count as live", "fsm/cursor/anchors.go", "return !last.Cancel", "return last.Cancel"),
	}
	for _, c := range []struct{ name, file, code string }{
		{"contract 1", "bindings.go", contract.HoldfastMetaData.Bin},
		{"contract 2", "bindings2.go", contract.Holdfast2MetaData.Bin},
	} {
		for _, check := range []struct{ field, signature string }{
			{"epoch", "EpochTooOld(uint64,uint64)"},
			{"lineage", "LineageMismatch(bytes16,bytes16)"},
			{"number", "NumberMismatch(uint64,uint64)"},
			{"parent hash", "ParentMismatch(uint64,bytes32,bytes32)"},
			{"pre-root", "PreRootMismatch(uint64,bytes32,bytes32)"},
		} {
			old, mutated := withoutRevert(common.FromHex(c.code), check.signature)
			all = append(all, edit(c.name+" ignores the "+check.field, "sync/layer1/contract/"+c.file, old, mutated))
		}
	}
	return all
}

// withoutRevert returns the runtime part of a contract's creation code in hexadecimal, as it is and without the reverts
// with one custom error. It needs no compiler: each conditional jump to a block that pushes the error's selector
// becomes instructions that do nothing.
func withoutRevert(code []byte, signature string) (old, replacement string) {
	for pc, instruction := range instructions(code) {
		if vm.OpCode(instruction[0]) == vm.INVALID { // it ends the constructor
			code = code[pc+1:]
			break
		}
	}
	selector, mutated := significant(crypto.Keccak256([]byte(signature))[:4]), bytes.Clone(code)
	nothing := []byte{byte(vm.POP), byte(vm.JUMPDEST), byte(vm.JUMPDEST), byte(vm.JUMPDEST)}
	var jump []byte // to the current block
	for pc, instruction := range instructions(code) {
		to := []byte{byte(vm.PUSH2), byte(pc >> 8), byte(pc), byte(vm.JUMPI)}
		if vm.OpCode(instruction[0]) == vm.JUMPDEST && bytes.Contains(code, to) {
			jump = to
		}
		if significant(instruction[1:]).Cmp(selector) == 0 {
			mutated = bytes.ReplaceAll(mutated, jump, nothing)
		}
	}
	if bytes.Equal(mutated, code) {
		return "a jump to " + signature, "" // TestEditsMatchTheSource reports it
	}
	return hex.EncodeToString(code), hex.EncodeToString(mutated)
}

// significant returns a number without its trailing zero bits: the optimizer may push a selector shifted.
func significant(number []byte) *big.Int {
	n := new(big.Int).SetBytes(number)
	return n.Rsh(n, n.TrailingZeroBits())
}

// instructions yields each instruction of EVM code with its offset.
func instructions(code []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for pc := 0; pc < len(code); {
			end := pc + 1
			if op := vm.OpCode(code[pc]); op.IsPush() {
				end = min(end+int(op-vm.PUSH0), len(code))
			}
			if !yield(pc, code[pc:end]) {
				return
			}
			pc = end
		}
	}
}
