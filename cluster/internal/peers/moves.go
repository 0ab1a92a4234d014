package peers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// addressesFile has the new addresses of members, by id, until Raft's configuration has them.
const addressesFile = "ADDRESSES"

// mismatchInterval is how often ReportMismatch repeats its error.
const mismatchInterval = 10 * time.Second

// Move is a member's change of address.
type Move struct {
	ID   string `json:"id"`
	From string `json:"from"`
	To   string `json:"to"`
}

// moves returns the members that have a different address in peers.
func moves(members, peers []Peer) (out []Move) {
	for _, m := range members {
		i := slices.IndexFunc(peers, func(p Peer) bool { return p.ID == m.ID })
		if i >= 0 && peers[i].Addr != m.Addr {
			out = append(out, Move{ID: m.ID, From: m.Addr, To: peers[i].Addr})
		}
	}
	return out
}

// Readdress writes the addresses of peers to the data directory of a stopped replica, and returns those that change.
func Readdress(dir string, peers []Peer) (changed []Move, err error) {
	d, err := storage.LockStopped(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	b := NewBook("", nil)
	if err = b.Load(d.Path); err != nil {
		return nil, err
	}
	if len(b.stored) == 0 {
		return nil, fmt.Errorf("cluster: %s does not name the members: start the replica once with this binary", dir)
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
	if err = storage.WriteChecked(filepath.Join(dir, addressesFile), to); err != nil {
		return nil, fmt.Errorf("cluster: write %s: %w", addressesFile, err)
	}
	return changed, nil
}

// loadMoves reads the addresses that Readdress wrote.
func (b *Book) loadMoves() error {
	raw, err := storage.ReadChecked(filepath.Join(b.dir, addressesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &b.moved)
	}
	if err != nil {
		return fmt.Errorf("cluster: read %s: %w; remove the file and run `holdfast cluster members readdress` again",
			addressesFile, err)
	}
	for i, p := range b.stored {
		b.stored[i].Addr = cmp.Or(b.moved[p.ID], p.Addr)
	}
	return nil
}

// Resolve returns the current address of a member, given its address in Raft's configuration.
func (b *Book) Resolve(id raft.ServerID, stored raft.ServerAddress) raft.ServerAddress {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return cmp.Or(raft.ServerAddress(b.moved[string(id)]), stored)
}

// checkOwnAddress returns an error if raft.peers gives this replica the stored address of another member. The others
// would mistake it for both members.
func (b *Book) checkOwnAddress() error {
	self := b.configured[b.self]
	for _, m := range b.stored {
		if m.ID != self.ID && m.Addr == self.Addr {
			return fmt.Errorf("cluster: raft.peers has %s at %s, where the stored configuration has %s; "+
				"if the members have moved, stop all of them and run "+
				"`holdfast cluster members readdress --config FILE` for each",
				self.ID, self.Addr, m.ID)
		}
	}
	return nil
}

// ReportMismatch logs an error if raft.peers and the stored configuration have different addresses. It repeats the
// error until there is a leader, or ctx is cancelled.
func (b *Book) ReportMismatch(ctx context.Context, logger *slog.Logger, leaderID func() string) {
	changed := moves(b.stored, slices.Collect(maps.Values(b.configured)))
	if len(changed) == 0 || len(b.stored) < 2 {
		return
	}
	var stored, configured []string
	for _, m := range changed {
		stored, configured = append(stored, m.ID+"="+m.From), append(configured, m.ID+"="+m.To)
	}
	const next = "if all members have moved, stop them and run `holdfast cluster members readdress --config FILE` for each; " +
		"if one has, `holdfast cluster members replace NAME --raft-address HOST:PORT`; if none has, correct raft.peers"
	for ctx.Err() == nil {
		logger.Error("raft.peers has other addresses than the stored configuration, which takes precedence",
			slog.String("raft_peers", strings.Join(configured, ",")), slog.String("stored", strings.Join(stored, ",")),
			slog.String("next", next))
		if task.Sleep(ctx, mismatchInterval); leaderID() != "" {
			return
		}
	}
}

// FinishMoves removes the new addresses once Raft's configuration has them. committed must be a committed
// configuration.
func (b *Book) FinishMoves(committed map[string]raft.Server, logger *slog.Logger) {
	b.mu.RLock()
	pending := len(b.moved) > 0
	b.mu.RUnlock()
	if !pending {
		return
	}
	for _, s := range committed {
		if b.Resolve(s.ID, s.Address) != s.Address {
			return
		}
	}
	if err := os.Remove(filepath.Join(b.dir, addressesFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		logger.Warn("the file of new addresses was not removed", slog.Any("error", err))
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.moved = nil
}
