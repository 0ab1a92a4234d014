package manager

// What must hold here: a leader takes no order before its process has asked L1 and the archive who has the contract, or
// has tried to for a few seconds. It takes none while the answer is another lineage.
//
// Every replica keeps asking, so a failover waits for nothing. The two sources are read independently, so one that
// hangs does not hide the other. The refusal is not a halt, because a notice may be false: it ends with its evidence.
// The anchor duty records the halt once L1 shows the other lineage (lineage.go).

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/oldercopy"
)

const (
	// L1 is read at its poll interval, within these bounds. A directory is read at the lower one, a bucket at the upper.
	minLookInterval, maxLookInterval = time.Second, 10 * time.Second
	lookTimeout                      = 15 * time.Second
	// maxLookAge is more than two timeouts and an interval, so only a process that was suspended has an older look.
	maxLookAge = time.Minute
	// L1 is live for liveIntervals after an answer, if its head has changed within maxHeadPause.
	liveIntervals, maxHeadPause = 3, 30 * time.Second
)

// l1Look is L1's last answer.
type l1Look struct {
	asked           time.Time // when the last attempt began, even if it failed
	seen            layer1.Inspection
	grew, liveUntil time.Time
}

// archiveLook has the notices that the archive last showed.
type archiveLook struct {
	asked   time.Time // when the last attempt began
	err     error     // of that attempt
	notices []oldercopy.Sighting
}

// successorFence refuses orders while another lineage has the contract.
type successorFence struct {
	*replica
	timeout     time.Duration // of a look that orders wait for
	looking     chan struct{} // has a token during such a look
	fromL1      atomic.Pointer[l1Look]
	fromArchive atomic.Pointer[archiveLook]
}

func newSuccessorFence(r *replica) *successorFence {
	f := &successorFence{replica: r, timeout: firstMarkTimeout, looking: make(chan struct{}, 1)}
	f.fromL1.Store(&l1Look{})
	f.fromArchive.Store(&archiveLook{})
	return f
}

func (f *successorFence) board() archive.Board {
	c := &f.l1.config
	return archive.Board{Archive: f.parts.DA.Archive(), ChainID: c.Client.ChainID(), Contract: c.Contract}
}

func (f *successorFence) l1Interval() time.Duration {
	return min(max(f.l1.config.PollInterval, minLookInterval), maxLookInterval)
}

// watch keeps both looks recent until ctx ends.
func (f *successorFence) watch(ctx context.Context) {
	f.awaitLook(context.WithoutCancel(ctx)) // a cancelled look would count as one without an answer
	// After a power cut a source may come up a moment after this process, so it is asked often until its first answer.
	repeat := func(read func(context.Context, time.Duration), interval time.Duration, answered func() bool) {
		for pause := minLookInterval; ; read(ctx, lookTimeout) {
			if answered() {
				pause = interval
			}
			if duty.Pause(ctx, pause, nil); ctx.Err() != nil {
				return
			}
		}
	}
	var l1 sync.WaitGroup
	defer l1.Wait()
	l1.Go(func() {
		repeat(f.readL1, f.l1Interval(), func() bool { return f.fromL1.Load().seen.Block.Number != 0 })
	})
	interval := maxLookInterval
	if f.parts.DA.Archive().IsDirectory() {
		interval = minLookInterval
	}
	repeat(f.readArchive, interval, func() bool { return f.fromArchive.Load().err == nil })
}

// awaitLook reads both sources, unless they were asked recently.
func (f *successorFence) awaitLook(ctx context.Context) {
	recent := func() bool {
		return max(time.Since(f.fromL1.Load().asked), time.Since(f.fromArchive.Load().asked)) < maxLookAge
	}
	if recent() {
		return
	}
	f.looking <- struct{}{}
	defer func() { <-f.looking }()
	if recent() {
		return
	}
	var l1 sync.WaitGroup
	l1.Go(func() { f.readL1(ctx, f.timeout) })
	f.readArchive(ctx, f.timeout)
	l1.Wait()
}

