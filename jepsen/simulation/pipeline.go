package simulation

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline lets Raft send entries before it has the answer to those before. It is one connection: requests arrive in order,
// and none arrives after one that was lost.
type pipeline struct {
	requests chan *exchange
	answers  chan raft.AppendFuture
	closed   <-chan struct{}
	close    func()
}

// exchange is a request in a pipeline. Raft reads it only once it is answered.
type exchange struct {
	start    time.Time
	request  *raft.AppendEntriesRequest
	response *raft.AppendEntriesResponse
	err      error
}

func (t *transport) AppendEntriesPipeline(_ raft.ServerID, a raft.ServerAddress) (raft.AppendPipeline, error) {
	open, cancel := context.WithCancel(context.Background())
	p := &pipeline{requests: make(chan *exchange), answers: make(chan raft.AppendFuture), closed: open.Done(), close: cancel}
	go p.run(t, a)
	return p, nil
}

func (p *pipeline) run(t *transport, a raft.ServerAddress) {
	var broken error
	for {
		var e *exchange
		select {
		case e = <-p.requests:
		case <-p.closed:
			return
		}
		if broken == nil {
			broken = call(t, a, *e.request, e.response, nil)
		}
		e.err = broken
		select {
		case p.answers <- e:
		case <-p.closed:
			return
		}
	}
}

func (p *pipeline) AppendEntries(request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	e := &exchange{start: time.Now(), request: request, response: response}
	select {
	case p.requests <- e:
		return e, nil
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	}
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

func (p *pipeline) Close() error {
	p.close()
	return nil
}

func (e *exchange) Error() error { return e.err }

func (e *exchange) Start() time.Time { return e.start }

func (e *exchange) Request() *raft.AppendEntriesRequest { return e.request }

func (e *exchange) Response() *raft.AppendEntriesResponse { return e.response }
