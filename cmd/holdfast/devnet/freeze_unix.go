//go:build unix

package devnet

import (
	"os"
	"syscall"
)

// freeze stops a process or lets it continue. Its connections stay open.
func freeze(p *os.Process, frozen bool) error {
	if frozen {
		return p.Signal(syscall.SIGSTOP)
	}
	return p.Signal(syscall.SIGCONT)
}
