"""Refuses a cluster that is older than 0.5.0.

Protocol buffers ignore unknown fields, so its leader would do something else than it was asked to: end the halts of all
causes, or set a market's fees to 0. One passed check is enough, because no supported way leads back to such a release.
"""

from grpc import StatusCode
from grpc.aio import AioRpcError, Channel

from . import v1 as pb
from .errors import CallError

OLDEST_RELEASE, OLDEST_VERSION = "0.5.0", 5
# Every release tells its version to every role. A server that refuses is something else, such as a watcher.
REFUSALS = {StatusCode.FAILED_PRECONDITION, StatusCode.UNIMPLEMENTED, StatusCode.PERMISSION_DENIED}


async def check_version(channel: Channel) -> bool:
    """Raises if the replica or its leader is too old, and returns whether the result is final.

    Without a leader it is not, and every member must be new enough, because any may be elected.
    """
    try:
        own = await pb.UpgradeServiceStub(channel).Versions(pb.VersionsRequest())
        refuse_if_old(own)
        # A replica follows no leader that is two versions behind it, or below the minimum version. ListMembers would
        # need an answer of the leader, which local reads must not depend on.
        if own.version != OLDEST_VERSION or own.minimum_version >= OLDEST_VERSION:
            return True
        listed = await pb.MembersServiceStub(channel).ListMembers(pb.ListMembersRequest())
    except AioRpcError as error:
        if error.code() in REFUSALS:
            return True
        raise
    for member in listed.members:
        if member.leader or not listed.leader:
            refuse_if_old(member)
    return bool(listed.leader)


def refuse_if_old(replica: pb.VersionsResponse | pb.Member) -> None:
    if 0 < replica.version < OLDEST_VERSION:  # 0 is unknown
        message = (
            f'replica "{replica.id}" runs version {replica.version}, and would misread requests; this client needs '
            f"version {OLDEST_VERSION}, of release {OLDEST_RELEASE}. Upgrade the replicas first, one release at a "
            "time: `holdfast cluster upgrade status` lists their versions"
        )
        raise CallError(StatusCode.FAILED_PRECONDITION, message, "REFUSED")
