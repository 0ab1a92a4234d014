// Package configcmd is `holdfast config`, which checks, prints and changes configurations.
package configcmd

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

// New returns `holdfast config`.
func New(a *app.App) *cobra.Command {
	return cli.Group("config", "Check and compare configurations; change settings at run time",
		newConfigCheck(a), newConfigPrint(a), newConfigDiff(a), newConfigList(a), newConfigSet(a), newConfigUnset(a), newConfigLogLevel(a),
		newConfigExport(a), newConfigApply(a), newConfigContext(a))
}

func newConfigCheck(a *app.App) *cobra.Command {
	var flags cli.ConfigFlags
	c := &cobra.Command{
		Use: "check", Short: "Report everything that is wrong with a configuration", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		RunE: func(*cobra.Command, []string) error {
			_, warnings, err := a.ReadConfig(flags.File, flags.Set)
			if a.PrintWarnings(warnings); err != nil {
				return err
			}
			result := struct {
				Valid    bool     `json:"valid"`
				Warnings []string `json:"warnings,omitempty"`
			}{true, warnings}
			return a.Print(result, func(w io.Writer) { output.Row(w, "the configuration is valid") })
		},
	}
	flags.Add(c)
	return c
}

func newConfigPrint(a *app.App) *cobra.Command {
	var flags cli.ConfigFlags
	c := &cobra.Command{
		Use: "print", Short: "Print the effective configuration, secrets masked", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.TakesNothing),
		RunE: func(*cobra.Command, []string) error {
			cfg, err := a.LoadConfig(flags.File, flags.Set)
			if err != nil {
				return err
			}
			inForce := cfg.InForce()
			if a.Format == "json" {
				return writeEncoded(a.Printer, inForce.JSON)
			}
			return writeEncoded(a.Printer, inForce.YAML)
		},
	}
	flags.Add(c)
	return c
}

func writeEncoded[T string | []byte](out *output.Printer, encode func() (T, error)) error {
	text, err := encode()
	if err != nil {
		return err
	}
	_, err = output.Raw(out.Stdout).Write([]byte(text)) // a replica must read the same values from it
	return err
}
