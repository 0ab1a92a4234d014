package simulation

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/hashicorp/raft"
)

// disk outlives the process that writes to it. The log and the stable store are in memory. Snapshots and the node's small
// files are in a real directory.
//
// Raft 1.7.3 can send in circles without a pause. A follower that lacks the entry before the sent ones answers
// NoRetryBackoff. The leader then goes back until its own log ends, installs its snapshot, and begins again right after
// it. The follower refuses again if it compacted that entry away and has others behind it. That takes a follower with more
// than TrailingLogs entries beyond the leader's snapshot. A real node keeps 16384, and a deposed leader appends some
// hundred at most. The 10 of a short log allow it, so every message takes time (network.delivers), and the leader's next
// snapshot ends the circle.
type disk struct {
	dir         string
	logs        map[uint64]raft.Log
	first, last uint64 // of logs, 0 without any
	values      map[string][]byte
}

// emptyDisk returns a disk whose directory does not exist yet.
func (s *simulation) emptyDisk() *disk {
	dir := filepath.Join(s.root, strconv.FormatInt(s.disks.Add(1), 10))
	return &disk{dir: dir, logs: map[uint64]raft.Log{}, values: map[string][]byte{}}
}

// withStoresOf copies another disk's log and stable store to this one.
func (d *disk) withStoresOf(o *disk) *disk {
	d.logs, d.first, d.last, d.values = maps.Clone(o.logs), o.first, o.last, maps.Clone(o.values)
	return d
}

func (d *disk) store(entries []*raft.Log) {
	for _, e := range entries {
		d.logs[e.Index] = *e
		d.last = max(d.last, e.Index)
		if d.first == 0 || e.Index < d.first {
			d.first = e.Index
		}
	}
}

func (d *disk) remove(first, last uint64) {
	maps.DeleteFunc(d.logs, func(i uint64, _ raft.Log) bool { return i >= first && i <= last })
	d.first, d.last = 0, 0
	if indices := slices.Collect(maps.Keys(d.logs)); len(indices) > 0 {
		d.first, d.last = slices.Min(indices), slices.Max(indices)
	}
}
