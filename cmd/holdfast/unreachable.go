package main

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
)

// diagnosisLimit bounds the check of all endpoints, which runs for all at the same time.
const diagnosisLimit = 2 * time.Second

// diagnose returns, for each endpoint that a client cannot reach, the cause and the next step.
func (a *app) diagnose(endpoints []string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), diagnosisLimit)
	defer cancel()
	causes := make([]string, len(endpoints))
	var all sync.WaitGroup
	for i, addr := range endpoints {
		all.Go(func() {
			if problem, next := doctor.Connection(ctx, addr, a.credentials != ""); problem != "" {
				causes[i] = addr + " " + problem + "; " + next
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(causes, func(cause string) bool { return cause == "" })
}

// checkEndpoints refuses values that cannot be addresses, before the command waits for an answer.
func checkEndpoints(endpoints []string) ([]string, error) {
	var out []string
	for _, e := range endpoints {
		e = strings.TrimSpace(e)
		if e == "" {
			continue
		}
		if _, rest, ok := strings.Cut(e, "://"); ok {
			return nil, usage("--endpoints has %q; write host:port alone, such as %s", e, strings.TrimRight(rest, "/"))
		}
		if _, _, err := net.SplitHostPort(e); err != nil {
			return nil, usage("--endpoints has %q; write host:port, with the port of the replica's rpc.bind", e)
		}
		out = append(out, e)
	}
	return out, nil
}
