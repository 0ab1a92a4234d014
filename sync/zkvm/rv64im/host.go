package rv64im

// SP1's calls, as far as the guest needs them: the number in t0, arguments in a0 to a2. Any other call is an error.

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
)

const (
	callHalt           = 0x00
	callWrite          = 0x02
	callCommit         = 0x10
	callCommitDeferred = 0x1A
	callHintLen        = 0xF0
	callHintRead       = 0xF1
	callSHAExtend      = 0x00_30_01_05
	callSHACompress    = 0x00_01_01_06

	fdStderr       = 2
	fdPublicValues = 13
	fdHint         = 14

	digestWords = 8
)

// Registers of a call.
const t0, a0, a1 = 5, 10, 11

// host is the zkVM's side of a run.
type host struct {
	run    Run
	input  []byte
	size   uint64 // of the input, as the prover states it
	taken  bool   // the program has read its input
	halted bool

	digest    [4 * digestWords]byte // to which the program committed
	committed uint8                 // which words of it, and of the proofs that it verified: none
	deferred  uint8
}

func (m *machine) call() error {
	h, arguments := &m.host, [3]uint64(m.x[a0:])
	switch number := m.x[t0]; number {
	case callHalt:
		h.halted, h.run.Status = true, uint32(arguments[0])
		return nil
	case callWrite:
		return m.write(arguments)
	case callCommit, callCommitDeferred:
		return h.commit(number == callCommitDeferred, arguments[0], arguments[1])
	case callHintLen:
		m.x[t0] = h.size
		if h.taken {
			m.x[t0] = 1<<64 - 1
		}
		return nil
	case callHintRead:
		return m.readHint(arguments[0], arguments[1])
	case callSHAExtend:
		h.run.Extends++
		return m.extend(arguments[0], arguments[1])
	case callSHACompress:
		h.run.Compresses++
		return m.compress(arguments[0], arguments[1])
	default:
		return fmt.Errorf("call %#x: the interpreter does not know it", number)
	}
}

func (m *machine) write(arguments [3]uint64) error {
	data, err := m.memory.read(arguments[1], arguments[2])
	switch {
	case err != nil:
		return fmt.Errorf("WRITE: %w", err)
	case arguments[0] == fdPublicValues:
		m.host.run.Output = append(m.host.run.Output, data...)
	case arguments[0] == fdHint:
		m.host.run.Hints = append(m.host.run.Hints, data...)
	case arguments[0] == fdStderr:
		m.host.run.Messages = append(m.host.run.Messages, data...)
	default:
		return fmt.Errorf("WRITE: to file %d", arguments[0])
	}
	return nil
}

// readHint puts the input into memory. To SP1 the prover gives the first content of that memory, so the program must not have
// written there. SP1 also fills the input's last word. The prover chooses those extra bytes, like all memory that was never
// written.
func (m *machine) readHint(address, size uint64) error {
	h := &m.host
	if h.taken || size != uint64(len(h.input)) || address%8 != 0 {
		return fmt.Errorf("HINT_READ: %d bytes to %#x, of an input of %d bytes", size, address, len(h.input))
	}
	if fresh, err := m.memory.fresh(address, size/8*8+8); err != nil || !fresh {
		return errors.Join(fmt.Errorf("HINT_READ: memory at %#x is in use", address), err)
	}
	h.taken = true
	return m.memory.write(address, h.input)
}

// commit takes one word of the digest of the public values, or of the proofs that the program verified.
func (h *host) commit(deferred bool, i, w uint64) error {
	if i >= digestWords || w>>32 != 0 || deferred && w != 0 {
		return fmt.Errorf("COMMIT: %#x as word %d", w, i)
	}
	if deferred {
		h.deferred |= 1 << i
		return nil
	}
	h.committed |= 1 << i
	binary.LittleEndian.PutUint32(h.digest[4*i:], uint32(w))
	return nil
}

// checkCommitment returns an error if no verifier would take the output: the program must have committed to its hash.
func (h *host) checkCommitment() error {
	if h.run.Status != 0 {
		return nil // a failure has no proof to verify
	}
	if h.committed != 0xff || h.deferred != 0xff || h.digest != sha256.Sum256(h.run.Output) {
		return errors.New("the program has not committed to the hash of its output")
	}
	return nil
}

// words reads n numbers of 32 bits, each in a word of eight bytes, as the SHA-256 calls take them.
func (m *machine) words(to []uint32, address uint64) error {
	for i := range to {
		w, err := m.memory.load(address+8*uint64(i), 8)
		if err != nil {
			return fmt.Errorf("SHA-256: %w", err)
		}
		if w>>32 != 0 {
			return fmt.Errorf("SHA-256: word %d at %#x has more than 32 bits", i, address)
		}
		to[i] = uint32(w)
	}
	return nil
}

func (m *machine) putWords(address uint64, words []uint32) error {
	for i, w := range words {
		if err := m.memory.store(address+8*uint64(i), uint64(w), 8); err != nil {
			return fmt.Errorf("SHA-256: %w", err)
		}
	}
	return nil
}

// extend makes SHA-256's 64 words of a block out of its first 16.
func (m *machine) extend(address, zero uint64) error {
	if zero != 0 {
		return fmt.Errorf("SHA_EXTEND: a1 is %#x, it must be 0", zero)
	}
	var w [64]uint32
	if err := m.words(w[:16], address); err != nil {
		return err
	}
	for i := 16; i < len(w); i++ {
		s0 := bits.RotateLeft32(w[i-15], -7) ^ bits.RotateLeft32(w[i-15], -18) ^ w[i-15]>>3
		s1 := bits.RotateLeft32(w[i-2], -17) ^ bits.RotateLeft32(w[i-2], -19) ^ w[i-2]>>10
		w[i] = w[i-16] + s0 + w[i-7] + s1
	}
	return m.putWords(address+8*16, w[16:])
}

// compress takes 64 words into a state of eight.
func (m *machine) compress(block, state uint64) error {
	var w [64]uint32
	var h [8]uint32
	if err := errors.Join(m.words(w[:], block), m.words(h[:], state)); err != nil {
		return err
	}
	v := h
	for i, k := range roundConstants {
		s1 := bits.RotateLeft32(v[4], -6) ^ bits.RotateLeft32(v[4], -11) ^ bits.RotateLeft32(v[4], -25)
		t1 := v[7] + s1 + (v[4]&v[5] ^ ^v[4]&v[6]) + k + w[i]
		s0 := bits.RotateLeft32(v[0], -2) ^ bits.RotateLeft32(v[0], -13) ^ bits.RotateLeft32(v[0], -22)
		t2 := s0 + (v[0]&v[1] ^ v[0]&v[2] ^ v[1]&v[2])
		v = [8]uint32{t1 + t2, v[0], v[1], v[2], v[3] + t1, v[4], v[5], v[6]}
	}
	for i := range h {
		h[i] += v[i]
	}
	return m.putWords(state, h[:])
}

// roundConstants are SHA-256's (FIPS 180-4, 4.2.2).
var roundConstants = [64]uint32{
	0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
	0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
	0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
	0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
	0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
	0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
	0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
	0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
}
