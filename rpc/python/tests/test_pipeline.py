"""A session's queue and window, against a replica that answers only when the test lets it."""

import asyncio
from collections.abc import AsyncIterator
from typing import Any

import grpc
import pytest

from holdfast import Client, Session, SessionLost, StaleState, pb
from rig import bid, until

WINDOW = 2


class Replica:
    def __init__(self) -> None:
        self.requests: list[pb.SubmitRequest] = []
        self.answers = asyncio.Event()
        self.status = pb.RECEIPT_STATUS_EXECUTED

    async def open_session(self, *_: object) -> bytes:
        return pb.OpenSessionResponse(session=7, reference=7, max_in_flight=WINDOW).SerializeToString()

    async def submit(self, raw: bytes, _: object) -> bytes:
        request = pb.SubmitRequest.FromString(raw)
        self.requests.append(request)
        await self.answers.wait()
        receipts = [pb.Receipt(sequence=each.sequence, status=self.status) for each in request.submissions]
        return pb.SubmitResponse(receipts=receipts).SerializeToString()

    @property
    def submissions(self) -> list[pb.Submission]:
        return [submission for request in self.requests for submission in request.submissions]


@pytest.fixture
def replica() -> Replica:
    return Replica()


@pytest.fixture
async def session(replica: Replica) -> AsyncIterator[Session]:
    methods: dict[str, Any] = {
        "OpenSession": grpc.unary_unary_rpc_method_handler(replica.open_session),
        "Submit": grpc.unary_unary_rpc_method_handler(replica.submit),
    }
    server = grpc.aio.server()
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("holdfast.v1.SequencerService", methods)])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    async with Client(f"127.0.0.1:{port}", timeout=3600, try_timeout=60) as client:
        yield await client.open_session("test")
    await server.stop(None)


def numbered(*client_ids: int) -> list[pb.Submission]:
    return [pb.Submission(sequence=i, transition=bid(client_id)) for i, client_id in enumerate(client_ids, 1)]


async def test_a_transition_is_sent_as_it_was_at_the_call(session: Session, replica: Replica) -> None:
    transition, untyped = bid(1), list[Any]([{"place": bid(2).place}, pb.Cancel(account=1, order_id=1)])
    receipts = [await session.send(transition)]
    transition.place.size += 1
    with pytest.raises(TypeError):
        await session.send(untyped[1])
    receipts.append(await session.send(untyped[0]))
    replica.answers.set()
    await asyncio.gather(*receipts)
    assert replica.submissions == numbered(1, 2)


async def test_a_full_window_keeps_the_order_of_the_calls(session: Session, replica: Replica) -> None:
    async def submit_two() -> None:
        await session.submit(bid(1))
        await session.submit(bid(7))  # the window has a place now, but earlier calls are waiting for it

    calls = [asyncio.create_task(each) for each in (submit_two(), *(session.submit(bid(i)) for i in range(2, 7)))]
    await until(lambda: replica.requests)
    calls.pop(2).cancel()  # the first call that waits
    replica.answers.set()
    await asyncio.gather(*calls)
    assert replica.submissions == numbered(1, 2, 4, 5, 6, 7)
    assert max(len(request.submissions) for request in replica.requests) == WINDOW


async def test_a_lost_session_fails_the_calls_that_wait(session: Session, replica: Replica) -> None:
    replica.status = pb.RECEIPT_STATUS_EXPIRED
    replica.answers.set()
    results = await asyncio.gather(*(session.submit(bid(i)) for i in range(1, 7)), return_exceptions=True)
    assert [type(result) for result in results] == [SessionLost] * 6
    assert replica.submissions == numbered(1, 2)


async def test_a_session_that_is_ahead_of_the_cluster_stops_retrying(session: Session, replica: Replica) -> None:
    replica.answers.set()
    await session.submit(bid(1))
    replica.status = pb.RECEIPT_STATUS_GAP  # a recovery has lost the first transition
    with pytest.raises(StaleState):
        await asyncio.wait_for(session.submit(bid(2)), 30)
    assert replica.submissions == numbered(1, 2)
