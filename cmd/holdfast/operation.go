package main

// A long operation of a replica is a stream: messages of progress, and then a result.

import (
	"cmp"
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// awaitResult runs an operation that reports its progress and ends with a result. It may take as long as wait.
func awaitResult[M interface {
	GetProgress() *pb.Progress
	GetResult() *R
}, R any](ctx context.Context, a *app, wait time.Duration, run func(*client.Client, context.Context, func(M) error) error) (result *R, err error) {
	stages := stagePrinter{out: a.output}
	err = a.allowing(wait).withClient(ctx, func(ctx context.Context, c *client.Client) error {
		return run(c, ctx, func(m M) error {
			stages.print(m.GetProgress())
			if r := m.GetResult(); r != nil {
				result = r
			}
			return nil
		})
	})
	return result, err
}

// progressInterval is the time between two lines about one stage.
const progressInterval = 10 * time.Second

// stagePrinter prints the progress of one operation on standard error: the beginning and the end of each stage, and a line
// every progressInterval between them.
type stagePrinter struct {
	out     *output
	stage   string // of the last line
	printed time.Time
}

func (s *stagePrinter) print(p *pb.Progress) {
	if p == nil {
		return
	}
	ended := p.GetTotal() > 0 && p.GetDone() >= p.GetTotal()
	if p.GetStage() == s.stage && !ended && time.Since(s.printed) < progressInterval {
		return
	}
	s.stage, s.printed = p.GetStage(), time.Now()
	if p.GetTotal() > 0 {
		s.out.progress("%s, %d of %d: %s", stageText(p.GetStage()), p.GetDone(), p.GetTotal(), p.GetText())
		return
	}
	s.out.progress("%s: %s", stageText(p.GetStage()), p.GetText())
}

// stageText returns the words for a stage of a replica's operation or of a recovery. The stages of synchronize are
// heads, whose names need none.
func stageText(stage string) string {
	return cmp.Or(map[string]string{
		"recover_status": "checking recovery", "verify": "verifying", "wait": "waiting", "reconcile": "reconciling",
		"read": "reading", "compare": "comparing", "execute": "executing",

		string(recovery.StageAnchors): "reading L1", string(recovery.StageCheckpoint): "loading the checkpoint",
		string(recovery.StagePayloads): "reading payloads", string(recovery.StageReplay): "executing batches",
		string(recovery.StageTakeOver): "taking over the contract", string(recovery.StageWrite): "writing the state",
	}[stage], stage)
}
