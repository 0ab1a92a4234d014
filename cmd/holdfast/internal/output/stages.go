package output

import (
	"cmp"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// progressInterval is the time between two lines about one stage.
const progressInterval = 10 * time.Second

// StagePrinter prints the progress of one operation on standard error: the beginning and the end of each stage, and a
// line every progressInterval between them.
type StagePrinter struct {
	Out     *Printer
	stage   string // of the last line
	printed time.Time
}

// Print prints a message of progress, unless the same stage was reported a moment ago and has not ended.
func (s *StagePrinter) Print(p *pb.Progress) {
	if p == nil {
		return
	}
	ended := p.GetTotal() > 0 && p.GetDone() >= p.GetTotal()
	if p.GetStage() == s.stage && !ended && time.Since(s.printed) < progressInterval {
		return
	}
	s.stage, s.printed = p.GetStage(), time.Now()
	if p.GetTotal() > 0 {
		s.Out.Progress("%s, %d of %d: %s", StageText(p.GetStage()), p.GetDone(), p.GetTotal(), p.GetText())
		return
	}
	s.Out.Progress("%s: %s", StageText(p.GetStage()), p.GetText())
}

// StageText returns the words for a stage of a replica's operation or of a recovery. The stages of synchronize are
// heads, whose names need none.
func StageText(stage string) string {
	return cmp.Or(map[string]string{
		"recover_status": "checking recovery", "verify": "verifying", "wait": "waiting", "reconcile": "reconciling",
		"read": "reading", "compare": "comparing", "execute": "executing",

		string(recovery.StageLeader): "looking for a leader that still writes to the archive",

		string(recovery.StageAnchors): "reading L1", string(recovery.StageCheckpoint): "loading the checkpoint",
		string(recovery.StagePayloads): "reading payloads", string(recovery.StageReplay): "executing batches",
		string(recovery.StageTakeOver): "taking over the contract", string(recovery.StageWrite): "writing the state",
		string(recovery.StageTables): "writing the tables",
	}[stage], stage)
}
