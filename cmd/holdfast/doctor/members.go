package doctor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	// askLimit bounds one request to a member.
	askLimit = 3 * time.Second
	// skewLimit is the largest difference between clocks that is no fault.
	skewLimit = 2 * time.Second
)

// view is the state of the cluster as its replicas report it.
type view struct {
	api *client.Client
	own *member // this replica, which may not be running
	// others are the other members. A replica that answers names them; if none answers, the configuration does.
	others []*member
	// member reports whether this replica is a member, as far as the answers show.
	member bool
}

// member is one replica and its answer.
type member struct {
	id, raft, rpc string

	status      *pb.StatusResponse // nil if it does not answer
	err         error              // the reason why it does not answer
	ahead       time.Duration      // how far its clock is ahead of this host's, if known
	uncertainty time.Duration      // the possible error of ahead
	clock       bool               // whether ahead is known
}

// ownCredentials returns the replica's own credentials. If they are not usable, another part reports that.
func ownCredentials(cfg *config.Config) []grpc.DialOption {
	store, err := node.OpenCredentials(cfg)
	if err != nil || store == nil {
		return nil
	}
	return []grpc.DialOption{grpc.WithTransportCredentials(store.ClientCredentials(mtls.IsAnyNode))}
}

// Reachable returns the address at which a replica that listens on addr can be reached from its own host.
func Reachable(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("localhost", port)
	}
	return addr
}

// discoverMembers asks the replicas that the configuration names, and then the members that these name.
func (x *examination) discoverMembers(ctx context.Context) view {
	v := view{own: &member{id: x.cfg.Node.ID, raft: x.cfg.Raft.Bind, rpc: Reachable(x.cfg.RPC.Bind)}, member: true}
	for _, p := range x.cfg.Raft.Peers {
		if p.ID != x.cfg.Node.ID {
			v.others = append(v.others, &member{id: p.ID, raft: p.Address, rpc: p.RPCAddress})
		}
	}
	v.api, _ = client.New(client.Config{Endpoints: []string{v.own.rpc}, DialOptions: x.dialOptions, TryTimeout: askLimit}) // New fails only without endpoints
	v.ask(ctx, append([]*member{v.own}, v.others...))
	v.adoptMembers(ctx, x.cfg.Node.ID)
	return v
}

// adoptMembers replaces the list of members by the one that a replica with a known leader reports, if there is such a
// replica.
func (v *view) adoptMembers(ctx context.Context, own string) {
	var report *pb.StatusResponse
	for _, m := range append([]*member{v.own}, v.others...) {
		if m.status.GetId() == m.id && m.status.GetLeader() != "" && (report == nil || m.status.GetState() == "leader") {
			report = m.status
		}
	}
	if report == nil {
		return
	}
	v.member = report.GetId() == own
	var now, unasked []*member
	known := func(id string) *member {
		if i := slices.IndexFunc(v.others, func(m *member) bool { return m.id == id }); i >= 0 {
			return v.others[i]
		}
		return nil
	}
	if m := known(report.GetId()); m != nil {
		now = append(now, m)
	}
	for _, p := range report.GetPeers() {
		m := known(p.GetId())
		switch {
		case p.GetId() == own:
			v.member = true
			continue
		case m == nil || p.GetRpcAddress() != "" && p.GetRpcAddress() != m.rpc: // the member is new or has moved
			m = &member{id: p.GetId(), raft: p.GetAddress(), rpc: p.GetRpcAddress()}
			unasked = append(unasked, m)
		}
		now = append(now, m)
	}
	v.others = now
	v.ask(ctx, unasked)
	slices.SortFunc(v.others, func(a, b *member) int { return cmp.Compare(a.id, b.id) })
}

// ask asks all members for their state at the same time.
func (v *view) ask(ctx context.Context, members []*member) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	var all sync.WaitGroup
	for _, m := range members {
		all.Go(func() {
			asked := time.Now()
			m.status, m.err = client.AskAt(ctx, v.api, m.rpc, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
			if at := m.status.GetClockMs(); at != 0 { // an older program does not report its clock
				m.uncertainty = time.Since(asked) / 2
				m.ahead, m.clock = time.UnixMilli(at).Sub(asked.Add(m.uncertainty)), true
			}
		})
	}
	all.Wait()
}

// neverStarted reports whether the cluster has never run, as far as the answers show.
func (x *examination) neverStarted() bool {
	return x.directory.Empty && !slices.ContainsFunc(x.view.others, func(m *member) bool { return len(lineage(m.status)) > 0 })
}

// lineage returns the lineage that a replica reports, or nil if it has none yet.
func lineage(s *pb.StatusResponse) []byte {
	l := s.GetPosition().GetLineage()
	if bytes.Count(l, []byte{0}) == len(l) {
		return nil
	}
	return l
}

// members checks the cluster through the answers of its replicas.
func (x *examination) members(ctx context.Context) []Finding {
	out := x.self(ctx)
	answers := make([][]Finding, len(x.view.others))
	var all sync.WaitGroup
	for i, m := range x.view.others {
		all.Go(func() { answers[i] = x.other(ctx, m) })
	}
	all.Wait()
	out = append(out, slices.Concat(answers...)...)
	out = append(out, x.clocks()...)
	return append(out, x.configurations(ctx)...)
}

