// Package versioncmd is `holdfast version`, which prints the version.
package versioncmd

import (
	"io"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/deploy"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

// New returns `holdfast version`.
func New(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Print the version", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		Long: "Version prints the version of holdfast. With -o json it also lists the versions of the zkVM\n" +
			"program in this build, each with the key under which SP1 proves it.",
		RunE: func(*cobra.Command, []string) error {
			programs, err := deploy.BuiltPrograms()
			if err != nil {
				return err
			}
			info := map[string]any{
				"version": a.Version, "go": runtime.Version(),
				"platform": runtime.GOOS + "/" + runtime.GOARCH, "programs": programs,
			}
			return a.Print(info, func(w io.Writer) {
				output.Row(w, "holdfast", info["version"], info["go"], info["platform"])
			})
		},
	}
}
