// Package rv64im runs the guest as the SP1 zkVM does: it loads the ELF that `go generate ./sync/zkvm` builds, refuses
// it where SP1 would, and interprets its instructions with SP1's calls.
//
//	program, err := rv64im.Load(elf)
//	run, err := program.Run(ctx, input)
//	// run.Output is the journal, run.Hints the diff, run.Cycles the number of instructions
//
// The interpreter makes no proof and needs no Rust. Tests use it to compare the zkVM's program with the wasm guest, and
// `holdfast debug bench prove` to count cycles.
//
// # Stricter than SP1
//
// SP1 lets the prover choose the content of memory and registers that the program has not written. A program whose result
// depended on it could prove anything. So the interpreter ends a run with an error where it reads a byte or a register that
// was never written. SOUNDNESS.md in sync/zkvm/build argues why the guest never does; this package would find the run that
// does.
//
// A run also ends with an error at a word that is no instruction of RV64IM, at an access that is not aligned or below 64 KiB
// (SP1 keeps its registers there), and at a call that SP1 does not know or whose arguments it would refuse.
//
// Sources: the RISC-V unprivileged specification, chapters RV32I, RV64I and M; SP1 6's executor and its constraints.
package rv64im
