package node

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// The state machine recovers from its own panic, so the runtime prints no stack. The log must have it.
func TestTheStackOfAPanicIsLogged(t *testing.T) {
	var log strings.Builder
	fatal := fatalHandler(slog.New(slog.NewTextHandler(&log, nil)), func(error) {})
	fatal(&fsm.PoisonError{Index: 7, Cause: errors.New("panic"), Stack: "fsm.applyEntry"})
	if !strings.Contains(log.String(), "stack=fsm.applyEntry") {
		t.Errorf("logged %s", log.String())
	}
}
