// Package usercache finds Holdfast's directory in the user's cache. It holds compiled code and the default context of
// commands, so it is used only if no other user can write to it.
package usercache

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Dir returns the directory for an environment: holdfast in XDG_CACHE_HOME or in ~/.cache. It returns "" if the
// environment has no home.
func Dir(getenv func(name string) string) string {
	if cache := getenv("XDG_CACHE_HOME"); filepath.IsAbs(cache) {
		return filepath.Join(cache, "holdfast")
	}
	if home := getenv("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".cache", "holdfast")
	}
	return ""
}

// Make creates the directory if it is missing, and then checks it.
func Make(dir string) error {
	if dir == "" {
		return errors.New("neither HOME nor XDG_CACHE_HOME is set")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("make the cache directory: %w", err)
	}
	return Check(dir)
}

// Check refuses a directory in which another user could plant a file, as with XDG_CACHE_HOME=/tmp. It also refuses a
// symbolic link, whose owner could redirect it after the check.
func Check(dir string) error {
	info, err := os.Lstat(dir)
	if err != nil {
		return fmt.Errorf("check the cache directory: %w", err)
	}
	if !info.IsDir() || !isOwn(info) || info.Mode().Perm()&0o022 != 0 {
		return fmt.Errorf("%s must be a directory that this user owns and no other can write", dir)
	}
	return nil
}
