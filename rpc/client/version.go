package client

// Protocol buffers ignore unknown fields, so a leader older than 0.5.0 would do something else than it was asked to:
// end the halts of all causes, or set a market's fees to 0. The client therefore checks the cluster before its first
// call. One passed check is enough for all later calls, because no supported way leads back to such a release.

import (
	"context"
	"slices"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The oldest release that the client works with, and the version of its state machine.
const (
	oldestRelease = "0.5.0"
	oldestVersion = 5
)

// showsVersions reports whether an operator needs a method to find out which replicas to upgrade.
func showsVersions(method string) bool {
	return slices.Contains([]string{
		pb.UpgradeService_Versions_FullMethodName, pb.MembersService_ListMembers_FullMethodName,
		pb.AdminService_Status_FullMethodName,
	}, method)
}

func (c *Client) checkBeforeCall(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
	opts ...grpc.CallOption,
) error {
	if err := c.checkVersion(ctx, conn, method); err != nil {
		return err
	}
	return invoke(ctx, method, req, reply, conn, opts...)
}

func (c *Client) checkBeforeStream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer,
	opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	if err := c.checkVersion(ctx, conn, method); err != nil {
		return nil, err
	}
	return open(ctx, desc, conn, method, opts...)
}

// checkVersion returns an error if a method must not be called now. A refusal is not remembered, so that the client
// works once the cluster is upgraded.
func (c *Client) checkVersion(ctx context.Context, conn grpc.ClientConnInterface, method string) error {
	if c.supported.Load() || showsVersions(method) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.cfg.TryTimeout)
	defer cancel()
	old, final, err := findOldReplica(ctx, conn)
	switch {
	case old != nil:
		return tooOld(old)
	case isRefusal(err): // as of a watcher, which has no leader
		c.supported.Store(true)
	case err != nil:
		return notSentError{err}
	case final:
		c.supported.Store(true)
	}
	return nil
}

// findOldReplica returns the replica behind a connection or its leader, if one of them is too old. Without a leader it
// returns any such member, which may be elected at any time, and its result is not final.
func findOldReplica(ctx context.Context, conn grpc.ClientConnInterface) (old *pb.Member, final bool, _ error) {
	own, err := pb.NewUpgradeServiceClient(conn).Versions(ctx, &pb.VersionsRequest{})
	switch {
	case err != nil:
		return nil, false, err
	case isTooOld(own.GetVersion()):
		return &pb.Member{Id: own.GetId(), Version: own.GetVersion()}, true, nil
	case own.GetVersion() != oldestVersion || own.GetMinimumVersion() >= oldestVersion:
		// A replica follows no leader that is two versions behind it, or below the minimum version. ListMembers would
		// need an answer of the leader, which local reads must not depend on.
		return nil, true, nil
	}
	list, err := pb.NewMembersServiceClient(conn).ListMembers(ctx, &pb.ListMembersRequest{})
	for _, m := range list.GetMembers() {
		if (m.GetLeader() || list.GetLeader() == "") && isTooOld(m.GetVersion()) {
			return m, true, nil
		}
	}
	return nil, list.GetLeader() != "", err
}

// isTooOld judges a replica's version, which is 0 if it is unknown.
func isTooOld(version uint32) bool { return version != 0 && version < oldestVersion }

// isRefusal reports whether a server will never answer a call of this client. Every release tells its version to
// every role, so such a server is no old replica that would take the client's other calls.
func isRefusal(err error) bool {
	return slices.Contains([]codes.Code{codes.FailedPrecondition, codes.Unimplemented, codes.PermissionDenied},
		status.Code(err))
}

func tooOld(m *pb.Member) error {
	s := status.Newf(codes.FailedPrecondition, "replica %q runs version %d, and would misread requests; this client "+
		"needs version %d, of release %s. Upgrade the replicas first, one release at a time: "+
		"`holdfast cluster upgrade status` lists their versions", m.GetId(), m.GetVersion(), oldestVersion, oldestRelease)
	info := &errdetails.ErrorInfo{Reason: string(wire.ReasonRefused), Domain: wire.Domain}
	if detailed, err := s.WithDetails(info); err == nil {
		s = detailed
	}
	return s.Err()
}

// notSentError is the failure of the check before a call. The call itself was not sent, so its outcome is known.
type notSentError struct{ error }

func (e notSentError) GRPCStatus() *status.Status { return status.Convert(e.error) }
