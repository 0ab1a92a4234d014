package recovery_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// requests returns one request of each kind, by the way of its report.
func (w *world) requests(from copies) map[string]recovery.Request {
	root := recovery.Target{Kind: recovery.ToRoot, Root: w.m.Position().Root}
	return map[string]recovery.Request{
		"newest":  {Directories: []string{from.survivor}},
		"l1":      {Goal: recovery.AnchoredState, Target: recovery.Target{Kind: recovery.ToLatest}},
		"quorum":  stateOf(from.survivor),
		"restore": restoreOf(from.backup),
		"da":      {Goal: recovery.ArchivedState, Target: root},
	}
}

// guarded returns a configuration that overrides no guard.
func (w *world) guarded() recovery.Config {
	c := w.config(filepath.Join(w.t.TempDir(), "data"))
	c.Force, c.Unfinal = false, true
	return c
}

func (w *world) holder() [16]byte {
	seen, err := w.contract.Inspect(w.t.Context(), 0, layer1.Latest)
	w.check(err)
	return seen.State.Lineage
}

// attempt makes a dry run, and then a run of a new plan. It checks that both end alike, and that a failure leaves the
// contract where it was.
func (w *world) attempt(c recovery.Config, r recovery.Request) (report *recovery.Report, err error) {
	w.t.Helper()
	ctx, before := w.t.Context(), w.holder()
	var blocked string
	plan, foreseen := recovery.NewPlan(ctx, c, r)
	if foreseen == nil {
		foreseen, blocked = plan.Check(ctx), plan.DryRun().Blocked
		plan.Close()
	}
	if plan, err = recovery.NewPlan(ctx, c, r); err == nil {
		report, err = plan.Run(ctx)
		plan.Close()
	}
	refused, ok := errors.AsType[*recovery.RefusedError](err)
	if ok != (blocked != "") || ok && refused.Why != blocked || !ok && fmt.Sprint(err) != fmt.Sprint(foreseen) {
		w.t.Errorf("%+v: the dry run says %q and %v, the run %v", r, blocked, foreseen, err)
	}
	if err != nil && w.holder() != before {
		w.t.Errorf("%+v: the contract is taken over, despite %v", r, err)
	}
	return report, err
}

func (w *world) quarantine(dir string) {
	w.check(os.WriteFile(filepath.Join(dir, "QUARANTINED"), []byte(`{"batch":2}`), 0o600))
}

// tradeUnseen has a leader write a further mark after each read of the marks.
func (w *world) tradeUnseen(c *recovery.Config) {
	bucket, set := w.flakyCopy()
	mark := archive.Mark{Lineage: firstLineage, Term: 1, Sequence: w.applied(), Batch: 2, TimeMs: w.ms}
	by := archive.Authority{ChainID: w.chain.ChainID(), Contract: w.contract.Address()}
	bucket.onRead = func(name string) {
		if mark.Sequence++; strings.HasPrefix(name, "marks/") {
			w.check(archive.WriteMark(w.t.Context(), set.Archive(), w.signer(submitter), by, mark))
		}
	}
	bucket.onRead("marks/")
	c.Set = set
}

