package archive

// The leader keeps a record of the cluster's decisions in the archive, under the name of its term like a mark. A
// statement is too short for them, so the submitter signs their hash. A cluster without an L1 has no key, and
// writes the bare statement.
//
//	signed statement bytes ("HFDC" | SHA-256 of the rest) | fsm.Decisions

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const maxDecisions = 256 << 20 // bytes of a record

func decisionsDirectory(lineage [16]byte) string { return fmt.Sprintf("decisions/%x/", lineage) }

func decisionsName(lineage [16]byte, term uint64) string {
	return fmt.Sprintf("%s%016x", decisionsDirectory(lineage), term)
}

// TermOf returns the term in the name of a record or a mark; 0 if the name has none.
func TermOf(name string) uint64 {
	term, err := strconv.ParseUint(path.Base(name), 16, 64)
	if err != nil {
		return 0
	}
	return term
}

const decisionsMagic = "HFDC"

// HashStatement returns what is signed in the place of an object that is too long for a statement.
func HashStatement(magic string, encoded []byte) []byte {
	sum := sha256.Sum256(encoded)
	return append([]byte(magic), sum[:]...)
}

// WriteDecisions puts decisions into the archive, in place of the term's last ones. signer is nil without an L1.
func WriteDecisions(
	ctx context.Context, archive *da.Archive, signer layer1.Signer, term uint64, d *fsm.Decisions,
) (err error) {
	encoded, g := d.Append(nil), d.Genesis
	signed := HashStatement(decisionsMagic, encoded)
	if signer != nil {
		if signed, err = layer1.SignStatement(ctx, signer, g.ChainID, g.Contract, signed); err != nil {
			return fmt.Errorf("archive: sign the decisions: %w", err)
		}
	}
	var w command.Writer
	w.Bytes(signed, MaxSigned)
	return archive.Put(ctx, decisionsName(g.Lineage, term), append(w.Buf, encoded...))
}

// RemoveOldDecisions removes the records of the terms before one that has a record. The last of them stays, for a
// reader that listed the records before the new one was written.
func RemoveOldDecisions(ctx context.Context, archive *da.Archive, lineage [16]byte, term uint64) error {
	names, err := DecisionsNames(ctx, archive, lineage)
	for ; err == nil && len(names) > 1 && names[1] < decisionsName(lineage, term); names = names[1:] {
		err = archive.Remove(ctx, names[0])
	}
	return err
}

// DecisionsNames lists the records of a lineage, the lowest term first.
func DecisionsNames(ctx context.Context, archive *da.Archive, lineage [16]byte) (names []string, err error) {
	err = archive.Entries(ctx, decisionsDirectory(lineage), func(e da.Entry) error {
		if !strings.Contains(e.Name, ".") { // a temporary file of a crash
			names = append(names, e.Name)
		}
		return nil
	})
	return names, err
}

// LoadDecisions returns the bytes of a record.
func LoadDecisions(ctx context.Context, archive *da.Archive, name string) ([]byte, error) {
	return archive.Get(ctx, name, maxDecisions)
}

// OpenDecisions returns the encoded decisions in a record, and who has signed them; nobody, without a contract.
func OpenDecisions(record []byte, by Authority) (encoded []byte, who [20]byte, err error) {
	in := command.NewReader(record)
	statement := in.Bytes(MaxSigned)
	encoded = record[len(record)-in.Remaining():]
	if by.Contract != [20]byte{} {
		if statement, who, err = layer1.OpenStatement(statement, by.ChainID, by.Contract); err != nil {
			return nil, who, err
		}
	}
	if !bytes.Equal(statement, HashStatement(decisionsMagic, encoded)) {
		return nil, who, fmt.Errorf("%w: its content does not have the stated hash", ErrDamaged)
	}
	return encoded, who, nil
}
