package arg

import (
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// CheckCoreName returns a usage error unless a trading core can attest under the name.
func CheckCoreName(name string) error {
	if name == "" || len(name) > cursor.MaxCoreName || name == cursor.NoCore {
		return exitcode.Usagef("a core's name has 1 to %d bytes, and is not %q", cursor.MaxCoreName, cursor.NoCore)
	}
	return nil
}
