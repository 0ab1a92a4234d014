package cluster

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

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

// compatible refuses a replica whose version is more than one away from this
// replica's. Version 0 stands for an unknown one and is accepted.
func (n *Node) compatible(id string, version uint32) error {
	ours := n.version()
	if version == 0 || (version <= ours+1 && ours <= version+1) {
		return nil
	}
	return &VersionError{Peer: id, Ours: ours, Theirs: version}
}

// hear takes a peer's status. If the peer leads and its version is more than one
// away from this replica's, this replica's process ends.
func (n *Node) hear(s *peerv1.NodeStatus) {
	if s.GetUnproven() { // the process may be another one than the member's
		return
	}
	n.memory.heard(s.GetNode(), s.GetBiography())
	n.testimony.compareHistory(s.GetNode(), s.GetHistory())
	n.peers.hear(s, n.machine.AppliedIndex())
	n.book.hear(s.GetNode(), s.GetRpcAddress())
	if err := n.compatible(s.GetNode(), s.GetVersion()); err != nil && s.GetLeader() {
		n.fatal(err)
	}
}
