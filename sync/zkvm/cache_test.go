package zkvm_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

func TestSharedCacheHoldsTheCompiledGuest(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := zkvm.SharedCache(t.Context())
	compiled, err := filepath.Glob(filepath.Join(dir, "*", "*"))
	if err != nil || dir == "" || len(compiled) != 1 {
		t.Fatalf("in %q: %v, %v", dir, compiled, err)
	}
	before, err := os.Stat(compiled[0])
	if err != nil {
		t.Fatal(err)
	}
	if zkvm.SharedCache(t.Context()) != dir {
		t.Error("the second call gives another directory")
	}
	after, err := os.Stat(compiled[0])
	if err != nil || !after.ModTime().Equal(before.ModTime()) {
		t.Errorf("compiled again: %v", err)
	}
	executor(t, zkvm.Config{CacheDir: dir})

	if err = os.Chmod(dir, 0o707); err != nil {
		t.Fatal(err)
	}
	if zkvm.SharedCache(t.Context()) != "" {
		t.Error("code is loaded from a directory that other users can write")
	}

	t.Setenv("XDG_CACHE_HOME", filepath.Join(compiled[0], "below a file"))
	if dir := zkvm.SharedCache(t.Context()); dir != "" {
		t.Errorf("where there can be no directory: %q", dir)
	}
}
