// Package doctorcmd is `holdfast doctor`, which checks a machine before a replica runs on it.
package doctorcmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/mask"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

// doctorReport is the output of `doctor`.
type doctorReport struct {
	Well     bool             `json:"well"`
	Findings []doctor.Finding `json:"findings"`
}

// New returns `holdfast doctor`.
func New(a *app.App) *cobra.Command {
	var flags cli.ConfigFlags
	var production bool
	var bundlePath string
	c := &cobra.Command{
		Use: "doctor", Short: "Check a replica's machine, configuration and peers", Args: cli.NoArgs,
		Annotations: cli.Traits(cli.OnlyReads),
		Long: `Doctor checks everything that a replica's configuration names, before the replica starts
or while it runs: disk, ports, certificate, L1 endpoints, contract, accounts, archive, DA
providers, the other members, their clocks, differences between configurations, and keys
of the file that the cluster's own values override.
It exits with status 0 only if all is well. It lists faults in the order in which to fix
them. --timeout bounds each part.

It probes the contract's verifiers. On a real chain, whatever ` + "`holdfast init`" + ` would refuse
is a fault too.

It writes a small file to the data directory, unless a replica uses that, and an object
to the archive, and removes both. It asks the members with the replica's own certificate,
or with --credentials.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := a.LoadConfig(flags.File, flags.Set)
			if err != nil {
				return err
			}
			dial, err := a.DialOptions()
			if err != nil {
				return err
			}
			o := doctor.Options{Config: cfg, Credentials: dial, Limit: a.Timeout, Production: production}
			r := doctorReport{Findings: doctor.Run(cmd.Context(), o)}
			faults, urls := 0, configuredURLs(cfg)
			for i, f := range r.Findings {
				r.Findings[i].Found = mask.Text(f.Found, urls...)
				if f.State == doctor.Wrong {
					faults++
				}
			}
			r.Well = faults == 0
			if err = a.Print(r, func(w io.Writer) { doctorTable(w, r) }); err == nil && bundlePath != "" {
				if err = writeBundle(cmd.Context(), a, bundlePath, cfg, r); err != nil {
					return fmt.Errorf("--bundle: %w", err)
				}
			}
			if err != nil || r.Well {
				return err
			}
			return &exitcode.Error{
				Code: exitcode.Failed, Err: fmt.Errorf(
					"%d of %d checks found a fault; fix the first one, then run this again", faults, len(r.Findings)),
			}
		},
	}
	flags.Add(c)
	c.Flags().BoolVar(&production, "production", false, "apply the rules for a real chain on a development chain too")
	c.Flags().StringVar(&bundlePath, "bundle", "",
		"new file for a support bundle: the findings, the configuration without secrets, and the state of --endpoints")
	return c
}

func doctorTable(w io.Writer, r doctorReport) {
	output.Row(w, "STATE", "CHECK", "FOUND")
	for _, f := range r.Findings {
		found := f.Found
		if f.Next != "" {
			found += "; " + f.Next
		}
		output.Row(w, f.State, f.Check, found)
	}
}
