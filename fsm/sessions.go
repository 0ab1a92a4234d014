package fsm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// A command that opens or resumes a session may end with one more field than package command knows: how long the table
// refuses the session's used client ids, i64, in milliseconds. Replicas accept the field from the minimum version
// SessionOwners on. From the minimum version Settings on, a command that opens a session may have the byte spareMark after
// all that.

const (
	refusalBytes = 8
	spareMark    = 1
)

// Spare marks the whole body of a command.SessionOpen, so that the session is opened even in a full table.
func Spare(body []byte) []byte { return append(body, spareMark) }

// RefuseUsed adds the field to the body of a command.SessionOpen or command.SessionResume, unless refuseMs is 0.
func RefuseUsed(body []byte, refuseMs int64) []byte {
	if refuseMs == 0 {
		return body
	}
	return binary.BigEndian.AppendUint64(body, uint64(refuseMs))
}

// decodeRefusing decodes a body with or without the field.
func decodeRefusing[T any](body []byte, decode func([]byte) (T, error)) (c T, refuseMs int64, err error) {
	c, err = decode(body)
	own := len(body) - refusalBytes
	if !errors.Is(err, command.ErrTrailing) || own < 0 {
		return c, 0, err
	}
	if c, err = decode(body[:own]); err != nil {
		return c, 0, err
	}
	refuseMs = int64(binary.BigEndian.Uint64(body[own:]))
	if refuseMs <= 0 || refuseMs > session.MaxRefuseMs {
		return c, 0, fmt.Errorf("refuse used client ids for %d ms: %w", refuseMs, command.ErrValue)
	}
	return c, refuseMs, nil
}

func (a *applier) applySessionOpen(body []byte, result *Result) error {
	c, refuseMs, err := decodeRefusing(body, command.DecodeSessionOpen)
	unmarked, spare := bytes.CutSuffix(body, []byte{spareMark})
	if spare = spare && err != nil; spare {
		c, refuseMs, err = decodeRefusing(unmarked, command.DecodeSessionOpen)
	}
	if err != nil {
		return err
	}
	r := a.r
	if !r.hasGenesis() {
		result.Err = ErrNoLineage
		return nil
	}
	open := r.sessions.Open
	if result.Err = r.requireOwners(refuseMs > 0); spare && result.Err == nil {
		open, result.Err = r.sessions.OpenSpare, r.requireVersion(Settings)
	}
	if result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	if r.minVersion >= Cores {
		if id, found := r.sessions.Superseded(c.Nonce, c.Owner, r.clockMs); found {
			result.Session = session.Opener(id) // the first answer again, which is fenced by now
			return nil
		}
	}
	result.Session, result.Err = open(c.Nonce, c.Owner, r.clockMs)
	r.refuseUsed(result, refuseMs)
	return nil
}

func (a *applier) applySessionResume(body []byte, result *Result) error {
	c, refuseMs, err := decodeRefusing(body, command.DecodeSessionResume)
	if err != nil {
		return err
	}
	r := a.r
	if result.Err = r.requireOwners(true); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	r.clamp(c.TimeMs)
	result.Session, result.Err = r.sessions.Resume(c.Session, r.clockMs)
	r.refuseUsed(result, refuseMs)
	return nil
}

// applySessionRollback returns the command's refusal.
func (r *replica) applySessionRollback(c command.SessionRollback) error {
	if err := r.requireVersion(Cores); err != nil {
		return err
	}
	if known := uint64(len(r.cursor.Rollbacks())); c.Acknowledged > known {
		return fmt.Errorf("rollback %d of %d: %w", c.Acknowledged, known, ErrUnknownRollback)
	}
	r.clamp(c.TimeMs)
	if c.Acknowledged > 0 {
		if err := r.sessions.Continue(c.Session, c.Acknowledged, r.clockMs); err != nil {
			return err
		}
	}
	if c.Stop {
		return r.sessions.StopOnRollback(c.Session, r.clockMs)
	}
	return nil
}

// requireOwners refuses a session command that needs the minimum version SessionOwners, below that version.
func (r *replica) requireOwners(needed bool) error {
	if needed && r.minVersion < SessionOwners {
		return fmt.Errorf("minimum version %d, sessions have owners and refuse client ids from %d on: %w", r.minVersion, SessionOwners, ErrActivation)
	}
	return nil
}

// requireVersion refuses a command below the minimum version that it needs.
func (r *replica) requireVersion(version uint32) error {
	if r.minVersion < version {
		return fmt.Errorf("minimum version %d, the command needs %d: %w", r.minVersion, version, ErrActivation)
	}
	return nil
}

// refuseUsed makes the session of a result refuse used client ids, if the command asked for it.
func (r *replica) refuseUsed(result *Result, refuseMs int64) {
	if result.Err == nil && refuseMs > 0 {
		r.sessions.RefuseUsed(result.Session, refuseMs)
	}
}
