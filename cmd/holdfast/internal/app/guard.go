package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
)

// Guard is what speaks against a command that scripts already use. So it only warns, unless a person can be asked, or
// the command has opted in to a refusal.
type Guard struct {
	Problems []string
	Strict   bool   // refuse instead of warning
	Question string // for a person at a terminal
	Refusal  string // such as "nothing was registered"
}

// Pass returns an error unless the command is to continue.
func (a *App) Pass(ctx context.Context, g Guard) error {
	if len(g.Problems) == 0 {
		return nil
	}
	if g.Strict {
		return fmt.Errorf("%s: %s", g.Refusal, strings.Join(g.Problems, "; "))
	}
	a.PrintWarnings(g.Problems)
	if !a.Interactive(os.Stdin) || a.Confirm(ctx, os.Stdin, g.Question) {
		return nil
	}
	return errors.New(g.Refusal)
}
