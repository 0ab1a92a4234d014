package archive

// A payload has two companions: its annex, and the L1 transactions of its batch. L1 has no hash of either, so each
// object carries a checksum that also covers its name:
//
//	"HFCO" | version u8 (=1) | envelope, as of a payload | SHA-256 of the name and of everything before

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

const (
	annexesPrefix    = "annexes/"
	anchoringsPrefix = "anchorings/"
	companionHead    = "HFCO\x01"
)

func isCompanion(name string) bool {
	return (strings.HasPrefix(name, annexesPrefix) || strings.HasPrefix(name, anchoringsPrefix)) &&
		!strings.Contains(name, ".") // a temporary file of a crash
}

// companionName spreads the objects over subdirectories, as those of batches are.
func companionName(prefix string, hash [32]byte) string {
	digits := fmt.Sprintf("%x", hash)
	return prefix + digits[:2] + "/" + digits
}

// AnnexName names the object of a batch's annex. It leaves out the two fields of a header that a recovery changes in
// the batches that L1 lacks, so that these keep their annexes.
func AnnexName(h *batch.Header) string {
	lasting := *h
	lasting.Lineage, lasting.ParentHash = [16]byte{}, [32]byte{}
	return companionName(annexesPrefix, lasting.Hash())
}

// KeepAnnex writes a batch's annex, unless that is empty.
func KeepAnnex(ctx context.Context, store *da.Archive, h *batch.Header, encoded []byte) error {
	if len(encoded) == 0 {
		return nil
	}
	return writeCompanion(ctx, store, AnnexName(h), encoded)
}

// ReadAnnex returns a batch's annex; nil if the archive has none.
func ReadAnnex(ctx context.Context, store *da.Archive, h *batch.Header) ([]byte, error) {
	encoded, err := readCompanion(ctx, store, AnnexName(h))
	if errors.Is(err, da.ErrAbsent) {
		return nil, nil
	}
	return encoded, err
}

func writeCompanion(ctx context.Context, store *da.Archive, name string, content []byte) error {
	envelope, err := da.Pack(da.CodecZstd, content)
	if err != nil {
		return fmt.Errorf("archive: pack %s: %w", name, err)
	}
	object := envelope.Append([]byte(companionHead))
	return store.Put(ctx, name, append(object, companionSum(name, object)...))
}

func readCompanion(ctx context.Context, store *da.Archive, name string) ([]byte, error) {
	object, err := store.Get(ctx, name, maxManifest)
	if err != nil {
		return nil, err
	}
	return openCompanion(name, object)
}

// openCompanion returns the content of an object. The error is ErrDamaged.
func openCompanion(name string, object []byte) (content []byte, _ error) {
	end := max(len(object)-sha256.Size, 0)
	packed, known := bytes.CutPrefix(object[:end], []byte(companionHead))
	if !known || !bytes.Equal(object[end:], companionSum(name, object[:end])) {
		return nil, fmt.Errorf("%w: %s does not have its checksum", ErrDamaged, name)
	}
	envelope, err := da.DecodeEnvelope(packed)
	if err == nil {
		content, err = da.Unpack(envelope, annex.MaxBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
	}
	return content, nil
}

func companionSum(name string, body []byte) []byte {
	sum := sha256.Sum256(slices.Concat([]byte(name), body))
	return sum[:]
}
