package clustercmd

// The replicas compute the alerts (rpc/internal/alert). Top merges their answers, and adds what no replica can report:
// that it does not answer.

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// alert is an alert as top prints it.
type alert struct {
	Name string `json:"alert"`
	Text string `json:"text"`
}

const replicaDown = "HoldfastReplicaDown"

// alertsTimeout is longer than a replica waits for its leader before it answers.
const alertsTimeout = 4 * time.Second

// alertReport is the answer of one replica, or why there is none.
type alertReport struct {
	replica *health.Replica
	alerts  []*pb.Alert
	failure string
}

// askAlerts asks, concurrently, the replicas that have reported their status.
func askAlerts(ctx context.Context, c *client.Client, replicas []*health.Replica) []alertReport {
	ctx, cancel := context.WithTimeout(ctx, alertsTimeout)
	defer cancel()
	reports := make([]alertReport, len(replicas))
	var all sync.WaitGroup
	for i, r := range replicas {
		if reports[i] = (alertReport{replica: r, failure: r.Error}); r.Error != "" {
			continue
		}
		all.Go(func() {
			var err error
			if reports[i].alerts, err = c.AlertsAt(ctx, r.Endpoint); err != nil {
				reports[i].failure = "list alerts: " + status.Convert(err).Message()
			}
		})
	}
	all.Wait()
	return reports
}

// mergeAlerts lists each alert once. The reports come with the most current replica first. About the cluster, only the
// first that answered and those that are ready count: a replica that is cut off or catches up would report old news.
func (s *topSample) mergeAlerts(reports []alertReport) []alert {
	merged := []alert{}
	if !slices.ContainsFunc(s.Replicas, func(r *health.Replica) bool { return r.Error == "" }) {
		merged = append(merged, alert{"HoldfastNoLeader", s.CheckLeader().Error()})
	}
	seen, first := map[[2]string]bool{}, true
	for _, r := range reports {
		if r.failure != "" {
			merged = append(merged, alert{replicaDown, r.replica.Endpoint + " does not answer: " + r.failure})
			continue
		}
		for _, a := range r.alerts {
			key := [2]string{a.GetName(), a.GetSubject()}
			current := a.GetLocal() || first || r.replica.Reply.GetReady()
			if !current || seen[key] || a.GetName() == replicaDown && s.asked(a.GetSubject()) {
				continue
			}
			seen[key] = true
			text := a.GetText()
			if a.GetCommand() != "" {
				text += " `" + a.GetCommand() + "`"
			}
			merged = append(merged, alert{a.GetName(), text})
		}
		first = false
	}
	return merged
}

// asked reports whether top has called a member, and so knows at first hand whether it is down. It calls
// every peer whose address a replica names.
func (s *topSample) asked(id string) bool {
	return slices.ContainsFunc(s.Replicas, func(r *health.Replica) bool {
		return r.Reply.GetId() == id || slices.ContainsFunc(r.Reply.GetPeers(), func(p *pb.Peer) bool {
			return p.GetId() == id && p.GetRpcAddress() != ""
		})
	})
}
