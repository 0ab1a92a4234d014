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
//   - After [ErrDamagedLog] or [ErrDamagedSnapshot], give no vote until other replicas have filled this one, or
//     only to a log that reaches [Stores.IntactEnd].
//
// # The way of an entry to the disk
//
//	contiguouslog.go  removes entries that do not continue to the newest snapshot
//	disklog.go        refuses the entry if the disk is nearly full (disk.go); nothing is written then
//	backgroundlog.go  lets a leader replicate the entry while the layers below write it
//	watchdog.go       notices a write that hangs
//	failstop.go       exits if the write fails, because it may still take effect
//	checksumlog.go    adds a checksum
//
// After a crash at any point the log has the whole entry or none of it, and it is committed or acknowledged only if it is synced.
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
//	damaged/          damaged snapshots, segments and small records;
//	                  refill-N/: stores that were quarantined, at most three times
//
// Left-over *.tmp here and among the snapshots are removed at open.
//
// [OpenOffline] reads a directory without its node, and [Seed] makes the directory that a recovered cluster begins
// with.
//
// # Damage
//
// A start checks everything below before the replica serves anything, and [Offline.Damage] and [Offline.Record] do the
// same for a stopped one. One flipped bit in a small record is corrected (checksum.go). The damaged bytes are kept in
// damaged/.
//
//	data                         checksum in        worse damage
//	VERSION, ADDRESSES           checkedfiles.go    stops the start
//	MEMBERS                      checkedfiles.go    is ignored: the configured peers are asked
//	REFILL                       checkedfiles.go    quarantines the stores
//	term and vote                checksumstable.go  is ErrDamagedLog
//	log mark, record of promises checksumstable.go  is removed: they only detect other faults
//	bbolt's meta pages           boltmeta.go        is ErrDamagedLog, unless it is in the older page
//	raft-wal's list of segments  segmentlist.go     is ErrDamagedLog, and no segment is deleted
//
// Larger data is only checked:
//
//	bbolt's other pages          boltcheck.go       ErrDamagedLog
//	a record of the log          checksumlog.go     ErrDamagedLog, unless a snapshot covers it (checklog.go)
//	a snapshot                   snapshotfiles.go   ErrDamagedSnapshot, unless the log replaces it (fallback.go)
//
// LOCK, SEEDING, QUARANTINED and the beat file count by their existence or name. The identity of raft.db that is stored
// in it has no checksum, because any change makes the directory a copy, which waits.
//
// raft-wal cannot tell a damaged end of its log from a torn write, and drops it. The log mark detects that after an
// orderly stop, and after a crash for all but the last second. For that second, only the other replicas' records do.
package storage
