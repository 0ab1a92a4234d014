package app

// A command that runs as root leaves the files of a replica to that replica's user.

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/cluster/ownership"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
)

// WillWrite names a file or a directory of a replica, before the command writes to it.
func (a *App) WillWrite(name string) { a.written = append(a.written, ownership.Of(name)) }

// WillWriteSecrets is WillWrite for a directory that gets private keys.
func (a *App) WillWriteSecrets(dir string) { a.written = append(a.written, ownership.OfSecrets(dir)) }

// mayWriteAs is WillWrite for a configuration's directories. Even a command that only reads them may leave a lock file
// or a compiled program. An archive is too large to search, and hands its files over at each write.
func (a *App) mayWriteAs(cfg *config.Config) {
	for _, dir := range []string{cfg.Node.DataDir, cfg.ZKVM.CacheDir} {
		a.written = append(a.written, ownership.Of(dir, cfg.ArchiveDirectory()))
	}
}

// GiveFiles ends a command: what it has written as root goes to the owners of the directories.
func (a *App) GiveFiles() (err error) {
	for _, tree := range a.written {
		err = errors.Join(err, tree.GiveNew())
	}
	if err != nil {
		return fmt.Errorf("give the new files to their directory's owner: %w", err)
	}
	return nil
}
