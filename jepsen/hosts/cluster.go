//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// cluster is the hosts of a run.
type cluster struct {
	net     *network
	l1      *l1
	hosts   []*host // all
	members []*host
	spare   *host
	client  *client.Client // for the faults and checks; the load has one of its own
}

// batchAge is how often the leader seals a batch.
const batchAge = 3 * time.Second

// settings make snapshots, and thus restores, and checkpoints part of a short run with few orders. They fit a small
// disk, and keep the periodic work cheap.
var settings = []string{
	"HOLDFAST_RAFT_SNAPSHOT_ENTRIES=300", "HOLDFAST_RAFT_TRAILING_ENTRIES=60", "HOLDFAST_RAFT_SNAPSHOT_INTERVAL=2s",
	"HOLDFAST_CHECKPOINTS_BATCHES=20",
	"HOLDFAST_DISK_RESERVE_BYTES=67108864", "HOLDFAST_DISK_LOG_BUDGET_BYTES=268435456",
	"HOLDFAST_BATCHES_MAX_AGE=" + batchAge.String(), "HOLDFAST_L1_POLL_INTERVAL=" + blockInterval.String(),
	"HOLDFAST_CONSISTENCY_VERIFICATION_INTERVAL=5s",
}

// newCluster makes an L1, the hosts of the replicas and a spare one. No replica runs yet.
func newCluster(ctx context.Context, o *options, logStore string) (*cluster, error) {
	net, err := newNetwork(o.replicas + 1)
	if err != nil {
		return nil, err
	}
	c := &cluster{net: net}
	if c.l1, err = newL1(ctx, o.program, address(o.replicas+1)); err != nil {
		return nil, fmt.Errorf("start L1: %w", err)
	}
	env := []string{"HOLDFAST_RAFT_LOG_STORE=" + logStore, "HOLDFAST_ZKVM_CACHE_DIR=" + zkvm.SharedCache(ctx)}
	env = append(env, settings...)
	for i := range o.replicas + 1 {
		id := fmt.Sprintf("node%d", i+1)
		h := &host{
			id: id, number: i, program: o.program, config: filepath.Join(home, id+".yaml"), log: filepath.Join(o.dir, id+".log"),
			env: env,
		}
		if h.disk, err = newDisk(id); err != nil {
			return nil, fmt.Errorf("make the disk of %s: %w", id, err)
		}
		if err = h.mountArchive(); err != nil {
			return nil, fmt.Errorf("mount the archive on %s: %w", id, err)
		}
		c.hosts = append(c.hosts, h)
	}
	c.members, c.spare = slices.Clone(c.hosts[:o.replicas]), c.hosts[o.replicas]
	if err = c.configure(c.members, c.hosts...); err != nil {
		return nil, err
	}
	c.client, err = newClient(c.hosts)
	return c, err
}

func newClient(hosts []*host) (*client.Client, error) {
	var endpoints []string
	for _, h := range hosts {
		endpoints = append(endpoints, h.rpc())
	}
	return client.New(client.Config{Endpoints: endpoints, TryTimeout: tryTimeout})
}

// configure writes the configuration of hosts, with these members as their peers.
func (c *cluster) configure(members []*host, hosts ...*host) error {
	var peers []byte
	for _, m := range members {
		peers = fmt.Appendf(peers, "  - {id: %s, address: '%s', rpc_address: '%s'}\n", m.id, m.raft(), m.rpc())
	}
	return atOnce(hosts, func(h *host) error {
		const text = "node: {id: %s}\nrpc: {bind: '%s'}\nda: {archive: %s}\n%s" +
			"raft:\n  bind: %s\n  insecure: true\n  peers:\n%s"
		return os.WriteFile(h.config, fmt.Appendf(nil, text, h.id, h.rpc(), h.archive(), c.l1.config, h.raft(), peers), 0o600)
	})
}

// await polls until ok returns nil, or returns its last error when the stretched limit has passed.
func await(ctx context.Context, limit time.Duration, ok func(ctx context.Context) error) error {
	return harness.Await(ctx, stretched(limit), 200*time.Millisecond, ok)
}

