//go:build !linux

package storage

import "math"

// FileSystemOf reports unlimited room, because only Linux has its statfs(2): the budget alone bounds the
// size of the files.
func FileSystemOf(string) (FileSystem, error) {
	return FileSystem{Free: math.MaxInt64, Total: math.MaxInt64}, nil
}

// fileIdentity is known on Linux alone.
func fileIdentity(string) string { return "" }
