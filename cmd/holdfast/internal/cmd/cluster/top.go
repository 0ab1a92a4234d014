package clustercmd

// Each sample asks the replicas anew. Top shows only their answers, never expected values.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// topSample is the state of a cluster at one moment.
type topSample struct {
	*health.Report
	TimeMs int64 `json:"time_ms"` // by this machine's clock
	// PerSecond is the rate of accepted transitions since the previous sample, or 0 in the first.
	PerSecond float64 `json:"transitions_per_second"`
	// BatchesPerSecond is the rate of sealed batches.
	BatchesPerSecond float64        `json:"batches_per_second"`
	Members          map[string]any `json:"members"`
	Verdicts         map[string]any `json:"verdicts"`
	Alerts           []alert        `json:"alerts"`

	members  *pb.ListMembersResponse
	verdicts *pb.ConsistencyResponse
}

func newTop(a *app.App) *cobra.Command {
	var every time.Duration
	var count int
	c := &cobra.Command{
		Use: "top", Short: "Watch the replicas, the heads, the lags, the throughput and the alerts", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Top asks the replicas of --endpoints, and those that they name, every --interval. It ends
when you interrupt it, or after --count looks. On a terminal each picture replaces the one
before it. Elsewhere one follows the other. With -o json each is a document on one line.

An alert has the name of its Prometheus rule. deploy/manual/repair/README.md leads to its runbook.
With --count it exits with status 3 if in the last sample no replica answered or none knew a leader.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if every < minInterval {
				return exitcode.Usagef("--interval is %v; must be at least %v", every, minInterval)
			}
			if count < 0 {
				return exitcode.Usagef("--count is %d; must not be negative (0: until it is interrupted)", count)
			}
			return runTop(cmd.Context(), a, every, count)
		},
	}
	c.Flags().DurationVar(&every, "interval", time.Second, "time from one look to the next")
	c.Flags().IntVar(&count, "count", 0, "how often to look; 0 to look until interrupted")
	return c
}

// minInterval keeps the samples themselves from becoming the load of the cluster.
const minInterval = 100 * time.Millisecond

func runTop(ctx context.Context, a *app.App, every time.Duration, count int) (err error) {
	c, err := a.NewClient()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	show := topWriter(a.Printer)
	tick := time.NewTicker(every)
	defer tick.Stop()
	var last *topSample
	for n := 1; ; n++ {
		s := takeSample(ctx, a.Cluster, c, last)
		if ctx.Err() != nil {
			return nil // the sample was interrupted, so missing answers mean nothing
		}
		if err := show(s); err != nil {
			return err
		}
		if n == count {
			return s.CheckLeader()
		}
		last = s
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// takeSample asks the replicas, and computes the rates since the sample last.
func takeSample(parent context.Context, rem *remote.Cluster, c *client.Client, last *topSample) *topSample {
	ctx, cancel := context.WithTimeout(parent, rem.Timeout)
	defer cancel()
	s := &topSample{Report: health.Collect(ctx, rem, c), TimeMs: time.Now().UnixMilli()}
	replicas := s.leaderFirst()
	for _, r := range replicas { // the first replica that answers all questions
		if r.Error != "" {
			continue
		}
		var membersErr, verdictsErr error
		s.members, membersErr = client.AskAt(ctx, c, r.Endpoint,
			pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers, &pb.ListMembersRequest{})
		s.verdicts, verdictsErr = client.AskAt(ctx, c, r.Endpoint,
			pb.NewVerifyServiceClient, pb.VerifyServiceClient.Consistency, &pb.ConsistencyRequest{})
		if membersErr == nil && verdictsErr == nil {
			break
		}
	}
	s.Alerts = s.mergeAlerts(askAlerts(parent, c, replicas)) // a replica that hangs may have used up ctx
	if s.members != nil {
		s.Members = output.Document(s.members)
	}
	if s.verdicts != nil {
		s.Verdicts = output.Document(s.verdicts)
	}
	if seconds := s.since(last); seconds > 0 {
		now, then := s.LayersReply.GetHeads(), last.LayersReply.GetHeads()
		s.PerSecond = perSecond(now.GetApplied(), then.GetApplied(), seconds)
		s.BatchesPerSecond = perSecond(now.GetSealed(), then.GetSealed(), seconds)
	}
	return s
}

// leaderFirst returns the replicas, the most current first: the leader, whose view the Prometheus rules use too, then
// its followers, then those without a leader. Among equals the one that has applied more comes first.
func (s *topSample) leaderFirst() []*health.Replica {
	rank := func(r *health.Replica) int {
		switch {
		case r.Reply.GetState() == "leader":
			return 0
		case r.Reply.GetLeader() != "":
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(s.Replicas), func(a, b *health.Replica) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Reply.GetAppliedIndex(), a.Reply.GetAppliedIndex()))
	})
}

