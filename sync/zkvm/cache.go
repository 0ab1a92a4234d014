package zkvm

import (
	"context"
	"os"

	"github.com/holdfast-rollup/holdfast/sync/usercache"
)

// SharedCache returns a value for [Config.CacheDir]: a directory of this user that holds the compiled guest already.
// Replicas that start together on one machine would otherwise all compile it at the same time. If no such directory can
// be made, or if another user could write to it, SharedCache returns "", and [Open] compiles.
func SharedCache(ctx context.Context) string {
	dir := usercache.Dir(os.Getenv)
	if usercache.Make(dir) != nil {
		return ""
	}
	e, err := Open(ctx, Config{CacheDir: dir})
	if err != nil || e.Close(ctx) != nil {
		return ""
	}
	return dir
}
