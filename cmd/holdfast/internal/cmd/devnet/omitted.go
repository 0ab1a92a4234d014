//go:build nodevnet

package devnetcmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
)

// New returns `holdfast devnet` of the container image.
func New(*app.App) *cobra.Command { return cli.Omitted("devnet") }
