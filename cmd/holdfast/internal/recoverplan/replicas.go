package recoverplan

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// askLimit bounds the wait for a replica's status.
const askLimit = 2 * time.Second

// replica is a voter of the configuration, and its answer.
type replica struct {
	id     string
	runs   bool               // its address accepts connections
	status *pb.StatusResponse // nil if it gives none
}

type replicas []replica

// askReplicas asks all voters at once, with the command's credentials or else with the configuration's own.
func askReplicas(ctx context.Context, a *app.App, cfg *config.Config) replicas {
	peers := node.SeedConfig(cfg).Peers
	all := make(replicas, len(peers))
	var asking sync.WaitGroup
	for i, p := range peers {
		if all[i].id = p.ID; p.ID == cfg.Node.ID {
			p.RPCAddr = cmp.Or(p.RPCAddr, cfg.RPC.Bind)
		}
		at := doctor.Reachable(p.RPCAddr)
		rem := &remote.Cluster{Endpoints: []string{at}, Timeout: askLimit, Asked: new(bool)}
		if cfg.TLS.Given() {
			rem.Credentials = cmp.Or(a.Credentials, cfg.TLS.Directory)
		}
		asking.Go(func() {
			conn, err := (&net.Dialer{Timeout: askLimit}).DialContext(ctx, "tcp", at)
			if err != nil {
				return
			}
			_ = conn.Close()
			all[i].runs = true
			_ = rem.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
				all[i].status, err = client.AskAt(ctx, c, at, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
					&pb.StatusRequest{})
				return err
			})
		})
	}
	asking.Wait()
	return all
}

// running returns those that run, as a fact for the planner.
func (all replicas) running() (running []recovery.Replica) {
	for _, r := range all {
		if r.runs {
			running = append(running, recovery.Replica{ID: r.id, Sequence: r.status.GetHeads().GetApplied()})
		}
	}
	return running
}

// led returns the status of a replica that has a history and a leader; nil if there is none.
func (all replicas) led() *pb.StatusResponse {
	for _, r := range all {
		if r.status.GetLeader() != "" && hasHistory(r.status) {
			return r.status
		}
	}
	return nil
}

func hasHistory(s *pb.StatusResponse) bool {
	return slices.ContainsFunc(s.GetPosition().GetLineage(), func(b byte) bool { return b != 0 })
}

// needless says why a cluster that runs needs no recovery; it is empty if it may.
func (all replicas) needless() string {
	s := all.led()
	if s == nil {
		return ""
	}
	for _, h := range s.GetActiveHalts() {
		if slices.ContainsFunc(h.GetRemedies(), (*pb.Remedy).GetRecovers) {
			return ""
		}
	}
	text := s.GetLeader() + " leads, and takes orders"
	if len(s.GetActiveHalts()) > 0 {
		text = s.GetLeader() + " leads, and `holdfast status` says how to end the cluster's halts"
	}
	if len(all.running()) < len(all) {
		text += "; start the replicas that are down, with an empty data directory if theirs is lost"
	}
	return text
}

// findings says what has become of the replicas.
func (all replicas) findings() (found []recovery.Finding) {
	var silent []string
	for _, r := range all {
		holds := "accepts connections, but gives no status: check --credentials"
		switch s := r.status; {
		case !r.runs:
			silent = append(silent, r.id)
			continue
		case hasHistory(s):
			holds = fmt.Sprintf("runs with transition %d; its leader is %s",
				s.GetHeads().GetApplied(), cmp.Or(s.GetLeader(), "unknown"))
		case s != nil:
			holds = "runs, and is empty"
		}
		found = append(found, recovery.Finding{Source: r.id, Holds: holds})
	}
	if len(silent) > 0 {
		found = append(found, recovery.Finding{
			Source: strings.Join(silent, ", "),
			Holds:  "no answer; if a majority still has its disks, start them instead, which loses nothing",
		})
	}
	return found
}
