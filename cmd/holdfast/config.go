package main

import (
	"io"

	"github.com/spf13/cobra"
)

func newConfig(a *app) *cobra.Command {
	return group("config", "Check and compare configurations; change settings at run time",
		newConfigCheck(a), newConfigPrint(a), newConfigDiff(a), newConfigList(a), newConfigSet(a), newConfigUnset(a), newConfigLogLevel(a),
		newConfigContext(a))
}

// configFlags name the sources of a configuration.
type configFlags struct {
	file string
	set  []string
}

func (f *configFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.file, "config", "", "YAML file; without one, the defaults of a single replica")
	c.Flags().StringArrayVar(&f.set, "set", nil, "override one key, as path=value (repeatable)")
}

func newConfigCheck(a *app) *cobra.Command {
	var flags configFlags
	c := &cobra.Command{
		Use: "check", Short: "Report everything that is wrong with a configuration", Args: noArgs,
		Annotations: traits(takesNothing),
		RunE: func(*cobra.Command, []string) error {
			_, warnings, err := a.readConfig(flags.file, flags.set)
			if a.printWarnings(warnings); err != nil {
				return err
			}
			result := struct {
				Valid    bool     `json:"valid"`
				Warnings []string `json:"warnings,omitempty"`
			}{true, warnings}
			return a.print(result, func(w io.Writer) { row(w, "the configuration is valid") })
		},
	}
	flags.add(c)
	return c
}

func newConfigPrint(a *app) *cobra.Command {
	var flags configFlags
	c := &cobra.Command{
		Use: "print", Short: "Print the effective configuration, secrets masked", Args: noArgs,
		Annotations: traits(takesNothing),
		RunE: func(*cobra.Command, []string) error {
			cfg, err := a.loadConfig(flags.file, flags.set)
			if err != nil {
				return err
			}
			inForce := cfg.InForce()
			if a.format == "json" {
				return writeEncoded(a.output, inForce.JSON)
			}
			return writeEncoded(a.output, inForce.YAML)
		},
	}
	flags.add(c)
	return c
}

func writeEncoded[T string | []byte](out *output, encode func() (T, error)) error {
	text, err := encode()
	if err != nil {
		return err
	}
	_, err = out.stdout.Write([]byte(text))
	return err
}
