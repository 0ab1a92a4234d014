package cursor

// Pair names the two layers that a verdict compares. Its values never change their meaning.
type Pair uint8

// Pairs of layers.
const (
	LocalZKVM Pair = 1 + iota
	LocalDA
	LocalL1
	L1DA      // the payload that L1 names, and the data at the providers
	Replicas  // the replicas' roots
	Audit     // the leader's record of L1, and the view of the other replicas' endpoints
	LocalCore // the checksums of a batch, and those that the trading core states
)

// pairRows declares the pairs. The package comment says how to add one.
var pairRows = [...]pairRow{
	// The executed head stays before the batch, which is executed again. If that result differs too, Executed halts.
	LocalZKVM: {name: "local_zkvm", since: always, divergence: blocksBatch, halt: HaltExecution},
	// The checker reports wrong bytes at a provider as missing, so only another program's verdict halts for these pairs.
	LocalDA: {name: "local_da", since: always, divergence: haltsAnchoring, halt: HaltOther},
	L1DA:    {name: "l1_da", since: always, divergence: haltsAnchoring, halt: HaltOther},

	LocalL1: {name: "local_l1", since: always, divergence: haltsAnchoring, halt: HaltL1Differs},
	// The majority continues (invariant 1), and without one the leader makes no intent. A minority's report stays
	// until its batch is final, so a halt would never end.
	Replicas: {name: "replicas", since: always, divergence: blocksBatch},
	// One replica's endpoint must not stop the others.
	Audit:     {name: "audit", since: always, divergence: alertsOnly},
	LocalCore: {name: "local_core", since: 3, divergence: haltsIfCoreRequired, halt: HaltCoreDispute},
}

const lastPair = Pair(len(pairRows) - 1)

type pairRow struct {
	name       string
	since      uint32 // the minimum version from which a verdict about the pair may be in the log
	divergence consequence
	halt       HaltKind // of a halt for its divergence
}

// consequence is what follows from the finding Divergent.
type consequence uint8

const (
	haltsAnchoring consequence = iota
	blocksBatch                // no halt, because the rules for an Intent keep the batch from L1
	alertsOnly
	haltsIfCoreRequired
)

// row returns the pair's row, which is empty for an unknown pair.
func (p Pair) row() pairRow {
	if p > lastPair {
		return pairRow{}
	}
	return pairRows[p]
}

// Pairs returns all pairs of layers, in ascending order.
func Pairs() []Pair { return upTo(lastPair) }

func (p Pair) String() string { return nameOr(p.row().name, uint8(p)) }

// Advisory reports whether a divergence of the pair is only an alert, and says nothing against a batch.
func (p Pair) Advisory() bool { return p.row().divergence == alertsOnly }

// HaltsOn reports whether a verdict halts anchoring. The cursor halts when it records such a verdict. The leader halts
// again if an operator ends the halt while the finding lasts.
func (c *Cursor) HaltsOn(v Verdict) bool {
	if v.Finding != Divergent {
		return v.Finding.Stops()
	}
	if v.Pair.row().divergence == haltsIfCoreRequired {
		_, disputed := c.Dispute() // the verdict may be older than the end of the dispute
		return disputed && c.CoreRequired()
	}
	return v.Pair.row().divergence == haltsAnchoring
}
