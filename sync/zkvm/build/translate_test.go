package main

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

// translated puts words into a program whose answers to system calls begin at 0x10000, and translates it.
func translated(words ...uint32) (*program, error) {
	p := &program{
		base: 0x20000, code: words, kernel: 0x10000,
		own:  func(address uint64) bool { return address == 0x20004 },
		name: func(uint64) string { return "somewhere" },
	}
	return p, p.translate()
}

// Whatever Go writes, SP1 gets instructions of RV64IM alone, and the program's own words stay where they are.
func TestTranslateWritesRV64IMOnly(t *testing.T) {
	words := []uint32{
		wordECALL, wordECALL, 0, 0x0ff0000f, // two system calls, the second SP1's; padding; FENCE
		0x1005b52f, 0x18c5b52f, 0x08c5b52f, 0x08c5b02f, // LR, SC, AMOSWAP with and without a result
		0x00c5a52f, 0x00c5b02f, 0x40c5b02f, 0x60c5a52f, // AMOADD, AMOOR, AMOAND
		0xc0102573, 0x00053507, 0x02c5f553, 0x60259513, // RDTIME, FLD, FADD, CPOP
		0x00c58533, // ADD
	}
	p, err := translated(words...)
	if err != nil {
		t.Fatal(err)
	}
	for i, w := range p.code {
		if rv64im.Decode(w).Op == rv64im.Invalid {
			t.Errorf("%08x at %#x is not RV64IM", w, p.base+4*uint64(i))
		}
	}
	if end := p.base + 4*uint64(len(p.code)); end != 0x20000+4*17 || p.base%8 != 0 {
		t.Errorf("the code lies from %#x to %#x", p.base, end)
	}
	code := p.code[len(p.code)-len(words):]
	if code[1] != wordECALL || code[16] != words[16] {
		t.Errorf("SP1's call is %08x, ADD is %08x", code[1], code[16])
	}
	if call := rv64im.Decode(code[0]); call.Op != rv64im.JAL || call.Rd != link || call.Immediate != 0x10000-0x20000 {
		t.Errorf("a system call is %+v", call)
	}
}

// An unknown word, and one whose operands leave no register free, end the build with an error that names their place.
func TestTranslateRefusesWhatItDoesNotKnow(t *testing.T) {
	for name, w := range map[string]uint32{
		"compressed": 0x4505, "AMOMAX": 0xa0c5b52f, "AMOOR that loses its operand": 0x40b5b5af, "AMOADD of the scratch register": 0x01f5b52f,
	} {
		if _, err := translated(w); err == nil || !strings.Contains(err.Error(), "somewhere, at 0x20000") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := jump(0, 0, 1<<20); err == nil {
		t.Error("a jump of 1 MiB")
	}
}

// On one processor, the plain instructions leave memory and register as the atomic operation would.
func TestPlainInstructionsDoWhatAtomicOnesDo(t *testing.T) {
	const address, value, result = 11, 12, 10 // registers
	constant := func(rd, c uint32) uint32 { return addi(rd, 0, c) }
	store := func(rs, offset uint32) uint32 { return rs<<20 | address<<15 | 3<<12 | offset<<7 | 0x23 }
	for name, c := range map[string]struct {
		operation   uint32 // without its result; memory is 0xc, the value 0xa
		memory, old byte
	}{
		"AMOSWAP": {0x08c5b02f, 0xa, 0xc}, "AMOADD": {0x00c5b02f, 0x16, 0xc}, "AMOADD of a word": {0x00c5a02f, 0x16, 0xc},
		"AMOOR": {0x40c5b02f, 0xe, 0xc}, "AMOAND": {0x60c5b02f, 0x8, 0xc}, "SC": {0x18c5b02f, 0xa, 0}, "LR": {0x1005b02f, 0xc, 0xc},
	} {
		for _, rd := range []uint32{0, result} {
			p := &program{base: 0x7810_0000, own: func(uint64) bool { return true }, code: []uint32{
				0x20<<12 | address<<7 | 0x37, constant(value, 0xa), constant(13, 0xc), store(13, 0), constant(result, 0),
				c.operation | rd<<7, store(result, 8),
				constant(5, 2), constant(10, 13), constant(12, 16), wordECALL, // WRITE 16 bytes to the public values
				constant(5, 0), constant(10, 1), wordECALL, // HALT
			}}
			entry := p.base
			if err := p.translate(); err != nil {
				t.Fatal(err)
			}
			code, _ := binary.Append(nil, binary.LittleEndian, p.code)
			loaded, err := rv64im.Load(executable(entry, []segment{{address: p.base, flags: elf.PF_R | elf.PF_X, data: code}}))
			if err != nil {
				t.Fatal(err)
			}
			run, err := loaded.Run(t.Context(), nil)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			want := make([]byte, 16)
			want[0] = c.memory
			if rd != 0 {
				want[8] = c.old
			}
			if !bytes.Equal(run.Output, want) {
				t.Errorf("%s with result in x%d: memory and result are %x, want %x", name, rd, run.Output, want)
			}
		}
	}
}
