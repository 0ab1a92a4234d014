package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Every change names the configuration of members that it is based on: the one of --index, or the one that the command
// reads at its start. The leader refuses the change if the configuration has changed since.

func newMembers(a *app.App) *cobra.Command {
	return cli.Group("members", "List, add, promote, demote, remove and replace the members of the cluster",
		newMembersList(a), newMembersAdd(a), newMembersPromote(a), newMembersDemote(a), newMembersRemove(a), newMembersReplace(a), newMembersReaddress(a))
}

// memberFlags are the flags of commands that change members.
type memberFlags struct {
	index   uint64
	force   bool
	wait    time.Duration
	id      string // of replace: the new member's
	address string

	awaitStart bool // --wait is given
}

// add defines the flags of every change.
func (f *memberFlags) add(c *cobra.Command) {
	c.Flags().Uint64Var(&f.index, "index", 0, "index of the configuration that you looked at, from members list (default: the current one)")
	c.Flags().BoolVar(&f.force, "force", false, "make the change although it costs the quorum")
}

func (f *memberFlags) addWait(c *cobra.Command) {
	c.Flags().DurationVar(&f.wait, "wait", 30*time.Minute,
		"how long to wait until the replica has caught up; if given, also for one that is silent for 25 s")
	c.PreRun = func(c *cobra.Command, _ []string) { f.awaitStart = c.Flags().Changed("wait") }
}

// silentText is in the error with which a leader of any release gives up on a silent replica.
const silentText = " has not answered for "

// untilStarted runs a change that the leader gives up if the new replica is silent. With --wait it repeats the change
// for that long.
func (f *memberFlags) untilStarted(ctx context.Context, out *output.Printer, change func() error) error {
	var silent error
	for {
		err := change()
		switch {
		case err != nil && silent != nil && exitcode.Of(err) == exitcode.Unreachable &&
			!errors.Is(ctx.Err(), context.Canceled):
			return silent // --wait has passed, and the silence is why
		case err == nil || !f.awaitStart || !strings.Contains(err.Error(), silentText):
			return err
		}
		silent = err
		out.Progress("the replica does not answer yet; start it")
	}
}

// baseIndex returns the index of the configuration that a change is based on. It waits for a leader for --timeout only:
// the longer --wait is for a replica that catches up.
func baseIndex(ctx context.Context, rem *remote.Cluster, c *client.Client, f *memberFlags) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, rem.Timeout)
	defer cancel()
	for answered := false; ; answered = true {
		resp, err := remote.ListMembers(ctx, c)
		switch {
		case err == nil && resp.GetLeader() != "":
			return cmp.Or(f.index, resp.GetConfigurationIndex()), nil
		case err != nil && (!answered || ctx.Err() == nil):
			return 0, err
		case errors.Is(ctx.Err(), context.Canceled):
			return 0, ctx.Err()
		case ctx.Err() != nil:
			*rem.Asked = false // the endpoints have answered
			return 0, &exitcode.Error{Code: exitcode.Unreachable, Err: fmt.Errorf("no leader for %s, so the members cannot be changed; start a majority of the voters (`holdfast status`), then run this again", rem.Timeout)}
		}
		poll.Pause(ctx, healthPoll)
	}
}

// changeMember runs one change within --timeout, or within --wait if that is longer, and then prints outcome.
func changeMember(
	ctx context.Context, a *app.App, f *memberFlags, outcome string,
	fn func(ctx context.Context, c *client.Client, seen uint64) (uint64, error),
) error {
	index, err := remote.Obtain(ctx, a.Allowing(f.wait), func(ctx context.Context, c *client.Client) (uint64, error) {
		seen, err := baseIndex(ctx, a.Cluster, c, f)
		if err != nil {
			return 0, err
		}
		return fn(ctx, c, seen)
	})
	if err != nil {
		return err
	}
	return a.Print(map[string]any{"configuration_index": index}, func(w io.Writer) {
		output.Row(w, outcome)
		output.Row(w, "configuration", index)
	})
}

func newMembersList(a *app.App) *cobra.Command {
	var wait time.Duration
	c := &cobra.Command{
		Use: "list", Short: "Show the members, their health, and how many may fail", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "List asks the leader. With --wait it repeats this until every member is healthy and holds the entries\n" +
			"that were committed when the command began, and exits with status 1 if that takes longer. Use it\n" +
			"between two steps of a rolling restart.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			began := time.Now()
			return a.Allowing(wait).WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				list := func(ctx context.Context) (*pb.ListMembersResponse, error) { return remote.ListMembers(ctx, c) }
				resp, err := list(ctx)
				if err == nil && wait > 0 {
					resp, err = awaitHealth(ctx, list, began, wait, resp)
				}
				if resp == nil {
					return err
				}
				return errors.Join(a.Print(output.Document(resp), func(w io.Writer) {
					membersTable(w, resp, askBuilds(cmd.Context(), c, resp))
				}), err)
			})
		},
	}
	c.Flags().DurationVar(&wait, "wait", 0, "how long to wait until every member is healthy")
	return c
}

// healthPoll is the time between two requests of --wait.
const healthPoll = 250 * time.Millisecond

