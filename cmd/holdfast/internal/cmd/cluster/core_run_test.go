package clustercmd

import (
	"io"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
)

// An engine can only send an order of unknown outcome again, so the sidecar's client refuses used ids without a flag.
// The other commands share the App, and must not.
func TestTheSidecarRefusesUsedIDs(t *testing.T) {
	a := app.New("test", nil, nil, io.Discard, io.Discard)
	c := newCoreRun(a)
	if a.RefuseUsed != 0 {
		t.Errorf("every command refuses used ids for %v", a.RefuseUsed)
	}
	if err := c.RunE(c, []string{"a"}); err == nil || a.RefuseUsed != 5*time.Minute { // it lacks an engine
		t.Errorf("the sidecar refuses used ids for %v: %v", a.RefuseUsed, err)
	}
}
