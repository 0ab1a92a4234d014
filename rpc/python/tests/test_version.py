"""The check of a cluster's version, against a fake of each release."""

from collections.abc import AsyncIterator
from typing import Any

import grpc
import pytest

from holdfast import CallError, Client, pb


class Replica:
    """The member "a" of a cluster of two. It lists the methods that it is asked."""

    def __init__(self) -> None:
        self.calls = list[str]()
        self.answers: dict[str, Any] = {"ListMarkets": pb.ListMarketsResponse(), "WatchFills": pb.WatchFillsResponse()}

    def become(self, a: int, b: int, minimum: int, leader: str) -> None:
        members = [pb.Member(id=name, version=v, leader=name == leader) for name, v in (("a", a), ("b", b))]
        self.answers["Versions"] = pb.VersionsResponse(id="a", version=a, minimum_version=minimum)
        self.answers["ListMembers"] = pb.ListMembersResponse(leader=leader, members=members)

    def handler(self, service: str, method: str) -> Any:
        async def serve(*_: object) -> Any:
            self.calls.append(method)
            return self.answers[method].SerializeToString()

        methods: dict[str, Any] = {method: grpc.unary_unary_rpc_method_handler(serve)}
        return grpc.method_handlers_generic_handler(f"holdfast.v1.{service}Service", methods)


@pytest.fixture
def replica() -> Replica:
    return Replica()


@pytest.fixture
async def client(replica: Replica) -> AsyncIterator[Client]:
    methods = {"Upgrade": "Versions", "Members": "ListMembers", "State": "ListMarkets", "Sequencer": "WatchFills"}
    server = grpc.aio.server()
    server.add_generic_rpc_handlers([replica.handler(*names) for names in methods.items()])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    async with Client(f"127.0.0.1:{port}", timeout=600, try_timeout=60) as connected:
        yield connected
    await server.stop(None)


async def read(client: Client) -> None:
    await client.call(lambda channel: pb.StateServiceStub(channel).ListMarkets(pb.ListMarketsRequest()))


@pytest.mark.parametrize(
    ("versions", "calls"),
    [
        ((6, 5, 0, "b"), "Versions ListMarkets ListMarkets"),
        ((5, 5, 5, "b"), "Versions ListMarkets ListMarkets"),
        ((5, 4, 4, "a"), "Versions ListMembers ListMarkets ListMarkets"),
        ((5, 0, 4, ""), "Versions ListMembers ListMarkets Versions ListMembers ListMarkets"),
    ],
)
async def test_a_supported_leader_is_checked_once(client: Client, replica: Replica, versions: Any, calls: str) -> None:
    replica.become(*versions)
    await read(client)
    await read(client)
    assert replica.calls == calls.split()


@pytest.mark.parametrize(("versions", "old"), [((4, 4, 4, "b"), "a"), ((5, 4, 4, "b"), "b"), ((5, 4, 4, ""), "b")])
async def test_an_old_cluster_is_refused_until_it_is_upgraded(
    client: Client, replica: Replica, versions: Any, old: str
) -> None:
    replica.become(*versions)
    for call in (read(client), client.submit_once(pb.Transition()), anext(client.watch_fills())):
        with pytest.raises(CallError, match=f'"{old}" runs version 4.*release 0.5.0'):
            await call
    assert set(replica.calls) <= {"Versions", "ListMembers"}
    replica.become(5, 5, 4, "b")
    await read(client)
