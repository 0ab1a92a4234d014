package transport

import (
	"sync"

	"github.com/hashicorp/raft"
)

// AppendEntriesPipeline implements raft.Transport.
func (t *Guarded) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.Wire.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	d := &drainedPipeline{
		AppendPipeline: p, member: id, network: t, answers: make(chan raft.AppendFuture), closed: make(chan struct{}),
	}
	go d.drain()
	return d, nil
}

// drainedPipeline takes each response from the network's pipeline at once, and buffers it until Raft reads it. The
// number of requests in flight stays limited. The buffer is limited by the requests that the sender makes before it
// notices that the reader has stopped.
type drainedPipeline struct {
	raft.AppendPipeline
	member  raft.ServerID
	network *Guarded
	answers chan raft.AppendFuture
	closed  chan struct{}
	once    sync.Once
}

// AppendEntries implements raft.AppendPipeline.
func (d *drainedPipeline) AppendEntries(
	q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	if err := d.network.excluded(); err != nil {
		return nil, err
	}
	limitCommit(q)
	return d.AppendPipeline.AppendEntries(q, p)
}

// Consumer implements raft.AppendPipeline.
func (d *drainedPipeline) Consumer() <-chan raft.AppendFuture { return d.answers }

// Close implements raft.AppendPipeline.
func (d *drainedPipeline) Close() error {
	d.once.Do(func() { close(d.closed) })
	return d.AppendPipeline.Close()
}

func (d *drainedPipeline) drain() {
	var kept []raft.AppendFuture
	for {
		var next raft.AppendFuture
		var answers chan raft.AppendFuture // nil, which takes nothing, while nothing is kept
		if len(kept) > 0 {
			next, answers = kept[0], d.answers
		}
		select {
		case f := <-d.AppendPipeline.Consumer():
			if f.Error() == nil && f.Response().Success {
				d.network.noteFollowerLog(d.member, f.Request())
			}
			kept = append(kept, f)
		case answers <- next:
			kept = kept[1:]
		case <-d.closed:
			return
		}
	}
}
