package admission

import (
	"cmp"
	"errors"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Lineage binds a data directory to one history. A replica whose lineage a majority refuses exits.
type Lineage struct {
	cfg     Config
	foreign peers.Refusals // peers that refuse our lineage
}

// NewLineage returns the lineage of the directory and the state machine in cfg.
func NewLineage(cfg Config) *Lineage { return &Lineage{cfg: cfg} }

// Current returns the lineage that this replica states in a handshake. It is zero while it is unknown.
func (l *Lineage) Current() [16]byte {
	return cmp.Or(l.cfg.Machine.Position().Lineage, l.cfg.Dir.Lineage())
}

// Persist waits until the state machine knows the lineage, and writes it to the directory.
func (l *Lineage) Persist() {
	ctx, machine, dir := l.cfg.Tasks.Context(), l.cfg.Machine, l.cfg.Dir
	for ctx.Err() == nil {
		index := machine.AppliedIndex()
		if lineage := machine.Position().Lineage; lineage != ([16]byte{}) {
			if err := errors.Join(dir.SetInitialized(), dir.SetLineage(lineage)); err != nil {
				l.cfg.Fatal(err)
			}
			return
		}
		if err := machine.WaitApplied(ctx, index+1); err != nil {
			return // the replica is closing, or the machine has called its own OnFatal
		}
	}
}

// RefusedBy records that a peer refused this replica's lineage. While a majority does, the process exits, unless this
// replica has a leader: then a majority of the voters shares its lineage, whatever the other peers say.
func (l *Lineage) RefusedBy(peer string, err *storage.ForeignError) {
	l.cfg.Logger.Error("peer has another lineage", slog.String("peer", peer), slog.Any("error", err))
	if l.foreign.Add(peer) >= peers.Quorum(len(l.cfg.Peers.Peers())) && l.cfg.Peers.Leaderless() {
		l.cfg.Fatal(err)
	}
}
