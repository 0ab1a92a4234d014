package storage

import "github.com/hashicorp/raft"

// Log stores. raft-wal is within a few percent of a commit on the bare disk, so a store of our own would gain nothing.
const (
	StoreBoltDB = "boltdb"
	StoreWAL    = "wal"
)

// Config names a directory's owner and sets its limits. cluster.Config explains the fields, and has their defaults.
type Config struct {
	DataDir, NodeID, Cluster           string
	LogStore                           string
	DiskReserve, DiskBudget, LogBudget uint64
	OnFatal                            func(error)
	Seams                              Seams
}

// Seams replace the files and the file system, for simulation and fault injection.
type Seams struct {
	LogStore     raft.LogStore
	Stable       raft.StableStore
	Snapshots    raft.SnapshotStore
	WrapLogStore func(raft.LogStore) raft.LogStore
	WrapStable   func(raft.StableStore) raft.StableStore
	Space        func() (free, total uint64, err error)
}

// Peer is one member of a group.
type Peer struct {
	ID      string
	Addr    string // Raft and peer service, host:port
	RPCAddr string // public API
}

// Voters returns the configuration that a group of these peers begins with.
func Voters(peers []Peer) (c raft.Configuration) {
	for _, p := range peers {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Addr)})
	}
	return c
}
