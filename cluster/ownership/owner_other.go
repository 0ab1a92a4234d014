//go:build !unix

package ownership

import "io/fs"

// ownerOf is never called here, because no process is root.
func ownerOf(fs.FileInfo) owner { return owner{} }
