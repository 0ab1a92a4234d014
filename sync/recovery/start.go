package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// start is where a replay can begin.
type start struct {
	name      string
	batch     uint64
	manifest  *archive.Manifest    // nil for a saved state and for the empty one
	path      string               // file of a saved state
	in        *archive.Checkpoints // that have the manifest; nil for the cluster's
	directory string               // of a replica

	place replay.Start     // for one on L1, batch is only what its publisher says, until it is loaded
	spans []published.Span // of a checkpoint on L1
}

func (s start) published() bool {
	return s.place.Kind == replay.OnL1 || s.place.Kind == replay.AnyOnL1
}

// open streams the start's snapshot.
func (s start) open(ctx context.Context, c Config) (io.ReadCloser, error) {
	if s.manifest != nil {
		return cmp.Or(s.in, archive.NewCheckpoints(c.Set.Archive())).Open(ctx, s.manifest)
	}
	if s.directory != "" {
		return replay.Piped(func(w io.Writer) error {
			m, _, err := loadNode(ctx, s.directory, c.Machine)
			if err != nil {
				return err
			}
			defer m.Close()
			return writeMachine(m, w)
		}), nil
	}
	f, err := os.Open(s.path)
	if err != nil {
		return nil, fmt.Errorf("open the saved state: %w", err)
	}
	return f, nil
}

// load loads the start, which must be on the chain.
func (s start) load(ctx context.Context, c Config, chain *replay.Chain) (*fsm.Replayer, error) {
	if s.batch == 0 && s.manifest == nil && s.directory == "" {
		return replay.GenesisState(c.Machine, chain.Genesis)
	}
	in, err := s.open(ctx, c)
	if err != nil {
		return nil, err
	}
	return chain.Load(c.Machine, in, s.batch)
}

// chooseStarts lists the states at which the replay may begin, the nearest first.
func (p *Plan) chooseStarts(ctx context.Context, from string) error {
	book, named := p.chain.Genesis != ([32]byte{}), from != "" && from != "genesis"
	if from == "" {
		if s, hash, ok := p.work.saved(); ok && s.batch <= p.chain.Last() {
			if err := p.reach(ctx, s.batch); err != nil {
				return err
			}
			if s.batch > p.chain.Unknown && p.chain.HashOf(s.batch) == hash {
				p.starts = append(p.starts, s)
			}
		}
	}
	if p.hidden = nil; from != "genesis" || book {
		if err := p.addCheckpoints(ctx, from, named); err != nil {
			return err
		}
	}
	p.orderStarts(ctx, !named && replay.StartsAtGenesis(p.chain.Genesis, p.chain.Last()))
	switch {
	case len(p.starts) > 0:
		return p.reach(ctx, p.starts[0].batch)
	case named && p.hidden == nil:
		return fmt.Errorf("%w: %s", archive.ErrNoCheckpoint, from)
	default:
		return p.noStart()
	}
}

// addCheckpoints adds the archive's checkpoints that lie on the chain to the starts: the named one, the books, or all.
func (p *Plan) addCheckpoints(ctx context.Context, from string, named bool) error {
	list, unlisted := archive.NewCheckpoints(p.config.Set.Archive()).List(ctx)
	list = slices.DeleteFunc(list, func(l archive.Listed) bool {
		n, _ := archive.ParseName(l.Name)
		return named && l.Name != from || from == "genesis" && n.Batch != 0 || p.span && n.Batch > p.chain.Last()
	})
	p.hidden = archive.Unread(list, 0, p.chain.Last())
	p.noteUnlisted("checkpoints", unlisted)
	for _, l := range list {
		if len(p.starts) == 0 && l.Manifest != nil && l.Manifest.Batch > 0 {
			if err := p.reach(ctx, l.Manifest.Batch); err != nil {
				return err
			}
		}
		switch err := p.checkLazily(l); {
		case err == nil:
			p.starts = append(p.starts, start{name: "checkpoint " + l.Name, batch: l.Manifest.Batch, manifest: l.Manifest})
		case named && !archive.MayPass(l.Err):
			return fmt.Errorf("%w on the way to batch %d: %s: %v; without a name, `holdfast recover l1` "+
				"takes the nearest checkpoint that fits", archive.ErrNoCheckpoint, p.chain.Last(), from, err)
		default:
			p.Report.refuse("checkpoint "+l.Name, err)
		}
	}
	return nil
}

// noteUnlisted records why a list of checkpoints may be incomplete, unless err is nil. The plan still continues.
func (p *Plan) noteUnlisted(what string, err error) {
	if err != nil {
		p.Report.refuse(what, err)
		p.hidden = fmt.Errorf("%w: %w", archive.ErrUnread, err)
	}
}

