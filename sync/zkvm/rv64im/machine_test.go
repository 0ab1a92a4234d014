package rv64im

import (
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

const codeBase = 0x7810_0000

// Instructions for tests, as the specification encodes them.
func addi(rd, rs, constant uint32) uint32 { return constant<<20 | rs<<15 | rd<<7 | 0x13 }
func lui(rd, constant uint32) uint32      { return constant<<12 | rd<<7 | 0x37 }
func load(base uint32) uint32             { return base<<15 | 3<<12 | 2<<7 | 0x03 } // LD into x2
func sd(value, base uint32) uint32        { return value<<20 | base<<15 | 3<<12 | 0x23 }

const ecall, ebreak = 0x73, 0x0010_0073

// try runs words as a program, with x1 to x31 cleared before, and gives its error.
func try(t *testing.T, h host, words ...uint32) error {
	t.Helper()
	p := &Program{entry: codeBase, codeBase: codeBase}
	for rd := range uint32(31) {
		p.code = append(p.code, Decode(addi(rd+1, 0, 0)))
	}
	for _, w := range words {
		p.code = append(p.code, Decode(w))
	}
	_, err := p.run(t.Context(), h)
	return err
}

// SP1's prover chooses the content of unwritten memory and registers, so a run that reads them proves nothing.
func TestNoRunReadsWhatNobodyWrote(t *testing.T) {
	for name, words := range map[string][]uint32{
		"memory":             {lui(1, 0x20), load(1)},
		"half of it written": {lui(1, 0x20), 2<<20 | 1<<15 | 2<<12 | 0x23, load(1)}, // SW
		"after the input":    {lui(10, 0x20), addi(11, 0, 3), addi(5, 0, callHintRead), ecall, load(10)},
	} {
		err := try(t, host{input: []byte("abc"), size: 3}, append(words, ecall)...)
		if err == nil || !strings.Contains(err.Error(), "the prover would choose") {
			t.Errorf("%s: %v", name, err)
		}
	}
	p := &Program{entry: codeBase, codeBase: codeBase, code: []Instruction{Decode(addi(1, 2, 0))}}
	if _, err := p.Run(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "reads x2") {
		t.Errorf("register: %v", err)
	}
}

func TestRunRefusesWhatSP1Refuses(t *testing.T) {
	for name, c := range map[string]struct {
		words []uint32
		want  string
	}{
		"unaligned":          {[]uint32{lui(1, 0x20), addi(1, 1, 4), sd(0, 1)}, "not aligned"},
		"registers":          {[]uint32{addi(1, 0, 8), load(1)}, "outside of memory"},
		"beyond 40 bits":     {[]uint32{addi(1, 0, 0xff8), sd(0, 1)}, "outside of memory"},
		"EBREAK":             {[]uint32{ebreak}, "gave up"},
		"end of code":        {[]uint32{addi(1, 0, 0)}, "outside of the program's code"},
		"unknown call":       {[]uint32{addi(5, 0, 1), ecall}, "call 0x1"},
		"no commitment":      {[]uint32{ecall}, "has not committed"},
		"commitment to word": {[]uint32{addi(5, 0, callCommit), addi(10, 0, 8), ecall}, "as word 8"},
		"hint into used":     {[]uint32{lui(10, 0x20), sd(0, 10), addi(5, 0, callHintRead), ecall}, "in use"},
		"hint of other size": {[]uint32{lui(10, 0x20), addi(11, 0, 1), addi(5, 0, callHintRead), ecall}, "of an input of 0 bytes"},
		"SHA_EXTEND with a1": {[]uint32{lui(5, 0x300), addi(5, 5, 0x105), addi(11, 0, 1), ecall}, "a1"},
		"write to some file": {[]uint32{addi(5, 0, callWrite), addi(10, 0, 9), ecall}, "to file 9"},
		"hash of long words": {[]uint32{lui(5, 0x300), addi(5, 5, 0x105), lui(10, 0x20), addi(1, 0, 0xfff), sd(1, 10), ecall}, "more than 32 bits"},
	} {
		if err := try(t, host{}, c.words...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// SP1's loader refuses words that it cannot decode. It decodes FENCE and CSR instructions, but a run stops at them.
func TestDecodeKnowsRV64IMOnly(t *testing.T) {
	for w, want := range map[uint32]Instruction{
		0x00c58533: {Op: ADD, Rd: 10, Rs1: 11, Rs2: 12, Immediate: 12},
		0x40c5853b: {Op: SUBW, Rd: 10, Rs1: 11, Rs2: 12, Immediate: 0x40c},
		0x02c5e533: {Op: REM, Rd: 10, Rs1: 11, Rs2: 12, Immediate: 0x2c},
		0xfff58513: {Op: ADD, Rd: 10, Rs1: 11, Rs2: 31, Constant: true, Immediate: -1},
		0x43f5d513: {Op: SRA, Rd: 10, Rs1: 11, Rs2: 31, Constant: true, Immediate: 63},
		0x41f5d51b: {Op: SRAW, Rd: 10, Rs1: 11, Rs2: 31, Constant: true, Immediate: 31},
		0xfeb53c23: {Op: SD, Rd: 24, Rs1: 10, Rs2: 11, Immediate: -8},
		0xfeb508e3: {Op: BEQ, Rd: 17, Rs1: 10, Rs2: 11, Immediate: -16},
		0xff1ff0ef: {Op: JAL, Rd: 1, Rs1: 31, Rs2: 17, Immediate: -16},
		0x80000537: {Op: ADD, Rd: 10, Constant: true, Immediate: -1 << 31},
	} {
		got := Decode(w)
		got.reads = 0
		if got != want {
			t.Errorf("%08x is %+v, want %+v", w, got, want)
		}
	}
	for name, w := range map[string]uint32{
		"nothing": 0, "compressed": 0x4505, "FENCE": 0x0ff0000f, "AMOADD": 0x00c5b52f, "LR": 0x1005b52f, "FLD": 0x00053507,
		"FADD": 0x02c5f553, "RDTIME": 0xc0102573, "CPOP": 0x60259513, "SLLI by six bits for a word": 0x0205951b, "LDU": 0x0005f503,
	} {
		if in := Decode(w); in.Op != Invalid {
			t.Errorf("%s is %+v", name, in)
		}
	}
}

// RISC-V defines the results of a division by zero, at which Go panics, and of the division that overflows.
func TestDivision(t *testing.T) {
	const lowest, lowestWord = 1 << 63, 0xffff_ffff_8000_0000
	const minus = ^uint64(0)
	for _, c := range []struct {
		op         Op
		a, b, want uint64
	}{
		{DIV, 7, 0, minus},
		{DIVU, 7, 0, minus},
		{REM, 7, 0, 7},
		{REMU, 7, 0, 7},
		{DIV, lowest, minus, lowest},
		{REM, lowest, minus, 0},
		{DIV, minus - 6, 2, minus - 2},
		{REM, minus - 6, 2, minus},
		{DIVW, 7, 0, minus},
		{DIVUW, 7, 0, minus},
		{REMW, 1 << 31, 0, lowestWord},
		{REMUW, 1 << 31, 1 << 32, lowestWord},
		{DIVW, 1 << 31, minus, lowestWord},
		{REMW, 1 << 31, minus, 0},
	} {
		if got := compute(c.op, c.a, c.b); got != c.want {
			t.Errorf("operation %d of %#x and %#x is %#x, want %#x", c.op, c.a, c.b, got, c.want)
		}
	}
}

func TestUpperHalvesOfProducts(t *testing.T) {
	signed := func(v uint64) *big.Int { return big.NewInt(int64(v)) }
	unsigned := func(v uint64) *big.Int { return new(big.Int).SetUint64(v) }
	rapid.Check(t, func(t *rapid.T) {
		a, b := rapid.Uint64().Draw(t, "a"), rapid.Uint64().Draw(t, "b")
		for op, factors := range map[Op][2]*big.Int{
			MULH: {signed(a), signed(b)}, MULHSU: {signed(a), unsigned(b)}, MULHU: {unsigned(a), unsigned(b)},
		} {
			product := new(big.Int).Mul(factors[0], factors[1])
			want := product.Rsh(product, 64).And(product, unsigned(1<<64-1)).Uint64()
			if got := compute(op, a, b); got != want {
				t.Fatalf("operation %d of %#x and %#x is %#x, want %#x", op, a, b, got, want)
			}
		}
	})
}
