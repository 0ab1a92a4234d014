package cluster

import "fmt"

// Replicas whose state machines are more than one version apart do not work
// together. The commands in use do not depend on this check: the replicated
// minimum version (command.Activate) decides on them, and no older program
// serves under it.

// VersionError says that the state machines of two replicas are more than one
// version apart.
type VersionError struct {
	Peer         string
	Ours, Theirs uint32
}

func (e *VersionError) Error() string {
	return fmt.Sprintf("cluster: %s runs version %d of the state machine and this replica version %d: upgrade by one version at a time", e.Peer, e.Theirs, e.Ours)
}

// Is makes a VersionError match ErrMembership.
func (e *VersionError) Is(target error) bool { return target == ErrMembership }

// checkVersion refuses a replica whose version is more than one away from this
// replica's. Version 0 stands for an unknown one and is accepted.
func checkVersion(id string, ours, theirs uint32) error {
	if theirs == 0 || (theirs <= ours+1 && ours <= theirs+1) {
		return nil
	}
	return &VersionError{Peer: id, Ours: ours, Theirs: theirs}
}