// noLeader reports that this replica knows no leader, and names the members that run and take no part.
func (x *examination) noLeader(ctx context.Context) []Finding {
	own := x.view.own
	out := []Finding{wrong(own.id, "start the other replicas: a majority must run; "+
		"if their disks are lost, run `holdfast recover --config FILE`", "it runs, but knows no leader")}
	seen, _ := client.AskAt(ctx, x.view.api, own.rpc, pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers,
		&pb.ListMembersRequest{}) // without an answer there is nothing to add
	for _, m := range seen.GetMembers() {
		if wire.Abstains(m) {
			out = append(out, wrong(m.GetId(), "see deploy/manual/runbooks/HoldfastReplicaForgot.md",
				"%s", m.GetProblem()))
		}
	}
	return out
}

// self checks this replica as a member.
func (x *examination) self(ctx context.Context) []Finding {
	own, s := x.view.own, x.view.own.status
	switch {
	case s == nil && x.directory.Running && x.directory.err == nil:
		return []Finding{wrong(own.id, "see this replica's log, and restart it", "it runs, but its API does not answer at %s: %s", own.rpc, status.Convert(own.err).Message())}
	case !x.view.member && x.cfg.Raft.Join:
		return []Finding{note(own.id, "it is no member yet: `holdfast cluster members add %s %s` invites it",
			own.id, shell.Word(cmp.Or(x.cfg.Raft.Advertise, x.cfg.Raft.Bind)))}
	case !x.view.member:
		return []Finding{wrong(own.id, "set raft.join: true, start it, and run `holdfast cluster members add`, "+
			"or `holdfast cluster members replace`", "the cluster has no member of this name")}
	case s == nil:
		return []Finding{good(own.id, "it does not run")}
	}
	var out []Finding
	if s.GetLeader() == "" {
		out = append(out, x.noLeader(ctx)...)
	}
	for _, halt := range s.GetActiveHalts() {
		out = append(out, wrong(own.id, halt.GetExit(), "%s halted: %s", output.NameOf(halt.GetScope()), halt.GetReason()))
	}
	if why := s.GetDisk().GetRefuses(); why != "" {
		out = append(out, wrong(own.id, "free space on its disk", "it refuses transitions: %s", why))
	}
	if s.GetCommitsNothing() {
		out = append(out, note(own.id, "it leads, and commits nothing: test the disks, and the network with large packets"))
	}
	if len(out) == 0 && !s.GetReady() {
		out = append(out, note(own.id, "it runs, but has not caught up yet"))
	}
	if len(out) == 0 {
		out = append(out, good(own.id, "it runs version %s as %s", s.GetVersion(), s.GetState()))
	}
	return out
}

// other checks another member.
func (x *examination) other(ctx context.Context, m *member) []Finding {
	if m.status == nil {
		return []Finding{x.diagnoseSilence(ctx, m)}
	}
	if id := m.status.GetId(); id != m.id {
		return []Finding{wrong(m.id, "correct raft.peers, or the rpc.bind of one of the two", "%s answers at its address %s", id, m.rpc)}
	}
	own := x.directory.Lineage[:]
	if theirs := lineage(m.status); x.directory.Lineage != ([16]byte{}) && len(theirs) > 0 && string(theirs) != string(own) {
		return []Finding{wrong(m.id, "correct raft.peers or node.data_dir: one of them belongs to another cluster, or the cluster was recovered since",
			"it has the history %s, and node.data_dir has %s", hex.EncodeToString(theirs), hex.EncodeToString(own))}
	}
	conn, problem, next := connect(ctx, m.raft, "raft.bind")
	if conn == nil {
		return []Finding{wrong(m.id, next, "its Raft address %s %s", m.raft, problem)}
	}
	_ = conn.Close() // nothing was sent
	text := fmt.Sprintf("%s answers at %s", m.status.GetState(), m.rpc)
	if theirs, ours := m.status.GetVersion(), x.view.own.status.GetVersion(); ours != "" && theirs != ours {
		return []Finding{note(m.id, "%s, and runs version %s while this replica runs %s: an upgrade is complete when all run the same version", text, theirs, ours)}
	}
	return []Finding{good(m.id, "%s", text)}
}

// diagnoseSilence finds out why a member does not answer.
func (x *examination) diagnoseSilence(ctx context.Context, m *member) Finding {
	problem, next := Connection(ctx, m.rpc, x.cfg.TLS.Given())
	switch {
	case problem == wantsTLS || problem == noTLS:
		next = "set tls.directory on all replicas, or on none"
	case problem == "":
		problem, next = "does not report its state: "+status.Convert(m.err).Message(), "see its log"
		if x.cfg.TLS.Given() {
			next += "; members do not answer a replica that they have not invited yet: use --credentials with a client's certificate"
		}
	case x.neverStarted():
		return note(m.id, "%s %s; a new cluster begins once all replicas have started", m.rpc, problem)
	}
	return wrong(m.id, next, "%s %s", m.rpc, problem)
}

// clocks compares the clocks of this host and of the replicas that answer with their median.
func (x *examination) clocks() []Finding {
	host := &member{id: "this host", clock: true}
	all := []*member{host}
	for _, m := range x.view.others {
		if m.clock {
			all = append(all, m)
		}
	}
	if len(all) == 1 {
		return nil
	}
	sorted := slices.Clone(all)
	slices.SortFunc(sorted, func(a, b *member) int { return cmp.Compare(a.ahead, b.ahead) })
	median := sorted[(len(sorted)-1)/2]
	var out []Finding
	for _, m := range all {
		if off := m.ahead - median.ahead; off.Abs() > skewLimit+m.uncertainty+median.uncertainty {
			out = append(out, wrong("clocks", "set its clock right, and have NTP keep it so", "the clock of %s differs by %s from that of %s", m.id, off.Abs().Round(time.Millisecond), median.id))
		}
	}
	if len(out) == 0 {
		out = append(out, good("clocks", "the clocks of %d replicas agree with this host's", len(all)-1))
	}
	return out
}
