package manager

// What must hold here: a mark is written by the leader alone, under its term's name; a checkpoint is a snapshot of a
// state that Raft has committed.

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
)

// Snapshots takes snapshots of this replica: *cluster.Node.
type Snapshots interface {
	Checkpoint(ctx context.Context) (*raft.SnapshotMeta, io.ReadCloser, error)
	Damaged() []string
}

// CheckpointPolicy says when the leader puts a checkpoint into the archive. Zero values never do.
type CheckpointPolicy struct {
	Interval time.Duration // since the newest one
	Batches  uint64        // sealed since the newest one
	Keep     int           // of this lineage; 0 keeps all
}

// Due reports whether the policy wants a checkpoint of a state whose newest batch is batch. newest is nil if the
// lineage has no checkpoint.
func (p CheckpointPolicy) Due(newest *archive.Manifest, batch uint64, nowMs int64) bool {
	if batch == 0 || p.Interval == 0 && p.Batches == 0 {
		return false
	}
	if newest == nil {
		return true
	}
	ageMs := nowMs - newest.MadeMs // negative if a wrong clock dated it
	old := p.Interval > 0 && (ageMs >= p.Interval.Milliseconds() || ageMs < 0)
	return old && batch > newest.Batch || p.Batches > 0 && batch >= newest.Batch+p.Batches
}

// ErrNoCheckpoints says that this replica takes no snapshots.
var ErrNoCheckpoints = errors.New("this replica makes no checkpoints")

const (
	markInterval            = time.Second
	bucketMarkInterval      = 30 * time.Second // a bucket may keep each overwritten version
	markTimeout             = 30 * time.Second // of the signature and the write
	maxCheckpointDelay      = time.Minute
	keepSnapshot            = time.Hour // for further attempts after the archive has failed
	checkpointCheckInterval = 2 * time.Second
	backupCheckInterval     = 30 * time.Second
	checkpointGrace         = time.Hour // of chunks that no manifest names: a transfer may be in flight
)

// Keeper makes checkpoints and marks, from which a lost cluster can be recovered.
type Keeper struct {
	*replica
	continuity *continuity
	making     chan struct{} // has a token while a checkpoint is made, or some are pruned
	newest     atomic.Pointer[archive.Manifest]
	marked     atomic.Pointer[archive.Mark] // never nil
	backupMs   atomic.Int64                 // of the last backup, or else the genesis; 0 until it is read

	// The checkpoint duty sets these, and the duty that writes the object again clears them.
	lostMark, lostDecisions atomic.Bool

	// Of the checkpoint duty alone:
	counted time.Time // when it last looked for lost objects
	looked  uint64    // the term in which it last listed the archive
	taken   time.Time // when it took a snapshot that is not in the archive yet; zero if there is none
	takenMs int64     // the same by the log's time

	markedAt time.Time // of the mark duty alone
}

// keptSnapshots is implemented by Snapshots that can open their newest snapshot again.
type keptSnapshots interface {
	NewestSnapshot() (*raft.SnapshotMeta, io.ReadCloser, error)
}

func newKeeper(r *replica) *Keeper {
	k := &Keeper{replica: r, making: make(chan struct{}, 1)}
	k.marked.Store(&archive.Mark{})
	return k
}

// RecoveryStatus is the state of this replica's checkpoints, marks and snapshots.
type RecoveryStatus struct {
	Newest  *archive.Manifest // checkpoint that this replica made or saw last; nil for none
	Mark    archive.Mark      // that this replica wrote last; zero for none
	Damaged []string          // snapshots that were quarantined when it started
}

// RecoveryStatus returns the state of this replica's checkpoints, marks and snapshots.
func (k *Keeper) RecoveryStatus() RecoveryStatus {
	var damaged []string
	if k.parts.Snapshots != nil {
		damaged = k.parts.Snapshots.Damaged()
	}
	return RecoveryStatus{Newest: k.newest.Load(), Mark: *k.marked.Load(), Damaged: damaged}
}

// CheckpointAge returns how old the lineage's newest checkpoint is, or the lineage if it has none, and whether the next
// one is due. Only the leader knows.
func (k *Keeper) CheckpointAge() (age time.Duration, due, known bool) {
	s, newest, nowMs := k.parts.Machine.Status(), k.newest.Load(), k.parts.Cluster.TimeMs()
	sinceMs := s.Genesis.TimeMs
	if newest != nil {
		sinceMs = newest.MadeMs
	}
	age = time.Duration(max(0, nowMs-sinceMs)) * time.Millisecond
	return age, k.config.Checkpoints.Due(newest, s.Batch, nowMs), k.leading.Load() != nil
}

// BackupAge returns how old the lineage's last backup is, or the lineage if it has none. Only the leader knows.
func (k *Keeper) BackupAge() (age time.Duration, known bool) {
	sinceMs := k.backupMs.Load()
	age = time.Duration(max(0, k.parts.Cluster.TimeMs()-sinceMs)) * time.Millisecond
	return age, sinceMs != 0 && k.leading.Load() != nil
}