// awaitHealth repeats the request until every member is healthy and there is a leader. A member may have just
// restarted, and for a few seconds the leader calls it healthy for what its earlier process did. So each member must
// have reported since the command began, and must hold the entries that were committed then.
func awaitHealth(
	ctx context.Context, list func(context.Context) (*pb.ListMembersResponse, error),
	began time.Time, wait time.Duration, resp *pb.ListMembersResponse,
) (*pb.ListMembersResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	answered, committed := time.Now(), uint64(math.MaxUint64)
	for {
		if resp.GetLeader() != "" && resp.GetCommitIndex() > 0 { // a restarted leader knows none until it commits
			committed = min(committed, resp.GetCommitIndex())
		}
		var unhealthy []string
		for _, m := range resp.GetMembers() {
			switch {
			case !m.GetHealthy():
				unhealthy = append(unhealthy, m.GetId()+" ("+m.GetProblem()+")")
			case m.GetId() != resp.GetObserver() && answered.Sub(began).Milliseconds() <= m.GetLastContactMs():
				unhealthy = append(unhealthy, m.GetId()+" (has not reported yet)")
			case resp.GetLeader() != "" && m.GetLastIndex() < committed:
				unhealthy = append(unhealthy, m.GetId()+" (has not caught up yet)")
			}
		}
		if resp.GetLeader() != "" && len(unhealthy) == 0 {
			return resp, nil
		}
		if poll.Pause(ctx, healthPoll); ctx.Err() != nil {
			return resp, &exitcode.Error{
				Code: exitcode.Failed, Err: fmt.Errorf("not healthy after %s: %s",
					wait, strings.Join(append(unhealthy, "leader "+output.OrDash(resp.GetLeader())), ", ")),
			}
		}
		if next, err := list(ctx); err == nil {
			resp, answered = next, time.Now()
		}
	}
}

// askBuilds returns the builds of the members that answer, by name. It asks each one, because the leader does not know
// them.
func askBuilds(ctx context.Context, c *client.Client, r *pb.ListMembersResponse) map[string]string {
	var all sync.WaitGroup
	answers := make([]health.Replica, len(r.GetMembers()))
	for i, m := range r.GetMembers() {
		if answers[i].Endpoint = m.GetRpcAddress(); m.GetRpcAddress() != "" {
			all.Go(func() { health.AskStatus(ctx, c, &answers[i]) })
		}
	}
	all.Wait()
	builds := map[string]string{}
	for _, answer := range answers {
		builds[answer.Reply.GetId()] = answer.Reply.GetVersion()
	}
	return builds
}

func membersTable(w io.Writer, r *pb.ListMembersResponse, builds map[string]string) {
	output.Row(w, "MEMBER", "RAFT", "RPC", "VOTES", "LEADS", "CONTACT", "TERM",
		"APPLIED", "LAG", "LAST WRITE", "VERSION",
		"BUILD", "HEALTH")
	for _, m := range r.GetMembers() {
		health := "good"
		if !m.GetHealthy() {
			health = m.GetProblem()
		}
		output.Row(w, m.GetId(), m.GetAddress(), output.OrDash(m.GetRpcAddress()), output.YesNo(m.GetVoter()),
			output.YesNo(m.GetLeader()), contactText(m.GetLastContactMs()), m.GetTerm(),
			m.GetAppliedIndex(), m.GetLag(), time.Duration(m.GetLastWriteUs())*time.Microsecond, m.GetVersion(),
			output.OrDash(builds[m.GetId()]), health)
	}
	_, _ = fmt.Fprintln(w)
	output.Row(w, "configuration", r.GetConfigurationIndex())
	output.Row(w, "leader", output.OrDash(r.GetLeader()), "as seen by "+r.GetObserver())
	output.Row(w, "voters", fmt.Sprintf("%d, of which %d are healthy", r.GetVoters(), r.GetHealthyVoters()))
	output.Row(w, "tolerates", toleranceText(r.GetFailureTolerance()))
}

// toleranceText names how many replicas may fail before writes stop.
func toleranceText(n uint32) string {
	if n == 1 {
		return "1 failed replica"
	}
	return fmt.Sprintf("%d failed replicas", n)
}

// contactText formats the time since the last contact with a member.
func contactText(ms int64) string {
	if ms < 0 {
		return "never"
	}
	return (time.Duration(ms) * time.Millisecond).String()
}

func (f *memberFlags) promoteMember(
	ctx context.Context, out *output.Printer, c *client.Client, req *pb.PromoteMemberRequest,
) (index uint64, err error) {
	err = f.untilStarted(ctx, out, func() error {
		return c.PromoteMember(ctx, req, func(m *pb.PromoteMemberResponse) error {
			printCatchUp(out, m.GetProgress())
			index = m.GetConfigurationIndex()
			return nil
		})
	})
	return index, err
}

func printCatchUp(out *output.Printer, c *pb.CatchUp) {
	if c != nil {
		out.Progress("%s", c.GetText())
	}
}