// askAt calls a method once, at one replica.
func askAt[S, Q, A any](ctx context.Context, c *cluster, h *host, service func(grpc.ClientConnInterface) S, method client.Method[S, Q, A], req *Q) (*A, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*tryTimeout)
	defer cancel()
	return client.AskAt(ctx, c.client, h.rpc(), service, method, req)
}

func (c *cluster) status(ctx context.Context, h *host) (*pb.StatusResponse, error) {
	return askAt(ctx, c, h, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
}

// askUntilAnswered is askAt for a replica of a healthy cluster. It repeats the call, because that replica answers in the
// end, however busy the machine is. It turns "not found" into an empty answer.
func askUntilAnswered[S, Q, A any](ctx context.Context, c *cluster, h *host, service func(grpc.ClientConnInterface) S, method client.Method[S, Q, A], req *Q) (resp *A, err error) {
	err = await(ctx, recoveryLimit, func(ctx context.Context) (err error) {
		resp, err = askAt(ctx, c, h, service, method, req)
		if wire.ErrorDetails(err).Reason == wire.ReasonNotFound {
			resp, err = new(A), nil
		}
		return err
	})
	return resp, err
}

// leader returns the first replica that answers as the leader. A replica that hangs holds up no other.
func (c *cluster) leader(ctx context.Context) (*host, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan *host, len(c.members))
	for _, h := range c.members {
		go func() {
			if s, err := c.status(ctx, h); err != nil || s.GetState() != "leader" || !s.GetReady() {
				h = nil
			}
			answers <- h
		}()
	}
	for range cap(answers) {
		if h := <-answers; h != nil {
			return h, nil
		}
	}
	return nil, errors.New("no replica leads")
}

func (c *cluster) leaderStatus(ctx context.Context) (*pb.StatusResponse, error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return nil, err
	}
	return c.status(ctx, leader)
}

// transferTo returns a call that asks the present leader to hand over to a member, unless that one leads.
func (c *cluster) transferTo(to *host) func(context.Context) error {
	return func(ctx context.Context) error {
		leader, err := c.leader(ctx)
		if err != nil || leader == to {
			return err
		}
		request := &pb.TransferLeadershipRequest{To: to.id}
		_, err = askAt(ctx, c, leader, pb.NewAdminServiceClient, pb.AdminServiceClient.TransferLeadership, request)
		return err
	}
}

// exits returns how often replicas have ended by themselves.
func (c *cluster) exits() (n int) {
	for _, h := range c.hosts {
		n += h.exitCount()
	}
	return n
}

// membership returns the list of members as their leader sees it.
func (c *cluster) membership(ctx context.Context) (*pb.ListMembersResponse, error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return nil, err
	}
	return askAt(ctx, c, leader, pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers, &pb.ListMembersRequest{})
}

// healthy returns nil if every member votes, is healthy, and has applied all committed entries.
func (c *cluster) healthy(ctx context.Context) error {
	list, err := c.membership(ctx)
	if err != nil {
		return err
	}
	if len(list.GetMembers()) != len(c.members) {
		return fmt.Errorf("the cluster has %d members, not %d", len(list.GetMembers()), len(c.members))
	}
	for _, m := range list.GetMembers() {
		if !m.GetVoter() || !m.GetHealthy() {
			return fmt.Errorf("%s: voter %v, healthy %v: %s", m.GetId(), m.GetVoter(), m.GetHealthy(), m.GetProblem())
		}
	}
	for _, h := range c.members {
		s, err := c.status(ctx, h)
		if err != nil {
			return fmt.Errorf("%s does not answer: %w", h.id, err)
		}
		if !s.GetReady() || s.GetLeader() != list.GetLeader() || s.GetAppliedIndex() < list.GetCommitIndex() {
			return fmt.Errorf("%s: ready %v, follows %q, applied %d of %d", h.id, s.GetReady(), s.GetLeader(), s.GetAppliedIndex(), list.GetCommitIndex())
		}
		if refuses := s.GetDisk().GetRefuses(); refuses != "" {
			return fmt.Errorf("%s refuses transitions: %s", h.id, refuses)
		}
	}
	return nil
}
