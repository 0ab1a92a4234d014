package simulation

import (
	"bytes"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// As raft.NetworkTransport does, a transport hands heartbeats to Raft's handler for them, which runs beside Raft's main
// goroutine. The receiver gets a copy of each request, because Raft uses its requests again.

// callLimit is how long a caller waits for an answer, except to a snapshot.
const callLimit = 2 * time.Second

// transport is Raft's side of the network. It implements cluster.Wire.
type transport struct {
	process  *process
	addr     string
	incoming chan raft.RPC
	beats    atomic.Pointer[func(raft.RPC)]
}

// isHeartbeat is raft.NetworkTransport's rule.
func isHeartbeat(request any) bool {
	q, ok := request.(*raft.AppendEntriesRequest)
	return ok && q.Term != 0 && len(q.Addr) > 0 && q.PrevLogEntry == 0 && q.PrevLogTerm == 0 &&
		len(q.Entries) == 0 && q.LeaderCommitIndex == 0
}

// serve hands a request to this transport's Raft and waits for the answer. snapshot is nil for other requests.
func (t *transport) serve(request any, snapshot []byte) (any, error) {
	answer, incoming := make(chan raft.RPCResponse, 1), t.incoming
	rpc := raft.RPC{Command: request, Reader: bytes.NewReader(snapshot), RespChan: answer}
	if handle := t.beats.Load(); handle != nil && isHeartbeat(request) {
		go (*handle)(rpc)
		incoming = nil
	}
	var late <-chan time.Time
	if snapshot == nil {
		late = time.After(callLimit)
	}
	for {
		select {
		case incoming <- rpc:
			incoming = nil
		case r := <-answer:
			if vote, ok := r.Response.(*raft.RequestVoteResponse); ok && vote.Granted {
				t.process.granted(request.(*raft.RequestVoteRequest))
			}
			return r.Response, r.Error
		case <-late:
			return nil, errLost
		case <-t.process.off:
			return nil, errLost
		}
	}
}

// call makes one call of Raft's.
func call[Q, P any](t *transport, addr raft.ServerAddress, request Q, response *P, snapshot []byte) error {
	var answer any
	s := t.process.sim
	err := s.net.carry(t.process, string(addr), &request, func(to *process) (err error) {
		if snapshot == nil && s.random.faultOneIn(33) {
			_, _ = to.wire.serve(&request, nil) // it arrives twice
		}
		answer, err = to.wire.serve(&request, snapshot)
		return err
	})
	if err == nil {
		*response = *answer.(*P)
	}
	return err
}

func (t *transport) AppendEntries(_ raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse) error {
	return call(t, a, *q, p, nil)
}

func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) RequestVote(_ raft.ServerID, a raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse) error {
	return call(t, a, *q, p, nil)
}

func (t *transport) RequestPreVote(_ raft.ServerID, a raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse) error {
	return call(t, a, *q, p, nil)
}

func (t *transport) TimeoutNow(_ raft.ServerID, a raft.ServerAddress, q *raft.TimeoutNowRequest, p *raft.TimeoutNowResponse) error {
	return call(t, a, *q, p, nil)
}

func (t *transport) InstallSnapshot(_ raft.ServerID, a raft.ServerAddress, q *raft.InstallSnapshotRequest, p *raft.InstallSnapshotResponse, r io.Reader) error {
	snapshot := make([]byte, q.Size)
	if _, err := io.ReadFull(r, snapshot); err != nil {
		return err
	}
	return call(t, a, *q, p, snapshot)
}

func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) { t.beats.Store(&handle) }

func (t *transport) Consumer() <-chan raft.RPC { return t.incoming }

func (t *transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.addr) }

func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }

func (t *transport) DecodePeer(a []byte) raft.ServerAddress { return raft.ServerAddress(a) }

func (t *transport) Close() error { return nil }
