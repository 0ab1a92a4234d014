package remote

import (
	"context"
	"sync"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// HeadText names a head. It qualifies "proven" under a policy that needs no real proofs.
func HeadText(head pb.Head, policy string) string {
	if caveat := config.Caveat(policy); head == pb.Head_HEAD_PROVEN && caveat != "" {
		return output.NameOf(head) + " (" + caveat + ")"
	}
	return output.NameOf(head)
}

// HeadNamer returns HeadText for the cluster's policy, which it asks for when it first needs it.
func (rem *Cluster) HeadNamer(ctx context.Context) func(pb.Head) string {
	policy := sync.OnceValue(func() string {
		l, _ := Ask(ctx, rem, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
		return l.GetProofPolicy()
	})
	return func(head pb.Head) string {
		if head != pb.Head_HEAD_PROVEN {
			return output.NameOf(head)
		}
		return HeadText(head, policy())
	}
}

// AwaitHead waits until all accepted transitions have reached a head, and prints the progress.
func AwaitHead(ctx context.Context, out *output.Printer, c *client.Client, until pb.Head) (heads *pb.Heads, err error) {
	stages := output.StagePrinter{Out: out}
	err = c.Synchronize(ctx, &pb.SynchronizeRequest{Until: until}, func(m *pb.SynchronizeResponse) error {
		stages.Print(m.GetProgress())
		if m.GetHeads() != nil {
			heads = m.GetHeads()
		}
		return nil
	})
	return heads, err
}
