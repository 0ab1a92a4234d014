package devnet

// All data of the replicas is lost, but not the data on L1 and in the archive. The drill recovers the cluster with the
// operator's own command.

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/sync/child"
)

// recoverTries is how often the drill tries a recovery. An anchor that was pending when the cluster died may be mined
// between the plan and the take-over. The contract then refuses the take-over.
const recoverTries = 5

// loseCluster kills every replica at once and removes their data directories.
func loseCluster(ctx context.Context, d *drill, _ *member) (heal func() error, what string, err error) {
	heal, err = d.loseReplicas(ctx, "recover", "l1", "--force") // the drill shows what L1 and DA alone bring back
	return heal, "all replicas killed, all disks lost", err
}

// loseReplicas does the work of loseCluster. heal brings the cluster back with the operator's command way.
func (d *drill) loseReplicas(ctx context.Context, way ...string) (heal func() error, err error) {
	for _, m := range d.replicas.members {
		m.killed.Store(true)
		err = errors.Join(err, m.process.Process.Kill())
	}
	if err != nil {
		return nil, fmt.Errorf("kill all replicas: %w", err)
	}
	for _, m := range d.replicas.members {
		<-m.done
		err = errors.Join(err, child.RemoveAll(m.config.Node.DataDir))
	}
	if err != nil {
		return nil, fmt.Errorf("take the disks: %w", err)
	}
	life := context.WithoutCancel(ctx) // an interrupt must not leave a dead cluster to the audit
	return sync.OnceValue(func() error { return d.recoverCluster(life, way) }), nil
}

// recovered has the fields that the drill reads in the report of `holdfast recover`.
type recovered struct {
	Batch    uint64 `json:"batch"`
	Sequence uint64 `json:"sequence"`
	From     string `json:"from"`
	Lineage  string `json:"lineage"`
	Took     string `json:"took"`
	Lost     struct {
		Text string `json:"text"`
	} `json:"lost"`
	Decisions struct {
		HeldBack uint64 `json:"held_back"`
	} `json:"decisions"`
}

// recoverCluster recovers one data directory from L1 and DA, gives each replica a copy, and starts them.
func (d *drill) recoverCluster(ctx context.Context, way []string) error {
	ctx, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	first := d.replicas.members[0]
	dir := filepath.Join(filepath.Dir(filepath.Dir(first.path)), "recovered"+strconv.Itoa(d.round))
	var report recovered
	var err error
	for range recoverTries {
		if report, err = d.runRecovery(ctx, way, first, dir); err == nil || ctx.Err() != nil {
			break
		}
		d.event("recovery began again: %v", err)
	}
	if err != nil {
		return err
	}
	lost := d.load.forget(report.Sequence)
	d.lost += lost
	if report.Batch < d.anchored {
		d.unanchored = append(d.unanchored, fmt.Sprintf("batch %d was final on L1 and batch %d came back", d.anchored, report.Batch))
	}
	d.event("batch %d came back from L1 and DA (%s) in %s, as lineage %s; %d acknowledged transitions were newer (%s)",
		report.Batch, report.From, report.Took, report.Lineage, lost, report.Lost.Text)
	for _, m := range d.replicas.members {
		if err = os.CopyFS(m.config.Node.DataDir, os.DirFS(dir)); err != nil {
			return fmt.Errorf("give %s its copy: %w", m.config.Node.ID, err)
		}
		if err = d.replicas.start(m); err != nil {
			return err
		}
	}
	return d.openRecovered(ctx, report.Decisions.HeldBack != 0)
}

// openRecovered ends the halts that a recovered cluster begins with, as its operator would after a check.
func (d *drill) openRecovered(ctx context.Context, heldBack bool) error {
	endpoints := "--endpoints=" + strings.Join(d.replicas.endpoints(), ",")
	if _, err := d.command(ctx, "cluster", "members", "list", "--wait", d.o.Settle.String(), endpoints); err != nil {
		return err
	}
	causes := "recovered"
	if heldBack {
		causes += ",held_back"
	}
	if _, err := d.consenting(ctx, "cluster", "resume", "--scope=all", "--cause="+causes, "--reason=checked", endpoints); err != nil {
		return err
	}
	d.event("the recovered cluster began closed (%s), and was resumed", causes)
	return nil
}

// consenting runs a command, and consents to the payout that it shows. The load may change that meanwhile. It returns
// how long the last try took.
func (d *drill) consenting(ctx context.Context, args ...string) (time.Duration, error) {
	for consent := ""; ; {
		began := time.Now()
		out, err := d.command(ctx, append(slices.Clip(args), "--consent="+consent, "-o=json")...)
		var answer struct {
			Payout struct {
				Consent string `json:"consent"`
			} `json:"payout"`
		}
		if err == nil || json.Unmarshal(out, &answer) != nil || answer.Payout.Consent == "" {
			return time.Since(began), err
		}
		consent = answer.Payout.Consent
	}
}

// runRecovery runs the command with the guardian's key, as the runbook says.
func (d *drill) runRecovery(ctx context.Context, way []string, m *member, dir string) (r recovered, err error) {
	out, err := d.command(ctx, slices.Concat(way, []string{
		"--config", m.path, "--dir", dir, "--key-file", d.chain.submitter, "--accept-data-loss", "-o", "json",
	})...)
	if err != nil {
		return r, err
	}
	if err = json.Unmarshal(out, &r); err != nil {
		return r, fmt.Errorf("read the recovery's report: %w", err)
	}
	return r, nil
}

// command runs one of the operator's commands, and returns its standard output.
func (d *drill) command(ctx context.Context, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, d.o.Executable, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("holdfast %s: %w: %s", args[0], err, lastLine(stderr.Bytes()))
	}
	return out, err
}

func lastLine(text []byte) []byte {
	text = bytes.TrimSpace(text)
	return text[bytes.LastIndexByte(text, '\n')+1:]
}

// forget drops the acknowledgements of transitions that are newer than a recovered state, and counts them.
func (l *load) forget(sequence uint64) (lost uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := len(l.accepted)
	l.accepted = slices.DeleteFunc(l.accepted, func(a acknowledged) bool { return a.sequence > sequence })
	return uint64(before - len(l.accepted))
}

// reopen continues the load in a new session after the cluster has lost the old one. Pending transitions of the old
// session do not count as acknowledged.
func (l *load) reopen(ctx context.Context) error {
	_ = l.stream.Close(ctx) // the stream has ended; Close returns the same error once more
	session, err := l.renew(ctx)
	if err != nil {
		return err
	}
	l.mu.Lock()
	l.queue = nil
	l.mu.Unlock()
	l.open(context.WithoutCancel(ctx), session)
	return nil
}

// prepareForLoss prepares the load for the loss of all sessions, and notes the newest final batch.
func (d *drill) prepareForLoss(ctx context.Context) error {
	d.load.renew = func(ctx context.Context) (*client.Session, error) { return d.client.OpenSession(ctx, "drill") }
	heads, err := askUntilAnswered(ctx, d.heads)
	d.anchored = heads.GetFinalized()
	return err
}
