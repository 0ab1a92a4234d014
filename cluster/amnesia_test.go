package cluster

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// copyDirectory copies a data directory as it is, while its node runs or not, and returns where the copy is.
func copyDirectory(t *testing.T, from string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	copyInto(t, from, to)
	return to
}

// copyInto copies as cp does: it writes into the files that exist, and removes none.
func copyInto(t *testing.T, from, to string) {
	t.Helper()
	err := filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // removed meanwhile
		}
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.MkdirAll(filepath.Join(to, rel), 0o750)
		}
		return copyFile(path, filepath.Join(to, rel))
	})
	if err != nil {
		t.Fatal(err)
	}
}

// copyFile leaves the copying to the kernel: reading a segment of the log into memory is slow under the race detector.
func copyFile(from, to string) error {
	source, err := os.Open(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // removed meanwhile
	}
	if err != nil {
		return err
	}
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return errors.Join(err, source.Close())
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, source.Close(), target.Close())
}

// putBack replaces a replica's directory by a copy.
func putBack(t *testing.T, r *replica, from string) {
	t.Helper()
	remove(t, r.cfg.DataDir)
	if err := os.Rename(from, r.cfg.DataDir); err != nil {
		t.Fatal(err)
	}
}

// submitIn commits one transition in a session of its own.
func (g *group) submitIn(t *testing.T, session uint64) {
	t.Helper()
	if _, err := (&client{g: g, session: session}).next(oneMinute(t)); err != nil {
		t.Fatal(err)
	}
}

// awaitApplied waits until every running replica has applied the transitions of these sessions.
func (g *group) awaitApplied(t *testing.T, sessions ...uint64) {
	t.Helper()
	for _, r := range g.replicas {
		for _, s := range sessions {
			eventually(t, fmt.Sprintf("%s to hold the transition of session %d", r.id, s), func() bool {
				_, ok := r.ledger.has(s, 1)
				return r.node == nil || ok
			})
		}
	}
}

// awaitAmnesia waits until a replica knows that it forgot something.
func awaitAmnesia(t *testing.T, r *replica) {
	t.Helper()
	eventually(t, r.id+" to learn that it forgot something", func() bool {
		return strings.HasPrefix(r.node.gate.Problem(), "lost durable state")
	})
}

// requireNoAmnesia fails the test if a replica was ever told that it forgot something.
func (g *group) requireNoAmnesia(t *testing.T) {
	t.Helper()
	for _, r := range g.replicas {
		if n := r.node; n != nil && (n.gate.Problem() != "" || n.ownStatus().GetBiography().GetInvited() != 0 || r.resyncs()) {
			t.Errorf("%s remembers everything, and is told otherwise: %v", r.id, n.ownStatus())
		}
	}
}

// awaitRunNoted waits until the others have heard of a replica's present run and noted it.
func (g *group) awaitRunNoted(t *testing.T, r *replica) {
	t.Helper()
	g.awaitRunNotedBy(t, r, g.followers(r)...)
}

func (g *group) awaitRunNotedBy(t *testing.T, r *replica, others ...*replica) {
	t.Helper()
	for _, o := range others {
		eventually(t, o.id+" to note the run of "+r.id, func() bool {
			noted, b := &peerv1.Memory{}, r.node.ownStatus().GetBiography()
			raw, err := o.node.stores.Stable.Get(promisesKey)
			return err == nil && proto.Unmarshal(raw, noted) == nil && noted.GetOthers()[r.id].GetRun().GetId() == b.GetLatest()[len(b.GetLatest())-1].GetId()
		})
	}
}

// logStores are the settings that choose each log store.
var logStores = map[string]func(*Config){
	storage.StoreBoltDB: func(c *Config) { c.LogStore = storage.StoreBoltDB },
	storage.StoreWAL:    func(c *Config) { c.LogStore = storage.StoreWAL },
}

// Invariants 6 and 11: a member whose disk comes back from an older copy elects no leader together with the members that
// were away meanwhile. It is filled once a majority runs that remembers its promises.
func TestAnOlderCopyGivesNoVote(t *testing.T) {
	t.Parallel()
	for store, tune := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			for _, size := range []int{3, 5} {
				for i := range size {
					if testing.Short() && i > 0 {
						continue
					}
					t.Run(fmt.Sprint(ids(size)[i], " of ", size), func(t *testing.T) {
						t.Parallel()
						g := newTCP(t, size, tune)
						victim := g.replicas[i]
						others := g.followers(victim)
						away, stay := others[:size/2], others[size/2:]
						g.submitIn(t, 1)
						g.crash(victim)
						older := copyDirectory(t, victim.cfg.DataDir)
						g.open(victim)
						g.awaitRunNoted(t, victim)
						for _, r := range away {
							g.crash(r)
						}
						g.submitIn(t, 2)
						for _, r := range slices.Concat(stay, []*replica{victim}) {
							g.crash(r)
						}
						putBack(t, victim, older)
						for _, r := range slices.Concat(away, []*replica{victim}) {
							g.open(r)
						}
						awaitAmnesia(t, victim)
						for _, r := range stay {
							g.open(r)
						}
						g.awaitRefilled(t, victim)
						g.awaitApplied(t, 1, 2)
					})
				}
			}
		})
	}
}

