package root

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/submission"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const noLeader = "the replicas that answer have no leader"

// reportError prints err for people and returns its exit status.
func reportError(a *app.App, err error) int {
	if err == nil {
		return exitcode.OK
	}
	code := exitcode.Of(err)
	lines := []string{errorText(err)}
	switch hint := nextStep(err, code); {
	case errors.Is(err, layer1.ErrMayRepeat), errors.Is(err, submission.ErrMayRepeat):
		lines = append(lines, "check whether it did; to send this one in any case, add --allow-repeat")
	case hint != "":
		lines = append(lines, hint)
	case code == exitcode.Unreachable && *a.Asked:
		found := a.Examine()
		if lines = append(lines, found.Lines...); found.Leaderless {
			lines = slices.Insert(lines, 0, noLeader)
		}
	case code == exitcode.Unknown: // the unknown outcome stays first, because it matters more than its cause
		if *a.Asked && a.Examine().Leaderless {
			lines = append(lines, noLeader+"; see `holdfast status`")
		}
		lines = append(lines, "check the state before you try again")
	}
	a.NameContext()
	a.Progress("holdfast: %s", strings.Join(lines, "\n  "))
	if code == exitcode.Unreachable && *a.Asked && a.Context == nil &&
		slices.Equal(a.Endpoints, remote.DefaultEndpoints(nil)) {
		_, _ = fmt.Fprintln(a.Stderr, "  no devnet is in use: start one with `holdfast devnet`, "+
			"or name your cluster with --context or --endpoints")
	}
	return code
}

// errorText returns the text of an error, without the words that gRPC puts around a replica's answer.
func errorText(err error) string {
	answer, ok := errors.AsType[interface {
		error
		GRPCStatus() *status.Status
	}](err)
	if !ok {
		return err.Error()
	}
	st := answer.GRPCStatus()
	text := st.Message()
	if st.Code() == codes.DeadlineExceeded && wire.ErrorDetails(err).Reason == "" { // gRPC's own message
		text = "no answer came in time; a longer --timeout (or --wait) waits longer"
	}
	return strings.Replace(err.Error(), answer.Error(), text, 1)
}

// nextStep returns the next step that follows from an error alone, or "".
func nextStep(err error, code int) string {
	switch wire.ErrorDetails(err).Reason { //nolint:exhaustive // the messages of the other errors name the next step
	case wire.ReasonNotSealed:
		return "see `holdfast status` for how far each head is"
	case wire.ReasonVersionReleased:
		return "replicas keep only the newest batches: `holdfast batch list` shows them, " +
			"and `holdfast batch show NUMBER` checks an older one against L1 and the archive"
	case wire.ReasonDenied:
		return "`holdfast cluster tls inspect` shows your identity; " +
			"`holdfast cluster tls issue --authority DIR --client NAME --role ROLE --out DIR`, or tls.roles of the replicas, gives it a role"
	case wire.ReasonUnauthenticated:
		return "use --credentials with a client certificate of the cluster's authority; " +
			"`holdfast cluster tls inspect` shows a certificate"
	case wire.ReasonDiskFull:
		return "free disk space, or raise disk.budget_bytes; the cluster then takes transitions again by itself " +
			"(deploy/manual/runbooks/HoldfastDiskFull.md)"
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
	case errors.As(err, new(*layer1.SentError)):
		return "look for the transaction on L1 before you try again: it may still be mined"
	case errors.As(err, new(*layer1.WrongChainError)):
		return "with --l1, set --chain-id to that chain's id"
	case errors.As(err, new(*layer1.RevertError)):
		return "L1 would refuse the transaction, so it was not sent; `holdfast contract inspect` shows roles and state"
	case errors.Is(err, layer1.ErrNoContract):
		return "check --contract and --l1, or l1.contract in the configuration"
	case code == exitcode.Unreachable && errors.As(err, new(*layer1.TransportError)):
		return "check --l1, or l1.endpoints in the configuration"
	case errors.Is(err, client.ErrProofFailed):
		return "`holdfast verify consistency` shows the difference and what to do"
	default:
		return ""
	}
}
