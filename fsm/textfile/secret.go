package textfile

import (
	"fmt"
	"os"
)

// CheckSecret returns an error if every user of the host has some access to the file at path, which holds a private key
// or a passphrase. The file's group may have access: Kubernetes gives a pod its secrets as root's files, which the pod
// reads through its group.
func CheckSecret(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o007 != 0 {
		return fmt.Errorf("%s is open to everybody on this host (mode %03o): run chmod o= on it, "+
			"or give its Kubernetes volume defaultMode: 0440", path, mode)
	}
	return nil
}
