package duty

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestOneCauseIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	r := NewRunner(slog.New(slog.NewTextHandler(&log, nil)))
	for _, text := range []string{
		"StatusCode: 503, RequestID: 18A3F09C2B7E4D11, HostID: dd9025bab4+ad/464=, api error SlowDown",
		"StatusCode: 503, RequestID: 18A3F0AA00C1E2F7, HostID: 7b049177c9+5e/b6e=, api error SlowDown",
		"StatusCode: 403, RequestID: 18A3F0B2D4E6F801, HostID: 7b049177c9+5e/b6e=, api error AccessDenied",
	} {
		r.failed(t.Context(), "publish", errors.New(text))
	}
	if lines := strings.Count(log.String(), "\n"); lines != 2 {
		t.Errorf("%d lines for two causes:\n%s", lines, &log)
	}
}
