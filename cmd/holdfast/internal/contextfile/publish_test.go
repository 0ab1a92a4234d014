package contextfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
)

// The cache directory may be shared, and the default context decides where a user's deposits go.
func TestDefaultContextMustBeTheUsersOwnDevnet(t *testing.T) {
	for name, spoil := range map[string]func(dir, cluster string) error{
		"group can write":  func(dir, _ string) error { return os.Chmod(dir, 0o770) }, //nolint:gosec // the fault
		"others can write": func(dir, _ string) error { return os.Chmod(dir, 0o707) }, //nolint:gosec // the fault
		"another owner":    func(dir, _ string) error { return os.Chown(dir, os.Geteuid()+1, -1) },
		"symbolic link": func(dir, _ string) error {
			if err := os.Rename(dir, dir+"2"); err != nil {
				return err
			}
			return os.Symlink(dir+"2", dir)
		},
		"another endpoint": func(_, cluster string) error {
			_, err := contextfile.Write(cluster, &contextfile.Context{Endpoints: []string{"a:1"}})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "another owner" && os.Geteuid() != 0 {
				t.Skip("only root can change an owner")
			}
			dir, cluster := filepath.Join(t.TempDir(), "holdfast"), t.TempDir()
			c := &contextfile.Context{Endpoints: []string{config.Default().RPC.Bind}}
			path, err := contextfile.Write(cluster, c)
			if err != nil {
				t.Fatal(err)
			}
			withdraw, err := contextfile.Publish(t.Context(), dir, path)
			if got := contextfile.Published(dir); err != nil || got != path {
				t.Fatalf("published %q, want %q: %v", got, path, err)
			}
			if err = spoil(dir, cluster); err != nil {
				t.Fatal(err)
			}
			if got := contextfile.Published(dir); got != "" {
				t.Errorf("Published returns %s", got)
			}
			if err = withdraw(); err != nil {
				t.Fatal(err)
			}
			if _, err = contextfile.Publish(t.Context(), dir, path); err == nil {
				t.Error("Publish succeeds")
			}
		})
	}
}
