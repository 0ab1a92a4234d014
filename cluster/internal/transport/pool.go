package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// poolSize is the number of idle connections that Raft keeps to each member.
const poolSize = 3

// pooledWire is Raft's network, with requests for votes that get past dead connections.
//
// Raft finds out that a connection in its pool has broken only when a request on it fails, and it asks for a vote once in
// each election. A former leader has a full pool, so it would lose three elections if a voter has restarted since, or if
// a firewall has forgotten the idle connections. A request that arrives twice does no harm.
type pooledWire struct {
	*raft.NetworkTransport
	patience time.Duration // after so long, the next election is near and asks again itself
}

// RequestPreVote implements raft.WithPreVote.
func (w pooledWire) RequestPreVote(
	id raft.ServerID, target raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse,
) error {
	return hedge(w.patience, p, func(own *raft.RequestPreVoteResponse) error {
		return w.NetworkTransport.RequestPreVote(id, target, q, own)
	})
}

// RequestVote implements raft.Transport.
func (w pooledWire) RequestVote(
	id raft.ServerID, target raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse,
) error {
	return hedge(w.patience, p, func(own *raft.RequestVoteResponse) error {
		return w.NetworkTransport.RequestVote(id, target, q, own)
	})
}

// hedge sends a request again after a failure or a silence, often and soon enough to reach a new connection within its
// patience. The first response counts, and the other attempts end by their own timeouts.
func hedge[R any](patience time.Duration, response *R, send func(*R) error) error {
	const attempts = poolSize + 1
	type result struct {
		response R
		err      error
	}
	var last result
	results := make(chan result, attempts)
	for began, sent, failed := time.Now(), 0, 0; ; {
		var silence <-chan time.Time
		if sent == 0 || sent < attempts && time.Since(began) < patience {
			sent, silence = sent+1, time.After(patience/attempts)
			go func() {
				var r result
				r.err = send(&r.response)
				results <- r
			}()
		}
		if failed == sent {
			return last.err
		}
		select {
		case <-silence:
		case last = <-results:
			if last.err == nil {
				*response = last.response
				return nil
			}
			failed++
		}
	}
}