// inEveryGroup runs a test with each log store, in groups of three and of five.
func inEveryGroup(t *testing.T, test func(t *testing.T, g *group)) {
	t.Helper()
	for store, tune := range logStores {
		for _, size := range []int{3, 5} {
			if testing.Short() && size > 3 {
				continue
			}
			t.Run(fmt.Sprint(store, "/", size), func(t *testing.T) {
				t.Parallel()
				test(t, newTCP(t, size, tune))
			})
		}
	}
}

// Invariant 6: if a majority comes back from older copies, no replica leads and the others keep their logs. With the newest
// directories the group goes on, and has lost nothing.
func TestTwoOlderCopiesHaltTheGroup(t *testing.T) {
	t.Parallel()
	inEveryGroup(t, func(t *testing.T, g *group) {
		t.Helper()
		victims, rest := g.replicas[:peers.Quorum(len(g.replicas))], g.replicas[peers.Quorum(len(g.replicas)):]
		honest := rest[0]
		g.submitIn(t, 1)
		var older, newest []string
		for _, r := range victims {
			g.crash(r)
			older = append(older, copyDirectory(t, r.cfg.DataDir))
			g.open(r)
			g.awaitRunNoted(t, r)
		}
		g.submitIn(t, 2)
		g.awaitApplied(t, 2)
		for _, r := range g.replicas {
			g.crash(r)
		}
		for i, r := range victims {
			newest = append(newest, copyDirectory(t, r.cfg.DataDir))
			putBack(t, r, older[i])
			g.open(r)
		}
		honest.log = &logBuffer{}
		for _, r := range rest { // the last, so that the copies could have elected one of them
			g.open(r)
		}
		for _, r := range victims {
			awaitAmnesia(t, r)
		}
		last, err := honest.node.stores.Reach()
		if err != nil {
			t.Fatal(err)
		}
		leads := func(r *replica) bool { return r.node.IsLeader() }
		campaigns := func() int { return honest.log.count("entering candidate state") }
		before := campaigns()
		eventually(t, "a whole election", func() bool { // it is over when the next one starts
			return campaigns() >= before+2 || slices.ContainsFunc(g.replicas, leads)
		})
		if now, err := honest.node.stores.Reach(); err != nil || now < last {
			t.Errorf("the honest one's log ended at %d and ends at %d, %v", last, now, err)
		}
		if slices.ContainsFunc(g.replicas, leads) {
			t.Error("somebody leads")
		}
		for i, r := range victims {
			g.crash(r)
			putBack(t, r, newest[i])
			g.open(r)
		}
		g.leader()
		g.submitIn(t, 3)
		g.awaitApplied(t, 1, 2, 3)
	})
}

// Invariant 6: the others also detect a copy that was made while the replica ran, however little the replica did
// afterwards.
func TestACopyOfARunningReplicaIsOlder(t *testing.T) {
	t.Parallel()
	for store, tune := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g := newTCP(t, 3, tune)
			g.submitIn(t, 1)
			for _, victim := range g.replicas {
				older, b := copyDirectory(t, victim.cfg.DataDir), victim.node.ownStatus().GetBiography()
				copied := b.GetLatest()[len(b.GetLatest())-1].GetBeats() + 1 // a write is on disk before it is reported
				eventually(t, "a later record of "+victim.id+" to be heard of", func() bool {
					return !slices.ContainsFunc(g.followers(victim), func(o *replica) bool {
						p := o.node.gate.Remembered(victim.id)
						return p.GetRuns() < b.GetRuns() || p.GetRun().GetBeats() <= copied
					})
				})
				g.submitIn(t, 2+uint64(victim.id[0]))
				g.crash(victim)
				putBack(t, victim, older)
				g.open(victim)
				eventually(t, victim.id+" to be found out", func() bool {
					return victim.resyncs() || victim.node.ownStatus().GetBiography().GetInvited() > 0
				})
				g.awaitRefilled(t, victim)
			}
			g.awaitEqual()
		})
	}
}

