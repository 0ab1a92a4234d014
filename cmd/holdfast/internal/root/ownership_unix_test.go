//go:build unix

package root

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// An operator forgets `sudo -u holdfast`. The replica's user can still use everything that the commands have written.
func TestCommandsOfRootLeaveTheServiceItsFiles(t *testing.T) {
	t.Parallel()
	const service = 65532
	home := t.TempDir()
	if os.Geteuid() != 0 || os.Chown(home, service, service) != nil {
		t.Skip("needs root")
	}
	dir := filepath.Join(home, "cluster")
	for _, args := range [][]string{
		{"init", "--dir", dir, "--replicas", "1", "--tls"},
		{"cluster", "tls", "rotate", "--authority", filepath.Join(dir, "ca"), filepath.Join(dir, "node1", "tls")},
		{"cluster", "tls", "issue", "--authority", filepath.Join(dir, "ca"), "--node", "node2", "--out", filepath.Join(home, "node2")},
	} {
		var text strings.Builder
		if run(t.Context(), args, &text, &text) != 0 {
			t.Fatalf("%v: %s", args, text.String())
		}
		err := filepath.Walk(home, func(name string, info fs.FileInfo, err error) error {
			if err == nil && info.Sys().(*syscall.Stat_t).Uid != service {
				t.Errorf("after %v, %s is still root's", args[:3], name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