func TestEveryRequestHasTheSameGuards(t *testing.T) {
	t.Parallel()
	all, onL1 := []string{"newest", "l1", "quorum", "restore", "da"}, []string{"newest", "l1", "quorum", "restore"}
	running := []recovery.Replica{{ID: "a"}}
	for name, c := range map[string]struct {
		arrange func(*world, *recovery.Config, copies)
		want    string   // in the error of the ways that fail
		fail    []string // all others succeed
	}{
		"nothing against it": {arrange: func(*world, *recovery.Config, copies) {}},
		"a replica runs": {
			func(_ *world, c *recovery.Config, _ copies) { c.Running, c.TakeOver = running, nil },
			"a must be stopped first; --force", all,
		},
		"a forced trial while it runs": {arrange: func(_ *world, c *recovery.Config, _ copies) {
			c.Running, c.TakeOver, c.Force = running, nil, true
		}},
		"a forced take-over while it runs": {
			func(_ *world, c *recovery.Config, _ copies) { c.Running, c.Force = running, true },
			"without the guardian's key", onL1,
		},
		"the marks grow": {
			func(w *world, c *recovery.Config, _ copies) { w.tradeUnseen(c); c.TakeOver = nil },
			"still takes orders", onL1,
		},
		"a forced take-over while they grow": {
			func(w *world, c *recovery.Config, _ copies) { w.tradeUnseen(c); c.Force = true },
			"still takes orders", onL1,
		},
		"the host's own disk has more": {
			func(w *world, c *recovery.Config, _ copies) {
				w.trade(3)
				c.Own, c.TakeOver = w.copies().survivor, nil
			},
			"more can be recovered",
			[]string{"l1", "quorum", "restore"},
		},
		"a quarantined disk has more": {arrange: func(w *world, c *recovery.Config, _ copies) {
			w.trade(3)
			c.Own, c.TakeOver = w.copies().survivor, nil
			w.quarantine(c.Own)
			w.check(os.RemoveAll(filepath.Join(w.archive, "checkpoints")))
		}},
		"the archive has more": {
			func(w *world, c *recovery.Config, _ copies) { w.batch(3); c.TakeOver = nil },
			"more can be recovered",
			[]string{"l1", "quorum"},
		},
		"the survivor is quarantined": {
			func(w *world, _ *recovery.Config, from copies) { w.quarantine(from.survivor) },
			"--accept-quarantined",
			[]string{"newest", "quorum"},
		},
		"another contract": {
			func(_ *world, c *recovery.Config, _ copies) { c.Genesis.Contract[0]++ },
			"the configuration names",
			[]string{"newest", "quorum", "restore"},
		},
		"another key than the guardian's": {
			func(w *world, c *recovery.Config, _ copies) { c.TakeOver = w.signer(submitter) },
			"the contract's guardian is", onL1,
		},
		"the directory is in use": {
			func(_ *world, c *recovery.Config, from copies) { c.Directory = from.survivor },
			storage.ErrNotEmpty.Error(), all,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newDecidingWorld(t, fsm.Version)
			w.batch(3)
			w.anchor(2)
			from, arranged := w.copies(), w.guarded()
			fresh := arranged.Directory
			c.arrange(w, &arranged, from)
			for _, way := range all {
				config, fails := arranged, slices.Contains(c.fail, way)
				if config.Directory == fresh {
					config.Directory = filepath.Join(t.TempDir(), "data")
				}
				if !fails { // so that the next request finds the same history
					config.TakeOver = nil
				}
				r, err := w.attempt(config, w.requests(from)[way])
				if (err != nil) != fails || fails && !strings.Contains(err.Error(), c.want) || !fails && r.Way != way {
					t.Errorf("%s: %v; want a failure: %t", way, err, fails)
				}
			}
		})
	}
}

// attempt compares the dry run with the run.
func TestARunFailsForNoReasonThatItsDryRunMissed(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	behind := w.copies().survivor
	w.batch(3)
	forked := w.copies().survivor
	w.rollBack(1)
	w.withdraw("")
	w.batch(0)
	w.anchor(2)
	first := recovery.Request{Goal: recovery.AnchoredState, Target: recovery.Target{Kind: recovery.ToBatch, Number: 1}}
	for name, c := range map[string]struct {
		request recovery.Request
		want    error
	}{
		"a survivor behind L1":          {stateOf(behind), replay.ErrUnanchored},
		"a survivor with another batch": {stateOf(forked), replay.ErrUnanchored},
		"a target below L1":             {first, recovery.ErrBelowL1},
	} {
		config := w.guarded()
		config.Force = true
		if _, err := w.attempt(config, c.request); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestAQuarantinedSurvivorNeedsItsFlag(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.trade(3)
	request, config := stateOf(w.copies().survivor), w.guarded()
	w.quarantine(request.Directories[0])
	config.Force = true
	if _, err := w.attempt(config, request); !errors.Is(err, recovery.ErrQuarantined) {
		t.Errorf("with only Force: %v", err)
	}
	request.AcceptQuarantined = true
	r, err := w.attempt(w.guarded(), request)
	if w.check(err); r.Sequence != w.applied() || !strings.Contains(fmt.Sprint(r.Warnings), "quarantined") {
		t.Errorf("transition %d of %d; warnings %q", r.Sequence, w.applied(), r.Warnings)
	}
}

// The survivor's log is the longer one, because the recovery that replaced its cluster lost transitions.
func TestASurvivorOfAReplacedClusterIsRefused(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.record(submitter)
	w.trade(30)
	old := w.copies().survivor
	w.replaceCluster(w.signer(guardian))
	w.batch(3)
	w.mark()
	if _, err := w.attempt(w.guarded(), stateOf(old)); !strings.Contains(fmt.Sprint(err), "has continued as lineage") {
		t.Error(err)
	}
}

// L1 has the payloads, and the archive is unreadable in one way or another.
func TestABrokenArchiveDoesNotStopARecoveryFromL1(t *testing.T) {
	t.Parallel()
	for name, failure := range map[string]error{"timeout": context.DeadlineExceeded, "refusal": fs.ErrPermission} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, da.ProviderCalldata, batch.PayloadTransitions)
			w.batch(3)
			w.anchor(1)
			w.mark()
			from := w.copies()
			bucket, _ := w.flakyCopy()
			bucket.always = failure
			set, err := da.Open(t.Context(), da.Config{
				Primary: da.ProviderCalldata, ArchiveURL: fmt.Sprintf("aged://%p", bucket), LazyArchive: true,
			}, w.contract, kzg.NewProver().Hash)
			w.check(err)
			defer func() { w.check(set.Close()) }()
			w.trade(2)
			longer := w.copies().survivor
			for _, c := range []struct {
				guardian layer1.Signer
				force    bool
				own      string
				refusal  string
			}{
				{},
				{own: longer, refusal: "another source may have more"},
				{guardian: w.signer(guardian), refusal: "nothing shows that the old cluster has stopped"},
				{guardian: w.signer(guardian), force: true},
			} {
				config := w.guarded()
				config.Set, config.TakeOver, config.Force, config.Own = set, c.guardian, c.force, c.own
				r, err := w.attempt(config, w.requests(from)["l1"])
				if !strings.Contains(fmt.Sprint(err), cmp.Or(c.refusal, "<nil>")) ||
					err == nil && (r.Batch != 1 || !strings.Contains(fmt.Sprint(r.Warnings), "may have more")) {
					t.Errorf("%+v: %+v, %v", c, r, err)
				}
			}
		})
	}
}

