//go:build linux

package main

// A disk returns one wrong bit. Most bytes of a data directory are preallocated or obsolete, so three of the faults
// aim at data that the replica needs. The fourth hits any file, including those that later releases add.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"
)

// flip is one way to damage a data directory.
type flip struct {
	// damage flips a bit, and says where.
	damage func(random *rand.Rand, dir string) (where string, err error)
	// verifier is the command whose subcommand verify must find the damage; empty if the bit may be one that nothing
	// reads.
	verifier string
	// mayRefuse allows the replica to refuse to start. The operator then gives it an empty directory.
	mayRefuse bool
}

func flipFaults() []fault {
	return []fault{
		{name: "flip-log", alone: true, begin: flip{damage: flipInLog}.begin},
		{name: "flip-record", alone: true, begin: flip{damage: flipInRecord, verifier: "log"}.begin},
		{name: "flip-snapshot", alone: true, begin: flip{damage: flipInSnapshot, verifier: "snapshot"}.begin},
		{name: "flip-any", alone: true, begin: flip{damage: flipInAnyFile, mayRefuse: true}.begin},
	}
}

func (f flip) begin(ctx context.Context, r *run) (activeFault, error) {
	h := r.victim()
	if err := await(ctx, recoveryLimit, func(context.Context) error {
		_, err := newestSnapshot(h.data()) // a replica that was just resynced may have none yet
		return err
	}); err != nil {
		return activeFault{}, err
	}
	if err := powerOff(h); err != nil {
		return activeFault{}, err
	}
	where, err := f.damage(r.random, h.data())
	if err != nil {
		return activeFault{}, err
	}
	active := activeFault{what: h.id + ", " + where}
	if f.verifier != "" {
		r.noteUnreported(active.what, h.findsDamage(ctx, f.verifier))
	}
	before, exits := r.logEnds(), h.exitCount()
	active.heal = func(ctx context.Context) error {
		if failed := f.awaitReturn(ctx, r, h, exits); failed != nil {
			return failed
		}
		for other, end := range before {
			if other != h && other.warned(end, "has forgotten") || other.warned(end, "leader lacks entries") {
				return fmt.Errorf("the log of %s blames an intact replica for the damage of %s", other.id, h.id)
			}
		}
		return os.RemoveAll(filepath.Join(h.data(), "damaged")) // as the runbook says; a replica quarantines only so often
	}
	return active, h.start()
}

// awaitReturn waits until the damaged replica is a healthy member again.
func (f flip) awaitReturn(ctx context.Context, r *run, h *host, exits int) error {
	return await(ctx, recoveryLimit, func(ctx context.Context) error {
		if f.mayRefuse && h.exitCount() > exits+1 {
			r.timeline.add("%s refuses to start, and gets an empty directory", h.id)
			if err := errors.Join(powerOff(h), h.wipe(), h.start()); err != nil {
				return err
			}
			exits = h.exitCount()
		}
		return r.cluster.healthy(ctx)
	})
}

// statusDamaged is the exit status of a verify command that has found damage.
const statusDamaged = 5

// findsDamage returns nil if a command's subcommand verify finds damage in the stopped replica's directory.
func (h *host) findsDamage(ctx context.Context, command string) error {
	verify := exec.CommandContext(ctx, h.program, "debug", command, "verify", "--data-dir", h.data())
	out, _ := verify.CombinedOutput()
	if status := verify.ProcessState.ExitCode(); status != statusDamaged {
		return fmt.Errorf("`holdfast debug %s verify` exits with status %d: %s", command, status, bytes.TrimSpace(out))
	}
	return nil
}

// recentLogBytes is about as much as the entries that a replica keeps behind its snapshot.
const recentLogBytes = 4096

func flipInLog(random *rand.Rand, dir string) (string, error) {
	segments, _ := filepath.Glob(filepath.Join(dir, "wal", "*.wal"))
	if len(segments) == 0 {
		return flipInBolt(random, dir, "logs")
	}
	slices.Reverse(segments)
	return flipInFirst(random, dir, segments, recentLogBytes)
}

