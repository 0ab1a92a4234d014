// Package exitcode gives errors their exit statuses.
//
//	err := exitcode.Usagef("--limit is %d", limit)
//	code := exitcode.Of(err) // exitcode.Usage
package exitcode

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
)

// Exit statuses. The comment of package main explains them.
const (
	OK           = 0
	Failed       = 1
	Usage        = 2
	Unreachable  = 3
	Unknown      = 4
	Inconsistent = 5
	NotFound     = 6
	NotFinal     = 7
)

// Error is an error with its exit status.
type Error struct {
	Code int
	Err  error
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Usagef returns an error of the command line or the configuration.
func Usagef(format string, args ...any) error {
	return &Error{Usage, fmt.Errorf(format, args...)}
}

// NotFoundf returns an error that says that the named thing does not exist.
func NotFoundf(format string, args ...any) error {
	return &Error{NotFound, fmt.Errorf(format, args...)}
}

// Inconsistentf returns the error of a divergence, an invalid proof or a broken invariant.
func Inconsistentf(format string, args ...any) error {
	return &Error{Inconsistent, fmt.Errorf(format, args...)}
}

// Of returns the exit status of an error.
func Of(err error) int {
	switch own, named := errors.AsType[*Error](err); {
	case named:
		return own.Code
	case is[*config.FaultsError](err):
		return Usage
	case errors.Is(err, client.ErrUnknownOutcome), is[*layer1.SentError](err), errors.Is(err, layer1.ErrMayRepeat):
		return Unknown
	case errors.Is(err, client.ErrProofFailed):
		return Inconsistent
	case errors.Is(err, client.ErrNoL1), is[*layer1.WrongChainError](err), is[*wire.FieldError](err):
		return Usage
	case errors.Is(err, anchor.ErrNotAnchored), errors.Is(err, layer1.ErrNoContract), errors.Is(err, fs.ErrNotExist),
		errors.Is(err, layer1.ErrNoHeader):
		return NotFound
	case errors.Is(err, context.Canceled):
		return Failed
	case is[*layer1.TransportError](err):
		return Unreachable
	}
	switch status.Code(err) { //nolint:exhaustive // all others are plain failures
	case codes.NotFound, codes.OutOfRange:
		return NotFound
	case codes.InvalidArgument:
		return Usage
	case codes.Unavailable, codes.DeadlineExceeded:
		return Unreachable
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return Unreachable
	}
	return Failed
}

// is reports whether err is or wraps an error of type E.
func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
