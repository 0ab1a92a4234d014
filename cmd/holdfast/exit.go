package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/anchor"
)

// Exit statuses. The package's comment explains them.
const (
	exitOK           = 0
	exitFailed       = 1
	exitUsage        = 2
	exitUnreachable  = 3
	exitUnknown      = 4
	exitInconsistent = 5
	exitNotFound     = 6
	exitNotFinal     = 7
)

// exitError is an error with its exit status.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

// usage returns an error of the command line or the configuration.
func usage(format string, args ...any) error {
	return &exitError{exitUsage, fmt.Errorf(format, args...)}
}

func notFound(format string, args ...any) error {
	return &exitError{exitNotFound, fmt.Errorf(format, args...)}
}

func inconsistent(format string, args ...any) error {
	return &exitError{exitInconsistent, fmt.Errorf(format, args...)}
}

// exit prints err for people and returns its exit status.
func (a *app) exit(err error) int {
	if err == nil {
		return exitOK
	}
	msg, code := err.Error(), exitCode(err)
	if strings.HasPrefix(msg, "unknown command") {
		code = exitUsage
		if !strings.Contains(msg, "\n") { // cobra has no suggestion
			msg += "; see `holdfast --help`"
		}
	}
	if own, ok := errors.AsType[*exitError](err); ok && own.Error() == msg {
		err = own.err // so that a replica's answer is printed below without gRPC's wording
	}
	if st, ok := status.FromError(err); ok && st.Code() != codes.OK {
		msg = st.Message()
		if st.Code() == codes.DeadlineExceeded && wire.ErrorDetails(err).Reason == "" && errors.Unwrap(err) == nil { // gRPC's own message
			msg = "no answer came in time; a longer --timeout (or --wait) waits longer"
		}
	}
	a.nameContext()
	_, _ = fmt.Fprintf(a.stderr, "holdfast: %s\n", textfile.PrintableLines(withCurrentNames(msg)))
	if hint := nextStep(a.remote, err, code); hint != "" {
		_, _ = fmt.Fprintf(a.stderr, "  %s\n", textfile.PrintableLines(hint))
	}
	if code == exitUnreachable && *a.asked && a.context == nil && slices.Equal(a.endpoints, defaultEndpoints(nil)) {
		_, _ = fmt.Fprintln(a.stderr, "  no devnet is in use: start one with `holdfast devnet`, "+
			"or name your cluster with --context or --endpoints")
	}
	return code
}

// exitCode returns the exit status of an error.
func exitCode(err error) int {
	switch own, named := errors.AsType[*exitError](err); {
	case named:
		return own.code
	case is[*config.FaultsError](err), is[*bench.OptionError](err):
		return exitUsage
	case errors.Is(err, client.ErrUnknownOutcome), is[*layer1.SentError](err):
		return exitUnknown
	case errors.Is(err, client.ErrProofFailed):
		return exitInconsistent
	case errors.Is(err, client.ErrNoL1), is[*layer1.WrongChainError](err), is[*wire.FieldError](err):
		return exitUsage
	case errors.Is(err, anchor.ErrNotAnchored), errors.Is(err, layer1.ErrNoContract), errors.Is(err, fs.ErrNotExist),
		errors.Is(err, layer1.ErrNoHeader):
		return exitNotFound
	case errors.Is(err, context.Canceled):
		return exitFailed
	case is[*layer1.TransportError](err):
		return exitUnreachable
	}
	switch status.Code(err) { //nolint:exhaustive // all others are plain failures
	case codes.NotFound, codes.OutOfRange:
		return exitNotFound
	case codes.InvalidArgument:
		return exitUsage
	case codes.Unavailable, codes.DeadlineExceeded:
		return exitUnreachable
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return exitUnreachable
	}
	return exitFailed
}

// is reports whether err is or wraps an error of type E.
func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// nextStep returns the next step for an error, or "" if the error names it.
func nextStep(rem *remote, err error, code int) string {
	switch wire.ErrorDetails(err).Reason { //nolint:exhaustive // the messages of the other errors name the next step
	case wire.ReasonNotSealed:
		return "see `holdfast status` for how far each head is"
	case wire.ReasonVersionReleased:
		return "replicas keep only the newest batches: `holdfast batch list` shows them"
	case wire.ReasonDenied:
		return "`holdfast cluster tls inspect` shows your identity; " +
			"`holdfast cluster tls issue --authority DIR --client NAME --role ROLE --out DIR`, or tls.roles of the replicas, gives it a role"
	case wire.ReasonUnauthenticated:
		return "use --credentials with a client certificate of the cluster's authority; " +
			"`holdfast cluster tls inspect` shows a certificate"
	case wire.ReasonDiskFull:
		return "free disk space, or raise disk.budget_bytes; the cluster then takes transitions again by itself (deploy/runbooks/HoldfastDiskFull.md)"
	case wire.ReasonSessionLimit:
		return "`holdfast cluster sessions list` shows their owners, " +
			"and `holdfast cluster sessions end --idle 1h` ends unused ones; " +
			"`holdfast config set sessions.max_sessions N` raises the limit"
	case wire.ReasonBroken:
		return "the replica's log says why; restart it, and see `holdfast status` of the others"
	case wire.ReasonUnavailableL1:
		return "check l1.endpoints of that replica with `holdfast config print`"
	}
	switch {
	case is[*layer1.SentError](err):
		return "look for the transaction on L1 before you try again: it may still be mined"
	case is[*layer1.WrongChainError](err):
		return "with --l1, set --chain-id to that chain's id"
	case is[*layer1.RevertError](err):
		return "L1 would refuse the transaction, so it was not sent; `holdfast contract inspect` shows roles and state"
	case errors.Is(err, layer1.ErrNoContract):
		return "check --contract and --l1, or l1.contract in the configuration"
	case code == exitUnreachable && is[*layer1.TransportError](err):
		return "check --l1, or l1.endpoints in the configuration"
	}
	switch {
	case code == exitUnreachable && *rem.asked:
		return rem.unreachableText()
	case code == exitUnknown:
		return "check the state before you try again"
	case errors.Is(err, client.ErrProofFailed):
		return "`holdfast verify consistency` shows the difference and what to do"
	default:
		return ""
	}
}
