package arg

import "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"

// Quorum checks --l1-quorum against the number of L1 endpoints. 0 stands for a majority.
func Quorum(quorum, endpoints int) error {
	if quorum < 0 || quorum > endpoints {
		return exitcode.Usagef("--l1-quorum is %d; must be 1 to the number of L1 URLs, which is %d", quorum, endpoints)
	}
	return nil
}
