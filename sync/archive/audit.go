package archive

// The cursor keeps only the newest entries of the audit trail. The archive has the others, in blocks of JSON lines.
// Entries are numbered without gaps, so every leader writes the same block under the same name.

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

const (
	// AuditBlock is the number of entries in a block. A block ends at a multiple of it.
	AuditBlock = 128

	auditPrefix   = "audit/"
	maxAuditBlock = AuditBlock * 16 * cursor.MaxText // two texts an entry, and JSON escapes a byte in up to six
)

// auditLine is an entry in the archive.
type auditLine struct {
	Number  uint64           `json:"number"`
	Index   uint64           `json:"index"`
	TimeMs  int64            `json:"time_ms"`
	Kind    cursor.AuditKind `json:"kind"`
	Batch   uint64           `json:"batch"`
	Subject string           `json:"subject"`
	Detail  string           `json:"detail"`
}

func auditDirectory(lineage [16]byte) string { return fmt.Sprintf("%s%x/", auditPrefix, lineage) }

func auditName(lineage [16]byte, last uint64) string {
	return fmt.Sprintf("%s%020d.jsonl", auditDirectory(lineage), last)
}

// WriteAudit puts a block into the archive. It may lack its first entries, if the cursor no longer had them.
// Such a block replaces none, because an earlier leader had at least as many.
func WriteAudit(ctx context.Context, archive *da.Archive, lineage [16]byte, block []cursor.AuditEntry) error {
	name := auditName(lineage, block[len(block)-1].Number)
	if len(block) < AuditBlock {
		if _, err := archive.Get(ctx, name, maxAuditBlock); !errors.Is(err, da.ErrAbsent) {
			return err
		}
	}
	var content bytes.Buffer
	lines := json.NewEncoder(&content)
	for _, e := range block {
		if err := lines.Encode(auditLine(e)); err != nil {
			return fmt.Errorf("archive: encode audit entry %d: %w", e.Number, err)
		}
	}
	return archive.Put(ctx, name, content.Bytes())
}

// ReadAudit returns the entries above a number in the first block of a lineage that has any; none if there is no such
// block.
func ReadAudit(ctx context.Context, archive *da.Archive, lineage [16]byte, after uint64) ([]cursor.AuditEntry, error) {
	name := auditName(lineage, (after/AuditBlock+1)*AuditBlock)
	content, err := archive.Get(ctx, name, maxAuditBlock)
	if errors.Is(err, da.ErrAbsent) { // it is from before this lineage, or before the upgrade that archives entries
		if name, err = nextAuditBlock(ctx, archive, lineage, after); name == "" {
			return nil, err
		}
		content, err = archive.Get(ctx, name, maxAuditBlock)
	}
	if err != nil {
		return nil, err
	}
	var entries []cursor.AuditEntry
	for line := range bytes.Lines(content) {
		var e auditLine
		if err = json.Unmarshal(line, &e); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
		}
		entries = append(entries, cursor.AuditEntry(e))
	}
	if n := len(entries); n == 0 || name != auditName(lineage, entries[n-1].Number) {
		return nil, fmt.Errorf("%w: %s lacks its last entry", ErrDamaged, name)
	}
	return slices.DeleteFunc(entries, func(e cursor.AuditEntry) bool { return e.Number <= after }), nil
}

// nextAuditBlock returns the name of the first block that ends above a number; "" if there is none.
func nextAuditBlock(ctx context.Context, archive *da.Archive, lineage [16]byte, after uint64) (name string, err error) {
	directory := auditDirectory(lineage)
	err = archive.Entries(ctx, directory, func(e da.Entry) error {
		digits := strings.TrimSuffix(strings.TrimPrefix(e.Name, directory), ".jsonl")
		if last, notBlock := strconv.ParseUint(digits, 10, 64); notBlock == nil && last > after && name == "" {
			name = e.Name
		}
		return nil
	})
	return name, err
}