// backupStep reads when the last backup was made. Other duties report an archive that fails.
func (k *Keeper) backupStep(ctx context.Context) (bool, error) {
	genesis := k.parts.Machine.Status().Genesis
	if ms, err := archive.LastBackup(ctx, k.parts.DA.Archive(), genesis.Lineage); err == nil {
		k.backupMs.Store(cmp.Or(ms, genesis.TimeMs))
	}
	return false, nil
}

// duties returns the leader's duties for checkpoints, decisions and marks.
func (k *Keeper) duties() []duty.Loop {
	if k.parts.Snapshots == nil {
		return nil
	}
	ds := []duty.Loop{{
		Name: "checkpoint", Idle: checkpointCheckInterval, MaxBackoff: maxCheckpointDelay, Long: true,
		Step: k.continuity.onceConfirmed(k.checkpointStep),
	}, {
		Name: "backup", Idle: backupCheckInterval, Step: k.backupStep,
	}}
	if machine, ok := k.parts.Machine.(decidingMachine); ok {
		recorder := &decisionsRecorder{replica: k.replica, machine: machine, lost: &k.lostDecisions}
		step := k.continuity.onceConfirmed(recorder.step)
		ds = append(ds, duty.Loop{
			Name: "decisions", Idle: decisionsCheckInterval, MaxBackoff: markInterval, Step: step,
		})
	}
	if k.l1 != nil {
		ds = append(ds, duty.Loop{Name: "mark", Idle: markInterval, Step: k.markStep})
	}
	return ds
}

