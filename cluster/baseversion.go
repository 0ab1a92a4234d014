package cluster

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A history that an earlier release began can have a minimum version below fsm.BaseVersion, or a lease of the first
// protocol. The leader ends both before it takes writes or runs a duty, so no other code of a leader meets them.

// ensureBaseVersion activates fsm.BaseVersion, unless the cluster has it. A member that is down does not delay this:
// it can only follow this leader with a binary that supports that version.
func (ls *leadership) ensureBaseVersion(ctx context.Context) error {
	s := ls.machine.Status()
	if s.MinVersion >= fsm.BaseVersion {
		return nil
	}
	if err := ls.checkVoterVersions(); err != nil {
		ls.fatal(err)
		return err
	}
	activation := s.Activation(fsm.BaseVersion, s.Open.Number+1, ls.clock.NowMs())
	if err := ls.proposer.Commit(ctx, command.TypeActivate, activation.Append(nil)); err != nil {
		return fmt.Errorf("cluster: activate minimum version %d: %w", fsm.BaseVersion, err)
	}
	ls.logger.InfoContext(ctx, "the minimum version was raised",
		slog.Any("from", s.MinVersion), slog.Any("to", fsm.BaseVersion))
	return nil
}

// checkVoterVersions returns an error if a voter is too old for fsm.BaseVersion, and those that are known to support it
// are no majority. That happens if a rolling upgrade skips a release. The activation would then stop the cluster, and
// its old binary could never open the data again.
func (ls *leadership) checkVoterVersions() error {
	var tooOld error
	voters, upgraded := ls.raft.Voters(), 1
	for _, id := range voters {
		switch heard, ok := ls.peers.Recent(id); {
		case !ok || id == ls.cfg.NodeID:
		case heard.GetVersion() >= fsm.BaseVersion:
			upgraded++
		default:
			tooOld = &membership.VersionError{Peer: id, Ours: ls.cfg.Seams.Version, Theirs: heard.GetVersion()}
		}
	}
	if upgraded > len(voters)/2 {
		return nil
	}
	return tooOld
}

// endFirstProtocolLease lets a held lease of the first protocol expire, because this leader takes no renewal of it. A
// release would let every session trade, and would disarm the dead man's switch.
func (ls *leadership) endFirstProtocolLease(ctx context.Context) error {
	l := ls.machine.Status().Lease
	if l.State != fsm.LeaseHeld || l.Protocol == command.Protocol2 {
		return nil
	}
	expiry := command.LeaseChange{
		Action: command.LeaseExpire, Session: l.Session, Seen: l.Renewed, TimeMs: ls.clock.NowMs(),
	}
	if err := ls.proposer.Commit(ctx, command.TypeLeaseChange, expiry.Append(nil)); err != nil {
		return fmt.Errorf("cluster: end the lease of the first protocol: %w", err)
	}
	ls.logger.WarnContext(ctx, "a lease of the first protocol was ended: its holder must lead again with protocol 2",
		slog.String("holder", l.Holder), slog.Uint64("epoch", l.Epoch))
	return nil
}
