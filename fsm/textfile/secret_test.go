package textfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

func TestSecretIsOpenOnlyToOwnerAndGroup(t *testing.T) {
	for mode, accepted := range map[os.FileMode]bool{
		0o400: true, 0o600: true, 0o440: true, 0o660: true, 0o644: false, 0o604: false, 0o602: false,
	} {
		path := filepath.Join(t.TempDir(), "key")
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chmod(path, mode)); err != nil {
			t.Fatal(err)
		}
		if err := textfile.CheckSecret(path); (err == nil) != accepted {
			t.Errorf("mode %o: %v", mode, err)
		}
	}
}
