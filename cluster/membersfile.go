package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// Beside Raft's stores, a directory keeps the members. So a replica that loses the stores still knows
// which replicas to ask.

// membersFile holds the members as they were last seen.
const membersFile = "MEMBERS"

// load reads the members of the last run. A file that cannot be decoded counts as
// absent: the replica then asks the peers that it was configured with.
func (b *addressBook) load(d *storage.Directory) error {
	raw, err := os.ReadFile(filepath.Join(d.Path, membersFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cluster: read %s: %w", membersFile, err)
	}
	var members []Peer
	if err == nil && json.Unmarshal(raw, &members) == nil {
		b.stored = members
	}
	return b.loadMoves(d)
}

// saveMembers writes the members of Raft's newest configuration to the file
// whenever they have changed.
func (ls *linkSet) saveMembers() {
	n := ls.node
	members := n.addresses.members()
	if n.dir == nil || len(members) == 0 || slices.Equal(members, ls.saved) {
		return
	}
	if err := durable.WriteJSON(filepath.Join(n.dir.Path, membersFile), members); err == nil {
		ls.saved, ls.saveFailed = members, false
	} else if !ls.saveFailed { // logged once: each call tries again, and a disk may be full for long
		ls.saveFailed = true
		n.logger.Warn("members not noted", slog.Any("error", err))
	}
}