// flipInRecord damages the stable store: the term, the vote, or what the replica remembers of the others.
func flipInRecord(random *rand.Rand, dir string) (string, error) {
	return flipInBolt(random, dir, "conf")
}

func flipInSnapshot(random *rand.Rand, dir string) (string, error) {
	path, err := newestSnapshot(dir)
	if err != nil {
		return "", err
	}
	return flipInFirst(random, dir, []string{path}, diskBytes)
}

// newestSnapshot returns the file with the state of the newest complete snapshot.
func newestSnapshot(dir string) (newest string, err error) {
	paths, _ := filepath.Glob(filepath.Join(dir, "snapshots", "*[0-9]", "state.bin"))
	var highest uint64
	for _, path := range paths {
		var term, index uint64
		if _, err = fmt.Sscanf(filepath.Base(filepath.Dir(path)), "%d-%d-", &term, &index); err == nil && index >= highest {
			newest, highest = path, index
		}
	}
	if newest == "" {
		return "", fmt.Errorf("%s has no snapshot", dir)
	}
	return newest, nil
}

func flipInAnyFile(random *rand.Rand, dir string) (string, error) {
	var paths []string
	if err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			paths = append(paths, path)
		}
		return err
	}); err != nil {
		return "", err
	}
	random.Shuffle(len(paths), func(i, j int) { paths[i], paths[j] = paths[j], paths[i] })
	return flipInFirst(random, dir, paths, diskBytes)
}

// flipInFirst damages the first of the files that has content. It flips a bit of a byte that is not zero, at most a
// distance before the last such byte. The file keeps its identity.
func flipInFirst(random *rand.Rand, dir string, paths []string, distance int) (string, error) {
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		if content = bytes.TrimRight(content, "\x00"); len(content) == 0 {
			continue
		}
		at := len(content) - 1 - random.IntN(min(len(content), distance))
		for content[at] == 0 {
			at++
		}
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return "", err
		}
		bit := random.IntN(8)
		_, err = f.WriteAt([]byte{content[at] ^ 1<<bit}, int64(at))
		where := fmt.Sprintf("bit %d of byte %d of %s", bit, at, strings.TrimPrefix(path, dir+"/"))
		return where, errors.Join(err, f.Sync(), f.Close())
	}
	return "", fmt.Errorf("none of %q has content", paths)
}

// uncheckedKey has no checksum by design: its damage only makes the directory count as a copy.
const uncheckedKey = "HoldfastFile"

// flipInBolt damages a value in a bucket of raft.db. bbolt has no checksums of values, so writing the changed value
// has the same effect as a flip in its page, and cannot hit a free page instead.
func flipInBolt(random *rand.Rand, dir, bucket string) (where string, err error) {
	db, err := bbolt.Open(filepath.Join(dir, "raft.db"), 0, &bbolt.Options{Timeout: time.Minute})
	if err != nil {
		return "", fmt.Errorf("open raft.db: %w", err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		var keys [][]byte
		b := tx.Bucket([]byte(bucket))
		cursor := b.Cursor()
		for key, value := cursor.First(); key != nil; key, value = cursor.Next() {
			if len(value) > 0 && string(key) != uncheckedKey {
				keys = append(keys, key)
			}
		}
		if len(keys) == 0 {
			return fmt.Errorf("the bucket %s of raft.db is empty", bucket)
		}
		key := keys[random.IntN(len(keys))]
		value := bytes.Clone(b.Get(key))
		at, bit := random.IntN(len(value)), random.IntN(8)
		value[at] ^= 1 << bit
		where = fmt.Sprintf("bit %d of byte %d of %q in raft.db", bit, at, key)
		return b.Put(key, value)
	})
	return where, errors.Join(err, db.Close())
}
