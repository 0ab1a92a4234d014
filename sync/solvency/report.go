package solvency

import (
	"fmt"
	"time"
)

// Finding is the result for one asset. A higher one is graver.
type Finding uint8

// Findings. The API's SolvencyKind has the same numbers.
const (
	Solvent   Finding = 1 + iota
	Unmatched         // only one registry has the asset, and no deposited money is missing
	Unknown           // L1 or the token could not be read
	Mismatch          // the registries have different tokens or units under one id
	Shortfall         // the contract cannot pay all that is owed
)

var findingNames = [...]string{"", "solvent", "unmatched", "unknown", "mismatch", "shortfall"}

// Findings returns all findings, in ascending order.
func Findings() []Finding { return []Finding{Solvent, Unmatched, Unknown, Mismatch, Shortfall} }

func (f Finding) String() string { return findingNames[f] }

// Inconsistent reports whether the finding is a proven contradiction between the rollup and the contract.
func (f Finding) Inconsistent() bool { return f >= Mismatch }

// Asset has the figures of one asset, in its units. math.MaxUint64 stands for that much or more.
type Asset struct {
	ID      uint32
	Finding Finding
	Detail  string // empty if there is nothing to say
	Listed  bool
	Token   [20]byte // the contract's, or the rollup's if the asset is not listed

	Supply, Unclaimed, Queued, Released uint64
	Owed                                uint64  // Supply + Unclaimed + Queued - Released
	OwedVerified                        *uint64 // the same at the verified batch; nil if that state is not kept
	Imported                            uint64  // balances that no deposit of this asset brought in
	Held, Payable                       uint64
}

// Missing returns the part of what is owed that the contract cannot pay.
func (a *Asset) Missing() uint64 { return a.Owed - min(a.Owed, a.Payable) }

// Report is the result of a comparison. It is immutable.
type Report struct {
	ChainID  uint64
	Contract [20]byte
	Block    uint64    // of L1; 0 before the first comparison
	Verified uint64    // the last batch that the block had verified
	Batch    uint64    // whose state was compared
	Assets   []Asset   // sorted by id
	Time     time.Time // of the comparison; before the first one, of the monitor's creation
	Err      error     // why there is no newer comparison; nil if this one is up to date
}

// Verdict returns the gravest finding, and says it in words.
func (r *Report) Verdict() (finding Finding, detail string) {
	finding, detail = Solvent, fmt.Sprintf("the contract can pay all that is owed at L1 block %d", r.Block)
	noted, more := false, 0
	for i := range r.Assets {
		switch a := &r.Assets[i]; {
		case a.Detail == "":
		case !noted || a.Finding > finding:
			finding, detail, noted, more = a.Finding, fmt.Sprintf("asset %d: %s", a.ID, a.Detail), true, 0
		case a.Finding == finding:
			more++
		}
	}
	if more > 0 {
		detail += fmt.Sprintf(" (and %d more)", more)
	}
	switch {
	case r.Err == nil:
		return finding, detail
	case finding.Inconsistent():
		return finding, fmt.Sprintf("%s (as of L1 block %d; now: %v)", detail, r.Block, r.Err)
	default:
		return Unknown, r.Err.Error()
	}
}
