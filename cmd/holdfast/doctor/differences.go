package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/goccy/go-yaml"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The cluster should behave the same under every leader. So all replicas must have the same values for the keys that
// control a leader's duties. Addresses, directories and settings of the host may differ.

// ownKeys returns the beginnings of the keys that may differ between replicas.
func ownKeys() []string {
	return []string{
		"node.id", "node.data_dir", "disk.", "raft.bind", "raft.advertise", "raft.log_store", "raft.peers", "raft.join", "rpc.bind", "rpc.advertise",
		"http.", "tls.directory", "l1.endpoints", "l1.submitter_key", "l1.prover_key", "da.archive", "da.beacon", "da.altda", "zkvm.keys", "zkvm.cache_dir", "log.", "traces.",
	}
}

// values are the values of a configuration as text, by key.
type values map[string]string

// readValues reads the configuration that a replica reports, with masked secrets. A key that the replica does not know
// has no value.
func readValues(text string) (values, error) {
	var sections map[string]any
	if err := yaml.Unmarshal([]byte(text), &sections); err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	out := values{}
	for _, path := range config.Paths() {
		at := any(sections)
		for key := range strings.SplitSeq(path, ".") {
			section, _ := at.(map[string]any)
			at = section[key]
		}
		if at == nil {
			continue
		}
		value, err := yaml.MarshalWithOptions(at, yaml.Flow(true))
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		out[path] = strings.TrimSpace(string(value))
		if slices.Contains([]string{`""`, "[]", "{}"}, out[path]) {
			out[path] = "nothing"
		}
	}
	return out, nil
}

// differences compares this configuration with those of the running replicas, including this replica's own.
func (x *examination) differences(ctx context.Context) []Finding {
	const check = "configurations"
	text, err := x.cfg.YAML()
	if err != nil {
		return []Finding{wrong(check, "see `holdfast config check`", "%v", err)}
	}
	here, err := readValues(text)
	if err != nil {
		return []Finding{wrong(check, "see `holdfast config check`", "%v", err)}
	}
	var running []*member
	for _, m := range append([]*member{x.view.own}, x.view.others...) {
		if m.status.GetId() == m.id && m.status != nil {
			running = append(running, m)
		}
	}
	theirs, errs := make([]values, len(running)), make([]error, len(running))
	var all sync.WaitGroup
	for i, m := range running {
		all.Go(func() {
			var resp *pb.ConfigResponse
			resp, errs[i] = client.AskAt(ctx, x.view.api, m.rpc, pb.NewAdminServiceClient, pb.AdminServiceClient.Config, &pb.ConfigRequest{})
			if errs[i] == nil {
				theirs[i], errs[i] = readValues(resp.GetYaml())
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

// compare finds the replicas that have another value for a key.
func (x *examination) compare(key string, here values, running []*member, theirs []values) (out []Finding) {
	own := slices.ContainsFunc(ownKeys(), func(begin string) bool { return strings.HasPrefix(key, begin) })
	var others []string
	for i, m := range running {
		value, known := theirs[i][key]
		switch {
		case !known || value == here[key]:
		case m == x.view.own:
			out = append(out, note(key, "the running replica has %s, and the configuration has %s: restart the replica to apply it", value, here[key]))
		case !own:
			others = append(others, fmt.Sprintf("%s at %s", value, m.id))
		}
	}
	if len(others) > 0 {
		out = append(out, wrong(key, "give all replicas the same value, and restart the changed ones", "it is %s here, and %s", here[key], strings.Join(others, ", ")))
	}
	return out
}
