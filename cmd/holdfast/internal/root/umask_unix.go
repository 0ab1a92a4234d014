//go:build unix

package root

import "syscall"

// keepFilesFromOthers takes all rights of other users out of the files that this process creates. Archives, backups,
// snapshots and exports hold every balance and order, and some of them are written by libraries that ask for mode 666.
func keepFilesFromOthers() {
	const others = 0o007
	syscall.Umask(syscall.Umask(others) | others)
}
