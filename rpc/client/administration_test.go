package client_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// With the option, a sequencer cannot mint and an operator cannot withdraw, by any way of submitting.
func TestOperatorAdministers(t *testing.T) {
	t.Parallel()
	g := startTLSGroup(t, 3, func(c *server.Config) { c.OperatorAdministers = true })
	inSession := func(submit func(context.Context, *client.Session, command.Transition) error) submitter {
		return func(ctx context.Context, c *client.Client, tr command.Transition) error {
			s, err := c.OpenSession(ctx, "test")
			if err != nil {
				return err
			}
			return submit(ctx, s, tr)
		}
	}
	ways := map[string]submitter{
		"call": inSession(func(ctx context.Context, s *client.Session, tr command.Transition) error {
			_, err := s.Submit(ctx, tr)
			return err
		}),
		"stream": inSession(func(ctx context.Context, s *client.Session, tr command.Transition) error {
			st := s.Stream(ctx, client.StreamConfig{}, func(client.Result) {})
			if err := st.Send(ctx, []command.Transition{tr}); err != nil {
				return err
			}
			return st.Close(ctx)
		}),
		"once": func(ctx context.Context, c *client.Client, tr command.Transition) error {
			m, err := wire.SubmissionProto(&command.Submission{Sequence: 1, Transition: tr})
			if err != nil {
				return err
			}
			_, err = client.Ask(ctx, c, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce,
				&pb.SubmitOnceRequest{Transition: m.GetTransition()})
			return err
		},
	}
	mint := command.Transition{Kind: command.ImportBalance, Account: 1, Asset: 1, Amount: 1}
	withdraw := command.Transition{Kind: command.Withdraw, Account: 1, Asset: 1, Amount: 1, Address: command.Address{1}}
	for role, may := range map[string]command.Kind{"sequencer": withdraw.Kind, "operator": mint.Kind, "guardian": 0} {
		c := g.clientAs(g.ca.issue(mtls.Client, role, time.Hour, role), g.follower().rpc, g.leader().rpc)
		for way, submit := range ways {
			for _, tr := range []command.Transition{mint, withdraw} {
				want := codes.PermissionDenied
				if tr.Kind == may {
					want = codes.OK
				}
				if err := submit(within(t, time.Minute), c, tr); status.Code(err) != want {
					t.Errorf("%s submits %s by %s: %v, want %s", role, tr.Kind, way, err, want)
				}
			}
		}
	}
}

type submitter func(context.Context, *client.Client, command.Transition) error
