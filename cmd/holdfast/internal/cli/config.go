package cli

import "github.com/spf13/cobra"

// ConfigFlags name the sources of a configuration.
type ConfigFlags struct {
	File string
	Set  []string
}

// Add adds --config and --set.
func (f *ConfigFlags) Add(c *cobra.Command) {
	c.Flags().StringVar(&f.File, "config", "", "YAML file; without one, the defaults of a single replica")
	c.Flags().StringArrayVar(&f.Set, "set", nil, "override one key, as path=value (repeatable)")
}
