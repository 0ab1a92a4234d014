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
			if problem, next := doctor.Connection(ctx, addr, rem.Credentials != ""); problem != "" {
				causes[i] = addr + " " + problem + "; " + next
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(causes, func(cause string) bool { return cause == "" })
}

// UnreachableText lists the endpoints that the command asked, and why it could not reach each.
func (rem *Cluster) UnreachableText() string {
	lines := []string{"asked " + strings.Join(rem.Endpoints, ", ")}
	if rem.Credentials != "" {
		lines[0] += " with " + rem.Credentials
	}
	causes := rem.Diagnose(rem.Endpoints)
	if len(causes) == 0 {
		causes = []string{"the address accepts connections: if it is a replica's rpc.bind, and not its raft.bind, see that replica's log"}
		if rem.Credentials != "" {
			causes = []string{"the replica accepts connections: " +
				"`holdfast cluster tls inspect` shows your certificate, and the replica's log says what it refused"}
		}
	}
	return strings.Join(append(lines, causes...), "\n  ")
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
