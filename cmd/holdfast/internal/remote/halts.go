package remote

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// haltsIntake reports whether the text of a halt is about intake.
func haltsIntake(halt string) bool { return strings.HasPrefix(halt, "intake") }

// IntakeHalts asks some replica for the halts of intake.
func IntakeHalts(ctx context.Context, c *client.Client) ([]string, error) {
	resp, err := client.Ask(ctx, c, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	return slices.DeleteFunc(resp.GetHalts(), func(h string) bool { return !haltsIntake(h) }), err
}

// HaltedError returns the error of a command that cannot submit because of these halts of intake.
func HaltedError(halts []string) error {
	return errors.New("the cluster takes no transitions: " + textfile.Printable(strings.Join(halts, "; ")))
}
