// Package daemon sets up a process that runs for long, such as a replica or a watcher: its log and its signals.
//
//	log, level, err := daemon.NewLogger(stderr, cfg.Log)
package daemon

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// NewLogger returns a logger and its level, which can be changed while the logger is in use.
func NewLogger(w io.Writer, cfg config.Log) (*slog.Logger, *slog.LevelVar, error) {
	level := new(slog.LevelVar)
	if err := level.UnmarshalText([]byte(cfg.Level)); err != nil {
		return nil, nil, fmt.Errorf("log.level: %w", err)
	}
	o := &slog.HandlerOptions{Level: level}
	w = textfile.Escape(w)
	if cfg.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, o)), level, nil
	}
	return slog.New(slog.NewTextHandler(w, o)), level, nil
}