// readL1 keeps the last answer if it gets none. The follow duty reports an L1 that fails.
func (f *successorFence) readL1(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	asked := time.Now()
	// Tracing the head back to the followed block could take longer than orders wait, after a long downtime.
	seen, err := f.l1.contract.InspectHead(ctx, cursor.BlockRef{})
	look := *f.fromL1.Load()
	if look.asked = asked; err == nil {
		if before := look.seen.Block.Number; before != 0 && seen.Block.Number > before {
			look.grew = asked
		}
		if look.seen = seen; time.Since(look.grew) < maxHeadPause && layer1.AgeWarning(seen.Block.TimeMs) == "" {
			look.liveUntil = time.Now().Add(liveIntervals * f.l1Interval())
		}
	}
	f.fromL1.Store(&look)
}

// readArchive forgets a notice only after a complete reading without it.
func (f *successorFence) readArchive(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	look := archiveLook{asked: time.Now()}
	found, err := f.board().Read(ctx)
	if look.err = err; err != nil {
		look.notices = slices.Clone(f.fromArchive.Load().notices)
	}
	for _, n := range found {
		others := slices.DeleteFunc(look.notices, func(old oldercopy.Sighting) bool { return old.Lineage == n.Lineage })
		look.notices = append(others, oldercopy.Sighting(n))
	}
	f.fromArchive.Store(&look)
}

func succession(epoch cursor.Epoch, l1 *l1Look, archive *archiveLook) oldercopy.Succession {
	head := &l1.seen.Block
	return oldercopy.Succession{
		Own: epoch.Lineage, EpochBlock: epoch.L1Block, Claimed: epoch.Counter != 0,
		L1:   oldercopy.Sighting{Lineage: l1.seen.State.Lineage, Block: head.Number, TimeMs: head.TimeMs},
		Live: time.Until(l1.liveUntil) > 0, Notices: archive.notices,
	}
}

// refusal says why a leader must not take orders; empty if it may.
func (f *successorFence) refusal() string {
	f.awaitLook(context.Background())
	return f.evidence()
}

// evidence describes what shows that another lineage has the contract. It is empty if nothing does, and once intake
// is halted for that cause, because the halt's receipt tells more. During another halt the refusal stays: an order that
// is admitted then can follow that halt's resume in the log.
func (f *successorFence) evidence() string {
	cur := f.parts.Machine.Cursor()
	other, found := succession(cur.Epoch(), f.fromL1.Load(), f.fromArchive.Load()).Successor()
	if !found || cur.HaltedFor(cursor.HaltSuperseded)&cursor.ScopeIntake != 0 {
		return ""
	}
	source := "L1"
	if other.Signer != [20]byte{} {
		source = fmt.Sprintf("the archive's notice %s, signed by %#x", f.board().Name(other.Lineage), other.Signer)
	}
	return fmt.Sprintf("%v: %x had it at block %d, according to %s", ErrSuperseded, other.Lineage, other.Block, source)
}

// noticeStep writes this lineage's notice when one is due. It fails while orders are refused, so that the status and
// the alerts show why. It also fails for a notice that only a live L1 overrules.
func (f *successorFence) noticeStep(ctx context.Context) (bool, error) {
	if why := f.evidence(); why != "" {
		return false, errors.New("orders are refused: " + why)
	}
	epoch, l1, archive := f.parts.Machine.Cursor().Epoch(), f.fromL1.Load(), f.fromArchive.Load()
	if archive.err != nil {
		return false, fmt.Errorf("read the lineage notices: %w", archive.err)
	}
	if s := succession(epoch, l1, archive); archive.asked.IsZero() || !s.NoticeDue() {
		s.Live = false
		if other, found := s.Successor(); found && s.L1.Lineage == s.Own {
			return false, fmt.Errorf("L1 has not reached block %d of the notice %s, which stops orders if L1 fails",
				other.Block, f.board().Name(other.Lineage))
		}
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	if err := f.board().Write(ctx, f.l1.config.Submitter, epoch.Lineage, l1.seen.Block); err != nil {
		return false, err
	}
	f.readArchive(ctx, lookTimeout)
	return false, nil
}