func newMembersPromote(a *app.App) *cobra.Command {
	var f memberFlags
	c := &cobra.Command{
		Use: "promote NAME", Short: "Wait until a member has caught up, and give it its vote",
		Args: cli.ExactArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeMember(cmd.Context(), a, &f, args[0]+" votes", func(ctx context.Context, c *client.Client, seen uint64) (uint64, error) {
				return f.promoteMember(ctx, a.Printer, c,
					&pb.PromoteMemberRequest{Id: args[0], ConfigurationIndex: seen, Force: f.force})
			})
		},
	}
	f.add(c)
	f.addWait(c)
	return c
}

func newMembersDemote(a *app.App) *cobra.Command {
	var f memberFlags
	c := &cobra.Command{
		Use: "demote NAME", Short: "Take a member's vote; it stays a member", Args: cli.ExactArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeMember(cmd.Context(), a, &f, args[0]+" does not vote", func(ctx context.Context, c *client.Client, seen uint64) (uint64, error) {
				req := &pb.DemoteMemberRequest{Id: args[0], ConfigurationIndex: seen, Force: f.force}
				resp, err := client.Ask(ctx, c, pb.NewMembersServiceClient, pb.MembersServiceClient.DemoteMember, req)
				return resp.GetConfigurationIndex(), err
			})
		},
	}
	f.add(c)
	return c
}

func newMembersRemove(a *app.App) *cobra.Command {
	var f memberFlags
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a member from the cluster", Args: cli.ExactArgs("NAME"),
		Long: "Remove takes NAME out of the cluster. Stop its process as well, and take it out of raft.peers of the others.",
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeMember(cmd.Context(), a, &f, args[0]+" is not a member", func(ctx context.Context, c *client.Client, seen uint64) (uint64, error) {
				req := &pb.RemoveMemberRequest{Id: args[0], ConfigurationIndex: seen, Force: f.force}
				resp, err := client.Ask(ctx, c, pb.NewMembersServiceClient, pb.MembersServiceClient.RemoveMember, req)
				return resp.GetConfigurationIndex(), err
			})
		},
	}
	f.add(c)
	return c
}

func newMembersReplace(a *app.App) *cobra.Command {
	var f memberFlags
	c := &cobra.Command{
		Use: "replace NAME", Short: "Replace a member by a replica with an empty disk", Args: cli.ExactArgs("NAME"),
		Long: `Replace takes NAME's vote and membership, invites the new replica, waits until it has caught up,
and gives it the vote. The new replica is NAME itself with an empty data directory. With --with and
--raft-address it is another replica, which votes before NAME is removed. Start the new replica with
raft.join: true. With --raft-address alone NAME itself has moved to that address, and may have kept its
data. After an interruption run the same command again: it resumes where it stopped.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.id != "" && f.address == "" {
				return exitcode.Usagef("--with needs --raft-address: the Raft address of the replica that replaces %s",
					args[0])
			}
			return changeMember(cmd.Context(), a, &f, args[0]+" is replaced", func(ctx context.Context, c *client.Client, seen uint64) (index uint64, err error) {
				req := &pb.ReplaceMemberRequest{
					Id: args[0], NewId: f.id, NewAddress: f.address, ConfigurationIndex: seen, Force: f.force,
				}
				err = f.untilStarted(ctx, a.Printer, func() error {
					return c.ReplaceMember(ctx, req, func(m *pb.ReplaceMemberResponse) error {
						printCatchUp(a.Printer, m.GetProgress())
						index = m.GetConfigurationIndex()
						return nil
					})
				})
				return index, err
			})
		},
	}
	f.add(c)
	f.addWait(c)
	c.Flags().StringVar(&f.id, "with", "", "name of the new replica (default: the same name)")
	c.Flags().StringVar(&f.address, "raft-address", "", "Raft address of the new replica, host:port")
	return c
}

func newMembersReaddress(a *app.App) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "readdress", Short: "Apply the addresses of raft.peers to a stopped replica", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		Long: `Readdress is for a cluster that has moved as a whole, so that no member finds another. Stop every
replica, put the new addresses into raft.peers of every configuration, and run this command for
each replica. Then start them: they elect a leader, which commits the new addresses. Log, lineage
and votes stay as they are. If only one member has moved, use members replace --raft-address while the others run.`,
		RunE: func(*cobra.Command, []string) error {
			if file == "" {
				return exitcode.Usagef("--config must name the configuration of the stopped replica")
			}
			cfg, err := a.LoadConfig(file, nil)
			if err != nil {
				return err
			}
			var peers []cluster.Peer
			for _, p := range cfg.Raft.Peers {
				peers = append(peers, cluster.Peer{ID: p.ID, Addr: p.Address})
			}
			changed, err := cluster.Readdress(cfg.Node.DataDir, peers)
			if err != nil {
				return err
			}
			return a.Print(map[string]any{"moves": changed}, func(w io.Writer) {
				output.Row(w, "MEMBER", "FROM", "TO")
				for _, m := range changed {
					output.Row(w, m.ID, m.From, m.To)
				}
			})
		},
	}
	c.Flags().StringVar(&file, "config", "", "configuration of the stopped replica")
	return c
}
