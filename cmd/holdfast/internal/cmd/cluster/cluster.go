// Package clustercmd is `holdfast cluster`, which manages members, leader, sessions, TLS, upgrades and halts.
package clustercmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
)

// New returns `holdfast cluster`.
func New(a *app.App) *cobra.Command {
	return cli.Group("cluster", "Manage members, leader, sessions, TLS, upgrades and halts",
		newMembers(a), newLeader(a), newSessions(a), newCore(a), newTLS(a), newUpgrade(a), newHalt(a),
		newResume(a), newTop(a), newAudit(a), newFollow(a))
}
