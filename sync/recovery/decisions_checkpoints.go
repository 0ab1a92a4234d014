package recovery

// Checkpoints as sources of decisions. One that cannot be read may have had the only trace of a halt.

import (
	"context"
	"encoding/hex"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// listCheckpoints returns the checkpoints, including those whose manifests cannot be read.
func (p *Plan) listCheckpoints(ctx context.Context, known *learned) []archive.Listed {
	list, err := reread(ctx, p, known, func() ([]archive.Listed, error) {
		all, failed := archive.NewCheckpoints(p.config.Set.Archive()).List(ctx)
		for _, l := range all {
			if archive.MayPass(l.Err) {
				failed = l.Err
			}
		}
		return all, failed
	})
	if err != nil {
		p.noteUnreadCheckpoint("the checkpoints, as a source of decisions", err)
	}
	return list
}

// noteUnreadManifests reports each checkpoint without a readable manifest that, by its name, is newer than all states.
func (p *Plan) noteUnreadManifests(list []archive.Listed, states []origin, lineages [][16]byte) {
	if newest := newestOrigin(states, lineages).Decisions; newest != nil {
		lineages = lineages[:slices.Index(lineages, newest.Genesis.Lineage)+1] // without its predecessors
	}
	for _, l := range list {
		n, ok := archive.ParseName(l.Name)
		if ok && l.Err != nil && slices.Contains(lineages, n.Lineage) &&
			!anyAsNew(states, decide.Source{Lineage: n.Lineage, Index: n.Index}) {
			p.noteUnreadCheckpoint("checkpoint "+l.Name, l.Err)
		}
	}
}

func (p *Plan) noteUnreadCheckpoint(name string, err error) {
	if !slices.ContainsFunc(p.Report.Refused, func(r Refusal) bool { return r.What == name }) {
		p.Report.refuse(name, err)
	}
}

// anyAsNew reports whether one of the states has reached a source's place in the log of its lineage.
func anyAsNew(states []origin, s decide.Source) bool {
	return slices.ContainsFunc(states, func(o origin) bool {
		return o.Decisions.Genesis.Lineage == s.Lineage && o.Decisions.Index >= s.Index
	})
}

// withNewestCheckpoint adds the newest intact checkpoint to the states, unless one of them is as new. It need not be
// one that the book can start from.
func (p *Plan) withNewestCheckpoint(
	ctx context.Context, list []archive.Listed, states []origin, lineages [][16]byte, known *learned,
) []origin {
	checkpoints := archive.NewCheckpoints(p.config.Set.Archive())
	sources := make([]decide.Source, len(list))
	for i, l := range list {
		if m := l.Manifest; m != nil && (!m.IsBook() || m.Index > 1) {
			lineage, _ := hex.DecodeString(m.Lineage) // a malformed one matches none
			sources[i] = decide.Source{ClockMs: m.MadeMs, Index: m.Index}
			copy(sources[i].Lineage[:], lineage)
		}
	}
	for {
		i := decide.Newest(sources, lineages)
		if i < 0 || anyAsNew(states, sources[i]) {
			return states
		}
		name := "checkpoint " + list[i].Name
		machine, err := reread(ctx, p, known, func() (*fsm.Machine, error) {
			return checkpoints.Machine(ctx, list[i].Manifest, p.config.Machine)
		})
		if err == nil {
			remains := machine.Remains()
			machine.Close()
			return append(states, origin{name, decide.Copy, list[i].Manifest.Term, remains})
		}
		p.noteUnreadCheckpoint(name, err)
		sources[i] = decide.Source{}
	}
}