// orderStarts adds the empty state and the published checkpoints to the stored starts, in the order of package replay.
func (p *Plan) orderStarts(ctx context.Context, empty bool) {
	stored, facts := p.starts, p.startFacts()
	for _, s := range stored {
		facts.Stored = append(facts.Stored, s.batch)
	}
	p.starts, facts.Empty = nil, empty
	var notices []layer1.Notice
	if facts.Published {
		var unlisted error
		notices, unlisted = p.published.Notices(ctx, 0, facts.Finalized)
		p.noteUnlisted("published checkpoints", unlisted)
	}
	for _, place := range replay.Order(facts) {
		i := slices.IndexFunc(notices, func(n layer1.Notice) bool {
			return place.First <= n.Batch && n.Batch <= place.Last
		})
		var s start
		switch {
		case place.Kind == replay.Stored:
			s = stored[place.Index]
		case place.Kind == replay.Empty:
			s.name = "genesis"
		case i >= 0:
			s.name, s.batch = replay.NameOf(notices[i]), notices[i].Batch
		default:
			continue
		}
		s.place = place
		p.starts = append(p.starts, s)
	}
}

// checkLazily is CheckStart, but passes a state from before the commits that were read. That is compared with L1 if it
// is needed.
func (p *Plan) checkLazily(l archive.Listed) error {
	if m := l.Manifest; m != nil && m.Batch > 0 && m.Batch <= p.history.After {
		return nil
	}
	return p.chain.CheckStart(l)
}

// noStart is the error of a plan without a usable start. The book counts as lost only if every source has answered.
func (p *Plan) noStart() error {
	if p.hidden != nil {
		return fmt.Errorf("recovery: no usable checkpoint was found, and %w", p.hidden)
	}
	return fmt.Errorf("%w, of root %x: if you have its file, put it there with "+
		"`holdfast market book archive FILE --config CONFIG`", replay.ErrNoBook, p.chain.Genesis)
}

// fromIntact calls run with the first start that is intact, and returns that state. If run fails, and a checkpoint is
// published after the batch that it reached, it calls run again with that one.
func (p *Plan) fromIntact(
	ctx context.Context, run func(start, *fsm.Replayer) (reached uint64, _ error),
) (state *fsm.Replayer, _ error) {
	places := make([]replay.Start, len(p.starts))
	for i := range p.starts {
		places[i] = p.starts[i].place
	}
	var opened start
	t := replay.Starter{Facts: p.startFacts(), Open: func(place replay.Start) (err error) {
		planned := slices.Index(places, place)
		if opened = (start{place: place}); opened.published() {
			opened, state, err = p.loadPublished(ctx, place)
		} else {
			opened = p.starts[planned]
			state, err = p.loadStart(ctx, opened)
		}
		if err != nil && ctx.Err() == nil && !replay.Aborted(err) && (planned >= 0 || !errors.Is(err, replay.ErrNoStart)) {
			p.Report.refuse(opened.name, err)
			p.config.Logger.Warn("the replay cannot begin at this state, the next one is tried",
				"start", opened.name, "error", err)
		}
		return err
	}}
	if err := t.First(ctx, places); errors.Is(err, replay.ErrNoStart) {
		return nil, p.noStart()
	} else if err != nil {
		return nil, err
	}
	var tried string
	var failed error
	err := t.Replay(ctx, func() (reached uint64, _ error) {
		if failed != nil {
			p.Report.refuse(tried, failed)
		}
		tried = opened.name
		reached, failed = run(opened, state)
		return reached, failed
	})
	return state, err
}

// loadStart loads the state at which a replay begins, and compares it with L1.
func (p *Plan) loadStart(ctx context.Context, s start) (*fsm.Replayer, error) {
	if err := p.reach(ctx, s.batch); err != nil {
		return nil, replay.Abort(err)
	}
	if s.batch > 0 || s.manifest != nil || s.directory != "" {
		p.config.Progress(Progress{Stage: StageCheckpoint})
	}
	state, err := s.load(ctx, p.config, &p.chain)
	if err == nil && s.batch > 0 {
		err = checkKeeps(state.Remains().Batches[0].Number, p.keep, s.batch)
	}
	if err != nil {
		return nil, err
	}
	return p.keeping(state), nil
}

// checkKeeps returns an error if a state with the batches from oldest to newest cannot be the start of a cluster that
// needs those from keep on.
func checkKeeps(oldest, keep, newest uint64) error {
	if first := min(keep, newest); first > 0 && first < oldest {
		return fmt.Errorf("%s, from %d to %d", decide.LacksUnverified, first, oldest-1)
	}
	return nil
}

func (p *Plan) keeping(state *fsm.Replayer) *fsm.Replayer {
	state.KeepFrom(p.keep)
	return state
}
