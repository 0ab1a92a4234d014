package main

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
)

// diagnosisLimit bounds the check of all endpoints, which runs for all at the same time.
const diagnosisLimit = 2 * time.Second

// diagnose returns, for each endpoint that a client cannot reach, the cause and the next step.
func (rem *remote) diagnose(endpoints []string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), diagnosisLimit)
	defer cancel()
	causes := make([]string, len(endpoints))
	var all sync.WaitGroup
	for i, addr := range endpoints {
		all.Go(func() {
			if problem, next := doctor.Connection(ctx, addr, rem.credentials != ""); problem != "" {
				causes[i] = addr + " " + problem + "; " + next
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(causes, func(cause string) bool { return cause == "" })
}

// unreachableText lists the endpoints that the command asked, and why it could not reach each.
func (rem *remote) unreachableText() string {
	lines := []string{"asked " + strings.Join(rem.endpoints, ", ")}
	if rem.credentials != "" {
		lines[0] += " with " + rem.credentials
	}
	causes := rem.diagnose(rem.endpoints)
	if len(causes) == 0 {
		causes = []string{"the address accepts connections: if it is a replica's rpc.bind, and not its raft.bind, see that replica's log"}
		if rem.credentials != "" {
			causes = []string{"the replica accepts connections: " +
				"`holdfast cluster tls inspect` shows your certificate, and the replica's log says what it refused"}
		}
	}
	return strings.Join(append(lines, causes...), "\n  ")
}
