//go:build !unix

package usercache

import "io/fs"

// isOwn cannot tell the owner here, so no directory is used.
func isOwn(fs.FileInfo) bool { return false }
