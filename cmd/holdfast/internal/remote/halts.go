package remote

import (
	"context"
	"errors"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// IntakeHalts asks some replica for the halts of intake, and describes each with its remedies.
func IntakeHalts(ctx context.Context, c *client.Client) (halts []string, err error) {
	resp, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	for _, h := range resp.GetActiveHalts() {
		if h.GetScope() == pb.HaltScope_HALT_SCOPE_INTAKE {
			halts = append(halts, "intake halted: "+h.GetReason()+"; exit: "+h.GetExit())
		}
	}
	return halts, err
}

// HaltedError returns the error of a command that cannot submit because of these halts of intake.
func HaltedError(halts []string) error {
	return errors.New("the cluster takes no transitions: " + textfile.Printable(strings.Join(halts, "; ")))
}
