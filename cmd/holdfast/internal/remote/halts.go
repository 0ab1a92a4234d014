package remote

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// HaltedError says that halts of intake keep a command from submitting. It describes each with its remedies.
type HaltedError string

func (e HaltedError) Error() string {
	return "the cluster takes no transitions: " + textfile.Printable(string(e))
}

// CheckIntake asks some replica whether the cluster takes these transitions, or without any, those of every kind.
// Commands ask first, because the client would retry for as long as a halt lasts.
func CheckIntake(ctx context.Context, c *client.Client, ts ...command.Transition) error {
	resp, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	protects := len(ts) > 0 && !slices.ContainsFunc(ts, func(t command.Transition) bool { return !t.Kind.Protects() })
	var halts []string
	for _, h := range resp.GetActiveHalts() {
		if h.GetScope() == pb.HaltScope_HALT_SCOPE_INTAKE && (!protects || !h.GetTakesCancels()) {
			halts = append(halts, "intake halted: "+h.GetReason()+"; exit: "+h.GetExit())
		}
	}
	if len(halts) > 0 {
		return HaltedError(strings.Join(halts, "; "))
	}
	return err
}
