package cursor

import (
	"bytes"
	"crypto/sha256"
	"fmt"
)

// A recorded proof was verified before it was proposed. It names the header of its batch. So after a rollback a proof of
// the removed batch never counts for the batch that took its number.

// MaxProof bounds a recorded proof, in bytes.
const MaxProof = 4 << 10

// ProofSystem says how a proof is verified. Its values never change their meaning.
type ProofSystem uint8

// Systems of proofs.
const (
	ProofSP1         ProofSystem = 1 + iota
	ProofRiscZero                // RISC Zero
	ProofZiren                   // Ziren
	ProofDevelopment             // verified by a key whose owner can prove anything; for development chains only
)

func (s ProofSystem) String() string {
	return nameFrom([]string{"", "sp1", "risc0", "ziren", "development"}, uint8(s))
}

// ParseProofSystem is the inverse of String.
func ParseProofSystem(name string) (ProofSystem, error) {
	for s := ProofSP1; s <= ProofDevelopment; s++ {
		if s.String() == name {
			return s, nil
		}
	}
	return 0, fmt.Errorf("%q is no proof system", name)
}

// Proved states that a proof of a batch is valid. The replica that proposes the event has verified it.
type Proved struct {
	Batch      uint64
	HeaderHash Hash // of the proven batch
	System     ProofSystem
	Program    Hash   // the program that the proof is about: a verifying key's hash or an image id
	Prover     string // identity of the prover that submitted it
	Proof      []byte
	Replaces   Hash // SHA-256 of the recorded proof of the same program, if that one is not valid; otherwise zero
}

// Proof is a verified proof of a range of batches. Records are immutable.
type Proof struct {
	System  ProofSystem
	Program Hash
	Prover  string
	Proof   []byte
	TimeMs  int64 // when it was recorded
}

func (e *Proved) fields(c *codec) {
	c.uint(&e.Batch)
	c.hash(&e.HeaderHash)
	enum(c, &e.System, ProofDevelopment)
	c.hash(&e.Program)
	c.text(&e.Prover)
	c.bytes(&e.Proof, MaxProof)
	c.hash(&e.Replaces)
}

func (c *codec) proof(p *Proof) {
	enum(c, &p.System, ProofDevelopment)
	c.hash(&p.Program)
	c.text(&p.Prover)
	c.bytes(&p.Proof, MaxProof)
	c.ms(&p.TimeMs)
}

func (e Proved) apply(c *Cursor, at Context) error { return c.recordProof(e.Batch, e, at) }

// recordProof records a proof of the range from first to e.Batch. A further proof of the same program changes nothing,
// unless it names the recorded one as wrong. A proof of another program or system replaces the recorded one, which the
// contract would no longer accept.
func (c *Cursor) recordProof(first uint64, e Proved, at Context) error {
	b, err := c.unfinalized(e.Batch)
	if err != nil {
		return err
	}
	switch {
	case len(e.Proof) == 0 || len(e.Proof) > MaxProof || e.System == 0 || e.System > ProofDevelopment || len(e.Prover) > MaxText:
		return ErrMalformed
	case b.HeaderHash != e.HeaderHash:
		return ErrHeaderMismatch
	case b.Execution == nil:
		return ErrNotExecuted
	case c.RangeOf(e.Batch) != Range{First: first, Last: e.Batch}:
		return fmt.Errorf("batches %d to %d: %w", first, e.Batch, ErrNotARange)
	case b.Proof.Of(e.System, e.Program) && b.Proof.Digest() != e.Replaces:
		return errRepeat
	}
	c.editBatch(e.Batch, func(b *Batch) {
		b.Proof = &Proof{System: e.System, Program: e.Program, Prover: e.Prover, Proof: bytes.Clone(e.Proof), TimeMs: at.TimeMs}
	})
	return nil
}

// Digest returns the SHA-256 of the proof's bytes.
func (p *Proof) Digest() Hash { return sha256.Sum256(p.Proof) }

// Of reports whether p is a proof of this program under this system. A nil proof is not.
func (p *Proof) Of(system ProofSystem, program Hash) bool {
	return p != nil && p.System == system && p.Program == program
}
