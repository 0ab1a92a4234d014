package root

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// An operator can work while the session table is full. The command line has spare sessions, and needs none to list or end
// sessions, or to raise their limit.
func TestFullSessionTableIsCleared(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	made := mustRun(t, "init", "--dir", filepath.Join(dir, "c"), "--replicas", "1", "--base-port", strconv.Itoa(basePort(t)))
	endpoint := made["endpoints"].([]any)[0].(string)
	runNode(t, made["configs"].([]any)[0].(string), filepath.Join(dir, "data"), "sessions.max_sessions=3")
	mustRun(t, "cluster", "members", "list", "--wait", "1m", "--endpoints", endpoint)
	do := func(args string) map[string]any {
		t.Helper()
		return mustRun(t, append(strings.Fields(args), "--endpoints", endpoint)...)
	}

	s := openSession(t, endpoint)
	if _, err := s.Submit(t.Context(), command.Transition{Kind: command.CancelAll, Account: 1}); err != nil {
		t.Fatal(err)
	}
	openSession(t, endpoint)
	openSession(t, endpoint)
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if _, err = c.OpenSession(t.Context(), "late"); wire.ErrorDetails(err).Reason != wire.ReasonSessionLimit {
		t.Errorf("a client's session while the table is full: %v", err)
	}
	do("market asset register --asset 100 --token eth --decimals 9")
	for range 16 { // the command line's spare sessions are limited too
		if _, err = c.OpenSession(t.Context(), wire.CommandLine); err != nil {
			t.Fatal(err)
		}
	}
	_, code, said := runJSON(t, "market", "create", "7", "--base", "1", "--quote", "2", "--endpoints", endpoint)
	if code != exitcode.Failed || !strings.Contains(said, "holdfast cluster sessions end --idle") {
		t.Errorf("a transition without a spare session: status %d: %s", code, said)
	}
	do("config set sessions.max_sessions 100")
	if _, err = c.OpenSession(t.Context(), wire.CommandLine); err != nil {
		t.Errorf("under a higher limit: %v", err)
	}
	mustRun(t, "cluster", "sessions", "end", "--owner", wire.CommandLine, "--endpoints", endpoint)
	do("config unset sessions.max_sessions")
	list := do("cluster sessions list --owner test")
	all := list["sessions"].([]any)
	if first := all[0].(map[string]any); len(all) != 3 || list["open"] != 3.0 || list["most"] != 3.0 || first["next"] != 2.0 || first["receipts"] != 1.0 {
		t.Fatalf("%v", list)
	}
	number := strconv.FormatUint(s.State().ID, 10)
	if doc := do("cluster sessions end " + number); doc["ended"] != 1.0 {
		t.Errorf("%v", doc)
	}
	_, code, said = runJSON(t, "cluster", "sessions", "end", number, "--endpoints", endpoint)
	if code != exitcode.NotFound {
		t.Errorf("status %d: %s", code, said)
	}
	openSession(t, endpoint)
	if doc := do("cluster sessions end --owner nobody"); doc["ended"] != 0.0 {
		t.Errorf("%v", doc)
	}
	if doc := do("cluster sessions end --idle 1h"); doc["ended"] != 0.0 {
		t.Errorf("%v", doc)
	}
	if doc := do("cluster sessions end --owner test"); doc["ended"] != 3.0 {
		t.Errorf("%v", doc)
	}
	if list = do("cluster sessions list"); list["open"] != 0.0 {
		t.Errorf("%v", list)
	}
	if _, err = s.Submit(t.Context(), command.Transition{Kind: command.CancelAll, Account: 1}); err == nil {
		t.Error("a session that has ended takes a transition")
	}
}
