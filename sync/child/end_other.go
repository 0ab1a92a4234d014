//go:build !linux

package child

import "os/exec"

func endWithParent(*exec.Cmd) {}

// OwnGroup does nothing on this system.
func OwnGroup(*exec.Cmd) {}
