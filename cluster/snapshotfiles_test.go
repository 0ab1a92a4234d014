package cluster

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// snapshot commits n transitions, has a replica take a snapshot, and returns the snapshot's directory.
func (g *group) snapshot(t *testing.T, c *client, r *replica, n int) string {
	t.Helper()
	for range n {
		c.commit(t)
	}
	g.awaitEqual()
	return g.snapshotAlone(t, c, r, 0)
}

// snapshotAlone is snapshot while other replicas may be down.
func (g *group) snapshotAlone(t *testing.T, c *client, r *replica, n int) string {
	t.Helper()
	for range n {
		c.commit(t)
	}
	if err := r.node.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	list, err := r.node.stores.Snapshots.List()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(r.cfg.DataDir, snapshotsDir, list[0].ID)
}

// rewrite changes a snapshot's claims.
func rewrite(t *testing.T, dir string, change func(map[string]any)) {
	t.Helper()
	path := filepath.Join(dir, "meta.json")
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	claims := map[string]any{}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err = decoder.Decode(&claims); err != nil {
		t.Fatal(err)
	}
	change(claims)
	if raw, err = json.Marshal(claims); err != nil {
		t.Fatal(err)
	}
	if err = os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
}

func firstServer(claims map[string]any) map[string]any {
	return claims["Configuration"].(map[string]any)["Servers"].([]any)[0].(map[string]any)
}

// Invariant 6: no replica serves a state that a damaged meta.json misplaces. An older snapshot and the log take over.
func TestNoClaimOfASnapshotIsBelieved(t *testing.T) {
	t.Parallel()
	damage := map[string]func(t *testing.T, dir string){
		"index": func(t *testing.T, dir string) { t.Helper(); rewrite(t, dir, func(c map[string]any) { c["Index"] = 9 }) },
		"term":  func(t *testing.T, dir string) { t.Helper(); rewrite(t, dir, func(c map[string]any) { c["Term"] = 99 }) },
		"size":  func(t *testing.T, dir string) { t.Helper(); rewrite(t, dir, func(c map[string]any) { c["Size"] = 9 }) },
		"configuration index": func(t *testing.T, dir string) {
			t.Helper()
			rewrite(t, dir, func(c map[string]any) { c["ConfigurationIndex"] = 2 })
		},
		"id": func(t *testing.T, dir string) {
			t.Helper()
			rewrite(t, dir, func(c map[string]any) { c["ID"] = "2-3-4" })
		},
		"suffrage": func(t *testing.T, dir string) {
			t.Helper()
			rewrite(t, dir, func(c map[string]any) { firstServer(c)["Suffrage"] = 1 })
		},
		"address": func(t *testing.T, dir string) {
			t.Helper()
			rewrite(t, dir, func(c map[string]any) { firstServer(c)["Address"] = "127.0.0.1:1" })
		},
		"unreadable": func(t *testing.T, dir string) { t.Helper(); cutFile(t, filepath.Join(dir, "meta.json"), 2) },
		"gone":       func(t *testing.T, dir string) { t.Helper(); remove(t, filepath.Join(dir, "meta.json")) },
		"index, of an older release": func(t *testing.T, dir string) {
			t.Helper()
			remove(t, filepath.Join(dir, claimsFile))
			rewrite(t, dir, func(c map[string]any) { c["Index"] = 9 })
		},
		"index and name, of an older release": func(t *testing.T, dir string) {
			t.Helper()
			remove(t, filepath.Join(dir, claimsFile))
			parts := strings.Split(filepath.Base(dir), "-")
			id := parts[0] + "-9999-" + parts[2]
			rewrite(t, dir, func(c map[string]any) { c["Index"], c["ID"] = 9999, id })
			if err := os.Rename(dir, filepath.Join(filepath.Dir(dir), id)); err != nil {
				t.Fatal(err)
			}
		},
	}
	g := newTCP(t, 3, nil)
	r := g.followers(g.leader())[0]
	c := &client{g: g, session: 1}
	g.snapshot(t, c, r, 5)
	for name, breakIt := range damage {
		dir := g.snapshot(t, c, r, 5)
		g.crash(r)
		breakIt(t, dir)
		if err := g.tryOpen(r); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := r.node.Damaged(); len(got) != 1 || filepath.Dir(got[0]) != filepath.Join(r.cfg.DataDir, damagedDir) {
			t.Errorf("%s: set aside %q", name, got)
		}
		c.commit(t)
		g.awaitEqual()
	}
}

// Where the log does not reach back to an older snapshot, the others fill the replica again.
func TestAGapBehindADamagedSnapshotIsFilled(t *testing.T) {
	t.Parallel()
	for _, store := range []string{storage.StoreBoltDB, storage.StoreWAL} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g := newTCP(t, 3, func(c *Config) { c.LogStore, c.TrailingLogs = store, 8 })
			r := g.followers(g.leader())[0]
			c := &client{g: g, session: 1}
			g.snapshot(t, c, r, 30)
			dir := g.snapshot(t, c, r, 30)
			c.commit(t)
			g.awaitEqual()
			g.crash(r)
			cutFile(t, filepath.Join(dir, "meta.json"), 2)
			g.open(r)
			if len(r.node.Damaged()) == 0 {
				t.Error("nothing was set aside")
			}
			c.commit(t)
			g.awaitEqual()
		})
	}
}
