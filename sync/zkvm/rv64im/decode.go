package rv64im

// Op is an operation of RV64IM. Operations on a constant are those on a register, with Instruction.Constant set.
type Op uint8

// The operations. Invalid stands for every word that is not an RV64IM instruction. Do not rearrange them: the code
// recognizes a group, such as the loads, as the range from its first constant to its last.
const (
	Invalid Op = iota
	AUIPC
	JAL
	JALR
	ECALL
	EBREAK

	BEQ
	BNE
	BLT
	BGE
	BLTU
	BGEU

	LB
	LH
	LW
	LD
	LBU
	LHU
	LWU

	SB
	SH
	SW
	SD

	ADD // LUI too: of x0 and a constant
	SUB
	SLL
	SLT
	SLTU
	XOR
	SRL
	SRA
	OR
	AND
	MUL
	MULH
	MULHSU
	MULHU
	DIV
	DIVU
	REM
	REMU

	ADDW
	SUBW
	SLLW
	SRLW
	SRAW
	MULW
	DIVW
	DIVUW
	REMW
	REMUW
)

func (o Op) branches() bool { return o >= BEQ && o <= BGEU }
func (o Op) loads() bool    { return o >= LB && o <= LWU }
func (o Op) stores() bool   { return o >= SB && o <= SD }

// Instruction is a decoded word.
type Instruction struct {
	Op           Op
	Rd, Rs1, Rs2 uint8
	Constant     bool  // the second operand is Immediate, not the register Rs2
	Immediate    int32 // sign-extended

	reads uint32 // the registers that it reads, a bit each
}

// Operations by funct3, those on registers also by funct7.
var (
	branchOps   = [8]Op{0: BEQ, 1: BNE, 4: BLT, 5: BGE, 6: BLTU, 7: BGEU}
	loadOps     = [8]Op{LB, LH, LW, LD, LBU, LHU, LWU, Invalid}
	storeOps    = [8]Op{SB, SH, SW, SD}
	constantOps = [8]Op{0: ADD, 2: SLT, 3: SLTU, 4: XOR, 6: OR, 7: AND}
	registerOps = map[uint32][8]Op{
		0x00: {ADD, SLL, SLT, SLTU, XOR, SRL, OR, AND},
		0x01: {MUL, MULH, MULHSU, MULHU, DIV, DIVU, REM, REMU},
		0x20: {0: SUB, 5: SRA},
	}
	wordOps = map[uint32][8]Op{
		0x00: {0: ADDW, 1: SLLW, 5: SRLW},
		0x01: {0: MULW, 4: DIVW, 5: DIVUW, 6: REMW, 7: REMUW},
		0x20: {0: SUBW, 5: SRAW},
	}
)

// Decode gives the instruction of a word, with Op Invalid if RV64IM has none.
func Decode(w uint32) Instruction {
	in := decode(w)
	switch o := in.Op; {
	case o.loads(), o == JALR, o >= ADD && in.Constant:
		in.reads = 1 << in.Rs1
	case o.stores(), o.branches(), o >= ADD:
		in.reads = 1<<in.Rs1 | 1<<in.Rs2
	case o == ECALL:
		in.reads = 1<<t0 | 1<<a0 | 1<<a1
	}
	return in
}

func decode(w uint32) Instruction {
	funct3, funct7 := w>>12&7, w>>25
	in := Instruction{Rd: uint8(w >> 7 & 31), Rs1: uint8(w >> 15 & 31), Rs2: uint8(w >> 20 & 31), Immediate: int32(w) >> 20}
	switch w & 0x7f {
	case 0x37: // LUI
		in.Op, in.Constant, in.Rs1, in.Immediate = ADD, true, 0, int32(w&^0xfff)
	case 0x17:
		in.Op, in.Immediate = AUIPC, int32(w&^0xfff)
	case 0x6f:
		in.Op, in.Immediate = JAL, int32(w)>>31<<20|int32(w&0xff000|w>>9&0x800|w>>20&0x7fe)
	case 0x67:
		if funct3 == 0 {
			in.Op = JALR
		}
	case 0x63:
		in.Op, in.Immediate = branchOps[funct3], int32(w)>>31<<12|int32(w<<4&0x800|w>>20&0x7e0|w>>7&0x1e)
	case 0x03:
		in.Op = loadOps[funct3]
	case 0x23:
		in.Op, in.Immediate = storeOps[funct3], int32(w)>>25<<5|int32(w>>7&31)
	case 0x13:
		in.Op, in.Constant = constantOps[funct3], true
		if funct3&3 == 1 { // a shift by six bits; those above are its kind
			in.Op, in.Immediate = registerOps[w>>26<<1][funct3], in.Immediate&63
		}
	case 0x1b:
		in.Constant = true
		if funct3 == 0 {
			in.Op = ADDW
		} else if funct3&3 == 1 {
			in.Op, in.Immediate = wordOps[funct7][funct3], in.Immediate&31
		}
	case 0x33:
		in.Op = registerOps[funct7][funct3]
	case 0x3b:
		in.Op = wordOps[funct7][funct3]
	case 0x73:
		switch w {
		case 0x0000_0073:
			in.Op = ECALL
		case 0x0010_0073:
			in.Op = EBREAK
		}
	}
	return in
}
