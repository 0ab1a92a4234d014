//go:build linux

package process_test

// A replica refuses a start with a wrong setting or directory. With a damaged log or snapshot it starts, and the others
// refill it.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// expectRefusal starts a replica with further settings. It must end with a status above 0, and a message that has all the
// words.
func (c *cluster) expectRefusal(t *testing.T, r *replica, env []string, words ...string) {
	t.Helper()
	logPath := filepath.Join(t.TempDir(), "log.txt")
	p := run(t, binary(t), logPath, append(append([]string{}, r.env...), env...), "node", "--config", r.config)
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-p.Ended():
	case <-timer.C:
		must(t, p.Signal(syscall.SIGKILL))
		p.Wait()
		t.Errorf("%s goes on", r.id)
	}
	out, err := os.ReadFile(logPath)
	must(t, err)
	if p.Wait() <= 0 {
		t.Errorf("status %d, want an error's", p.Wait())
	}
	// The message for people follows the log lines.
	_, message, found := bytes.Cut(out, []byte("\nholdfast: "))
	if !found {
		message, found = bytes.CutPrefix(out, []byte("holdfast: "))
	}
	for _, w := range words {
		if !found || !strings.Contains(string(message), w) {
			t.Errorf("the message does not say %q:\n%s", w, out)
		}
	}
	t.Logf("%s", bytes.TrimSpace(message))
}

// repaired matches the end of a resync, or the start on a log that has every entry of the damaged snapshots.
var repaired = regexp.MustCompile("resynced from the other replicas|snapshot could not be restored")

// expectRefill starts a replica on damaged stores. Its log must name the damage with all the words, and the others must
// refill it.
func (c *cluster) expectRefill(t *testing.T, r *replica, words ...string) {
	t.Helper()
	before, err := os.ReadFile(r.logPath())
	must(t, err)
	c.start(r)
	var said []byte
	await(t, "the replica to be filled", func(context.Context) error {
		log, err := os.ReadFile(r.logPath())
		if err != nil {
			return err
		}
		if said = bytes.TrimPrefix(log, before); !repaired.Match(said) {
			return errors.New("not yet")
		}
		return nil
	})
	for _, w := range words {
		if !bytes.Contains(said, []byte(w)) {
			t.Errorf("the log does not say %q:\n%s", w, said)
		}
	}
	c.awaitCaughtUp()
}

// Replicas start and take writes while L1 is down. They anchor everything when L1 is back, also after a second outage.
func TestL1DownAtStart(t *testing.T) {
	c := initCluster(t, options{})
	c.l1.SetFault(embedded.FaultRefuse)
	c.startAll()
	c.awaitLeader()
	l := newLoad(c, 3)
	l.awaitProgress()
	c.l1.SetFault(embedded.FaultNone)
	c.awaitCommit()
	c.l1.SetFault(embedded.FaultUnavailable)
	l.awaitProgress()
	c.l1.SetFault(embedded.FaultNone)
	c.awaitCommit()
	l.conclude()
}

// A start with a wrong setting or directory ends with a message that names the fault. A replica with damaged stores is
// refilled by the others. Nothing is lost either way (invariant 6).
func TestBadStarts(t *testing.T) {
	c := newCluster(t, options{env: []string{
		"HOLDFAST_RAFT_SNAPSHOT_ENTRIES=200", "HOLDFAST_RAFT_SNAPSHOT_INTERVAL=500ms", "HOLDFAST_RAFT_TRAILING_ENTRIES=50",
		"HOLDFAST_BATCHES_MAX_AGE=1s", // what is tested here has nothing to do with batches
	}})
	l := newLoad(c, 5)
	victim := c.replicas[2]
	await(t, "a snapshot", func(context.Context) error {
		if len(snapshots(t, filepath.Join(victim.dir, "data"))) == 0 {
			return errors.New("none yet")
		}
		return nil
	})
	c.kill(victim)

	t.Run("data directory in use", func(t *testing.T) {
		r := c.awaitLeader()
		c.expectRefusal(t, r, c.otherPorts(t), "data directory is in use by another process", r.dir)
	})
	t.Run("port in use", func(t *testing.T) { c.portsInUse(t, victim) })
	t.Run("wrong L1 chain id", func(t *testing.T) {
		c.expectRefusal(t, victim, []string{"HOLDFAST_L1_CHAIN_ID=31337"}, "serves chain 1337", "says 31337", "l1.chain_id")
	})
	t.Run("directory of another node", func(t *testing.T) {
		c.expectRefusal(t, victim, []string{"HOLDFAST_NODE_DATA_DIR=" + c.directoryOwnedBy(t, c.replicas[0])}, "another node id", "node1 there")
	})
	t.Run("directory of another cluster", func(t *testing.T) {
		c.expectRefusal(t, victim, []string{"HOLDFAST_NODE_CLUSTER=other"}, "another cluster", "holdfast there, other here")
	})
	t.Run("directory of another lineage", func(t *testing.T) { c.otherLineage(t, victim) })
	t.Run("truncated log", func(t *testing.T) {
		path := filepath.Join(victim.dir, "data", "raft.db")
		info, err := os.Stat(path)
		must(t, err)
		must(t, os.Truncate(path, info.Size()/4)) // bbolt doubles its file, so the second half may hold nothing
		c.expectRefill(t, victim, "log is damaged", path, "truncated")
	})
	t.Run("every snapshot with a flipped bit", func(t *testing.T) {
		data := filepath.Join(victim.dir, "data")
		await(t, "a snapshot of its own", func(context.Context) error {
			if len(snapshots(t, data)) == 0 {
				return errors.New("none yet")
			}
			return nil
		})
		c.kill(victim)
		flipBit(t, snapshots(t, data)...)
		c.expectRefill(t, victim, "snapshot", "quarantined", data)
		c.kill(victim)
	})
	if t.Failed() {
		return
	}

	// Nothing was lost: the replica goes on from its own directory.
	c.start(victim)
	c.awaitCaughtUp()
	// The way out of every refusal above: an empty directory, filled by the others.
	c.kill(victim)
	must(t, os.Rename(filepath.Join(victim.dir, "data"), filepath.Join(victim.dir, "aside")))
	c.start(victim)
	l.conclude()
}

