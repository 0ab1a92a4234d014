package embedded

// The chain keeps the blobs of every block that it builds, canonical or not, for Config.BlobRetention blocks. They are in the
// chain's own database, so they survive a restart on the same data directory.

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"sort"
	"strconv"
	"strings"

	"github.com/ethereum/go-ethereum/beacon/engine"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/params"
)

// slotSeconds is the length of a slot. A block's timestamp is at least its parent's + 1 s, so no two blocks of a branch
// share a slot.
const slotSeconds = 1

const (
	blobPrefix = "holdfast-embedded-blobs-"
	blobSize   = params.BlobTxFieldElementsPerBlob * params.BlobTxBytesPerFieldElement
	// PackedBlob is the size in bytes of one blob in the output of PackBlobs.
	PackedBlob = 32 + blobSize // versioned hash and blob
)

// blobKey is the database key of a block's blobs: prefix, number, hash.
func blobKey(number uint64, hash common.Hash) []byte {
	return append(binary.BigEndian.AppendUint64([]byte(blobPrefix), number), hash[:]...)
}

// PackBlobs encodes a block's blobs for storage: one after the other, each behind its
// versioned hash. The result is nil if there are none.
func PackBlobs(bundle *engine.BlobsBundle) []byte {
	if bundle == nil {
		return nil
	}
	var record []byte
	for i, blob := range bundle.Blobs {
		versioned := sha256.Sum256(bundle.Commitments[i])
		versioned[0] = 1 // EIP-4844
		record = append(append(record, versioned[:]...), blob...)
	}
	return record
}

// keepBlobs stores a new block's blobs and drops those that are too old.
func (c *Chain) keepBlobs(number uint64, hash common.Hash, bundle *engine.BlobsBundle) error {
	db := c.backend.ChainDb()
	if record := PackBlobs(bundle); record != nil {
		if err := db.Put(blobKey(number, hash), record); err != nil {
			return fmt.Errorf("embedded L1: keep blobs: %w", err)
		}
	}
	if number < c.cfg.BlobRetention {
		return nil
	}
	return c.ExpireBlobs(number - c.cfg.BlobRetention)
}

// ExpireBlobs drops the blobs of all blocks up to a number, as if their time were over.
func (c *Chain) ExpireBlobs(last uint64) error {
	db := c.backend.ChainDb()
	old := db.NewIterator([]byte(blobPrefix), nil)
	defer old.Release()
	for old.Next() {
		key := old.Key()
		if binary.BigEndian.Uint64(key[len(blobPrefix):]) > last {
			break
		}
		if err := db.Delete(bytes.Clone(key)); err != nil {
			return fmt.Errorf("embedded L1: drop blobs: %w", err)
		}
	}
	return old.Error()
}

// BlobSource is a chain whose blobs a Beacon API serves.
type BlobSource interface {
	Head() Block
	BlockAt(number uint64) (Block, error)
	// PackedBlobs returns the block's blobs in the encoding of PackBlobs; nil if it has none.
	PackedBlobs(number uint64, hash [32]byte) []byte
}

// BeaconAPI serves the part of the Beacon API that a reader of blobs needs, for a
// chain that begins with Genesis and has slots of one second.
func BeaconAPI(source BlobSource) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /eth/v1/beacon/genesis", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, map[string]any{"data": map[string]string{
			"genesis_time":            strconv.FormatUint(genesisTime, 10),
			"genesis_validators_root": common.Hash{}.Hex(), "genesis_fork_version": "0x00000000",
		}})
	})
	mux.HandleFunc("GET /eth/v1/config/spec", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, map[string]any{"data": map[string]string{
			"SECONDS_PER_SLOT": strconv.Itoa(slotSeconds), "SLOT_DURATION_MS": strconv.Itoa(slotSeconds * 1000),
		}})
	})
	mux.HandleFunc("GET /eth/v1/beacon/blobs/{slot}", func(w http.ResponseWriter, r *http.Request) { serveBlobs(source, w, r) })
	mux.HandleFunc("/eth/v1/", func(w http.ResponseWriter, _ *http.Request) { refuse(w, http.StatusNotFound, "unknown route") })
	return mux
}

func serveBlobs(source BlobSource, w http.ResponseWriter, r *http.Request) {
	slot, err := strconv.ParseUint(r.PathValue("slot"), 10, 64)
	if err != nil {
		refuse(w, http.StatusBadRequest, "could not parse block ID")
		return
	}
	block, ok := blockOfSlot(source, slot)
	if !ok {
		refuse(w, http.StatusNotFound, "no block found at slot "+r.PathValue("slot"))
		return
	}
	wanted := map[common.Hash]bool{}
	for _, text := range r.URL.Query()["versioned_hashes"] {
		wanted[common.HexToHash(text)] = true
	}
	var blobs [][]byte
	for record := source.PackedBlobs(block.Number, block.Hash); len(record) >= PackedBlob; record = record[PackedBlob:] {
		if len(wanted) == 0 || wanted[common.Hash(record[:32])] {
			blobs = append(blobs, record[32:PackedBlob])
		}
	}
	if strings.HasPrefix(r.Header.Get("Accept"), "application/octet-stream") {
		w.Header().Set("Content-Type", "application/octet-stream")
		for _, b := range blobs {
			if _, err := w.Write(b); err != nil {
				return // the reader has gone
			}
		}
		return
	}
	texts := make([]string, len(blobs))
	for i, b := range blobs {
		texts[i] = fmt.Sprintf("0x%x", b)
	}
	answer(w, map[string]any{"execution_optimistic": false, "finalized": false, "data": texts})
}

// PackedBlobs of a block that the chain built.
func (c *Chain) PackedBlobs(number uint64, hash [32]byte) []byte {
	record, err := c.backend.ChainDb().Get(blobKey(number, hash))
	if err != nil {
		return nil // no blobs, or dropped
	}
	return record
}

// blockOfSlot finds the canonical block of a slot.
func blockOfSlot(source BlobSource, slot uint64) (Block, bool) {
	slotOf := func(b Block) uint64 { return uint64(b.TimeMs/1000-genesisTime) / slotSeconds }
	number := sort.Search(int(source.Head().Number)+1, func(n int) bool {
		b, err := source.BlockAt(uint64(n))
		return err != nil || slotOf(b) >= slot
	})
	b, err := source.BlockAt(uint64(number))
	return b, err == nil && slotOf(b) == slot
}

func answer(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(body) //nolint:errcheck // the client has gone
}

func refuse(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"code":%d,"message":%q}`, status, message) //nolint:errcheck // the client has gone
}
