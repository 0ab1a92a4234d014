package doctor

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// State says whether a finding is a fault.
type State string

// States of findings.
const (
	Good  State = "good"
	Note  State = "note"  // information that needs no action
	Wrong State = "wrong" // a fault; Next says how to mend it
)

// Finding is the result of one check.
type Finding struct {
	Part  string `json:"part"`  // part of the examination
	Check string `json:"check"` // the subject: a key of the configuration, or a member
	State State  `json:"state"`
	Found string `json:"found"`
	Next  string `json:"next,omitempty"` // the next step
}

// Options name the replica to examine.
type Options struct {
	Config *config.Config
	// Credentials are for the members' API. Without any, the replica's own are used.
	Credentials []grpc.DialOption
	// Limit bounds each of the two rounds. The first round asks the replicas for their state, because the other checks
	// depend on it.
	Limit time.Duration
	// Production applies the rules for a real chain on a development chain too.
	Production bool
}

// examination holds the facts that all parts need. It does not change while the parts run.
type examination struct {
	cfg         *config.Config
	strict      bool // the rules for a real chain apply
	directory   directory
	view        view
	l1          *layer1.Client // nil without an L1, or if l1Err is set
	l1Err       error
	dialOptions []grpc.DialOption
}

// directory is the result of the check of the data directory.
type directory struct {
	storage.Examination
	err error
}

// Run runs all checks at the same time. Its findings are in the order in which an operator should mend them.
func Run(ctx context.Context, o Options) []Finding {
	x := &examination{cfg: o.Config, strict: o.Production || o.Config.OnRealChain(), dialOptions: o.Credentials}
	found := make(chan directory, 1)
	go func() { found <- examineDirectory(o.Config) }() // so that Run does not wait for a disk that hangs
	if x.dialOptions == nil {
		x.dialOptions = ownCredentials(o.Config)
	}
	asking, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	x.view = x.discoverMembers(asking)
	defer x.view.api.Close() //nolint:errcheck // the client changed nothing
	select {
	case x.directory = <-found:
	case <-asking.Done():
		if len(found) > 0 { // silent members have used up the time, not the disk
			x.directory = <-found
		} else {
			x.directory.err = fmt.Errorf("the disk has not answered for %s", o.Limit)
		}
	}
	if o.Config.Anchoring() {
		if x.l1, x.l1Err = openL1(o.Config); x.l1Err == nil {
			defer x.l1.Close()
		}
	}
	return x.parts(ctx, o.Limit)
}

func examineDirectory(cfg *config.Config) directory {
	seen, err := storage.Examine(storage.Config{
		NodeID: cfg.Node.ID, Cluster: cfg.Node.Cluster, DataDir: cfg.Node.DataDir, LogStore: cfg.Raft.LogStore,
	})
	return directory{Examination: seen, err: err}
}

func openL1(cfg *config.Config) (*layer1.Client, error) {
	clientCfg, err := node.L1ClientConfig(cfg)
	if err != nil {
		return nil, err
	}
	return layer1.NewClient(clientCfg)
}

// parts runs all parts at the same time, and waits for each at most for limit.
func (x *examination) parts(ctx context.Context, limit time.Duration) []Finding {
	parts := []struct {
		name string
		look func(ctx context.Context) []Finding
	}{
		{"disk", x.disk},
		{"ports", x.ports},
		{"certificate", x.certificate},
		{"keys", x.foreignKeys},
		{"l1", x.layer1},
		{"verifiers", x.verifiers},
		{"payloads", x.payloads},
		{"recovery", x.recovery},
		{"rebuild", x.rebuild},
		{"members", x.members},
		{"settings", x.settings},
		{"money", x.money},
		{"production", x.production},
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers := make([]chan []Finding, len(parts))
	for i, p := range parts {
		answers[i] = make(chan []Finding, 1)
		go func() { answers[i] <- p.look(ctx) }()
	}
	late := time.NewTimer(limit + time.Second) // by then each part has ended, unless a system call hangs
	defer late.Stop()
	var out []Finding
	for i, p := range parts {
		select {
		case found := <-answers[i]:
			for _, f := range found {
				f.Part = p.name
				out = append(out, f)
			}
		case <-late.C:
			late.Reset(0)
			out = append(out, Finding{p.name, p.name, Wrong, fmt.Sprintf("not examined within %s", limit), "look for a disk or mount that hangs, then run doctor again"})
		}
	}
	return out
}

func good(check, format string, args ...any) Finding {
	return Finding{Check: check, State: Good, Found: fmt.Sprintf(format, args...)}
}

func note(check, format string, args ...any) Finding {
	return Finding{Check: check, State: Note, Found: fmt.Sprintf(format, args...)}
}

// wrong returns a fault. next says how to mend it.
func wrong(check, next, format string, args ...any) Finding {
	return Finding{Check: check, State: Wrong, Found: fmt.Sprintf(format, args...), Next: next}
}
