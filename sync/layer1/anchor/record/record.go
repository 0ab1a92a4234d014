// Package record has the types in which package anchor returns L1's record of a batch. It imports no Ethereum library, so
// that a program with the Go client links one only if it reads L1.
package record

import "fmt"

// Level says how settled a fact is on L1.
type Level uint8

// Levels, from the weakest to the strongest.
const (
	None Level = iota
	Latest
	Safe
	Finalized
)

// String names the level as JSON-RPC does.
func (l Level) String() string {
	switch l {
	case None:
		return "none"
	case Latest:
		return "latest"
	case Safe:
		return "safe"
	case Finalized:
		return "finalized"
	}
	return fmt.Sprintf("level %d", uint8(l))
}

// Batch is L1's record of one batch at one level.
type Batch struct {
	Number      uint64
	HeaderHash  [32]byte
	PostRoot    [32]byte
	Lineage     [16]byte // the contract's lineage at this block; an older batch may belong to an earlier one
	Verified    bool     // the contract accepted a verification; which verifier it used depends on the contract
	Level       Level
	BlockNumber uint64 // the L1 block that was read
	BlockHash   [32]byte
	BlockTimeMs int64
}
