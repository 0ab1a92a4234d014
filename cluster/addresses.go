package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Raft's configuration holds the address of each member, and only a leader changes it. Replicas that have all moved
// look for each other at the old addresses, so none is elected. [Readdress] notes the new addresses beside the stores
// of each stopped replica. The replicas then call each other there, by name, and elect a leader as always. The leader
// commits the new addresses, and each replica removes its note after that.
//
// The log stays as it is. raft.RecoverCluster would write the new addresses into a snapshot of everything that one
// replica's log holds, and so commit entries that no majority ever had.

// addressesFile has the new addresses of members, by id, until Raft's configuration has them.
const addressesFile = "ADDRESSES"

// addressesPause is the time between two attempts to commit an address.
const addressesPause = time.Second

// Move is a member's change of address.
type Move struct {
	ID   string `json:"id"`
	From string `json:"from"`
	To   string `json:"to"`
}

// moves returns the members whose address in peers is another one, by id.
func moves(members, peers []Peer) (out []Move) {
	for _, m := range members {
		i := slices.IndexFunc(peers, func(p Peer) bool { return p.ID == m.ID })
		if i >= 0 && peers[i].Addr != m.Addr {
			out = append(out, Move{ID: m.ID, From: m.Addr, To: peers[i].Addr})
		}
	}
	return out
}

// Readdress notes the addresses of peers in the data directory of a stopped replica. From its next start on, the
// replica looks for the members at these addresses, and for itself too. Readdress returns the addresses that change.
func Readdress(dir string, peers []Peer) (changed []Move, err error) {
	d, err := storage.LockStopped(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	b := newAddressBook(Config{})
	if err = b.load(d); err != nil {
		return nil, err
	}
	if len(b.stored) == 0 {
		return nil, fmt.Errorf("cluster: %s does not name the members: start the replica once with this program", dir)
	}
	to := map[string]string{}
	for _, m := range b.stored {
		i := slices.IndexFunc(peers, func(p Peer) bool { return p.ID == m.ID })
		if i < 0 {
			return nil, fmt.Errorf("cluster: %s is a member, at %s, and raft.peers does not name it", m.ID, m.Addr)
		}
		to[m.ID] = peers[i].Addr
	}
	if changed = moves(b.stored, peers); len(changed) == 0 {
		return nil, nil
	}
	if err = durable.WriteJSON(filepath.Join(dir, addressesFile), to); err != nil {
		return nil, fmt.Errorf("cluster: write %s: %w", addressesFile, err)
	}
	return changed, nil
}

// loadMoves reads the addresses that Readdress noted.
func (b *addressBook) loadMoves(d *storage.Directory) error {
	raw, err := os.ReadFile(filepath.Join(d.Path, addressesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &b.moved)
	}
	if err != nil {
		return fmt.Errorf("cluster: read %s: %w; remove the file and run `holdfast members readdress` again", addressesFile, err)
	}
	for i, p := range b.stored {
		b.stored[i].Addr = b.current(p.ID, p.Addr)
	}
	return nil
}

// current returns the present address of a member that has the address addr in Raft's configuration.
func (b *addressBook) current(id, addr string) string {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if to := b.moved[id]; to != "" {
		return to
	}
	return addr
}

// checkOwnAddress returns an error if raft.peers gives this node the stored address of another member: the others would
// take this replica for two.
func (b *addressBook) checkOwnAddress() error {
	self := b.configured[b.self]
	for _, m := range b.stored {
		if m.ID != self.ID && m.Addr == self.Addr {
			return fmt.Errorf("cluster: raft.peers has %s at %s, where the stored configuration has %s; if the members have moved, "+
				"stop all of them and run `holdfast members readdress --config FILE` for each", self.ID, self.Addr, m.ID)
		}
	}
	return nil
}

func (b *addressBook) hasMoved() bool {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return len(b.moved) > 0
}

func (b *addressBook) clearMoves() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.moved = nil
}

// addressMigration carries a change of the members' addresses through: it reports that one is due, commits the
// addresses that Readdress noted, and removes the note.
type addressMigration struct {
	node *Node
	book *addressBook
}

// reportMismatch logs an error if raft.peers has other addresses than the stored configuration, and repeats it until
// there is a leader.
func (am *addressMigration) reportMismatch() {
	n := am.node
	changed := moves(am.book.stored, n.cfg.Peers)
	if len(changed) == 0 || len(am.book.stored) < 2 {
		return
	}
	var stored, configured []string
	for _, m := range changed {
		stored, configured = append(stored, m.ID+"="+m.From), append(configured, m.ID+"="+m.To)
	}
	const again = 10 * time.Second
	for n.tasks.Context().Err() == nil {
		n.logger.Error("raft.peers has other addresses than the stored configuration, which counts",
			slog.String("raft_peers", strings.Join(configured, ",")), slog.String("stored", strings.Join(stored, ",")),
			slog.String("next", "if all members have moved, stop them and run `holdfast members readdress --config FILE` for each; "+
				"if one has, `holdfast members replace NAME --address HOST:PORT`; if none has, correct raft.peers"))
		task.Sleep(n.tasks.Context(), again)
		if leader, _ := n.Leader(); leader != "" {
			return
		}
	}
}

// commit commits the members' new addresses to Raft's configuration. It runs while this node leads.
func (am *addressMigration) commit(ctx context.Context) {
	n := am.node
	for id, s := range n.raft.Servers() {
		addr := am.book.current(id, string(s.Address))
		for ctx.Err() == nil && addr != string(s.Address) {
			_, err := n.reconfig.commit(ctx, 0, func(prev uint64) raft.IndexFuture {
				if s.Suffrage == raft.Voter { // for a voter, this changes only its address
					return n.raft.AddVoter(s.ID, raft.ServerAddress(addr), prev, enqueueTimeout)
				}
				return n.raft.AddNonvoter(s.ID, raft.ServerAddress(addr), prev, enqueueTimeout)
			})
			if err == nil {
				n.logger.InfoContext(ctx, "a member's new address is in force", slog.String("member", id), slog.String("address", addr))
				break
			}
			n.logger.WarnContext(ctx, "a member's new address is not in force yet", slog.String("member", id), slog.Any("error", err))
			task.Sleep(ctx, addressesPause)
		}
	}
}

// finish removes the note of new addresses once the committed configuration has the same addresses.
func (am *addressMigration) finish() {
	n := am.node
	if !am.book.hasMoved() || n.stores.Config.Index() > n.raft.CommitIndex() {
		return
	}
	for id, s := range n.raft.Servers() {
		if am.book.current(id, string(s.Address)) != string(s.Address) {
			return
		}
	}
	if err := os.Remove(filepath.Join(n.dir.Path, addressesFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.logger.Warn("the note of new addresses stays", slog.Any("error", err))
		return
	}
	am.book.clearMoves()
}
