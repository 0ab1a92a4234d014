package rv64im

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
)

// Run is the result of a program that halted by itself.
type Run struct {
	Status   uint32 // 0: it has an output, to whose hash it committed
	Output   []byte // SP1's public values
	Hints    []byte // what it wrote to the queue of hints, which no proof covers
	Messages []byte // what it wrote to standard error

	Cycles      uint64 // instructions, each call among them
	Extends     uint64 // calls of SHA_EXTEND
	Compresses  uint64 // calls of SHA_COMPRESS
	MemoryBytes uint64 // in pages of 4 KiB that it touched
}

// What SP1 charges for a call of its SHA-256, in instructions: the cells that the call takes in the proof (SP1 6: 48 rows of 128
// columns, and 80 of 206) by those of an average instruction, 42.
const (
	extendCycles   = 146
	compressCycles = 392
)

// ProvenCycles estimates what a proof of the run costs, in cycles: its instructions, and what SP1 charges for the hashes.
func (r *Run) ProvenCycles() uint64 {
	return r.Cycles + extendCycles*r.Extends + compressCycles*r.Compresses
}

// askEvery is how many cycles a run executes between two looks at its context.
const askEvery = 1 << 20

type machine struct {
	program *Program
	memory  memory
	x       [32]uint64 // registers; x[0] is always 0
	written uint32     // the registers that the program has written, and x[0]: a bit each
	pc      uint64
	host    host
	cycles  uint64
}

// Run executes the program on one input until it halts, or until ctx ends. An error says that SP1 could not prove the run, or
// that its prover could choose the result.
func (p *Program) Run(ctx context.Context, input []byte) (*Run, error) {
	return p.run(ctx, host{input: input, size: uint64(len(input))})
}

func (p *Program) run(ctx context.Context, h host) (*Run, error) {
	m := &machine{program: p, written: 1, pc: p.entry, host: h}
	for _, s := range p.segments {
		if err := m.memory.write(s.address, s.data); err != nil {
			return nil, fmt.Errorf("rv64im: load the program: %w", err)
		}
	}
	for !m.host.halted {
		if err := m.steps(); err != nil {
			return nil, fmt.Errorf("rv64im: instruction at %#x, cycle %d: %w", m.pc, m.cycles, err)
		}
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("rv64im: run stopped after %d cycles: %w", m.cycles, err)
		}
	}
	if err := m.host.checkCommitment(); err != nil {
		return nil, fmt.Errorf("rv64im: %w", err)
	}
	run := m.host.run
	run.Cycles, run.MemoryBytes = m.cycles, uint64(m.memory.pages)<<pageBits
	return &run, nil
}

var errOutside = errors.New("outside of the program's code")

// steps executes up to askEvery instructions. After an error pc is that of the instruction at fault.
func (m *machine) steps() error {
	code, base := m.program.code, m.program.codeBase
	for range askEvery {
		i := (m.pc - base) / 4
		if i >= uint64(len(code)) || m.pc%4 != 0 {
			return errOutside
		}
		in := &code[i]
		next := m.pc + 4
		if unwritten := in.reads &^ m.written; unwritten != 0 {
			return fmt.Errorf("reads x%d, which nobody wrote: the prover would choose the result", bits.TrailingZeros32(unwritten))
		}
		a, b := m.x[in.Rs1&31], m.x[in.Rs2&31]
		immediate := uint64(int64(in.Immediate))
		result, rd := uint64(0), in.Rd
		var err error
		switch op := in.Op; {
		case op.loads():
			result, err = m.load(op, a+immediate)
		case op.stores():
			rd, err = 0, m.memory.store(a+immediate, b, 1<<(op-SB))
		case op.branches():
			rd = 0
			if taken(op, a, b) {
				next = m.pc + immediate
			}
		case op == JAL:
			result, next = next, m.pc+immediate
		case op == JALR:
			result, next = next, (a+immediate)&^1
		case op == AUIPC:
			result = m.pc + immediate
		case op == ECALL:
			rd, err = 0, m.call()
		case op == EBREAK:
			err = errors.New("EBREAK: the program gave up")
		default:
			if in.Constant {
				b = immediate
			}
			result = compute(op, a, b)
		}
		if err != nil {
			return err
		}
		m.x[rd&31], m.x[0] = result, 0
		m.written |= 1 << (rd & 31)
		m.pc = next
		m.cycles++
		if m.host.halted {
			return nil
		}
	}
	return nil
}

