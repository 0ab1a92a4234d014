#include "textflag.h"

// The program's first instruction, and what the Go runtime asks of Linux, answered on SP1. The build puts this file in the
// place of the runtime's rt0_linux_riscv64.s, and turns every system call of the program into a call of runtime·kernel.
//
// There is one processor with one thread, no file, no signal, and a clock that stands still. Nothing here depends on what
// SP1's prover may choose: SOUNDNESS.md argues it.

// SP1's calls: number in T0, arguments in A0 to A2.
#define SP1_HALT 0x00
#define SP1_WRITE 0x02

#define STACK_TOP 0x78000000	// the stack lies below, the program above
#define IMAGE 0x80000000	// address, length and size of the program's variables, then their first values (sp1.go)
#define KEPT 0x88000000	// its first word says whether the program has restarted (cmd/guest/host_sp1.go)
#define MMAP_BASE 0x100000000	// where mmap begins to give memory; the input lies below (cmd/guest/host_sp1.go)
#define HEAP_BASE 0xc000000000	// where the runtime asks for its heap, which it clears itself (overlay.go)

// argv and environment of the program, and its auxiliary vector: AT_PAGESZ.
DATA name<>+0(SB)/8, $"guest\x00\x00\x00"
GLOBL name<>(SB), NOPTR|RODATA, $8
DATA gogc<>+0(SB)/8, $"GOGC=off"
DATA gogc<>+8(SB)/8, $0
GLOBL gogc<>(SB), NOPTR|RODATA, $16
DATA godebug<>+0(SB)/16, $"GODEBUG=sbrk=1"	// objects lie one after the other, without size classes
GLOBL godebug<>(SB), NOPTR|RODATA, $16
DATA args<>+0(SB)/8, $name<>(SB)
DATA args<>+8(SB)/8, $0
DATA args<>+16(SB)/8, $gogc<>(SB)
DATA args<>+24(SB)/8, $godebug<>(SB)
DATA args<>+32(SB)/8, $0
DATA args<>+40(SB)/8, $6
DATA args<>+48(SB)/8, $4096
DATA args<>+56(SB)/8, $0
DATA args<>+64(SB)/8, $0
GLOBL args<>(SB), NOPTR, $72

// next is where mmap gives memory next.
DATA next<>+0(SB)/8, $MMAP_BASE
GLOBL next<>(SB), NOPTR, $8

TEXT _rt0_riscv64_linux(SB), NOSPLIT|NOFRAME, $0
	MOV	$KEPT, T0
	MOV	ZERO, (T0)
	JMP	begin<>(SB)

// restartRuntime gives all variables, the runtime's too, the values that the program was loaded with, and begins again.
// To the new run, the stack, the heap and mmap's memory are as arbitrary as they were to the first. It is named for
// package main, because the linker lets that package call no other assembly of the runtime.
TEXT main·restartRuntime(SB), NOSPLIT|NOFRAME, $0
	MOV	$IMAGE, A0
	MOV	0(A0), T0
	MOV	8(A0), T1
	MOV	16(A0), T2
	ADD	$24, A0
	ADD	T0, T1
	ADD	T0, T2
copy:
	BGEU	T0, T1, zero
	MOV	(A0), A1
	MOV	A1, (T0)
	ADD	$8, A0
	ADD	$8, T0
	JMP	copy
zero:
	BGEU	T0, T2, done
	MOV	ZERO, (T0)
	ADD	$8, T0
	JMP	zero
done:
	MOV	$KEPT, T0
	MOV	$1, T1
	MOV	T1, (T0)
	JMP	begin<>(SB)

