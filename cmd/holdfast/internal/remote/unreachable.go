package remote

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// diagnosisLimit bounds the check of all endpoints, which runs for all at the same time.
const diagnosisLimit = 2 * time.Second

// Diagnose returns, for each endpoint that a client cannot reach, the cause and the next step.
func (rem *Cluster) Diagnose(endpoints []string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), diagnosisLimit)
	defer cancel()
	causes := make([]string, len(endpoints))
	var all sync.WaitGroup
	for i, addr := range endpoints {
		all.Go(func() {
			if problem, next := doctor.Connection(ctx, addr, rem.usedCredentials() != ""); problem != "" {
				causes[i] = addr + " " + problem + "; " + next
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(causes, func(cause string) bool { return cause == "" })
}

// Diagnosis is the state of the endpoints after a call has failed.
type Diagnosis struct {
	// Leaderless is set if replicas answer, and none of them knows a leader.
	Leaderless bool
	// Lines name the endpoints, what is wrong with each, and the next step.
	Lines []string
}

// Examine finds out why the cluster did not answer a call. The call's own error cannot tell: it is that of the last
// try, which may have gone to a stopped replica while the others lacked a leader.
func (rem *Cluster) Examine() Diagnosis {
	var causes []string
	var connecting sync.WaitGroup
	connecting.Go(func() { causes = rem.Diagnose(rem.Endpoints) })
	replies := rem.statuses()
	connecting.Wait()
	led := slices.ContainsFunc(replies, func(r *pb.StatusResponse) bool { return r.GetLeader() != "" })
	asked, credentials := "asked "+strings.Join(rem.Endpoints, ", "), rem.usedCredentials()
	if credentials != "" {
		asked += " with " + credentials
	}
	switch {
	case led:
		causes = append(causes, "a replica answers now, and `holdfast status` shows its state")
	case len(replies) > 0:
		causes = append(causes, "an election needs a majority of the replicas: start or reconnect the others "+
			"(deploy/manual/runbooks/HoldfastNoLeader.md)")
	case len(causes) > 0:
	case credentials != "":
		causes = []string{"the replica accepts connections: " +
			"`holdfast cluster tls inspect` shows your certificate, and the replica's log says what it refused"}
	default:
		causes = []string{"the address accepts connections: " +
			"if it is a replica's rpc.bind, and not its raft.bind, see that replica's log"}
	}
	return Diagnosis{Leaderless: len(replies) > 0 && !led, Lines: append([]string{asked}, causes...)}
}

// statuses returns the status of each endpoint that answers in time.
func (rem *Cluster) statuses() []*pb.StatusResponse {
	replies := make([]*pb.StatusResponse, len(rem.Endpoints))
	_ = rem.Within(diagnosisLimit).WithClient(context.Background(), func(ctx context.Context, c *client.Client) error {
		var all sync.WaitGroup
		for i, at := range rem.Endpoints {
			all.Go(func() {
				replies[i], _ = client.AskAt(ctx, c, at, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
					&pb.StatusRequest{})
			})
		}
		all.Wait()
		return nil
	})
	return slices.DeleteFunc(replies, func(r *pb.StatusResponse) bool { return r == nil })
}

// probeLimit bounds the wait for a server's status before a command does without the server.
const probeLimit = 3 * time.Second

// Answering returns the endpoints at which a server runs. A refusal counts, so that wrong credentials are reported.
func (rem *Cluster) Answering(ctx context.Context) (endpoints []string, _ error) {
	if len(rem.Endpoints) == 0 {
		return nil, nil
	}
	c, err := rem.NewClient()
	if err != nil {
		return nil, err
	}
	for _, at := range rem.Endpoints {
		limited, cancel := context.WithTimeout(ctx, min(probeLimit, rem.Timeout))
		_, err = client.AskAt(limited, c, at, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
			&pb.StatusRequest{})
		if cancel(); err == nil || exitcode.Of(err) != exitcode.Unreachable {
			endpoints = append(endpoints, at)
		}
	}
	*rem.Asked = len(endpoints) > 0
	return endpoints, c.Close()
}