// The second run names a further disk while the first waits for its take-over to become final.
// The marks show that the cluster has stopped, but not what the disk has.
func TestAnUnreadDiskStopsARecoveryFromL1(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.mark()
	config := w.guarded()
	config.TakeOver, config.Own = nil, filepath.Join(t.TempDir(), "loop")
	w.check(os.Symlink(config.Own, config.Own))
	_, err := w.attempt(config, recovery.Request{Goal: recovery.AnchoredState, Target: recovery.Target{Kind: recovery.ToLatest}})
	if !strings.Contains(fmt.Sprint(err), "another source may have more") {
		t.Error(err)
	}
}

func TestTwoRunsShareNoLineage(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.trade(3)
	from := w.copies()
	w.check(os.RemoveAll(filepath.Join(w.archive, "checkpoints")))
	second := w.config("")
	second.Work, second.Unfinal, second.Force = t.TempDir(), true, false
	first, refused := second, error(nil)
	first.Progress = func(p recovery.Progress) {
		if p.Stage == recovery.StageWrite {
			_, refused = w.attempt(second, w.requests(from)["newest"])
		}
	}
	less, err := w.attempt(first, recovery.Request{})
	if w.check(err); !errors.Is(refused, recovery.ErrBusy) {
		t.Errorf("the second run during the first: %v", refused)
	}
	more, err := w.attempt(second, w.requests(from)["newest"])
	w.check(err)
	dir := t.TempDir()
	if got := w.join("a", "127.0.0.1:1", dir); got != more.Lineage || got == less.Lineage ||
		w.recovered(dir).Status().Heads.Applied != w.applied() {
		t.Errorf("the voter has lineage %s; the runs have %s and %s", got, less.Lineage, more.Lineage)
	}
}

