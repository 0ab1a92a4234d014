package rv64im

import (
	"encoding/binary"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// SP1's prover states the input's length. One that would reach into other memory is refused before anything is read.
func TestGuestBoundsTheLengthOfItsInput(t *testing.T) {
	for _, version := range zkvm.Versions() {
		executable, _, err := zkvm.SP1Program(version)
		if err != nil {
			t.Fatal(err)
		}
		program, err := Load(executable)
		if err != nil {
			t.Fatal(err)
		}
		for _, size := range []uint64{1<<30 + 1, 1 << 40, 1 << 63, 1<<64 - 1} {
			run, err := program.run(t.Context(), host{size: size})
			if err != nil || run.Status != 1 || len(run.Output) != 0 {
				t.Errorf("version %d, length %d: %+v, %v", version, size, run, err)
			}
		}
	}
}

// SP1 refuses to load a program with a word that it cannot decode.
func TestLoadRefusesOtherInstructions(t *testing.T) {
	executable, _, err := zkvm.SP1Program(zkvm.ProgramVersion)
	if err != nil {
		t.Fatal(err)
	}
	firstWord := binary.LittleEndian.Uint64(executable[64+8:])   // the offset in the first segment's header
	copy(executable[firstWord:], []byte{0x2f, 0xb5, 0xc5, 0x00}) // AMOADD
	if _, err = Load(executable); err == nil {
		t.Fatal("loaded an atomic operation")
	}
	if _, err = Load(executable[:100]); err == nil {
		t.Fatal("loaded a file that is cut short")
	}
}
