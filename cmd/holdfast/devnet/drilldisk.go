package devnet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Disk budget and reserve of a replica in a drill.
const (
	drillBudget  = 1 << 30
	drillReserve = 64 << 20
)

// diskFull leaves every replica less free space than its reserve. The leader must then refuse writes and say why. Next, all
// replicas but the leader get their space back, and the leader must hand over leadership. The time to the first write
// counts from there.
func diskFull(ctx context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	heal = sync.OnceValue(func() error {
		for _, m := range d.replicas.members {
			if failed := emptyDisk(m); failed != nil {
				return failed
			}
		}
		return d.hasRoom(ctx, leader, true)
	})
	followers := slices.DeleteFunc(slices.Clone(d.replicas.members), func(m *member) bool { return m == leader })
	for _, m := range append(followers, leader) { // the leader last, or it would hand over to a follower that still has room
		if err = d.fillDisk(ctx, m); err != nil {
			return heal, "", fmt.Errorf("fill the disk of %s: %w", m.config.Node.ID, err)
		}
	}
	message, err := d.refusedSession(ctx, leader)
	if err != nil {
		return heal, "", err
	}
	d.event("no replica has free space: %s", message)
	for _, m := range followers {
		if err = emptyDisk(m); err != nil {
			return heal, "", err
		}
	}
	d.faulted = time.Now()
	return heal, "all but " + leader.config.Node.ID + " have free space again", nil
}

// ballast returns the path of the ballast. The budget counts it like a snapshot that was set aside.
func ballast(m *member) string { return filepath.Join(m.config.Node.DataDir, "damaged", "drill") }

// fillDisk leaves half of the reserve free, and waits until the replica has noticed that.
func (d *drill) fillDisk(ctx context.Context, m *member) error {
	st, err := askUntilAnswered(ctx, func(ctx context.Context) (*pb.StatusResponse, error) {
		return d.status(ctx, m.config.RPC.Bind)
	})
	if err != nil {
		return err
	}
	if err = errors.Join(os.MkdirAll(filepath.Dir(ballast(m)), 0o750), os.WriteFile(ballast(m), nil, 0o600)); err != nil {
		return err
	}
	if err = os.Truncate(ballast(m), int64(st.GetDisk().GetFreeBytes())-drillReserve/2); err != nil {
		return err
	}
	return d.hasRoom(ctx, m, false)
}

func emptyDisk(m *member) error {
	if err := os.Remove(ballast(m)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("empty the disk of %s: %w", m.config.Node.ID, err)
	}
	return nil
}

// hasRoom waits until a replica reports that it has room, or that it has none.
func (d *drill) hasRoom(ctx context.Context, m *member, room bool) error {
	return until(ctx, d.o.Settle, func(ctx context.Context) error {
		st, err := d.status(ctx, m.config.RPC.Bind)
		disk := st.GetDisk() // a leader also refuses for the disks of others, so its own free space counts too
		if err == nil && ((disk.GetRefuses() == "") != room || (disk.GetFreeBytes() >= drillReserve) != room) {
			return fmt.Errorf("%s does not report whether it has free space (want %v)", m.config.Node.ID, room)
		}
		return err
	})
}

// refusedSession tries to open a session, which needs a write, and returns the text of the refusal. It tries again after any
// other error, such as that of an election.
func (d *drill) refusedSession(ctx context.Context, m *member) (string, error) {
	addr, req := m.config.RPC.Bind, &pb.OpenSessionRequest{Nonce: make([]byte, 16), Owner: "drill"}
	var err error
	_ = until(ctx, d.o.Settle, func(ctx context.Context) error { // err has the last answer
		_, err = client.AskAt(ctx, d.client, addr, pb.NewSequencerServiceClient, pb.SequencerServiceClient.OpenSession, req)
		if wire.ErrorDetails(err).Reason == wire.ReasonDiskFull {
			return nil
		}
		return err
	})
	if wire.ErrorDetails(err).Reason != wire.ReasonDiskFull {
		return "", fmt.Errorf("%s has no free space, but does not refuse a write for that reason: %w", m.config.Node.ID, errors.Join(errNotRefused, err))
	}
	return status.Convert(err).Message(), nil
}

var errNotRefused = errors.New("no DISK_FULL")

// diskFailing sets the size limit for files of the process to 0. Each write then fails, as on a disk that has filled
// unnoticed or is broken.
func diskFailing(ctx context.Context, d *drill, leader *member) (heal func() error, what string, err error) {
	leader.killed.Store(true) // the process may end by itself, because it cannot store a vote
	if err = limitFiles(leader.process.Process.Pid, 0); err != nil {
		return nil, "", fmt.Errorf("limit the file size of %s: %w", leader.config.Node.ID, err)
	}
	heal = sync.OnceValue(func() error {
		if d.o.LogStore == storage.StoreWAL { // the process ends after a failed write to this store, which may take a while
			select {
			case <-leader.done:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		select {
		case <-leader.done:
			d.event("%s had ended by itself", leader.config.Node.ID)
			return d.replicas.start(leader)
		default:
		}
		err := limitFiles(leader.process.Process.Pid, unlimited)
		if errors.Is(err, os.ErrProcessDone) {
			<-leader.done
			return d.replicas.start(leader)
		}
		leader.killed.Store(false)
		return err
	})
	return heal, "no file of " + leader.config.Node.ID + " takes another byte", nil
}
