package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/shell"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// addFlags are the flags of members add.
type addFlags struct {
	memberFlags
	promote bool
	write   string
}

// added is the result of members add.
type added struct {
	Index         uint64 `json:"configuration_index"`
	Configuration string `json:"configuration,omitempty"` // of the new replica
}

func newMembersAdd(a *app.App) *cobra.Command {
	var f addFlags
	c := &cobra.Command{
		Use: "add NAME ADDRESS", Short: "Invite a replica, which does not vote yet",
		Args: cli.ExactArgs("NAME", "ADDRESS"),
		Long: `Add makes the replica NAME, whose Raft address is ADDRESS, a member without a vote. It prints the
replica's configuration, or writes it with --write. Start the replica with this configuration and
an empty data directory. Then give it its vote with members promote, or use --promote here, with
--wait if the replica needs more than 25 s to start.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if !f.promote {
				f.wait = 0
			}
			done, err := remote.Obtain(cmd.Context(), a.Allowing(f.wait),
				func(ctx context.Context, c *client.Client) (added, error) {
					return addMember(ctx, a, c, &f, args[0], args[1])
				})
			if err != nil {
				return err
			}
			return a.Print(done, func(w io.Writer) {
				votes := "does not vote"
				if f.promote {
					votes = "votes"
				}
				output.Row(w, args[0]+" is a member and "+votes)
				output.Row(w, "configuration", done.Index)
				if f.write == "" && !f.promote { // otherwise it was written or shown before
					_, _ = fmt.Fprintf(w, "\n%s", done.Configuration)
				}
			})
		},
	}
	f.add(c)
	f.addWait(c)
	c.Flags().BoolVar(&f.promote, "promote", false, "wait until the replica has caught up, and give it its vote")
	c.Flags().StringVar(&f.write, "write", "", "new file for the replica's configuration")
	return c
}

func addMember(
	ctx context.Context, a *app.App, c *client.Client, f *addFlags, name, address string,
) (done added, err error) {
	if _, err = os.Lstat(f.write); err == nil { // before the membership changes
		return done, fmt.Errorf("--write %s: %w", f.write, os.ErrExist)
	}
	a.WillWrite(f.write)
	if err = os.MkdirAll(filepath.Dir(f.write), 0o750); err != nil {
		return done, fmt.Errorf("--write: %w", err)
	}
	seen, err := baseIndex(ctx, a.Cluster, c, &f.memberFlags)
	if err != nil {
		return done, err
	}
	resp, err := client.Ask(ctx, c, pb.NewMembersServiceClient, pb.MembersServiceClient.AddMember,
		&pb.AddMemberRequest{Id: name, Address: address, ConfigurationIndex: seen})
	if err != nil {
		return done, err
	}
	done.Index = resp.GetConfigurationIndex()
	if done.Configuration, err = joiningConfig(ctx, c, name, address); err != nil {
		return done, fmt.Errorf("%s is a member without a vote, but its configuration could not be made: %w; copy "+
			"another member's configuration and set node.id, the addresses and raft.join: true", name, err)
	}
	if err = f.showConfig(a.Printer, done.Configuration); err != nil {
		return done, fmt.Errorf("%s is a member; write its configuration: %w", name, err)
	}
	if f.promote {
		done.Index, err = f.promoteMember(ctx, a.Printer, c,
			&pb.PromoteMemberRequest{Id: name, ConfigurationIndex: done.Index, Force: f.force})
		if err != nil {
			err = fmt.Errorf("%s was added without a vote; promote it: %w", name, err)
		}
	}
	return done, err
}

// showConfig writes the configuration to --write, or prints it if the command goes on to wait for the replica.
func (f *addFlags) showConfig(out *output.Printer, text string) error {
	switch {
	case f.write != "":
		file, err := os.OpenFile(f.write, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = file.WriteString(text)
		err = cmp.Or(err, file.Close())
		out.Progress("start the replica with `holdfast node --config %s`", shell.Word(f.write))
		return err
	case f.promote:
		out.Progress("start the replica with this configuration:\n%s", text)
	}
	return nil
}

// joiningConfig returns the configuration of a new member. It is made from the configuration of the replica that answers.
func joiningConfig(ctx context.Context, c *client.Client, name, address string) (string, error) {
	of, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Config, &pb.ConfigRequest{})
	if err != nil {
		return "", err
	}
	list, err := remote.ListMembers(ctx, c)
	if err != nil {
		return "", err
	}
	var members []config.Peer
	for _, m := range list.GetMembers() {
		members = append(members, config.Peer{ID: m.GetId(), Address: m.GetAddress(), RPCAddress: m.GetRpcAddress()})
	}
	return config.Joining(of.GetYaml(), name, address, members)
}
