//go:build !linux

package zkvm

import "os/exec"

func ownSession(*exec.Cmd) {}

// StandBack does nothing on this system.
func StandBack() error { return nil }
