package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// replicaStatus is the answer of one endpoint, or its error.
type replicaStatus struct {
	Endpoint string         `json:"endpoint"`
	Error    string         `json:"error,omitempty"`
	Status   map[string]any `json:"status,omitempty"`

	reply *pb.StatusResponse
}

type statusReport struct {
	Replicas []*replicaStatus `json:"replicas"`
	Layers   map[string]any   `json:"layers"`

	layers *pb.LayersResponse
}

func newStatus(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the replicas, the heads of all layers and their lags", Args: noArgs,
		Annotations: traits(onlyReads),
		Long: "Status asks the replicas of --endpoints, and those that they name, for their state.\n" +
			"It exits with status 3 if no replica answers or none knows a leader.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				r := collectStatus(ctx, a.remote, c)
				if err := a.print(r, func(w io.Writer) { statusTable(w, r) }); err != nil {
					return err
				}
				return explainStatus(a, r)
			})
		},
	}
}

// collectStatus asks all endpoints at the same time, and then the replicas that they name.
func collectStatus(ctx context.Context, rem *remote, c *client.Client) *statusReport {
	r := &statusReport{}
	asked := map[string]bool{}
	ask := func(addrs []string) {
		var all sync.WaitGroup
		for _, addr := range addrs {
			if asked[addr] || addr == "" {
				continue
			}
			asked[addr] = true
			rs := &replicaStatus{Endpoint: addr}
			r.Replicas = append(r.Replicas, rs)
			all.Go(func() { askStatus(ctx, c, rs) })
		}
		all.Wait()
	}
	ask(rem.endpoints)
	var named []string
	for _, rs := range r.Replicas {
		for _, p := range rs.reply.GetPeers() {
			named = append(named, p.GetRpcAddress())
		}
	}
	ask(named)
	for _, rs := range r.Replicas {
		if rs.Error == "" && r.layers == nil {
			r.layers, _ = client.AskAt(ctx, c, rs.Endpoint, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
		}
	}
	if r.layers != nil {
		r.Layers = document(r.layers)
	}
	return r
}

func askStatus(ctx context.Context, c *client.Client, rs *replicaStatus) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	var err error
	rs.reply, err = client.AskAt(ctx, c, rs.Endpoint, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	if err != nil {
		rs.Error = status.Convert(err).Message()
		return
	}
	rs.Status = document(rs.reply)
}

// explainStatus prints why single replicas do not answer, and returns the error of checkLeader. If no replica answers, it
// prints nothing, because exit prints the same diagnosis.
func explainStatus(a *app, r *statusReport) error {
	var silent []string
	for _, rs := range r.Replicas {
		if rs.Error != "" {
			silent = append(silent, rs.Endpoint)
		}
	}
	if len(silent) < len(r.Replicas) {
		*a.asked = false // so that exit does not diagnose the endpoints again
		for _, cause := range a.diagnose(silent) {
			a.progress("%s", cause)
		}
	}
	return r.checkLeader()
}

// checkLeader returns an error, with its exit status, if no replica answers or none knows a leader. Without a leader a
// cluster takes no writes.
func (r *statusReport) checkLeader() error {
	answered := false
	for _, rs := range r.Replicas {
		if rs.Error == "" {
			answered = true
			if rs.reply.GetLeader() != "" {
				return nil
			}
		}
	}
	if !answered {
		return &exitError{exitUnreachable, errors.New("no replica answered when it was asked for its status")}
	}
	return &exitError{exitUnreachable, errors.New("no replica knows a leader: fewer than a majority are up, or an election is running; a new cluster waits for all its replicas")}
}

func statusTable(w io.Writer, r *statusReport) {
	row(w, "REPLICA", "ENDPOINT", "STATE", "TERM", "LEADER", "APPLIED", "COMMIT", "SEALED", "ROOT", "SESSIONS", "READY",
		"BUILD")
	for _, rs := range r.Replicas {
		if rs.Error != "" {
			row(w, "-", rs.Endpoint, "unreachable", "-", "-", "-", "-", "-", "-", "-", "no", "-")
			continue
		}
		s := rs.reply
		row(w, s.GetId(), rs.Endpoint, s.GetState(), s.GetTerm(), orDash(s.GetLeader()), s.GetAppliedIndex(), s.GetCommitIndex(),
			s.GetPosition().GetBatch(), shortHash(s.GetPosition().GetRoot()), s.GetSessions(), yesNo(s.GetReady()),
			orDash(s.GetVersion()))
	}
	for _, rs := range r.Replicas {
		for _, h := range rs.reply.GetHalts() {
			row(w)
			row(w, rs.reply.GetId()+": "+h)
		}
		for _, d := range rs.reply.GetFailing() {
			row(w)
			row(w, fmt.Sprintf("%s: duty %s fails, %d times in a row: %s", rs.reply.GetId(), d.GetName(), d.GetFailures(),
				strings.ReplaceAll(d.GetError(), "\n", "; ")))
		}
	}
	if lease := r.newest().GetLease(); lease != nil {
		row(w)
		row(w, "lease: "+leaseText(lease))
	}
	if contract := r.newest().GetContract(); contract != nil {
		row(w)
		row(w, "contract: "+contractText(contract))
	}
	if one, other, ok := r.drifted(); ok {
		row(w)
		row(w, fmt.Sprintf("%s and %s are configured differently: `holdfast config diff` shows the keys", one, other))
	}
	disksTable(w, r)
	if r.layers != nil {
		layersTable(w, r.layers)
	}
}

// contractText describes the contract's version, mode and exit requests in one line.
func contractText(c *pb.ContractStatus) string {
	text := fmt.Sprintf("version %d, data may stay off chain", c.GetVersion())
	if c.GetRollup() {
		text = fmt.Sprintf("version %d, rollup: every batch's data is on L1", c.GetVersion())
	}
	switch {
	case c.GetFrozen():
		text += fmt.Sprintf("; FROZEN at batch %d", c.GetFrozenBatch())
	case c.GetPendingExits() > 0:
		text += fmt.Sprintf("; %d exit requests are pending, entry %d is due at %s", c.GetPendingExits(), c.GetUrgentExit(),
			time.UnixMilli(c.GetUrgentExitDeadlineMs()).UTC().Format(time.RFC3339))
	}
	return text
}

func layersTable(w io.Writer, l *pb.LayersResponse) {
	_, _ = fmt.Fprintln(w)
	row(w, "HEAD", "BATCH", "LAG", "AGE")
	headRows(w, l)
	row(w, "accepted transitions", l.GetHeads().GetApplied())
	coresTable(w, l)
	_, _ = fmt.Fprintln(w)
	row(w, "L1", "BLOCK", "HASH")
	row(w, "latest", l.GetL1Latest().GetNumber(), shortHash(l.GetL1Latest().GetHash()))
	row(w, "safe", l.GetL1Safe().GetNumber(), shortHash(l.GetL1Safe().GetHash()))
	row(w, "finalized", l.GetL1Finalized().GetNumber(), shortHash(l.GetL1Finalized().GetHash()))
	for _, an := range l.GetAnchors() {
		row(w, an.GetKind()+" anchor", fmt.Sprintf("batches %d-%d", an.GetFirstBatch(), an.GetLastBatch()),
			"nonce "+fmt.Sprint(an.GetNonce()), "tx "+shortHash(an.GetTxHash()))
	}
}

// headRows prints the heads with their lags.
func headRows(w io.Writer, l *pb.LayersResponse) {
	h := l.GetHeads()
	row(w, "sealed", h.GetSealed(), "-", "-")
	at := map[pb.Head]uint64{
		pb.Head_HEAD_EXECUTED: h.GetExecuted(), pb.Head_HEAD_PUBLISHED: h.GetPublished(), pb.Head_HEAD_COMMITTED: h.GetCommitted(),
		pb.Head_HEAD_PROVEN: h.GetProven(), pb.Head_HEAD_FINALIZED: h.GetFinalized(),
		pb.Head_HEAD_ATTESTED: h.GetAttested(),
	}
	for _, lag := range l.GetLags() {
		row(w, headText(lag.GetHead(), l.GetProofPolicy()), at[lag.GetHead()], lag.GetBatches(),
			time.Duration(lag.GetAgeMs())*time.Millisecond)
	}
}

// headText names a head. It qualifies "proven" under a policy that needs no real proofs.
func headText(head pb.Head, policy string) string {
	if caveat := config.Caveat(policy); head == pb.Head_HEAD_PROVEN && caveat != "" {
		return nameOf(head) + " (" + caveat + ")"
	}
	return nameOf(head)
}

// headNamer returns headText for the cluster's policy, which it asks for when it first needs it.
func (rem *remote) headNamer(ctx context.Context) func(pb.Head) string {
	policy := sync.OnceValue(func() string {
		l, _ := ask(ctx, rem, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
		return l.GetProofPolicy()
	})
	return func(head pb.Head) string {
		if head != pb.Head_HEAD_PROVEN {
			return nameOf(head)
		}
		return headText(head, policy())
	}
}

// coresTable shows the newest attestation of each trading core, if the cluster has any or requires one.
func coresTable(w io.Writer, l *pb.LayersResponse) {
	cores := l.GetCores()
	if cores == nil {
		return
	}
	role := "counts"
	if cores.GetRequired() {
		role = "required"
	}
	_, _ = fmt.Fprintln(w)
	row(w, "CORE", "BATCH", "CHECKSUMS", "ROLE")
	counted := func(a *pb.Attestation) bool { return a.GetCore() == cores.GetCounted() }
	if !slices.ContainsFunc(cores.GetAttestations(), counted) && (cores.GetCounted() != "" || cores.GetRequired()) {
		row(w, orDash(cores.GetCounted()), "-", "-", role) // it is missing, or in checked mode
	}
	for _, a := range cores.GetAttestations() {
		result, its := "differ", "standby"
		if a.GetEqual() {
			result = "equal"
		}
		if counted(a) {
			its = role
		}
		row(w, a.GetCore(), a.GetBatch(), result, its)
	}
}

// disksTable shows the free space of each replica, and which replicas refuse transitions for lack of space.
func disksTable(w io.Writer, r *statusReport) {
	if !slices.ContainsFunc(r.Replicas, func(rs *replicaStatus) bool { return rs.reply.GetDisk() != nil }) {
		return
	}
	_, _ = fmt.Fprintln(w)
	row(w, "DISK", "FREE", "RESERVE", "RAFT STORE", "LOG", "SLOWEST WRITE", "TRANSITIONS")
	for _, rs := range r.Replicas {
		d := rs.reply.GetDisk()
		if d == nil {
			continue
		}
		taken := "taken"
		if d.GetRefuses() != "" {
			taken = "refused: " + d.GetRefuses()
		}
		row(w, rs.reply.GetId(), mebibytes(d.GetFreeBytes()), mebibytes(d.GetReserveBytes()), mebibytes(d.GetUsedBytes()),
			mebibytes(d.GetLogBytes()), (time.Duration(d.GetSlowestWriteUs()) * time.Microsecond).Round(10*time.Microsecond), taken)
	}
}

func mebibytes(n uint64) string { return fmt.Sprintf("%d MiB", n>>20) }

// newest returns the answer of the replica that has applied the most.
func (r *statusReport) newest() *pb.StatusResponse {
	var newest *pb.StatusResponse
	for _, rs := range r.Replicas {
		if rs.reply.GetAppliedIndex() > newest.GetAppliedIndex() {
			newest = rs.reply
		}
	}
	return newest
}

// drifted returns two replicas of one release whose configurations differ; ok is false if there are none.
func (r *statusReport) drifted() (one, other string, ok bool) {
	for i, x := range r.Replicas {
		for _, y := range r.Replicas[:i] {
			p, q := y.reply, x.reply
			if p != nil && q != nil && p.GetVersion() == q.GetVersion() && !bytes.Equal(p.GetConfigDigest(), q.GetConfigDigest()) {
				return p.GetId(), q.GetId(), true
			}
		}
	}
	return "", "", false
}
