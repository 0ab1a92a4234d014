"""Learns the members while the endpoints work, because the client cannot ask once they are gone.

Outside the cluster's network an advertised address may lead nowhere, or to a replica of another cluster. So an address
is used only after the member itself has answered there, and one that leads nowhere never costs a call its time.
"""

import asyncio
import contextlib

from grpc.aio import AioRpcError

from . import v1 as pb
from .cluster import Cluster

# The pause between two rounds doubles, because the members of a new cluster report their addresses late.
FIRST_PAUSE, MAX_PAUSE = 0.25, 10
MAX_TIMEOUT = 5


async def keep_learning(cluster: Cluster) -> None:
    pause = FIRST_PAUSE
    while True:
        for source in [*cluster.endpoints, *cluster.members]:
            with contextlib.suppress(AioRpcError):
                if await learn_from(cluster, source):
                    break
        await asyncio.sleep(pause)
        pause = min(2 * pause, MAX_PAUSE)


async def learn_from(cluster: Cluster, source: str) -> bool:
    """Replaces the members with those that a replica lists, and reports False if that replica is not ready."""
    channel, timeout = cluster.channel(source), min(cluster.try_timeout, MAX_TIMEOUT)
    status = await pb.AdminServiceStub(channel).Status(pb.StatusRequest(), timeout=timeout)
    if not status.ready:
        return False
    listed = await pb.MembersServiceStub(channel).ListMembers(pb.ListMembersRequest(), timeout=timeout)

    async def reaches(member: pb.Member) -> bool:
        if member.rpc_address in cluster.members:
            return True
        with contextlib.suppress(AioRpcError):
            async with cluster.dial(member.rpc_address) as own:  # gRPC would try to restore a kept channel for ever
                there = await pb.AdminServiceStub(own).Status(pb.StatusRequest(), timeout=timeout)
            return (there.id, there.position.lineage) == (member.id, status.position.lineage)
        return False

    others = [member for member in listed.members if member.rpc_address not in ("", *cluster.endpoints)]
    cluster.learned([member.rpc_address for member in others if await reaches(member)], source)
    return True
