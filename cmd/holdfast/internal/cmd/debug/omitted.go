//go:build nodevnet

package debugcmd

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
)

func newBench(*app.App) *cobra.Command { return cli.Omitted("bench") }

func newDrill(*app.App) *cobra.Command { return cli.Omitted("drill") }