// The check for lost state raises no false alarm: neither after crashes of all replicas under load, nor after a
// leader replaced uncommitted entries.
func TestHonestReplicasAreBelieved(t *testing.T) {
	t.Parallel()
	for store, tune := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g := newTCP(t, 3, tune)
			f := g.startLoad(t)
			for range 5 {
				f.awaitProgress(t)
				for _, r := range g.replicas {
					g.crash(r)
				}
				for _, r := range g.replicas {
					g.open(r)
				}
				leader := g.leader()
				g.requireNoAmnesia(t)
				// The leader's next entries are never committed, and are replaced when it comes back.
				others := g.followers(leader)
				for _, r := range others {
					g.crash(r)
				}
				last := leader.node.raft.LastIndex()
				eventually(t, "entries that nobody else has", func() bool { return leader.node.raft.LastIndex() > last || !leader.node.IsLeader() })
				g.crash(leader)
				for _, r := range others {
					g.open(r)
				}
				g.requireNoAmnesia(t)
				f.awaitProgress(t)
				g.open(leader)
			}
			f.stop()
			g.awaitEqual()
			g.requireNoAmnesia(t)
		})
	}
}

// A status exchange can outlast the stores of a replica that stops, because gRPC does not wait for its handlers.
func TestAStoppedReplicaHasLostNothing(t *testing.T) {
	t.Parallel()
	g := newTCP(t, 3, nil)
	leader := g.leader()
	voter := g.replicas[slices.IndexFunc(g.replicas, func(r *replica) bool {
		return leader.node.gate.Remembered(r.id).GetVoted() > 0
	})]
	server := voter.node.PeerServer()
	late := &peerv1.ExchangeRequest{Status: leader.node.ownStatus(), Remembered: leader.node.gate.Remembered(voter.id)}
	if err := voter.node.Close(oneMinute(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := server.Exchange(t.Context(), late); err != nil {
		t.Fatal(err)
	}
	if _, err := server.ConfirmTerm(t.Context(), &peerv1.ConfirmTermRequest{}); err == nil {
		t.Error("it confirms its term, although it would no longer notice a lost vote")
	}
	g.crash(leader)
	g.open(voter)
	g.requireNoAmnesia(t)
	g.submitIn(t, 1) // no majority is left without it
}

// A node whose data directory is deleted or replaced ends, before it votes again or makes a new directory for a snapshot.
func TestADirectoryThatGoesEndsItsNode(t *testing.T) {
	t.Parallel()
	for store, tune := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g := newTCP(t, 3, tune)
			victim := g.followers(g.leader())[0]
			for _, r := range g.replicas {
				waitLineage(t, r)
			}
			for name, change := range map[string]func(dir, away string) error{
				"deleted": os.Rename, // removing it file by file could meet one that is being written
				"replaced": func(dir, away string) error {
					return errors.Join(os.Rename(dir, away), os.Mkdir(dir, 0o750))
				},
				"store": func(dir, _ string) error { return os.Remove(filepath.Join(dir, stableFile)) },
			} {
				if err := change(victim.cfg.DataDir, filepath.Join(t.TempDir(), "away")); err != nil {
					t.Fatal(err)
				}
				if err := victim.node.stores.Stable.SetUint64([]byte("LastVoteTerm"), 1<<40); !errors.As(err, new(*storage.MovedError)) {
					t.Errorf("%s: a vote is given: %v", name, err)
				}
				_, refusal := victim.node.stores.Snapshots.Create(1, 1, 1, storage.Voters(victim.cfg.Peers), 1, victim.node.network)
				if !errors.As(refusal, new(*storage.MovedError)) {
					t.Errorf("%s: a snapshot is made: %v", name, refusal)
				}
				select {
				case err := <-victim.fatals:
					if !errors.As(err, new(*storage.MovedError)) {
						t.Errorf("%s: it ended with %v", name, err)
					}
				case <-time.After(time.Minute):
					t.Fatalf("%s: the node goes on", name)
				}
				g.crash(victim)
				g.open(victim)
				eventually(t, "the invitation", func() bool { return victim.node.ownStatus().GetBiography().GetInvited() > 0 })
				g.awaitRefilled(t, victim)
			}
		})
	}
}

// A clone, a process on a copy of a member's directory, takes no part. The clone and the original both report it.
func TestACopyBesideItsOriginalTakesNoPart(t *testing.T) {
	t.Parallel()
	inEveryGroup(t, func(t *testing.T, g *group) {
		t.Helper()
		original := g.followers(g.leader())[0]
		g.submitIn(t, 1)
		second := &replica{id: original.id, cfg: original.cfg}
		second.cfg.DataDir, second.cfg.Bind = copyDirectory(t, original.cfg.DataDir), "127.0.0.1:0"
		g.open(second)
		t.Cleanup(func() { g.crash(second) })
		eventually(t, "the second one to say that it is one", func() bool { return strings.Contains(second.node.gate.Problem(), "another process") })
		eventually(t, "the original to say so", func() bool { return strings.Contains(original.node.gate.Problem(), "another process") })
		if err := second.node.gate.MayVote(); err == nil {
			t.Error("it votes")
		}
		g.submitIn(t, 2)
		g.awaitApplied(t, 1, 2)
		if s := g.leader().node.raft.Servers()[original.id]; s.Suffrage != 0 {
			t.Errorf("the original is %v", s.Suffrage)
		}
	})
}
