package zkvm

import (
	"context"
	"os"
	"path/filepath"
)

// SharedCache returns a value for [Config.CacheDir]: a directory of this user that holds the compiled guest already. Replicas
// that start together on one machine would otherwise all compile it at the same time. If no such directory can be made, it
// returns "", and [Open] compiles.
func SharedCache(ctx context.Context) string {
	home, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	dir := filepath.Join(home, "holdfast")
	if os.MkdirAll(dir, 0o700) != nil {
		return ""
	}
	e, err := Open(ctx, Config{CacheDir: dir})
	if err != nil || e.Close(ctx) != nil {
		return ""
	}
	return dir
}
