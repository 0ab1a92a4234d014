package app

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// Guard is what speaks against a command that cannot be undone.
type Guard struct {
	Problems []string
	Refusal  string // such as "nothing was registered"
}

// AddForce adds --force, which overrides the command's guards. Every command that calls [App.Pass] has it.
func (a *App) AddForce(flags *pflag.FlagSet, usage string) {
	flags.BoolVar(&a.forced, "force", false, usage)
}

// Pass refuses a command that has problems, unless the user has given --force. It asks nobody, so that a command does
// the same in a script as at a terminal.
func (a *App) Pass(g Guard) error {
	if len(g.Problems) > 0 && !a.forced {
		return fmt.Errorf("%s: %s; --force continues all the same", g.Refusal, strings.Join(g.Problems, "; "))
	}
	a.PrintWarnings(g.Problems)
	return nil
}
