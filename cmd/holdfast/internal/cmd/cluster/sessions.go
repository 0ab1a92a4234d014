package clustercmd

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func newSessions(a *app.App) *cobra.Command {
	return cli.Group("sessions", "List clients' sessions, or end them", newSessionsList(a), newSessionsEnd(a))
}

// sessionFlags select sessions.
type sessionFlags struct {
	owner string
	idle  time.Duration
}

func (f *sessionFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.owner, "owner", "", "only sessions of this owner, from sessions list")
	c.Flags().DurationVar(&f.idle, "idle", 0, "only sessions that have been idle for at least this long")
}

func (f *sessionFlags) filter() (*pb.SessionFilter, error) {
	if f.idle < 0 {
		return nil, exitcode.Usagef("--idle is %s; must not be negative", f.idle)
	}
	return &pb.SessionFilter{Owner: f.owner, IdleMs: f.idle.Milliseconds()}, nil
}

func newSessionsList(a *app.App) *cobra.Command {
	var f sessionFlags
	var first uint64
	var limit uint32
	c := &cobra.Command{
		Use: "list", Short: "List clients' open sessions", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: "List shows each session with its owner, how many transitions it has submitted, " +
			"how many receipts its client has not\nacknowledged, and how long it has been idle.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter, err := f.filter()
			if err != nil {
				return err
			}
			resp,
				err := remote.Ask(cmd.Context(), a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.ListSessions,
				&pb.ListSessionsRequest{Filter: filter, First: first, Limit: limit})
			if err != nil {
				return err
			}
			return a.Print(output.Document(resp), func(w io.Writer) {
				output.Row(w, "SESSION", "OWNER", "SUBMITTED", "RECEIPTS", "IDLE")
				for _, s := range resp.GetSessions() {
					output.Row(w, s.GetSession(), output.OrDash(s.GetOwner()), s.GetNext()-1,
						s.GetReceipts(), idleText(s.GetIdleMs()))
				}
				_, _ = fmt.Fprintln(w)
				output.Row(w, "open", fmt.Sprintf("%d of at most %d", resp.GetOpen(), resp.GetMost()))
			})
		},
	}
	f.add(c)
	c.Flags().Uint64Var(&first, "first", 0, "from this session on")
	c.Flags().Uint32Var(&limit, "limit", 100, "most sessions to list, up to 1000")
	return c
}

func idleText(ms int64) string {
	return (time.Duration(ms) * time.Millisecond).Truncate(time.Second).String()
}

// oneSession accepts the number of a session, or no argument.
func oneSession(c *cobra.Command, args []string) error {
	if len(args) > 1 {
		return exitcode.Usagef("%s takes one SESSION; see `%s --help`", c.CommandPath(), c.CommandPath())
	}
	return nil
}

func newSessionsEnd(a *app.App) *cobra.Command {
	var f sessionFlags
	c := &cobra.Command{
		Use: "end [SESSION]", Short: "End a client's session, or all sessions that the flags select", Args: oneSession,
		Long: `End closes the session with this number. Without a number it closes every session that --owner and
--idle select. It frees slots in a full session table, and needs no session itself. A client whose
session has ended opens a new one. If the client was still waiting for a receipt, that submission
has an unknown outcome for it.

The session of a lease is left out. It ends with its lease: by ` + "`holdfast cluster core release`" + `,
or by a rollback.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			filter, err := f.filter()
			if err != nil {
				return err
			}
			if len(args) == 1 {
				if filter.Session, err = literal.Uint(args[0], 64); err != nil || filter.GetSession() == 0 {
					return exitcode.Usagef("%q is not a session's number: `holdfast cluster sessions list` shows them",
						args[0])
				}
			}
			if filter.GetSession() == 0 && f.owner == "" && f.idle == 0 {
				return exitcode.Usagef("name a session, --owner or --idle")
			}
			resp,
				err := remote.Ask(cmd.Context(), a.Cluster, pb.NewAdminServiceClient, pb.AdminServiceClient.EndSessions,
				&pb.EndSessionsRequest{Filter: filter})
			if err != nil {
				return err
			}
			if filter.GetSession() != 0 && resp.GetEnded() == 0 {
				return exitcode.NotFoundf("no such session is open: %s", args[0])
			}
			return a.Print(output.Document(resp),
				func(w io.Writer) { output.Row(w, "sessions ended", resp.GetEnded()) })
		},
	}
	f.add(c)
	return c
}
