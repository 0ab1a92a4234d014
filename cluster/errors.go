package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
)

// Three kinds of failure are kept apart: definitely not applied, unknown, and
// fatal for this replica. Nothing in this file is ever returned for a
// transition that was rejected; a rejection is a committed receipt.

var (
	// ErrClosed says that the node is closing or closed. Nothing was applied.
	ErrClosed = errors.New("cluster: node is closed")
	// ErrNotApplied marks definite failures that have no type of their own.
	ErrNotApplied = errors.New("cluster: definitely not applied")
	// ErrPlaintext says that the listener would speak plaintext beyond loopback.
	ErrPlaintext = transport.ErrPlaintext
	// ErrDutyWedged says that a leader duty ignored the end of its context.
	ErrDutyWedged = errors.New("cluster: a leader duty did not return after leadership ended")
)

// NotLeaderError says that this node does not accept writes or confirmations. Nothing was applied; ask the leader.
// Both fields are empty while there is no known leader, and name this node while it has not finished taking over.
type NotLeaderError struct {
	LeaderID  string
	LeaderRPC string
}

func (e *NotLeaderError) Error() string {
	if e.LeaderID == "" {
		return "cluster: not the leader, no leader known"
	}
	return fmt.Sprintf("cluster: not the leader, leader is %s at %s", e.LeaderID, e.LeaderRPC)
}

// OverloadError says that the node is at its admission limit. Nothing was
// applied.
type OverloadError struct {
	RetryAfter time.Duration
	Reason     string
}

func (e *OverloadError) Error() string {
	return fmt.Sprintf("cluster: overloaded (%s), retry after %v", e.Reason, e.RetryAfter)
}

// TooLargeError says that one call does not fit into one Raft entry. Nothing
// was applied.
type TooLargeError struct {
	What        string // "transitions" or "bytes"
	Size, Limit int
}

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("cluster: %d %s in one call, limit %d", e.Size, e.What, e.Limit)
}

// UnknownOutcomeError says that the proposal may or may not take effect, now
// or later. Retry with the same session and sequence.
type UnknownOutcomeError struct {
	Cause error
}

func (e *UnknownOutcomeError) Error() string {
	return fmt.Sprintf("cluster: outcome unknown, retry with the same session and sequence: %v", e.Cause)
}

func (e *UnknownOutcomeError) Unwrap() error { return e.Cause }

// DiskError says that transitions are refused because this replica's disk, or the disks of too many voters, lack free
// space. Nothing was applied.
type DiskError struct {
	Node       string // that refuses
	Reason     string // which limit is reached, and when transitions are taken again
	RetryAfter time.Duration
}

func newDiskError(node, reason string) *DiskError {
	return &DiskError{Node: node, Reason: reason, RetryAfter: time.Second}
}

func (e *DiskError) Error() string {
	return fmt.Sprintf("cluster: %s takes no transitions: %s", e.Node, e.Reason)
}
