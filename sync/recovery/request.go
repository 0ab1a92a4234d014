package recovery

// Every recovery is a request to NewPlan: the sources that it may use, and a goal.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Goal says which state a recovery brings back.
type Goal uint8

// The goals.
const (
	// NewestState is the end of the longest safe history that the sources have.
	NewestState Goal = iota
	// AnchoredState is the state after one of L1's batches.
	AnchoredState
	// SurvivorsState is all that one directory holds. The last entries of its log may never have been committed.
	SurvivorsState
	// ArchivedState is the state with a root, from the archive alone.
	ArchivedState
)

// Sources are what is left of a cluster besides L1, the DA providers and the archive.
type Sources struct {
	Directories []string // of stopped replicas; they are only read
	Backups     []*archive.Backup
	// OnlySealed leaves out the transitions that are in no batch. [Plan.Restore] needs that.
	OnlySealed bool
}

// Request is what a recovery is asked for. The zero value asks for the newest state that L1 and the archive have.
type Request struct {
	Sources
	Goal Goal
	// Target names the state of [AnchoredState], and with its root that of [ArchivedState].
	Target Target
	// From is where the replay of [AnchoredState] begins: "" for the nearest start, "genesis" for the state at batch 0,
	// or the name of a checkpoint.
	From string
	// Restore makes one backup the only whole state of [NewestState]. Such a recovery corrects no earlier one, and its
	// run reads the whole archive to repair it.
	Restore bool
	// AcceptQuarantined admits a quarantined directory for [SurvivorsState], because the majority can be wrong.
	AcceptQuarantined bool
}

// UsesEverySource reports whether the request is that of [PlanNewest].
func (r Request) UsesEverySource() bool { return r.Goal == NewestState && !r.Restore }

// namesState reports whether the caller has named the state to recover, and so gives up the later ones.
func (r Request) namesState() bool { return r.Target.Kind != 0 && r.Target.Kind != ToLatest }

// names returns the way and the target of the request's report.
func (r Request) names() (way, target string) {
	switch {
	case r.Goal == ArchivedState:
		return wayDA, r.Target.String()
	case r.Goal == AnchoredState && r.From != "" && r.From != "genesis":
		return "checkpoint", r.Target.String()
	case r.Goal == AnchoredState:
		return "l1", r.Target.String()
	case r.Goal == SurvivorsState:
		return "quorum", "the survivor's state"
	case r.Restore:
		return "restore", "the backup"
	}
	return wayNewest, "the newest state"
}

// PlanNewest plans the recovery of the longest safe history that any source has.
func PlanNewest(ctx context.Context, c Config, from Sources) (*Plan, error) {
	return NewPlan(ctx, c, Request{Sources: from})
}

// PlanL1 plans the recovery of a state that L1 anchors. from is as in [Request].
func PlanL1(ctx context.Context, c Config, target Target, from string) (*Plan, error) {
	return NewPlan(ctx, c, Request{Goal: AnchoredState, Target: target, From: from})
}

// PlanDA plans the recovery of the state with a root from the archive alone.
func PlanDA(ctx context.Context, c Config, root [32]byte) (*Plan, error) {
	return NewPlan(ctx, c, Request{Goal: ArchivedState, Target: Target{Kind: ToRoot, Root: root}})
}

// NewPlan plans a recovery. A plan that a guard refuses is still returned, so that it can be shown: see
// [Plan.Refusal]. The caller closes the plan.
func NewPlan(ctx context.Context, c Config, r Request) (*Plan, error) {
	if r.Goal == SurvivorsState && len(r.Directories) != 1 || r.Restore && len(r.Backups) != 1 {
		return nil, errors.New("recovery: this request needs exactly one directory or backup")
	}
	if r.Goal == ArchivedState {
		c.Contract, c.Client, c.TakeOver = nil, nil, nil
	}
	p := newPlan(c, r)
	running := p.seekCluster(ctx) // first, because the plan must not be older than that cluster's last order
	others := p.survey(ctx)       // before the plan, so that only one state is in memory at a time
	err := p.plan(ctx)
	if err == nil {
		err = p.guard(ctx, running, others)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// plan reads the request's sources, and chooses the history.
func (p *Plan) plan(ctx context.Context) error {
	switch p.request.Goal {
	case AnchoredState:
		return p.planAnchored(ctx)
	case ArchivedState:
		return p.planArchived(ctx)
	default:
		if err := p.addStates(ctx); err != nil {
			return err
		}
		return p.planFromStates(ctx)
	}
}

// addStates loads the whole states that the request may use. One that uses every source can do without a damaged one.
func (p *Plan) addStates(ctx context.Context) (err error) {
	r, add, dirs := p.request, p.add, p.request.Directories
	for _, dir := range dirs {
		if !quarantined(dir) {
			continue
		}
		if r.Goal != SurvivorsState || !r.AcceptQuarantined {
			return fmt.Errorf("recovery: %s: %w; if the majority was wrong, continue with it by "+
				"`holdfast recover quorum --accept-quarantined`", dir, ErrQuarantined)
		}
		p.Report.warn("%s: %v", dir, ErrQuarantined)
	}
	if r.UsesEverySource() {
		if dirs, err = p.withOwnDirectories(ctx, dirs); err != nil {
			return err
		}
		add = p.addIfIntact
	}
	for _, b := range r.Backups {
		name := "the backup"
		if !r.Restore {
			name += " of " + timeText(b.Manifest.MadeMs)
		}
		if err = add(ctx, checkpointCandidate(name, archive.NewCheckpoints(b.Store), b.Manifest)); err != nil {
			return err
		}
	}
	for _, dir := range dirs { // last, so that the likeliest one stays loaded
		if err = add(ctx, directoryCandidate(dir)); err != nil {
			return err
		}
	}
	return nil
}

// withOwnDirectories adds the states of the caller's host to the named ones: the history that the last recovery has
// replaced, which may have more until its successor commits a batch, and the replica's present one.
func (p *Plan) withOwnDirectories(ctx context.Context, named []string) ([]string, error) {
	own := p.config.Own
	if own == "" {
		return named, nil
	}
	dirs := slices.Clone(named)
	if c := p.config.Contract; c != nil {
		seen, err := c.Inspect(ctx, 0, layer1.Latest)
		if err != nil {
			return nil, err
		}
		if before := filepath.Join(own, SetAsideFor(seen.State.Lineage)); seen.State.Epoch == 0 && p.adds(before, dirs) {
			dirs = slices.Insert(dirs, 0, before)
		}
	}
	x, _ := storage.Examine(storage.Config{DataDir: own}) // loading the directory reports an error
	if reported := x.Running && len(p.config.Running) > 0; !reported && p.adds(own, dirs) {
		dirs = append(dirs, own)
	}
	return dirs, nil
}

// adds reports whether a directory that nobody has named holds a history that can be trusted, and is not among others.
func (p *Plan) adds(dir string, others []string) bool {
	info, _ := os.Stat(dir)
	if storage.Vacant(dir) == nil || slices.ContainsFunc(others, func(other string) bool {
		same, err := os.Stat(other)
		return err == nil && os.SameFile(info, same)
	}) {
		return false
	}
	if quarantined(dir) {
		p.Report.refuse("directory "+dir, ErrQuarantined)
		return false
	}
	return true
}

func quarantined(dir string) bool {
	_, err := storage.Examine(storage.Config{DataDir: dir})
	return errors.As(err, new(*storage.QuarantinedError))
}
