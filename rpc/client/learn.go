package client

// The client learns the members while its endpoints work, because it cannot ask once they are gone. Outside the
// cluster's network an advertised address may lead nowhere, or to a replica of another cluster. So an address is used
// only after the member itself has answered there, and one that leads nowhere never costs a call its time.

import (
	"bytes"
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The pause between two rounds of learning doubles, because the members of a new cluster report their addresses late.
const (
	firstLearnPause = 250 * time.Millisecond
	maxLearnPause   = 10 * time.Second
)

// Members returns the addresses that the client has learned in addition to its endpoints; see Config.LearnMembers.
func (c *Client) Members() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.members)
}

// memberAfter returns the next member: the first one after "", and "" after the last. The caller holds c.mu.
func (c *Client) memberAfter(addr string) string {
	if next := slices.Index(c.members, addr) + 1; next < len(c.members) {
		return c.members[next]
	}
	return ""
}

// learnMembers keeps the members current from now on, until the client is closed.
func (c *Client) learnMembers() {
	c.learning.Do(func() {
		go func() {
			for pause := firstLearnPause; c.life.Err() == nil; pause = min(2*pause, maxLearnPause) {
				_ = slices.ContainsFunc(slices.Concat(c.cfg.Endpoints, c.Members()), c.learnFrom)
				select {
				case <-c.life.Done():
				case <-time.After(pause):
				}
			}
		}()
	})
}

// learnFrom replaces the members with those that a replica lists. It reports false if that replica is not ready.
func (c *Client) learnFrom(source string) bool {
	status, err := AskAt(c.life, c, source, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil || !status.GetReady() {
		return false
	}
	list, err := AskAt(c.life, c, source, pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers,
		&pb.ListMembersRequest{})
	if err != nil {
		return false
	}
	var members []string
	known := c.Members()
	for _, m := range list.GetMembers() {
		addr := m.GetRpcAddress()
		if addr == "" || slices.Contains(c.cfg.Endpoints, addr) {
			continue
		}
		if slices.Contains(known, addr) || c.reaches(m, status.GetPosition().GetLineage()) {
			members = append(members, addr)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = members
	if at := slices.Index(c.order, source); at >= 0 && c.detour != "" { // an endpoint works again
		c.order, c.detour = slices.Concat(c.order[at:], c.order[:at]), ""
	} else if !slices.Contains(members, c.detour) {
		c.detour = ""
	}
	return true
}

// reaches reports whether a member answers at its advertised address. It uses a connection of its own, because gRPC
// would try to restore a kept one for ever.
func (c *Client) reaches(m *pb.Member, lineage []byte) bool {
	conn, err := c.dial(m.GetRpcAddress())
	if err != nil {
		return false
	}
	defer conn.Close() //nolint:errcheck // it has only read
	ctx, cancel := context.WithTimeout(c.life, min(c.cfg.TryTimeout, maxConnect))
	defer cancel()
	return answersAs(ctx, conn, m.GetId(), lineage)
}

// answersAs reports whether a connection leads to the replica with this name and history.
func answersAs(ctx context.Context, conn grpc.ClientConnInterface, id string, lineage []byte) bool {
	there, err := pb.NewAdminServiceClient(conn).Status(ctx, &pb.StatusRequest{})
	return err == nil && there.GetId() == id && bytes.Equal(there.GetPosition().GetLineage(), lineage)
}
