package doctor

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// configurations compares this configuration with those of the running replicas, including this replica's own.
func (x *examination) configurations(ctx context.Context) []Finding {
	const check = "configurations"
	text, err := x.cfg.YAML()
	if err != nil {
		return []Finding{wrong(check, "see `holdfast config check`", "%v", err)}
	}
	here, err := config.ReadValues(text)
	if err != nil {
		return []Finding{wrong(check, "see `holdfast config check`", "%v", err)}
	}
	var running []*member
	for _, m := range append([]*member{x.view.own}, x.view.others...) {
		if m.status.GetId() == m.id && m.status != nil {
			running = append(running, m)
		}
	}
	theirs, errs := make([]config.Values, len(running)), make([]error, len(running))
	var all sync.WaitGroup
	for i, m := range running {
		all.Go(func() {
			var resp *pb.ConfigResponse
			resp, errs[i] = client.AskAt(ctx, x.view.api, m.rpc, pb.NewAdminServiceClient, pb.AdminServiceClient.Config, &pb.ConfigRequest{})
			if errs[i] == nil {
				theirs[i], errs[i] = config.ReadValues(resp.GetYaml())
			}
		})
	}
	all.Wait()
	var out []Finding
	compared := 0
	for i, m := range running {
		if errs[i] != nil {
			out = append(out, note(check, "the configuration of %s could not be read: %s", m.id, status.Convert(errs[i]).Message()))
			theirs[i] = nil
		} else if m != x.view.own {
			compared++
		}
	}
	for _, key := range config.Paths() {
		out = append(out, x.compare(key, here, running, theirs)...)
	}
	if len(out) == 0 && compared > 0 {
		out = append(out, good(check, "this configuration agrees with those of %d other replicas", compared))
	}
	return out
}

// runsOtherRelease reports whether a member is known to run another release than this replica, as during an upgrade.
func (x *examination) runsOtherRelease(m *member) bool {
	own := x.view.own.status.GetVersion()
	return own != "" && own != m.status.GetVersion()
}

// compare finds the replicas that have another value for a key.
func (x *examination) compare(key string, here config.Values, running []*member, theirs []config.Values) (out []Finding) {
	var others []string
	for i, m := range running {
		value, known := theirs[i][key]
		switch {
		case !known || value == here[key]:
		case m == x.view.own:
			out = append(out, note(key, "the running replica has %s, and the configuration has %s: restart the replica to apply it", value, here[key]))
		case config.Shared(key) && x.runsOtherRelease(m):
			out = append(out, note(key, "it is %s here, and %s at %s, whose release may have another default",
				here[key], value, m.id))
		case config.Shared(key):
			others = append(others, fmt.Sprintf("%s at %s", value, m.id))
		}
	}
	if len(others) > 0 {
		out = append(out, wrong(key, "give all replicas the same value, and restart the changed ones", "it is %s here, and %s", here[key], strings.Join(others, ", ")))
	}
	return out
}