func flipBit(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		b, err := os.ReadFile(path)
		must(t, err)
		b[len(b)/2] ^= 1
		must(t, os.WriteFile(path, b, 0o600))
	}
}

// snapshots returns the state files of all snapshots in a data directory.
func snapshots(t *testing.T, data string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(data, "snapshots", "*-*", "state.bin"))
	must(t, err)
	kept := paths[:0]
	for _, p := range paths {
		if filepath.Ext(filepath.Dir(p)) != ".tmp" {
			kept = append(kept, p)
		}
	}
	return kept
}

// otherPorts returns settings that bind free ports.
func (c *cluster) otherPorts(t *testing.T) []string {
	t.Helper()
	base := freePorts(t)
	return []string{
		fmt.Sprintf("HOLDFAST_RPC_BIND=127.0.0.1:%d", base+101), fmt.Sprintf("HOLDFAST_HTTP_BIND=127.0.0.1:%d", base+201),
		fmt.Sprintf("HOLDFAST_RAFT_BIND=127.0.0.1:%d", base+1),
	}
}

func (c *cluster) portsInUse(t *testing.T, victim *replica) {
	t.Helper()
	for _, key := range []string{"rpc.bind", "http.bind", "raft.bind"} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		variable := "HOLDFAST_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
		c.expectRefusal(t, victim, []string{variable + "=" + l.Addr().String()}, key, l.Addr().String(), "another process listens")
		must(t, l.Close())
	}
}

// directoryOwnedBy makes a directory with the file that names another replica as its owner.
func (c *cluster) directoryOwnedBy(t *testing.T, of *replica) string {
	t.Helper()
	to := t.TempDir()
	b, err := os.ReadFile(filepath.Join(of.dir, "data", "VERSION"))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(to, "VERSION"), b, 0o600))
	return to
}

// otherLineage lets a second cluster of the same name begin a history of its
// own, and starts the victim with a directory of that.
func (c *cluster) otherLineage(t *testing.T, victim *replica) {
	t.Helper()
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), binary(t), "init", "--dir", dir, "--base-port", strconv.Itoa(freePorts(t))).CombinedOutput()
	if err != nil {
		t.Fatalf("holdfast init: %v\n%s", err, out)
	}
	var others []*harness.Process
	env := []string{"HOLDFAST_ZKVM_CACHE_DIR=" + guestCache()} // or executors, which outlive a killed replica, would write to dir
	for i := range 3 {
		home := filepath.Join(dir, fmt.Sprintf("node%d", i+1))
		config := filepath.Join(home, "holdfast.yaml")
		others = append(others, run(t, binary(t), filepath.Join(home, "log.txt"), env, "node", "--config", config))
	}
	data := filepath.Join(dir, victim.id, "data")
	await(t, "the other cluster's lineage", func(context.Context) error {
		b, err := os.ReadFile(filepath.Join(data, "VERSION"))
		if err == nil && !bytes.Contains(b, []byte("lineage")) {
			err = fs.ErrNotExist
		}
		return err
	})
	for _, p := range others {
		must(t, p.Signal(syscall.SIGKILL))
		p.Wait()
	}
	c.expectRefusal(t, victim, []string{"HOLDFAST_NODE_DATA_DIR=" + data}, "another lineage")
}