// The first recovery lacks a disk with five more orders. Its cluster then takes more cancels than that.
func TestARecoveryIsCorrectedWhileItsClusterIsClosed(t *testing.T) {
	t.Parallel()
	const orders = 5
	for name, c := range map[string]struct {
		then      func(*world) (directory string)
		corrected bool
	}{
		"it is closed":             {func(*world) string { return "" }, true},
		"its disk shows it closed": {func(w *world) string { return w.survivor(0) }, true},
		"it was opened":            {func(w *world) string { w.resumed(); w.record(submitter); return "" }, false},
		"only a checkpoint shows it closed": {func(w *world) string {
			w.checkpoint()
			w.check(os.RemoveAll(filepath.Join(w.archive, "decisions")))
			return ""
		}, false},
		"only a batch shows trades": {func(w *world) string { w.resumed(); w.batch(9); return "" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newDecidingWorld(t, fsm.Version)
			w.batch(3)
			w.record(submitter)
			began, backup := w.applied(), w.copies().backup
			w.trade(orders)
			from := recovery.Sources{Directories: []string{w.survivor(0)}}
			m, _ := w.newest(recovery.Sources{}, w.signer(guardian))
			w.m, w.index, w.ms, w.sequence = m, m.AppliedIndex(), m.Status().ClockMs, 0
			w.openSession()
			inherited, err := m.Sealed(2)
			w.check(err)
			_, err = w.set.Archive().Publish(t.Context(), inherited.Header, inherited.Content())
			w.check(err)
			w.record(submitter)
			for account := range uint64(4) {
				w.submit(command.Transition{Kind: command.CancelAll, Account: account + 1},
					command.Transition{Kind: command.UpdateMarket, Market: 1, TakerFee: 30})
			}
			cancels := w.applied() - began
			if w.batch(0); cancels <= orders {
				t.Fatalf("the closed cluster has taken only %d transitions", cancels)
			}
			w.mark()
			if dir := c.then(w); dir != "" {
				from.Directories = append(from.Directories, dir)
			}
			if c.corrected {
				config := w.guarded()
				config.Own = from.Directories[0]
				_, err = w.attempt(config, recovery.Request{Backups: []*archive.Backup{backup}, Restore: true})
				if !strings.Contains(fmt.Sprint(err), "more can be recovered") {
					t.Errorf("a restore that the cancels make look complete: %v", err)
				}
			}
			_, r := w.newest(from, w.signer(guardian))
			if !c.corrected {
				warning := fmt.Sprintf("%s has at least %d transitions", from.Directories[0], orders)
				if r.Sequence != w.applied() || !strings.Contains(fmt.Sprint(r.Warnings), warning) {
					t.Errorf("transition %d, want %d; warnings %q", r.Sequence, w.applied(), r.Warnings)
				}
				return
			}
			if l := r.Lost; r.Sequence != began+orders || l.Transitions != cancels || l.Corrected != cancels {
				t.Errorf("transition %d, want %d; lost %+v", r.Sequence, began+orders, l)
			}
			if _, again := w.newest(recovery.Sources{}, nil); again.Sequence != r.Sequence {
				t.Errorf("a third recovery undoes the correction: transition %d", again.Sequence)
			}
		})
	}
}

// Neither directory continues, and only the later one counts for the loss.
func TestEveryStateWithMoreIsNamed(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	from := recovery.Sources{OnlySealed: true}
	for range 2 {
		w.trade(2)
		from.Directories = append(from.Directories, w.survivor(0))
	}
	_, r := w.newest(from, nil)
	for i, dir := range from.Directories {
		want := fmt.Sprintf("%s's newest transitions it has %d more", dir, 2*i+2)
		if !strings.Contains(fmt.Sprint(r.Refused), want) {
			t.Errorf("not used: %v; want %q", r.Refused, want)
		}
	}
}

// No source can show that the lost cluster accepted nothing after it.
func TestNoLossReadsAsNothing(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	from := w.copies()
	for _, source := range []string{"none", "evidence", "mark"} {
		if source == "mark" {
			w.mark()
		}
		for way, request := range w.requests(from) {
			c := w.guarded()
			if c.TakeOver = nil; source == "evidence" && way != "quorum" {
				c.Evidence = from.survivor
			}
			r, err := w.attempt(c, request)
			w.check(err)
			text := r.Lost.Text
			if !strings.HasPrefix(text, "unknown") && !strings.HasPrefix(text, "all that was accepted") {
				t.Errorf("%s, by %s: %s", way, source, text)
			}
		}
	}
}

// The guardian is a multisig, and has handed the contract to none of the recoveries yet.
func TestAVoterNamesTheNewestRecoveryToTheGuardian(t *testing.T) {
	t.Parallel()
	w := newDecidingWorld(t, fsm.Version)
	w.batch(3)
	c := w.config("")
	c.Work, c.TakeOver, c.Submitter = t.TempDir(), nil, w.signer(submitter)
	for last, listedFirst := "", false; !listedFirst; { // lineages are random, and the archive lists by name
		report, err := w.attempt(c, recovery.Request{})
		w.check(err)
		listedFirst, last = report.Lineage < last, report.Lineage
		var log bytes.Buffer
		ctx, cancel := context.WithCancel(t.Context())
		err = recovery.Joiner{
			Storage: storage.Config{NodeID: "a", Cluster: "holdfast", DataDir: t.TempDir(), LogStore: storage.StoreBoltDB},
			Address: "127.0.0.1:1", Contract: w.contract, Archive: w.set.Archive(),
			Logger: slog.New(slog.NewTextHandler(io.MultiWriter(&log, cancelOnWarning(cancel)), nil)),
		}.Join(ctx)
		if cancel(); !strings.Contains(log.String(), "--lineage "+last) {
			t.Fatalf("the newest recovery is %s: %v, %s", last, err, &log)
		}
		_, err = layer1.Transact(t.Context(), w.client, w.signer(owner), new(embedded.DevAddress(owner)), nil, nil) // a new block
		w.check(err)
	}
}
