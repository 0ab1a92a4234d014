package fsm_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

func TestEveryAuditEntryIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	m := fsm.New(fsm.Config{Remedy: remedy.Exit, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	v := cursor.Verdict{Pair: cursor.LocalL1, Batch: 3, Finding: cursor.Reverted, Cause: cursor.CauseWithdrawn}
	for i, frame := range [][]byte{
		command.EncodeFrame(nil, command.TypeCursor, cursor.Append(nil, v)),
		command.EncodeFrame(nil, command.TypeCursor, cursor.Append(nil, cursor.OperatorAction{Who: "w", Method: "m"})),
		command.EncodeFrame(nil, command.TypeResume, command.Resume{Scope: command.ScopeAnchoring}.Append(nil)),
	} {
		m.Apply(&raft.Log{Index: uint64(i + 1), Term: 1, Type: raft.LogCommand, Data: frame})
	}
	for _, want := range []string{
		"pair=local_l1 finding=reverted", "anchoring=true cause=l1_differs", "--batch 2", "kind=operator", "msg=resumed",
	} {
		if strings.Count(log.String(), want) != 1 {
			t.Errorf("%q is not logged once:\n%s", want, &log)
		}
	}
}
