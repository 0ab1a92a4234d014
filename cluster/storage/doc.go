// Package storage keeps a replica's data directory: Raft's log, its votes and its snapshots.
//
//	err := storage.Seed(dir, storage.SeedConfig{Cluster: "holdfast", Index: 7, Term: 2}, writeState)
//	offline, err := storage.OpenOffline(dir)
//	snapshots, err := offline.Snapshots()
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Start a replica in this order: [OpenDirectory], [Open], [Stores.CheckLog], [Stores.Gate], Raft, [Stores.Started].
//   - End the process in OnFatal. After a [StoreError] the stores take nothing more.
//   - After [ErrDamagedLog] or [ErrDamagedSnapshot], give no vote until other replicas have filled this one.
//
// # The way of an entry to the disk
//
//	contiguouslog.go  removes entries that do not continue to the newest snapshot
//	disklog.go        refuses the entry if the disk is nearly full (disk.go); nothing is written then
//	watchdog.go       notices a write that hangs
//	failstop.go       exits if the write fails, because it may still take effect
//	checksumlog.go    adds a checksum
//
// After a crash at any point the log has the whole entry or none of it, and Raft has acknowledged it only if it is synced.
// votes.go does the same for a vote, which Raft writes as two records.
//
// # Why not the stores as they come
//
// bbolt crashes on damaged pages (boltcheck.go), raft-wal takes a lost file for a new one, and Raft trusts a snapshot's
// meta.json (snapshotfiles.go). cluster/README.md lists what each of these faults costs.
//
// # Data directory
//
//	LOCK              flock, held while the node is open; names the process that holds it
//	VERSION           JSON: layout version, node id, cluster, lineage, log store, numbers of empty directories
//	MEMBERS           JSON: the members, as last seen: the replicas to ask when the stores are gone
//	ADDRESSES         JSON: where the members are by now, until the configuration in the log says so
//	REFILL            JSON: the others fill this replica: why, from which index on it may vote, whether it is to have one again
//	SEEDING           empty; [Seed] is at work here, or was interrupted
//	QUARANTINED       JSON: why this replica may not start again
//	beat/             one empty file, renamed every second; it shows that a backup was copied over the directory
//	raft.db           stable store, and the log of the boltdb store
//	wal/              the log of the wal store
//	snapshots/        Raft snapshots, each with a checksum of its meta.json
//	damaged/          snapshots that could not be restored, when an older one could;
//	                  refill-N/: stores that were quarantined, at most three times
//
// Left-over *.tmp here and among the snapshots are removed at open.
//
// Each record of the log carries a checksum. All records are read at open, once and in order, and the log's budget limits
// how many there are. A record that fails its checksum is reported ([RecordError]) before the replica serves anything, and
// the stores are quarantined. [OpenOffline] reads a directory without its node, and [Seed] makes the directory that a
// recovered cluster begins with.
package storage