// markStep writes how far this history has come, signed by the submitter, once the earlier marks agree with the state.
// After the first mark of a term it removes those that are no longer needed.
func (k *Keeper) markStep(ctx context.Context) (bool, error) {
	if err := k.continuity.step(ctx); err != nil || !k.continuity.confirmed() {
		return false, err // a new mark would hide that the state is behind
	}
	if k.lostMark.Swap(false) {
		k.marked.Store(&archive.Mark{})
	}
	s, last := k.parts.Machine.Status(), k.marked.Load()
	mark := archive.Mark{
		Lineage: s.Lineage, Term: k.term.Load(), Index: s.Index, Sequence: s.Heads.Applied, Batch: s.Open.Number - 1,
		TimeMs: k.continuity.afterLastMark(k.parts.Cluster.TimeMs()), Node: k.config.NodeID,
	}
	if s.Heads.Applied == 0 || last.Term == mark.Term && last.Sequence == mark.Sequence && last.Batch == mark.Batch {
		return false, nil // the last mark already says so
	}
	store := k.parts.DA.Archive()
	if last.Term == mark.Term && !store.IsDirectory() && time.Since(k.markedAt) < bucketMarkInterval {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	by := archive.Authority{ChainID: k.l1.config.Client.ChainID(), Contract: k.l1.config.Contract}
	if err := archive.WriteMark(ctx, store, k.l1.config.Submitter, by, mark); err != nil {
		return false, err
	}
	k.marked.Store(&mark)
	k.markedAt = time.Now()
	if last.Term == mark.Term {
		return false, nil
	}
	return false, archive.RemoveOldMarks(ctx, store, by, k.l1.config.Submitter.Address(), mark)
}

// checkpointStep makes a checkpoint when one is due, and removes those beyond the retention.
func (k *Keeper) checkpointStep(ctx context.Context) (bool, error) {
	p := k.config.Checkpoints
	k.forgetLost(ctx)
	newest, err := k.newestCheckpoint(ctx)
	if err != nil {
		return false, err
	}
	if !p.Due(newest, k.parts.Machine.Status().Batch, k.parts.Cluster.TimeMs()) {
		return false, nil
	}
	made, _, err := k.create(ctx, k.scheduledSnapshot, nil)
	if err == nil || errors.Is(err, archive.ErrDamaged) {
		k.taken = time.Time{}
	}
	if err != nil || p.Keep == 0 {
		return false, err
	}
	select {
	case k.making <- struct{}{}: // no checkpoint in flight may share a chunk that is about to go
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	defer func() { <-k.making }()
	// A trial restore shares the archive with the live cluster, whose checkpoints it must leave alone.
	retention := archive.Retention{Keep: p.Keep, Grace: checkpointGrace, Lineage: made.Lineage}
	now := time.UnixMilli(k.parts.Cluster.TimeMs())
	_, err = archive.NewCheckpoints(k.parts.DA.Archive()).Prune(ctx, retention, now, false)
	if errors.Is(err, da.ErrInUse) {
		return false, nil // a reader holds one; the surplus goes after the next checkpoint
	}
	return false, err
}

// forgetLost looks whether the archive still has what this leader has written, so that the duties write it again.
func (k *Keeper) forgetLost(ctx context.Context) {
	store, term, newest := k.parts.DA.Archive(), k.term.Load(), k.newest.Load()
	if k.looked != term || !store.IsDirectory() && time.Since(k.counted) < bucketMarkInterval {
		return
	}
	k.counted = time.Now()
	lacking := archive.FindLacking(ctx, store, k.parts.Machine.Status().Lineage, term, newest)
	k.lostMark.Store(lacking.Mark)
	k.lostDecisions.Store(lacking.Decisions)
	if lacking.Checkpoint {
		k.newest.CompareAndSwap(newest, nil)
	}
}

// newestCheckpoint returns this lineage's newest checkpoint. It looks into the archive once in each term.
func (k *Keeper) newestCheckpoint(ctx context.Context) (*archive.Manifest, error) {
	term, lineage := k.term.Load(), k.parts.Machine.Status().Lineage
	if k.looked == term {
		return k.newest.Load(), nil
	}
	k.taken = time.Time{}
	list, err := k.Checkpoints(ctx)
	if err != nil {
		return nil, err
	}
	var newest *archive.Manifest
	for _, l := range list {
		if l.Manifest != nil && l.Manifest.Lineage == hex.EncodeToString(lineage[:]) {
			newest = l.Manifest
			break
		}
	}
	k.newest.Store(newest)
	k.looked = term
	return newest, nil
}

// CreateCheckpoint takes a snapshot of this replica and puts it into the archive; progress, if not nil, is told how many
// bytes are done. One is made at a time.
func (k *Keeper) CreateCheckpoint(ctx context.Context, progress func(done int64)) (*archive.Manifest, archive.Transfer, error) {
	if k.parts.Snapshots == nil {
		return nil, archive.Transfer{}, ErrNoCheckpoints
	}
	return k.create(ctx, k.newSnapshot, progress)
}

// snapshot is an open snapshot, and the log's time at which it was taken.
type snapshot struct {
	meta    *raft.SnapshotMeta
	content io.ReadCloser
	takenMs int64
}

func (k *Keeper) newSnapshot(ctx context.Context) (s snapshot, err error) {
	s.takenMs = k.parts.Cluster.TimeMs()
	s.meta, s.content, err = k.parts.Snapshots.Checkpoint(ctx)
	return s, err
}

// scheduledSnapshot returns the snapshot of a failed attempt again, so that an outage of the archive does not make the
// leader write its whole state for each retry.
func (k *Keeper) scheduledSnapshot(ctx context.Context) (snapshot, error) {
	if kept, ok := k.parts.Snapshots.(keptSnapshots); ok && !k.taken.IsZero() && time.Since(k.taken) < keepSnapshot {
		if meta, content, err := kept.NewestSnapshot(); err == nil {
			return snapshot{meta: meta, content: content, takenMs: k.takenMs}, nil
		}
	}
	s, err := k.newSnapshot(ctx)
	if err == nil {
		k.taken, k.takenMs = time.Now(), s.takenMs
	}
	return s, err
}

func (k *Keeper) create(
	ctx context.Context, open func(context.Context) (snapshot, error), progress func(done int64),
) (*archive.Manifest, archive.Transfer, error) {
	select {
	case k.making <- struct{}{}:
		defer func() { <-k.making }()
	case <-ctx.Done():
		return nil, archive.Transfer{}, fmt.Errorf("wait for the checkpoint in flight: %w", context.Cause(ctx))
	}
	s, err := open(ctx)
	if err != nil {
		return nil, archive.Transfer{}, err
	}
	manifest, moved, err := archive.NewCheckpoints(k.parts.DA.Archive()).Create(ctx, archive.Source{
		Snapshot: s.content, Term: s.meta.Term, Node: k.config.NodeID, NowMs: s.takenMs,
		Anchor: k.anchorOf, Progress: progress,
	})
	if err = errors.Join(err, s.content.Close()); err != nil {
		return nil, moved, fmt.Errorf("make a checkpoint: %w", err)
	}
	k.newest.Store(manifest)
	k.log.InfoContext(ctx, "checkpoint made", slog.String("name", manifest.Name()), slog.Uint64("batch", manifest.Batch),
		slog.Int64("bytes", moved.Bytes), slog.Int64("moved", moved.Moved))
	return manifest, moved, nil
}

// Checkpoints lists the checkpoints in the archive, newest first.
func (k *Keeper) Checkpoints(ctx context.Context) ([]archive.Listed, error) {
	return archive.NewCheckpoints(k.parts.DA.Archive()).List(ctx)
}

// anchorOf returns where a batch stands on L1, as far as the cursor knows.
func (k *Keeper) anchorOf(n uint64, headerHash [32]byte) *archive.Anchor {
	b, ok := k.parts.Machine.Cursor().Batch(n)
	if !ok || b.HeaderHash != headerHash || b.Commit == nil {
		return nil
	}
	return &archive.Anchor{Transaction: archive.Digest(b.Commit.TxHash), Block: b.Commit.Block.Number, BlockHash: archive.Digest(b.Commit.Block.Hash)}
}
