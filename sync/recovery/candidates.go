package recovery

// A data directory, a backup and a checkpoint are candidates of one kind. Each may continue whole, be the start of a
// replay, and give decisions and payloads. A plan has at most one of them in memory at a time.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// candidate is a whole state that a recovery may continue with.
type candidate struct {
	origin
	start start // where it is stored

	// Known once it has been loaded:
	held     Held
	status   fsm.Status
	hash     [32]byte // of its newest sealed batch
	inbox    state.Inbox
	payloads retained
	annexes  map[batch.Header][]byte
	unfit    decide.Refusal // why it must not continue whole

	lastUnsealedTrade uint64 // see lastTrade
}

// transitionsAfter returns how many transitions the state has after a batch, as far as it retains them.
func (c *candidate) transitionsAfter(n uint64) (count uint64) {
	for _, h := range c.Batches {
		if h.Number > n {
			count += h.LastSequence + 1 - h.FirstSequence
		}
	}
	return count
}

func directoryCandidate(dir string) *candidate {
	return &candidate{name: "directory " + dir, kind: decide.Directory, start: start{directory: dir}}
}

func checkpointCandidate(name string, in *archive.Checkpoints, m *archive.Manifest) *candidate {
	return &candidate{name: name, kind: decide.Copy, start: start{manifest: m, in: in}}
}

// load returns a candidate's state, which is valid until the plan loads another or is closed.
func (p *Plan) load(ctx context.Context, c *candidate) (m *fsm.Machine, err error) {
	if p.loaded == c {
		return p.machine, nil
	}
	p.Close()
	p.config.Progress(Progress{Stage: StageCheckpoint})
	if at := c.start; at.manifest == nil {
		m, c.held, err = loadNode(ctx, at.directory, p.config.Machine)
	} else if m, err = at.in.Machine(ctx, at.manifest, p.config.Machine); err == nil {
		c.held = Held{Term: at.manifest.Term, entryTerm: at.manifest.Term}
	}
	if err != nil {
		return nil, fmt.Errorf("recovery: %s: %w", c.name, err)
	}
	p.loaded, p.machine = c, m
	if c.Decisions != nil && c.status.Index != m.Status().Index {
		return nil, fmt.Errorf("recovery: %s has changed since it was read: stop its replica", c.name)
	}
	c.status, c.Remains, c.term, c.payloads = m.Status(), m.Remains(), c.held.entryTerm, retained{}
	c.start.name, c.start.batch, c.annexes = c.name, c.status.Batch, map[batch.Header][]byte{}
	for _, h := range c.Batches {
		if b, released := m.Sealed(h.Number); released == nil && h.PayloadKind == batch.PayloadTransitions {
			c.payloads[b.Hash] = da.Object{Header: h, Payload: b.Payload}
			c.annexes[h] = b.Annex
		}
		if h.Number == c.status.Batch {
			c.hash = h.Hash()
		}
	}
	return m, m.Read(func(r *fsm.Reader) error {
		c.inbox, c.lastUnsealedTrade = r.Inbox(), lastTrade(r.Unsealed(), c.status.Heads.Applied)
		return nil
	})
}

// Close releases the state that a plan has in memory.
func (p *Plan) Close() {
	if p.machine != nil {
		p.machine.Close()
		p.loaded, p.machine = nil, nil
	}
}

// errNoHistory is the error of a replica's directory in which no history has begun.
var errNoHistory = errors.New("it holds no history")

// add loads a candidate, and makes it a source of the plan unless it is of another contract.
func (p *Plan) add(ctx context.Context, c *candidate) error {
	if _, err := p.load(ctx, c); err != nil {
		return err
	}
	if c.status.Lineage == [16]byte{} {
		return errNoHistory
	}
	if of, want := c.status.Genesis, p.config.Genesis; decide.Foreign(of, want) != "" {
		return fmt.Errorf("%w: %s is of contract %x on chain %d, the configuration names %x on chain %d",
			replay.ErrUnanchored, c.name, of.Contract, of.ChainID, want.Contract, want.ChainID)
	}
	p.candidates = append(p.candidates, c)
	return nil
}

// addIfIntact is add for a candidate that the plan can do without. It still fails if another attempt may read it.
func (p *Plan) addIfIntact(ctx context.Context, c *candidate) error {
	err := p.add(ctx, c)
	lasting := []error{
		errNoHistory, archive.ErrDamaged, archive.ErrNoCheckpoint,
		storage.ErrChecksum, storage.ErrDamagedLog, storage.ErrDamagedSnapshot, storage.ErrVersionFile,
	}
	is := func(target error) bool { return errors.Is(err, target) }
	_, ofHost := errors.AsType[*fs.PathError](err)
	if slices.ContainsFunc(lasting, is) && !is(fsm.ErrMinVersion) && (!ofHost || is(fs.ErrNotExist)) {
		p.Report.refuse(c.name, err)
		return nil
	}
	return err
}

// retained are the batches whose payloads a state still has, by header hash. The archive may never have got them.
type retained map[[32]byte]da.Object

func (r retained) Load(_ context.Context, hash tree.Hash) (da.Object, error) {
	if o, ok := r[hash]; ok {
		return o, nil
	}
	return da.Object{}, fmt.Errorf("%w: no intact copy of %s", da.ErrAbsent, da.ObjectName(hash))
}

func (r retained) Header(ctx context.Context, hash tree.Hash) (batch.Header, error) {
	o, err := r.Load(ctx, hash)
	return o.Header, err
}

// writeMachine writes a machine's snapshot.
func writeMachine(m *fsm.Machine, w io.Writer) error {
	snapshot, err := m.Snapshot()
	if err != nil {
		return err
	}
	defer snapshot.Release()
	return snapshot.Persist(writerSink{w})
}

// writerSink is a raft.SnapshotSink that only writes.
type writerSink struct{ io.Writer }

func (writerSink) ID() string    { return "" }
func (writerSink) Cancel() error { return nil }
func (writerSink) Close() error  { return nil }
