package child

import (
	"errors"
	"os"
	"syscall"
	"time"
)

// childrenTimeout is how long the children of a killed program may take to end on a busy machine.
const childrenTimeout = 30 * time.Second

// RemoveAll is [os.RemoveAll] for the directory of a program that was killed, whose children may still write there.
func RemoveAll(dir string) error {
	for deadline := time.Now().Add(childrenTimeout); ; time.Sleep(10 * time.Millisecond) {
		if err := os.RemoveAll(dir); !errors.Is(err, syscall.ENOTEMPTY) || time.Now().After(deadline) {
			return err
		}
	}
}
