package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// A dry run promises only what a run can do. So a check reads the same sources as a run, and compares them with the same hashes.

// Check loads the state that the replay would begin at, and fetches every payload after it. It executes no batch and writes
// nothing. If payloads are missing, it returns an error, and the report names them and the ways back that remain.
func (p *Plan) Check(ctx context.Context) error {
	if err := errors.Join(p.checkRun(true), p.work.checkFree()); err != nil || p.whole != nil {
		return err // a whole state needs no payload
	}
	next := p.Report.Next
	_, err := p.fromIntact(ctx, func(s start, state *fsm.Replayer) (uint64, error) {
		p.Report.Missing, p.Report.Next = nil, next
		if err := p.prepare(ctx, s, state); err != nil {
			return s.batch, err
		}
		p.measure(s)
		gaps, err := p.gaps(ctx, s.batch)
		if err != nil || len(gaps) == 0 {
			return s.batch, err
		}
		p.Report.Missing, p.Report.Next = gaps, p.waysBack(ctx, gaps)
		return gaps[0].First - 1, fmt.Errorf("recovery: %s: %w", describeGaps(gaps), gaps[0].err)
	})
	return err
}

// withWaysBack returns the error of a replay that could not fetch its next batch, with the ways back.
func (p *Plan) withWaysBack(ctx context.Context, cause error, state *fsm.Replayer) error {
	failed := fmt.Errorf("%w: %w", replay.ErrUnfetched, cause)
	after, _ := state.Newest()
	gaps, err := p.gaps(ctx, after)
	if err != nil || len(gaps) == 0 {
		return failed
	}
	return fmt.Errorf("%w\n  %s; do one of these:\n  - %s", failed, describeGaps(gaps), strings.Join(p.waysBack(ctx, gaps), "\n  - "))
}

func describeGaps(gaps []Gap) string {
	count := uint64(0)
	for _, g := range gaps {
		count += g.Last - g.First + 1
	}
	if count == 1 {
		return fmt.Sprintf("the payload of %s is missing", gaps[0])
	}
	return fmt.Sprintf("%d payloads of %s are missing", count, Gap{First: gaps[0].First, Last: gaps[len(gaps)-1].Last})
}

// gaps fetches the payloads after a batch, and returns those that no source gives. It ends at a source that does not answer,
// because each further request may take a whole timeout.
func (p *Plan) gaps(ctx context.Context, after uint64) (gaps []Gap, err error) {
	n := after
	err = replay.FetchEach(ctx, p.payload, p.chain.After(after), func(got replay.Fetched) error {
		n++
		p.config.Progress(Progress{
			Stage: StagePayloads, Done: n - after, Total: p.chain.Last() - after, Bytes: got.Bytes,
		})
		switch k := len(gaps) - 1; {
		case got.Err == nil:
		case replay.Unanswered(got.Err):
			gaps = append(gaps, Gap{First: n, Last: n, Why: got.Err.Error(), err: got.Err})
			return replay.ErrUnfetched
		case k >= 0 && gaps[k].Last == n-1:
			gaps[k].Last = n
		default:
			gaps = append(gaps, Gap{First: n, Last: n, Why: got.Err.Error(), err: got.Err})
		}
		return nil
	})
	if errors.Is(err, replay.ErrUnfetched) {
		err = context.Cause(ctx)
	}
	return gaps, err
}

// waysBack returns what an operator can do about the gaps, those that lose nothing first.
func (p *Plan) waysBack(ctx context.Context, gaps []Gap) (ways []string) {
	first, last := gaps[0], gaps[len(gaps)-1]
	if replay.Unanswered(last.err) {
		return []string{fmt.Sprintf("a source of batch %d does not answer and may still have it: bring it back, and run this again; later batches were not examined", last.First)}
	}
	if name, ok := p.checkpointAfter(ctx, last.Last); ok && !p.span {
		ways = append(ways, fmt.Sprintf("begin after the missing batches: `holdfast recover checkpoint %s`", name))
	}
	wanted := p.chain.After(first.First - 1)[0]
	switch da.ProviderID(wanted.Ref.Provider) { //nolint:exhaustive // L1 names no other place for the rest
	case da.ProviderBlob:
		ways = append(ways, fmt.Sprintf("batch %d was published in blobs: add to da.beacon a consensus client or a blob archive that still has them", first.First))
	case da.ProviderAltDA:
		ways = append(ways, fmt.Sprintf("batch %d was published to an alt-DA server: set da.altda to a server that still has it", first.First))
	case da.ProviderCalldata:
		ways = append(ways, fmt.Sprintf("batch %d is in the call data of transaction %x: add to l1.endpoints a node that still has it", first.First, wanted.TxHash))
	}
	ways = append(ways, fmt.Sprintf("put the payloads back from a copy of the archive, and run this again; batch %d is the object %s", first.First, da.ObjectName(wanted.HeaderHash)))
	if p.span {
		return append(ways,
			"read a period that begins after a later checkpoint: `holdfast backup checkpoint list` shows them")
	}
	ways = append(ways, "if a replica's data directory is left, it needs no payloads: `holdfast recover --config FILE --survivor DIR`")
	if n := first.First - 1; n > 0 && p.config.Contract != nil {
		how := fmt.Sprintf("`--to \"batch %d\"`", n)
		if p.request.Goal == NewestState {
			how = "run this again once L1 no longer holds them"
		}
		ways = append(ways, fmt.Sprintf("give up the batches from %d on (%s); %s", first.First, how, p.Report.belowL1(n)))
	}
	return ways
}

// checkpointAfter finds the newest checkpoint that L1 anchors at batch n or later, and that the plan has not found damaged.
func (p *Plan) checkpointAfter(ctx context.Context, n uint64) (name string, ok bool) {
	list, _ := archive.NewCheckpoints(p.config.Set.Archive()).List(ctx) // an error leaves fewer to offer
	for _, l := range list {
		m := l.Manifest
		if m == nil || m.Batch < n || m.Batch > p.history.State.LastCommitted ||
			p.history.Commit(m.Batch).HeaderHash != m.HeaderHash {
			continue
		}
		if !slices.ContainsFunc(p.starts, func(s start) bool { return s.name == "checkpoint "+l.Name }) { // those were tried
			return l.Name, true
		}
	}
	return "", false
}
