package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The open batch knows its submissions by their origins, so that a rollback can tell their sessions.

// MaxOpenTransitions bounds the open batch if no leader seals it. Beyond the bound the machine answers submissions with
// session.Halted. One cancel-all may exceed it by state.MaxTouched; the payload still decodes under batch.DefaultLimits,
// whichever transitions it holds.
const MaxOpenTransitions = 1 << 18

// Origin is a run of a session's sequence numbers in a batch, both ends included.
type Origin struct{ Session, From, To uint64 }

// openBatch holds the transitions that were accepted since the last cut.
type openBatch struct {
	transitions []command.Transition // append only: captures share its prefix
	origins     []Origin             // in the order of the log, runs joined
	annex       annex.Writer
	firstTimeMs int64
	size        payloadSize // see payloadFits
}

// digest covers the open batch.
func (o *openBatch) digest() [32]byte {
	w := command.Writer{}
	w.I64(o.firstTimeMs)
	writeOrigins(&w, o.origins)
	w.Buf = batch.EncodePayload(w.Buf, o.transitions)
	return sha256.Sum256(w.Buf)
}

// joinOrigins is the step in the number of origins at which the open batch
// joins them.
const joinOrigins = 1 << 17

// addOrigin notes that the open batch holds a submission. It extends the
// session's run if that is among the last few. A session's sequence has no
// gaps, so all its runs can be joined into one. That happens at fixed numbers
// of origins, because every replica must do it at the same place. It is needed
// because rejected submissions count too, and an empty batch is not sealed.
func (o *openBatch) addOrigin(id, sequence uint64) {
	const lookBack = 16
	for i := len(o.origins) - 1; i >= max(0, len(o.origins)-lookBack); i-- {
		if last := &o.origins[i]; last.Session == id && last.To+1 == sequence {
			last.To = sequence
			return
		}
	}
	o.origins = append(o.origins, Origin{Session: id, From: sequence, To: sequence})
	if len(o.origins)%joinOrigins == 0 {
		o.origins = sortedOrigins(o.origins)
	}
}

// sortedOrigins sorts by session and sequence and joins runs that touch.
func sortedOrigins(origins []Origin) []Origin {
	sorted := slices.Clone(origins)
	slices.SortFunc(sorted, compareOrigin)
	out := sorted[:0]
	for _, o := range sorted {
		if k := len(out) - 1; k >= 0 && out[k].Session == o.Session && out[k].To+1 == o.From {
			out[k].To = o.To
		} else {
			out = append(out, o)
		}
	}
	return slices.Clip(out)
}

func compareOrigin(a, b Origin) int {
	switch {
	case a.Session < b.Session, a.Session == b.Session && a.From < b.From:
		return -1
	case a == b:
		return 0
	default:
		return 1
	}
}
