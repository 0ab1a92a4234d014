package recovery

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// The state is written only after its newest header hash was compared with the contract's.

const (
	stateFile   = "state"
	lineageFile = "lineage"
)

// DryRun returns the plan's report. Only after Check does it promise that the recovery can be done.
func (p *Plan) DryRun() *Report {
	r := p.Report
	r.DryRun = true
	r.settleLoss(0)
	if r.Lost.Basis != "none" { // the state's newest transition is not known before it is rebuilt
		r.Lost.Text = fmt.Sprintf("by %s: the transitions accepted after batch %d, up to sequence %d; %d sealed batches", r.Lost.Basis, r.Batch, r.Lost.LastSequence, r.Lost.Batches)
		r.Lost.FirstSequence, r.Lost.Transitions = 0, 0
	}
	return &r
}

// Run carries out the plan: it rebuilds the state, proves it, takes the contract over if a guardian is configured, and makes the
// data directory. To continue an interrupted run, plan and run again.
func (p *Plan) Run(ctx context.Context) (*Report, error) {
	began := time.Now()
	if err := storage.Vacant(p.config.Directory); err != nil {
		return nil, err
	}
	state, handover, err := p.restored(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.write(state, handover); err != nil {
		return nil, err
	}
	p.Report.Took = time.Since(began).Round(time.Millisecond).String()
	p.Report.Next = append(p.Report.Next, fmt.Sprintf("give each voter a copy of %s as its data directory, and start them all", p.config.Directory))
	if err := saveReport(p.config.Directory, &p.Report, p.Report.Text); err != nil {
		return nil, err
	}
	p.config.Progress(Progress{Stage: StageDone})
	return &p.Report, os.RemoveAll(p.config.Work)
}

// Restore rebuilds and proves the state as Run does, for a leader of empty replicas. It returns a function that writes the state
// as a snapshot at a Raft index.
func (p *Plan) Restore(ctx context.Context, index uint64) (write func(io.Writer) error, err error) {
	state, h, err := p.restored(ctx)
	if err != nil {
		return nil, err
	}
	h.Index = max(index, 1)
	return func(w io.Writer) error {
		if err := state.WriteSnapshot(w, h); err != nil {
			return err
		}
		return os.RemoveAll(p.config.Work)
	}, nil
}

// restored rebuilds the state, proves it, and returns it with the facts that the new lineage begins with.
func (p *Plan) restored(ctx context.Context) (*fsm.Replayer, fsm.Handover, error) {
	if err := p.openWork(); err != nil {
		return nil, fsm.Handover{}, err
	}
	state, err := p.rebuild(ctx)
	if err != nil {
		return nil, fsm.Handover{}, err
	}
	newest, err := p.proved(state)
	if err != nil {
		return nil, fsm.Handover{}, err
	}
	p.Report.settleLoss(newest.Header.LastSequence)
	h, err := p.handover(ctx, newest)
	return state, h, err
}

// openWork makes the work directory, or removes incomplete files that an interrupted run left there.
func (p *Plan) openWork() error {
	err := os.MkdirAll(p.config.Work, 0o750)
	if err == nil {
		_, err = durable.Sweep(p.config.Work)
	}
	if err != nil {
		return fmt.Errorf("recovery: work directory: %w", err)
	}
	return nil
}

// rebuild replays from the first start that is intact.
func (p *Plan) rebuild(ctx context.Context) (*fsm.Replayer, error) {
	s, state, err := p.firstIntact(ctx)
	if err != nil {
		return nil, err
	}
	p.Report.From, p.Report.FromBatch, p.Report.Batches = s.name, s.batch, p.last()-s.batch
	return state, p.replay(ctx, state, s.batch)
}

// firstIntact tries the starts in order, and returns the first whose state it can load.
func (p *Plan) firstIntact(ctx context.Context) (start, *fsm.Replayer, error) {
	var failed error
	for _, s := range p.starts {
		state, err := p.begin(ctx, s)
		if err != nil {
			if ctx.Err() != nil {
				return s, nil, err
			}
			p.Report.refuse(s.name, err)
			p.config.Logger.Warn("the replay cannot begin at this state, the next one is tried", "start", s.name, "error", err)
			failed = err
			continue
		}
		return s, state, nil
	}
	return start{}, nil, failed
}

// begin loads the state at which a replay begins, and compares it with L1.
func (p *Plan) begin(ctx context.Context, s start) (*fsm.Replayer, error) {
	if s.batch == 0 && s.manifest == nil {
		return p.keeping(fsm.NewReplayer(p.config.Machine)), nil
	}
	p.config.Progress(Progress{Stage: StageCheckpoint})
	in, err := p.open(ctx, s)
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	state, err := fsm.ReplayFrom(p.config.Machine, in)
	if err != nil {
		return nil, err
	}
	n, root := state.Newest()
	if n != s.batch {
		return nil, fmt.Errorf("%w: it ends at batch %d, and its description says %d", ErrDamaged, n, s.batch)
	}
	if n == 0 {
		if root != p.genesis {
			return nil, fmt.Errorf("%w: the book has root %x, the history began with %x", ErrUnanchored, root, p.genesis)
		}
		return p.keeping(state), nil
	}
	b, err := state.Sealed(s.batch)
	if err != nil {
		return nil, err
	}
	if want := p.hashOf(s.batch); b.Hash != want {
		return nil, fmt.Errorf("%w: batch %d has header %x, want %x", ErrUnanchored, s.batch, b.Hash, want)
	}
	if first := min(p.keep, s.batch); first > 0 {
		if _, err = state.Sealed(first); err != nil {
			return nil, fmt.Errorf("it lacks batches that L1 has not verified: %w", err)
		}
	}
	return p.keeping(state), nil
}

func (p *Plan) open(ctx context.Context, s start) (io.ReadCloser, error) {
	if s.manifest != nil {
		return NewCheckpoints(p.config.Set.Archive()).Open(ctx, s.manifest)
	}
	f, err := os.Open(s.path)
	if err != nil {
		return nil, fmt.Errorf("open the saved state: %w", err)
	}
	return f, nil
}

func (p *Plan) keeping(state *fsm.Replayer) *fsm.Replayer {
	state.KeepFrom(p.keep)
	return state
}

// replay executes every batch after the given one, and saves the state at intervals.
func (p *Plan) replay(ctx context.Context, state *fsm.Replayer, after uint64) error {
	saved := time.Now()
	err := p.execute(ctx, state, after, func(got Fetched) error {
		if source := "payloads came from " + got.Source; !slices.Contains(p.Report.Sources, source) {
			p.Report.Sources = append(p.Report.Sources, source)
		}
		if time.Since(saved) < p.config.SaveEvery {
			return nil
		}
		saved = time.Now()
		return p.save(state)
	})
	if err == nil {
		return nil
	}
	if number, _ := state.Newest(); number > after { // the next run goes on here
		err = errors.Join(err, p.save(state))
	}
	return fmt.Errorf("recovery: replay: %w", err)
}

// execute fetches and executes every batch after the given one, and calls done after each. If a payload is missing, the error
// names the ways back.
func (p *Plan) execute(ctx context.Context, state *fsm.Replayer, after uint64, done func(Fetched) error) error {
	f := &fetcher{set: p.config.Set, contract: p.config.Contract, refused: p.refusedPayload}
	err := f.each(ctx, p.after(after), func(got Fetched) error {
		if got.err != nil {
			return p.withWaysBack(ctx, got.err, state)
		}
		if _, err := state.Add(got.Header, got.Content); err != nil {
			return fmt.Errorf("%w: batch %d: %w", ErrUnanchored, got.Header.Number, err)
		}
		p.Report.Transitions += uint64(got.Header.Transitions)
		p.config.Progress(Progress{
			Stage: StageReplay, Done: got.Header.Number - after, Total: p.last() - after,
			Bytes: f.reads.Load(), Transitions: p.Report.Transitions,
		})
		return done(got)
	})
	p.Report.Bytes = f.reads.Load()
	return err
}

// refusedPayload warns of the first payload that the archive does not give. A lost archive lacks all of them.
func (p *Plan) refusedPayload(what string, err error) {
	p.warned.Do(func() {
		p.config.Logger.Warn("a payload is not used, the next source is tried", "what", what, "error", err)
	})
}

// proved compares the rebuilt state with L1 once more, as a whole.
func (p *Plan) proved(state *fsm.Replayer) (*fsm.SealedBatch, error) {
	number, root := state.Newest()
	if len(p.wanted) == 0 && number == 0 && root == p.genesis { // batch 0 has no header
		g := state.Genesis()
		return &fsm.SealedBatch{Header: batch.Header{
			PostRoot: root, LastSequence: state.Sequence(), PayloadKind: batch.PayloadKind(g.PayloadKind), ProgramVersion: g.ProgramVersion,
		}}, nil
	}
	newest, err := state.Sealed(number)
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	if want := p.wanted[len(p.wanted)-1]; number != want.Number || newest.Hash != want.HeaderHash || root != newest.Header.PostRoot {
		return nil, fmt.Errorf("%w: rebuilt batch %d, header %x; wanted %d, %x", ErrUnanchored, number, newest.Hash, want.Number, want.HeaderHash)
	}
	return newest, nil
}

// drawn says whether an interrupted run drew the lineage that now has the contract, and returns the lineage before it.
func (p *Plan) drawn() (before [16]byte, ours bool) {
	var l, from []byte
	text, err := os.ReadFile(filepath.Join(p.config.Work, lineageFile))
	if err == nil {
		_, err = fmt.Sscanf(string(text), "%x %x", &l, &from)
	}
	if err != nil || len(l) != 16 || len(from) != 16 || [16]byte(l) != p.history.State.Lineage {
		return before, false
	}
	return [16]byte(from), true
}

// drawLineage draws the new lineage at random. If the contract was handed to the lineage of an interrupted run, it returns that
// one: a lineage that loses the contract can never get it back.
func (p *Plan) drawLineage() (l [16]byte, err error) {
	if _, ours := p.drawn(); ours {
		return p.history.State.Lineage, nil
	}
	if _, err = rand.Read(l[:]); err == nil {
		err = durable.WriteFile(filepath.Join(p.config.Work, lineageFile), fmt.Appendf(nil, "%x %x", l, p.lineage), 0o600)
	}
	if err != nil {
		return l, fmt.Errorf("recovery: draw a lineage: %w", err)
	}
	return l, nil
}

// handover returns the facts that the new lineage begins with, among them L1's position. If there is a guardian, it takes the
// contract over first.
func (p *Plan) handover(ctx context.Context, newest *fsm.SealedBatch) (fsm.Handover, error) {
	lineage, err := p.drawLineage()
	if err != nil {
		return fsm.Handover{}, err
	}
	p.Report.Lineage = hexOf(lineage[:])
	h := newest.Header
	genesis := p.config.Genesis
	genesis.Lineage, genesis.TimeMs, genesis.ProgramVersion = lineage, time.Now().UnixMilli(), h.ProgramVersion
	if genesis.PayloadKind == 0 {
		genesis.PayloadKind = uint8(h.PayloadKind)
	}
	standing := fsm.Standing{
		Lineage: lineage, Committed: h.Number, HeaderHash: newest.Hash, Witness: "recovery",
		TimeMs: genesis.TimeMs, FirstSession: firstSession(max(genesis.TimeMs, h.SealTimeMs)),
	}
	if p.config.Contract == nil {
		standing.Proven, standing.Finalized = h.Number, h.Number // the cluster stays halted until a recovery from L1
		standing.Halt, standing.Exit = unconfirmed(p.config)
		return fsm.Handover{Genesis: genesis, Index: 1, Standing: standing}, nil
	}
	if p.config.TakeOver != nil {
		if err := p.takeOver(ctx, lineage, h.Number, newest.Hash); err != nil {
			return fsm.Handover{}, err
		}
	}
	if err := p.stand(ctx, &standing); err != nil {
		return fsm.Handover{}, err
	}
	return fsm.Handover{Genesis: genesis, Index: 1, Standing: standing}, nil
}

// firstSession returns a session id above all those of earlier lineages, which counted from an earlier time or from 1.
func firstSession(ms int64) uint64 { return uint64(max(ms, 0)) << 10 }

func unconfirmed(c Config) (reason, exit string) {
	return "recovered without L1, which may not anchor this state",
		fmt.Sprintf("when L1 answers: stop the nodes, and `holdfast recover l1` into a new directory in place of %s", c.Directory)
}

// takeOver hands the contract to the new lineage, above batch n, and waits until that is final. It sends nothing if the lineage
// has the contract already, and sends again if a reorganization takes the take-over back.
func (p *Plan) takeOver(ctx context.Context, lineage [16]byte, n uint64, headerHash [32]byte) error {
	c := p.config.Contract
	p.config.Progress(Progress{Stage: StageTakeOver})
	for {
		now, err := p.lastOnL1(ctx, lineage, n)
		if err != nil {
			return err
		}
		block := now.Block.Number
		if now.State.Lineage != lineage {
			receipt, err := c.Send(ctx, p.config.TakeOver, c.TakeOverOrder(lineage, n, headerHash))
			if err != nil { // if L1 has moved meanwhile, that error explains more
				if _, moved := p.lastOnL1(ctx, lineage, n); errors.Is(moved, ErrMoved) {
					return moved
				}
				return fmt.Errorf("recovery: take over: %w", err)
			}
			p.Report.TakeOver, block = hexOf(receipt.TxHash[:]), receipt.Block
			p.config.Logger.Info("the contract is taken over", "lineage", hexOf(lineage[:]), "block", block)
		}
		if p.config.Unfinal {
			return nil
		}
		if final, err := p.awaitFinal(ctx, lineage, block); final || err != nil {
			return err
		}
	}
}

// lastOnL1 reads the contract. It returns an error if the last batch is not n, or if another recovery took the contract over.
func (p *Plan) lastOnL1(ctx context.Context, lineage [16]byte, n uint64) (layer1.Inspection, error) {
	now, err := p.config.Contract.Inspect(ctx, n, layer1.Latest)
	if err != nil {
		return now, fmt.Errorf("recovery: read L1's last batch: %w", err)
	}
	planned, last := p.history.State, now.State.LastCommitted
	switch {
	case last > n && planned.LastCommitted > n:
		return now, fmt.Errorf("%w: L1 is at batch %d, recovered is %d: %s", ErrBelowL1, last, n, p.belowL1(p.Report.Batch))
	case last > n:
		return now, fmt.Errorf("%w: an anchor of the lost cluster has landed and brought batch %d: recover again, which goes on from here", ErrMoved, last)
	case last < n:
		return now, fmt.Errorf("%w: the guardian took batches %d to %d back: recover again", ErrMoved, last+1, n)
	case now.State.Lineage != planned.Lineage && now.State.Lineage != lineage:
		return now, fmt.Errorf("%w: another recovery of this cluster has taken the contract over, as lineage %x: recover again if this one is to go on", ErrMoved, now.State.Lineage)
	}
	return now, nil
}

// awaitFinal waits until the contract has the new lineage at a finalized block. It returns false if a reorganization took the
// take-over back and the pool does not have the transaction either.
func (p *Plan) awaitFinal(ctx context.Context, lineage [16]byte, block uint64) (final bool, err error) {
	tick := time.NewTicker(p.config.Poll)
	defer tick.Stop()
	for first, done := uint64(0), uint64(0); ; { // finalized blocks
		p.config.Progress(Progress{Stage: StageTakeOver, Done: min(done, block) - min(first, block), Total: block - min(first, block)})
		if p.takenBack(ctx, lineage, block) {
			p.config.Logger.Warn("a reorganization took the take-over back, it is sent again", "block", block)
			return false, nil
		}
		seen, err := p.config.Contract.Inspect(ctx, 0, layer1.Finalized)
		switch {
		case err == nil && seen.State.Lineage == lineage:
			return true, nil
		case err != nil && !errors.Is(err, layer1.ErrNoFinality) && !errors.Is(err, layer1.ErrNoContract):
			p.config.Logger.Warn("cannot read the contract at the finalized block, will try again", "error", err)
		}
		if seen.Block.Number > 0 {
			first, done = cmp.Or(first, seen.Block.Number), seen.Block.Number
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false, fmt.Errorf("recovery: wait for the take-over's finality: %w", context.Cause(ctx))
		}
	}
}

// takenBack says whether a reorganization removed the take-over from its block, and the guardian has no pending transaction that
// could bring it back. If an endpoint returns an error, the result is false, and the caller polls again.
func (p *Plan) takenBack(ctx context.Context, lineage [16]byte, block uint64) bool {
	now, err := p.config.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil || now.State.Lineage == lineage || now.Block.Number < block {
		return false
	}
	guardian := p.config.TakeOver.Address()
	mined, err := p.config.Client.Nonce(ctx, guardian, layer1.Latest)
	if err != nil {
		return false
	}
	sent, err := p.config.Client.Nonce(ctx, guardian, "pending")
	return err == nil && sent == mined
}

// stand reads L1's position into s, with the evidence for every batch that is not final.
func (p *Plan) stand(ctx context.Context, s *fsm.Standing) error {
	c := p.config.Contract
	now, err := c.Inspect(ctx, s.Committed, layer1.Latest)
	if err != nil {
		return fmt.Errorf("recovery: read where L1 stands: %w", err)
	}
	if now.HeaderHash != s.HeaderHash {
		return fmt.Errorf("%w: L1 now holds header %x of batch %d", ErrUnanchored, now.HeaderHash, s.Committed)
	}
	_, verified, err := finalizedCount(ctx, c)
	if err != nil {
		return fmt.Errorf("recovery: read finality: %w", err)
	}
	s.Proven, s.Finalized = min(now.State.LastVerified, s.Committed), min(verified, s.Committed)
	account := now.State.Submitter
	s.Verified = cursor.Inclusion{Account: now.State.Prover, Block: now.Block.Ref(), AtDepth: true}
	blocks := map[uint64]cursor.BlockRef{}
	for n := s.Finalized + 1; n <= s.Committed; n++ {
		e := p.history.Commits[n-1]
		at, known := blocks[e.Block]
		if !known {
			b, err := p.config.Client.Block(ctx, layer1.AtNumber(e.Block))
			if err != nil {
				return fmt.Errorf("recovery: block of batch %d: %w", n, err)
			}
			at = b.Ref()
			blocks[e.Block] = at
		}
		s.Commits = append(s.Commits, fsm.Commit{
			Number: n, HeaderHash: e.HeaderHash, Ref: e.Ref,
			Inclusion: cursor.Inclusion{Account: account, TxHash: e.TxHash, Block: at, AtDepth: true},
		})
	}
	return nil
}

// write makes the data directory.
func (p *Plan) write(state *fsm.Replayer, h fsm.Handover) error {
	seed := p.config.Cluster
	seed.Lineage, seed.Index, seed.Term = h.Genesis.Lineage, h.Index, 1
	err := storage.Seed(p.config.Directory, seed, func(w io.Writer) error {
		return state.WriteSnapshot(&reporting{w: w, tell: func(n int64) {
			p.config.Progress(Progress{Stage: StageWrite, Bytes: n})
		}}, h)
	})
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	return nil
}

type reporting struct {
	w    io.Writer
	n    int64
	tell func(int64)
}

func (r *reporting) Write(b []byte) (int, error) {
	n, err := r.w.Write(b)
	r.n += int64(n)
	r.tell(r.n)
	return n, err
}

// save writes the replay's state into the work directory.
func (p *Plan) save(state *fsm.Replayer) error {
	number, _ := state.Newest()
	path := filepath.Join(p.config.Work, stateFile)
	raw, err := json.Marshal(savedState{Batch: number, HeaderHash: p.hashOf(number)})
	if err == nil {
		err = durable.Write(path+".new", 0o600, state.Save)
	}
	if err == nil {
		err = durable.WriteFile(path+".json", raw, 0o600)
	}
	if err == nil {
		err = durable.Rename(path+".new", path)
	}
	if err != nil {
		return fmt.Errorf("recovery: keep the state at batch %d: %w", number, err)
	}
	return nil
}

type savedState struct {
	Batch      uint64 `json:"batch"`
	HeaderHash Digest `json:"header_hash"`
}

// saved finds the state that an interrupted run has saved. begin checks its content when it loads it.
func (p *Plan) saved() (start, bool) {
	path := filepath.Join(p.config.Work, stateFile)
	raw, err := os.ReadFile(path + ".json")
	if err != nil {
		return start{}, false
	}
	var s savedState
	if json.Unmarshal(raw, &s) != nil || s.Batch <= p.unknown || s.Batch > p.last() || p.hashOf(s.Batch) != s.HeaderHash {
		return start{}, false
	}
	return start{name: fmt.Sprintf("state %d", s.Batch), batch: s.Batch, path: path}, true
}
