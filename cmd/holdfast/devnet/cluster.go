package devnet

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// ClusterOptions describe the replicas of a Cluster.
type ClusterOptions struct {
	Replicas   int
	LogStore   string        // "boltdb" or "wal"
	Dir        string        // empty directory for all files, which are kept; if it is "", a temporary one that is removed
	Executable string        // the holdfast binary
	Executor   string        // the value of zkvm.executor; empty for the default
	BlockTime  time.Duration // of an L1 in this process that the replicas anchor on; 0 for no L1
	Profiles   bool          // serve Go's profiles over HTTP
	TLS        bool          // mutual TLS
}

// Cluster is a set of new replicas, each in its own process, for a load that the caller submits.
type Cluster struct {
	closers
	replicas *replicas
}

// StartCluster starts the replicas. It does not wait for a leader. The caller must close the Cluster.
func StartCluster(ctx context.Context, o ClusterOptions) (_ *Cluster, err error) {
	dir, remove, err := directory(o.Dir)
	if err != nil {
		return nil, err
	}
	c := &Cluster{closers: closers{remove}}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	options := Options{
		Replicas: o.Replicas, LogStore: o.LogStore, Processes: true, Executable: o.Executable,
		Executor: o.Executor, BlockTime: o.BlockTime, Profiles: o.Profiles, TLS: o.TLS,
	}
	log := slog.New(slog.DiscardHandler)
	var chain *l1
	if o.BlockTime > 0 {
		if chain, err = startL1(context.WithoutCancel(ctx), options, dir, log); err != nil { // the L1 lives until Close
			return nil, err
		}
		c.atClose(chain.close)
	}
	c.replicas, err = newReplicas(ctx, options, dir, chain, log)
	c.atClose(c.replicas.close)
	if err != nil {
		return nil, err
	}
	return c, c.replicas.startAll()
}

// Credentials returns the directory of the credentials for clients, or "" for plaintext.
func (c *Cluster) Credentials() string { return c.replicas.credentials }

// Endpoints returns the RPC addresses of the replicas.
func (c *Cluster) Endpoints() []string { return c.replicas.endpoints() }

// Endpoint has the name and the addresses of one replica.
type Endpoint struct{ ID, RPC, HTTP string }

// Replicas returns the addresses of each replica.
func (c *Cluster) Replicas() []Endpoint {
	var out []Endpoint
	for _, m := range c.replicas.members {
		out = append(out, Endpoint{ID: m.config.Node.ID, RPC: m.config.RPC.Bind, HTTP: m.config.HTTP.Bind})
	}
	return out
}

// Failure returns the error of a replica that ended by itself, or nil.
func (c *Cluster) Failure() error { return c.replicas.failure() }

// Close stops the replicas and waits for them. Then it stops their L1.
func (c *Cluster) Close() error { return c.close() }
