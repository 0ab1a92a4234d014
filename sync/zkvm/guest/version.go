package guest

import "github.com/holdfast-rollup/holdfast/fsm/state"

// ProgramVersion is the newest version of the state-transition function in this source, and the version of the guest
// that is built from it. Replicas and guests execute each batch under the rules of the version in its header. An
// activation (fsm/command) changes that version from a certain batch on.
const ProgramVersion = 2

// rulesOf returns the rules under which this guest executes a batch of a version. The journal states their version, so
// a guest never vouches for a batch of a later one.
func rulesOf(version uint32) state.Rules { return state.Rules(min(version, ProgramVersion)) }
