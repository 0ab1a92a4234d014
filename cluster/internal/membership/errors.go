package membership

import (
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
)

// ErrMembership marks refusals of changes of the membership. Nothing was changed.
var ErrMembership = errors.New("cluster: the membership stays as it is")

// ErrIncomplete says that a step of a replacement was refused after an earlier one had changed the membership.
var ErrIncomplete = errors.New("cluster: the replacement is incomplete")

// ConfigurationChangedError says that the membership has changed since the caller saw it.
type ConfigurationChangedError struct{ Seen, Newest uint64 }

func (e *ConfigurationChangedError) Error() string {
	return fmt.Sprintf("cluster: the configuration of index %d is not the newest one, which is of index %d: "+
		"list the members again", e.Seen, e.Newest)
}

// Is makes a ConfigurationChangedError match ErrMembership.
func (e *ConfigurationChangedError) Is(target error) bool { return target == ErrMembership }

// QuorumError says that a change would leave too few voters that answer.
type QuorumError struct {
	Voters  []string // after the change
	Missing []string // of them, those that do not count for a majority now
}

func (e *QuorumError) Error() string {
	return fmt.Sprintf("cluster: quorum would be lost: of the voters %s that would remain, "+
		"%d must answer and %s would not",
		strings.Join(e.Voters, ", "), peers.Quorum(len(e.Voters)), strings.Join(e.Missing, ", "))
}

// Is makes a QuorumError match ErrMembership.
func (e *QuorumError) Is(target error) bool { return target == ErrMembership }

func noChange(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrMembership, fmt.Errorf(format, args...))
}

func noAnswer(id, addr string) error {
	return noChange("%s at %s has not answered for %s: start it and run this again; "+
		"a new replica starts with an empty data directory and raft.join: true", id, addr, silenceTimeout)
}

// VersionError says that the state machines of two replicas are more than one
// version apart.
type VersionError struct {
	Peer         string
	Ours, Theirs uint32
}

func (e *VersionError) Error() string {
	return fmt.Sprintf("cluster: %s runs version %d of the state machine and this replica version %d: "+
		"upgrade by one version at a time", e.Peer, e.Theirs, e.Ours)
}

// Is makes a VersionError match ErrMembership.
func (e *VersionError) Is(target error) bool { return target == ErrMembership }

// CheckVersion refuses a replica whose version is more than one away from this
// replica's. Version 0 stands for an unknown one and is accepted. Which commands are in use does not depend on this
// check, but on the replicated minimum version (command.Activate).
func CheckVersion(id string, ours, theirs uint32) error {
	if theirs == 0 || (theirs <= ours+1 && ours <= theirs+1) {
		return nil
	}
	return &VersionError{Peer: id, Ours: ours, Theirs: theirs}
}

// CatchUpError says that the caller's context ended while a member was catching up. The member was not promoted.
type CatchUpError struct {
	ID      string
	Reached CatchUp
	Cause   error
}

func (e *CatchUpError) Error() string {
	return fmt.Sprintf("waiting for %s to catch up, which has applied %d of %d: %v",
		e.ID, e.Reached.Applied, e.Reached.Target, e.Cause)
}

func (e *CatchUpError) Unwrap() error { return e.Cause }
