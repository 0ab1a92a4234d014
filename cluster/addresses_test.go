package cluster

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// move gives stopped replicas new addresses, and puts these into every replica's configuration.
func (g *group) move(moved ...*replica) {
	g.t.Helper()
	peers := append([]Peer(nil), g.replicas[0].cfg.Peers...)
	for i, r := range g.replicas {
		for _, m := range moved {
			if m != r {
				continue
			}
			l, err := loopback.Listen()
			if err != nil {
				g.t.Fatal(err)
			}
			r.cfg.Listener, r.cfg.Bind = l, l.Addr().String()
			peers[i].Addr = r.cfg.Bind
		}
	}
	for _, r := range g.replicas {
		r.cfg.Peers = peers
	}
}

// logBuffer is a log that a test reads while it is written.
type logBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (w *logBuffer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.buf.Write(p)
}

func (w *logBuffer) has(s string) bool { return w.count(s) > 0 }

func (w *logBuffer) count(s string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.buf.String(), s)
}

// A cluster whose members have all moved says so, and goes on with its history once the new addresses are noted.
func TestAllMembersMove(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, nil)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	c := &client{g: g, session: 1}
	if _, err := c.next(ctx); err != nil {
		t.Fatal(err)
	}
	g.awaitEqual()
	lineage := g.replicas[0].ledger.Position().Lineage
	for _, r := range g.replicas { // the file follows the members within a moment
		if err := poll(t, func() bool { _, err := os.Stat(filepath.Join(r.cfg.DataDir, membersFile)); return err == nil }); err != nil {
			t.Fatal(err)
		}
		g.crash(r)
	}
	g.move(g.replicas...)

	said := &logBuffer{}
	first := g.replicas[0]
	first.cfg.Seals, first.cfg.OnFatal = nil, func(error) {}
	node, err := Open(ctx, first.cfg, newLedger(), slog.New(slog.NewTextHandler(said, nil)))
	if err != nil {
		t.Fatal(err)
	}
	if err := poll(t, func() bool { return said.has("raft.peers has other addresses") && said.has("readdress") }); err != nil {
		t.Error(err)
	}
	if _, err := Readdress(first.cfg.DataDir, first.cfg.Peers); !errors.Is(err, storage.ErrLocked) {
		t.Errorf("the addresses of a replica that runs are changed: %v", err)
	}
	if err := node.Close(ctx); err != nil {
		t.Fatal(err)
	}
	first.cfg.Listener = nil

	for _, r := range g.replicas {
		if changed, err := Readdress(r.cfg.DataDir, r.cfg.Peers); err != nil || len(changed) != 3 {
			t.Fatalf("%v: %v", changed, err)
		}
		g.open(r)
	}
	if _, err := c.next(ctx); err != nil {
		t.Fatal(err)
	}
	g.awaitEqual()
	if got := g.replicas[0].ledger.Position().Lineage; got != lineage || g.replicas[0].ledger.count() != 2 {
		t.Errorf("lineage %x instead of %x", got, lineage)
	}
	for _, r := range g.replicas {
		if err := poll(t, func() bool {
			_, err := os.Stat(filepath.Join(r.cfg.DataDir, addressesFile))
			return errors.Is(err, fs.ErrNotExist)
		}); err != nil {
			t.Errorf("%s keeps its note: %v", r.id, err)
		}
		for _, m := range r.node.Membership().Members {
			if p := r.cfg.peer(m.ID); p.Addr != m.Addr {
				t.Errorf("%s has %s at %s, not at %s", r.id, m.ID, m.Addr, p.Addr)
			}
		}
	}
}

// One member that has moved, with its data, is found again at its new address.
func TestOneMemberMoves(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, steady)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	l := g.healthyLeader(t)
	moved := g.followers(l)[0]
	g.crash(moved)
	g.move(moved)
	g.open(moved)
	addr := moved.cfg.Bind
	if _, err := l.node.Replace(ctx, Replacement{ID: moved.id, NewAddr: addr}, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := (&client{g: g, session: 1}).next(ctx); err != nil {
		t.Fatal(err)
	}
	g.awaitEqual()
	if err := poll(t, func() bool { m := g.leader().node.Membership(); return m.Tolerance() == 1 }); err != nil {
		t.Errorf("%v: %+v", err, l.node.Membership())
	}
}
