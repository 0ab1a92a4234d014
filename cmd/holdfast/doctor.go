package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/doctor"
)

// doctorReport is the output of `doctor`.
type doctorReport struct {
	Well     bool             `json:"well"`
	Findings []doctor.Finding `json:"findings"`
}

func newDoctor(a *app) *cobra.Command {
	var flags configFlags
	var production bool
	c := &cobra.Command{
		Use: "doctor", Short: "Check a replica's machine, configuration and peers", Args: noArgs,
		Annotations: traits(onlyReads),
		Long: `Doctor checks everything that a replica's configuration names, before the replica starts
or while it runs: disk, ports, certificate, L1 endpoints, contract, accounts, archive, DA
providers, the other members, their clocks, and differences between configurations.
It exits with status 0 only if all is well. It lists faults in the order in which to fix
them. --timeout bounds each part.

It probes the contract's verifiers. Outside development chains it also notes what the
cluster lacks by the rules of ` + "`holdfast init --production`" + `.

It writes a small file to the data directory, unless a replica uses that, and an object
to the archive, and removes both. It asks the members with the replica's own certificate,
or with --credentials.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := a.loadConfig(flags.file, flags.set)
			if err != nil {
				return err
			}
			dial, err := a.dialOptions()
			if err != nil {
				return err
			}
			o := doctor.Options{Config: cfg, Credentials: dial, Limit: a.timeout, Production: production}
			r := doctorReport{Findings: doctor.Run(cmd.Context(), o)}
			faults := 0
			for _, f := range r.Findings {
				if f.State == doctor.Wrong {
					faults++
				}
			}
			r.Well = faults == 0
			if err = a.print(r, func(w io.Writer) { doctorTable(w, r) }); err != nil || r.Well {
				return err
			}
			return &exitError{exitFailed, fmt.Errorf("%d of %d checks found a fault; fix the first one, then run this again", faults, len(r.Findings))}
		},
	}
	flags.add(c)
	c.Flags().BoolVar(&production, "production", false, "count what is lacking for a real chain as a fault, on any chain")
	return c
}

func doctorTable(w io.Writer, r doctorReport) {
	row(w, "STATE", "CHECK", "FOUND")
	for _, f := range r.Findings {
		found := f.Found
		if f.Next != "" {
			found += "; " + f.Next
		}
		row(w, f.State, f.Check, found)
	}
}
