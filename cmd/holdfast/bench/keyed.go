package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// keyedClient posts transitions to a replica's HTTP API, each with a new idempotency key, over one connection.
type keyedClient struct {
	transport http.Transport
	url       string
	posted    *atomic.Uint64 // shared by all clients
}

func (c *keyedClient) submit(ctx context.Context, t command.Transition) (*pb.Receipt, error) {
	transition, err := wire.TransitionProto(&t)
	if err != nil {
		return nil, err
	}
	key := fmt.Sprintf("bench-%d", c.posted.Add(1))
	body, err := protojson.Marshal(&pb.SubmitOnceRequest{Key: key, Transition: transition})
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("post to %s: %w", c.url, err)
	}
	defer func() { _ = response.Body.Close() }()
	if body, err = io.ReadAll(response.Body); err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", c.url, err)
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("post to %s: %s: %s", c.url, response.Status, body)
	}
	var answer pb.SubmitOnceResponse
	if err := protojson.Unmarshal(body, &answer); err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", c.url, err)
	}
	return answer.GetReceipt(), nil
}

// keyedFlow runs flow with a client of the leader's HTTP API.
func (g *Generator) keyedFlow(ctx context.Context, flow func(submitFunc) error) error {
	_, leader, err := g.Conns[0].FindLeader(ctx)
	if err != nil {
		return err
	}
	c := &keyedClient{posted: &g.posted}
	defer c.transport.CloseIdleConnections()
	for _, r := range g.Rig.Cluster.Replicas() {
		if r.RPC == leader {
			c.url = "http://" + r.HTTP + "/v1/transitions"
		}
	}
	return flow(c.submit)
}