func (m *machine) load(op Op, address uint64) (uint64, error) {
	switch op {
	case LB:
		v, err := m.memory.load(address, 1)
		return uint64(int64(int8(v))), err
	case LH:
		v, err := m.memory.load(address, 2)
		return uint64(int64(int16(v))), err
	case LW:
		v, err := m.memory.load(address, 4)
		return uint64(int64(int32(v))), err
	case LBU:
		return m.memory.load(address, 1)
	case LHU:
		return m.memory.load(address, 2)
	case LWU:
		return m.memory.load(address, 4)
	default:
		return m.memory.load(address, 8)
	}
}

func taken(op Op, a, b uint64) bool {
	switch op {
	case BEQ:
		return a == b
	case BNE:
		return a != b
	case BLT:
		return int64(a) < int64(b)
	case BGE:
		return int64(a) >= int64(b)
	case BLTU:
		return a < b
	default:
		return a >= b
	}
}

// compute gives the result of an operation on two numbers.
func compute(op Op, a, b uint64) uint64 {
	switch op {
	case ADD:
		return a + b
	case SUB:
		return a - b
	case SLL:
		return a << (b & 63)
	case SLT:
		return flag(int64(a) < int64(b))
	case SLTU:
		return flag(a < b)
	case XOR:
		return a ^ b
	case SRL:
		return a >> (b & 63)
	case SRA:
		return uint64(int64(a) >> (b & 63))
	case OR:
		return a | b
	case AND:
		return a & b
	case MUL:
		return a * b
	case MULH, MULHSU, MULHU:
		return high(op, a, b)
	case DIV, REM:
		return signed(op == REM, int64(a), int64(b))
	case DIVU, REMU:
		return unsigned(op == REMU, a, b)
	default:
		return word(computeWord(op, uint32(a), uint32(b)))
	}
}

// computeWord does the operations on words of 32 bits.
func computeWord(op Op, a, b uint32) uint32 {
	switch op {
	case ADDW:
		return a + b
	case SUBW:
		return a - b
	case SLLW:
		return a << (b & 31)
	case SRLW:
		return a >> (b & 31)
	case SRAW:
		return uint32(int32(a) >> (b & 31))
	case MULW:
		return a * b
	case DIVW, REMW:
		return uint32(signed(op == REMW, int64(int32(a)), int64(int32(b))))
	case DIVUW, REMUW:
		return uint32(unsigned(op == REMUW, uint64(a), uint64(b)))
	default:
		panic(fmt.Sprintf("rv64im: operation %d computes nothing", op)) // Load refused it
	}
}

func word(v uint32) uint64 { return uint64(int64(int32(v))) }

func flag(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// high gives the upper half of a product, of two signed numbers, a signed and an unsigned one, or two unsigned ones.
func high(op Op, a, b uint64) uint64 {
	h, _ := bits.Mul64(a, b)
	if op != MULHU {
		h -= uint64(int64(a)>>63) & b
	}
	if op == MULH {
		h -= uint64(int64(b)>>63) & a
	}
	return h
}

// signed divides as RISC-V does: by zero the quotient is -1 and the remainder a, and an overflow wraps.
func signed(remainder bool, a, b int64) uint64 {
	q, r := int64(-1), a
	if b == -1 {
		q, r = -a, 0
	} else if b != 0 {
		q, r = a/b, a%b
	}
	if remainder {
		return uint64(r)
	}
	return uint64(q)
}

func unsigned(remainder bool, a, b uint64) uint64 {
	q, r := ^uint64(0), a
	if b != 0 {
		q, r = a/b, a%b
	}
	if remainder {
		return r
	}
	return q
}