// since returns the seconds since the sample last, or 0 if one of the two has no heads.
func (s *topSample) since(last *topSample) float64 {
	if last == nil || last.LayersReply == nil || s.LayersReply == nil {
		return 0
	}
	return float64(s.TimeMs-last.TimeMs) / 1000
}

// perSecond returns 0 if a counter went back, because a rollback removed transitions that it had counted.
func perSecond(now, then uint64, seconds float64) float64 {
	return float64(now-min(now, then)) / seconds
}

// topWriter returns a function that prints samples in the form of --output.
func topWriter(out *output.Printer) func(*topSample) error {
	if out.Format == "json" {
		return func(s *topSample) error { return out.PrintCompact(s) }
	}
	if output.IsTerminal(out.Stdout) {
		p := &output.Painter{W: out.Stdout}
		return func(s *topSample) error { p.Paint(s.picture()); return nil }
	}
	return func(s *topSample) error {
		_, err := fmt.Fprintf(out.Stdout, "%s\n\n", strings.Join(s.picture(), "\n"))
		return err
	}
}

// picture formats a sample for people.
func (s *topSample) picture() []string {
	var b strings.Builder
	h := s.LayersReply.GetHeads()
	fmt.Fprintf(&b, "%s   %.0f transitions/s   %.2f batches/s   %d accepted   leader %s, term %d   tolerates %s\n\n",
		time.UnixMilli(s.TimeMs).UTC().Format(time.TimeOnly), s.PerSecond, s.BatchesPerSecond,
		h.GetApplied(), output.OrDash(s.members.GetLeader()),
		s.members.GetTerm(), toleranceText(s.members.GetFailureTolerance()))
	w := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	output.Row(w, "REPLICA", "ENDPOINT", "STATE", "APPLIED", "LAG", "CONTACT", "LAST WRITE", "SEALED", "ROOT", "READY")
	for _, r := range s.Replicas {
		s.replicaRow(w, r)
	}
	_, _ = fmt.Fprintln(w)
	output.Row(w, "HEAD", "BATCH", "LAG", "AGE")
	health.HeadRows(w, s.LayersReply)
	health.CoresTable(w, s.LayersReply)
	_ = w.Flush() // into memory
	fmt.Fprintf(&b, "\nL1 block %d, safe %d, finalized %d; %d anchors in flight\n",
		s.LayersReply.GetL1Latest().GetNumber(), s.LayersReply.GetL1Safe().GetNumber(), s.LayersReply.GetL1Finalized().GetNumber(), len(s.LayersReply.GetAnchors()))
	output.Row(&b, health.VerdictsText(s.verdicts.GetVerdicts()))
	if money := s.verdicts.GetSolvency(); money != nil {
		detail := strings.ReplaceAll(money.GetDetail(), "\n", " ")
		output.Row(&b, "solvency: "+output.NameOf(money.GetKind())+", "+detail)
	}
	if len(s.Alerts) == 0 {
		output.Row(&b, "no alerts")
	}
	for _, x := range s.Alerts {
		output.Row(&b, "ALERT "+x.Name+": "+strings.ReplaceAll(x.Text, "\n", " "))
	}
	return strings.Split(strings.TrimSuffix(b.String(), "\n"), "\n")
}

func (s *topSample) replicaRow(w io.Writer, r *health.Replica) {
	if r.Error != "" {
		output.Row(w, "-", r.Endpoint, "unreachable", "-", "-", "-", "-", "-", "-", "no")
		return
	}
	st := r.Reply
	lag, contact, write := "-", "-", "-"
	for _, m := range s.members.GetMembers() {
		if m.GetId() == st.GetId() {
			lag, contact = fmt.Sprint(m.GetLag()), contactText(m.GetLastContactMs())
			write = (time.Duration(m.GetLastWriteUs()) * time.Microsecond).String()
		}
	}
	output.Row(w, st.GetId(), r.Endpoint, st.GetState(), st.GetAppliedIndex(),
		lag, contact, write, st.GetPosition().GetBatch(),
		output.ShortHash(st.GetPosition().GetRoot()), output.YesNo(st.GetReady()))
}
