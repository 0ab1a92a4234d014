package cluster

import "context"

// Alive returns nil once this replica's own loops have answered: Raft's main goroutine, which handles messages and votes,
// and the state machine, which applies entries. It says nothing about the other replicas: a replica without a leader is
// alive. A replica that installs a snapshot is alive too; its loops answer when the snapshot is restored.
func (n *Node) Alive(ctx context.Context) error {
	if n.stores.Config.Installing() {
		return nil
	}
	answered := make(chan struct{})
	go func() { // never waited for: a loop that hangs does not answer
		// Any answer will do: a follower's is that it does not lead.
		if ok, _ := n.tasks.Await(ctx, n.raft.VerifyLeader()); ok {
			_ = n.machine.Unfinalized() // waits for an entry that is being applied
			close(answered)
		}
	}()
	select {
	case <-answered:
		return nil
	case <-n.tasks.Done():
		return ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