TEXT begin<>(SB), NOSPLIT|NOFRAME, $0
	MOV	ZERO, X1
	MOV	ZERO, GP
	MOV	ZERO, TP
	MOV	ZERO, X5
	MOV	ZERO, X6
	MOV	ZERO, X7
	MOV	ZERO, X8
	MOV	ZERO, X9
	MOV	ZERO, X12
	MOV	ZERO, X13
	MOV	ZERO, X14
	MOV	ZERO, X15
	MOV	ZERO, X16
	MOV	ZERO, X17
	MOV	ZERO, X18
	MOV	ZERO, X19
	MOV	ZERO, X20
	MOV	ZERO, X21
	MOV	ZERO, X22
	MOV	ZERO, X23
	MOV	ZERO, X24
	MOV	ZERO, X25
	MOV	ZERO, X26
	MOV	ZERO, g
	MOV	ZERO, X28
	MOV	ZERO, X29
	MOV	ZERO, X30
	MOV	ZERO, X31
	MOV	$STACK_TOP, X2
	MOV	$1, A0
	MOV	$args<>(SB), A1
	JMP	runtime·rt0_go(SB)

	// Never reached: it keeps the linker from leaving kernel out, which only the build refers to.
	JMP	runtime·kernel(SB)

// kernel answers a system call: number in A7, arguments in A0 to A5, result in A0, return address in T4. It changes T0 to T2,
// and A0 to A2.
TEXT runtime·kernel(SB), NOSPLIT|NOFRAME, $0
	MOV	$222, T0
	BEQ	A7, T0, mmap
	MOV	$113, T0
	BEQ	A7, T0, clock
	MOV	$64, T0
	BEQ	A7, T0, write
	MOV	$94, T0
	BEQ	A7, T0, exit
	MOV	$56, T0
	BEQ	A7, T0, open
	MOV	$258, T0
	BEQ	A7, T0, hwprobe
	MOV	$98, T0
	BEQ	A7, T0, futex
	MOV	$220, T0
	BEQ	A7, T0, clone
	MOV	ZERO, A0	// signals, madvise, munmap and the like: done
	JMP	(T4)

mmap:	// at the address that the caller wishes, else after what was given last
	BEQZ	A0, fresh
	SRL	$40, A0, T0
	BEQZ	T0, clear
fresh:
	MOV	next<>(SB), A0
	MOV	$0xffff, T0
	ADD	T0, A1, T1
	XOR	$-1, T0
	AND	T0, T1
	ADD	A0, T1
	MOV	T1, next<>(SB)
	MOV	$HEAP_BASE, T0
	BGEU	T1, T0, full
clear:	// Go takes new memory for zero; on SP1 the prover chooses what is in it
	AND	$2, A2, T0	// PROT_WRITE
	BEQZ	T0, done
	MOV	$HEAP_BASE, T0
	BGEU	A0, T0, done
	MOV	A0, T0
	ADD	A0, A1, T1
zero:
	BGEU	T0, T1, done
	MOV	ZERO, 0(T0)
	MOV	ZERO, 8(T0)
	MOV	ZERO, 16(T0)
	MOV	ZERO, 24(T0)
	MOV	ZERO, 32(T0)
	MOV	ZERO, 40(T0)
	MOV	ZERO, 48(T0)
	MOV	ZERO, 56(T0)
	ADD	$64, T0
	JMP	zero
done:
	JMP	(T4)

clock:	// one second after the beginning, always
	MOV	$1, T0
	MOV	T0, (A1)
	MOV	ZERO, 8(A1)
	MOV	ZERO, A0
	JMP	(T4)

write:	// whatever the file: what the runtime says when it gives up
	MOV	A2, T1
	MOV	$2, A0
	MOV	$SP1_WRITE, T0
	ECALL
	MOV	T1, A0
	JMP	(T4)

open:	// there is no file
	MOV	$-2, A0
	JMP	(T4)

hwprobe:	// not implemented: the processor has no extension
	MOV	$-38, A0
	JMP	(T4)

futex:	// to wake others is nothing to do; to wait, with one thread, is a deadlock
	AND	$127, A1, T0
	MOV	ZERO, A0
	BEQZ	T0, deadlock
	JMP	(T4)
deadlock:
	MOV	$101, A0
	JMP	exit
full:	// the memory below the heap is used up
	MOV	$103, A0
	JMP	exit
clone:	// there is no second thread
	MOV	$102, A0
exit:
	MOV	$SP1_HALT, T0
	ECALL
	EBREAK
