package main

// The guest as SP1 loads it: stock Go builds a program for Linux on RISC-V (overlay.go), translate turns its code into RV64IM
// (translate.go), and what SP1 loads of it is written into an executable of its own.

import (
	"bytes"
	"context"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

// riscv64 is what SP1's program is built for: no floats beyond those of the compiler's own, no compressed instructions.
var riscv64 = target{
	env: []string{"GOOS=linux", "GOARCH=riscv64", "GORISCV64=rva20u64", "GOEXPERIMENT=norandomizedheapbase64"},
	flags: []string{
		"-tags=sp1", "-gcflags=all=-d=softfloat=1,compressinstructions=0", "-asmflags=all=-d=compressinstructions=0",
		"-ldflags=-w -buildid= -T 0x78021000", // above SP1's stack, with room for translate's code
	},
}

// compileSP1 builds the guest for SP1 and gives the executable.
func compileSP1(ctx context.Context) (executable []byte, err error) {
	dir, err := os.MkdirTemp("", "holdfast-sp1-")
	if err != nil {
		return nil, fmt.Errorf("temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	t, err := linkToolchain(ctx, riscv64, dir)
	if err != nil {
		return nil, err
	}
	overlay, err := writeOverlay(dir, t.goroot)
	if err != nil {
		return nil, err
	}
	built, err := build(ctx, t, "-overlay", overlay)
	if err != nil {
		return nil, err
	}
	if executable, err = convert(built); err != nil {
		return nil, fmt.Errorf("convert the program for SP1: %w", err)
	}
	if _, err = rv64im.Load(executable); err != nil {
		return nil, fmt.Errorf("check the program for SP1: %w", err)
	}
	return executable, nil
}

// convert makes the executable for SP1 out of one for Linux that has its symbols.
func convert(built []byte) ([]byte, error) {
	file, err := elf.NewFile(bytes.NewReader(built))
	if err != nil {
		return nil, fmt.Errorf("read the executable: %w", err)
	}
	text := file.Section(".text")
	if text == nil {
		return nil, errors.New("the executable has no code")
	}
	code, err := text.Data()
	if err != nil {
		return nil, fmt.Errorf("read the code: %w", err)
	}
	code = append(code, make([]byte, -len(code)&7)...) // translate fills it with EBREAK
	p := &program{base: text.Addr, code: make([]uint32, len(code)/4)}
	for i := range p.code {
		p.code[i] = binary.LittleEndian.Uint32(code[4*i:])
	}
	if err = p.readSymbols(file); err != nil {
		return nil, err
	}
	if err = p.translate(); err != nil {
		return nil, err
	}
	code = code[:0]
	for _, w := range p.code {
		code = binary.LittleEndian.AppendUint32(code, w)
	}
	segments := []segment{{address: p.base, flags: elf.PF_R | elf.PF_X, data: code, memory: uint64(len(code))}}
	for _, header := range file.Progs {
		if header.Type != elf.PT_LOAD || header.Flags&elf.PF_X != 0 {
			continue
		}
		data := make([]byte, header.Filesz)
		if _, err = header.ReadAt(data, 0); err != nil {
			return nil, fmt.Errorf("read the data at %#x: %w", header.Vaddr, err)
		}
		segments = append(segments, segment{address: header.Vaddr, flags: header.Flags, data: data, memory: header.Memsz})
	}
	image, err := imageOf(segments)
	if err != nil {
		return nil, err
	}
	return executable(file.Entry, append(segments, image)), nil
}

// imageBase is where main·restartRuntime finds the image (sp1/runtime.s).
const imageBase = 0x8000_0000

// imageOf returns a read-only copy of the program's one writable segment, behind three words: the segment's address,
// the length of the copy, and the segment's size with its zeros.
func imageOf(segments []segment) (segment, error) {
	writable := slices.DeleteFunc(slices.Clone(segments), func(s segment) bool { return s.flags&elf.PF_W == 0 })
	if len(writable) != 1 || writable[0].address%8 != 0 {
		return segment{}, fmt.Errorf("the program has %d writable segments; a restart needs one, aligned", len(writable))
	}
	variables := writable[0]
	var data []byte
	for _, word := range []uint64{variables.address, uint64(len(variables.data)), variables.memory} {
		data = binary.LittleEndian.AppendUint64(data, word)
	}
	return segment{address: imageBase, flags: elf.PF_R, data: append(data, variables.data...)}, nil
}

// readSymbols finds the functions that translate must know: those that make SP1's calls, and the one that answers Linux's.
func (p *program) readSymbols(file *elf.File) error {
	symbols, err := file.Symbols()
	if err != nil {
		return fmt.Errorf("read the symbols: %w", err)
	}
	symbols = slices.DeleteFunc(symbols, func(s elf.Symbol) bool { return elf.ST_TYPE(s.Info) != elf.STT_FUNC })
	p.name = func(address uint64) string {
		for _, s := range symbols {
			if s.Value <= address && address < s.Value+s.Size {
				return s.Name
			}
		}
		return "no function"
	}
	for _, s := range symbols {
		if s.Name == "runtime.kernel" {
			p.kernel = s.Value
		}
	}
	if p.kernel == 0 {
		return errors.New("the program lacks runtime·kernel")
	}
	p.own = func(address uint64) bool {
		name := p.name(address)
		return name == "runtime.kernel" || strings.HasPrefix(name, "main.ecall")
	}
	return nil
}

// segment is memory as a program begins with it: data, then zeros.
type segment struct {
	address uint64
	flags   elf.ProgFlag
	data    []byte
	memory  uint64 // size in bytes
}

// executable lays out an ELF file of segments alone. SP1 6 loads a segment in words of eight bytes and clears the last one
// if the file has only its first half, so segments are filled up.
func executable(entry uint64, segments []segment) []byte {
	const headerSize, segmentHeaderSize = 64, 56
	header := elf.Header64{
		Type: uint16(elf.ET_EXEC), Machine: uint16(elf.EM_RISCV), Version: uint32(elf.EV_CURRENT), Entry: entry,
		Phoff: headerSize, Ehsize: headerSize, Phentsize: segmentHeaderSize, Phnum: uint16(len(segments)),
	}
	copy(header.Ident[:], elf.ELFMAG)
	header.Ident[elf.EI_CLASS], header.Ident[elf.EI_DATA] = byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB)
	header.Ident[elf.EI_VERSION] = byte(elf.EV_CURRENT)

	parts := []any{header}
	offset := uint64(headerSize + segmentHeaderSize*len(segments))
	var contents []byte
	for _, s := range segments {
		data := append(slices.Clip(s.data), make([]byte, -len(s.data)&7)...)
		size := uint64(len(data))
		parts = append(parts, elf.Prog64{
			Type: uint32(elf.PT_LOAD), Flags: uint32(s.flags), Off: offset + uint64(len(contents)),
			Vaddr: s.address, Paddr: s.address, Filesz: size, Memsz: max(s.memory, size), Align: 8,
		})
		contents = append(contents, data...)
	}
	var file []byte
	for _, part := range parts {
		file, _ = binary.Append(file, binary.LittleEndian, part) // it fails for values of no fixed size alone
	}
	return append(file, contents...)
}
