package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// poolSize is the number of idle connections that Raft keeps to each member.
const poolSize = 3

// pooledWire is Raft's network, with requests for votes that get past closed connections.
//
// Raft finds out that a connection in its pool has broken only when a request on it fails, and it asks for a vote once in
// each election. A former leader has a full pool, so it would lose three elections for the sake of a voter that has
// restarted since. A voter gives the same answer to a request that arrives twice.
type pooledWire struct {
	*raft.NetworkTransport
	patience time.Duration // after so long, the next election is near and asks again itself
}

// RequestPreVote implements raft.WithPreVote.
func (w pooledWire) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse,
) error {
	return w.repeat(func() error { return w.NetworkTransport.RequestPreVote(id, target, q, p) })
}

// RequestVote implements raft.Transport.
func (w pooledWire) RequestVote(
	id raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse,
) error {
	return w.repeat(func() error { return w.NetworkTransport.RequestVote(id, target, q, p) })
}

// repeat sends a request again after any quick failure, often enough to reach a new connection.
func (w pooledWire) repeat(send func() error) error {
	began, err := time.Now(), send()
	for left := poolSize; err != nil && left > 0 && time.Since(began) < w.patience; left-- {
		err = send()
	}
	return err
}
