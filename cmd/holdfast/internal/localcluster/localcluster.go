// Package localcluster serves the commands that start replicas of their own: devnet, drill and bench.
//
//	options.Executable, err = localcluster.ReplicaProgram()
package localcluster

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
)

// OptionalLogger returns the logger of --log-level, which shows nothing without a level.
func OptionalLogger(out *output.Printer, level string) (*slog.Logger, error) {
	if level == "" {
		return slog.New(slog.DiscardHandler), nil
	}
	log, _, err := daemon.NewLogger(out.Stderr, config.Log{Level: level, Format: "text"})
	if err != nil {
		return nil, exitcode.Usagef("--log-level: %v", err)
	}
	return log, nil
}

// ReplicaProgram returns the program for replicas that run as processes, which is this one again.
func ReplicaProgram() (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find this program for the replicas' processes: %w", err)
	}
	return exe, nil
}

// KeptLogs returns a line that says where the logs of a failed run are, or nothing if there are none.
func KeptLogs(pattern string) string {
	if pattern == "" {
		return ""
	}
	return "\nthe logs are kept: " + pattern
}
