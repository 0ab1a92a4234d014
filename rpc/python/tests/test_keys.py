"""Idempotency keys, against a replica that has forgotten them. A real one takes minutes to do so."""

import time
from collections.abc import AsyncIterator
from typing import Any

import grpc
import pytest

from holdfast import Client, UnknownOutcome, pb
from rig import bid

RECEIPT = pb.Receipt(session=1, sequence=2, accepted_sequence=7)


class Replica:
    def __init__(self) -> None:
        self.now, self.keys = time.time(), list[str]()
        self.answers: list[tuple[pb.FinalityOutcome.ValueType, bytes]] = []  # about the submission, with the lineage

    async def submit_once(self, request: bytes, context: grpc.aio.ServicerContext[Any, Any]) -> bytes:
        self.now += 90
        self.keys.append(pb.SubmitOnceRequest.FromString(request).key)
        if len(self.keys) < 5:
            await context.abort(grpc.StatusCode.UNAVAILABLE, "the leader restarts")
        return pb.SubmitOnceResponse(receipt=pb.Receipt(status=pb.RECEIPT_STATUS_EXECUTED)).SerializeToString()

    async def finality(self, request: bytes, _: object) -> bytes:
        answer = pb.FinalityResponse(finality=pb.Finality(outcome=pb.FINALITY_OUTCOME_REACHED))
        if pb.FinalityRequest.FromString(request).accepted_sequence != RECEIPT.accepted_sequence:
            answer.finality.outcome, answer.position.lineage = self.answers.pop(0)
        return answer.SerializeToString()


@pytest.fixture
def replica() -> Replica:
    return Replica()


@pytest.fixture
async def client(replica: Replica) -> AsyncIterator[Client]:
    def handler(service: str, method: str, serve: Any) -> Any:
        methods: dict[str, Any] = {method: grpc.unary_unary_rpc_method_handler(serve)}
        return grpc.method_handlers_generic_handler(f"holdfast.v1.{service}", methods)

    server = grpc.aio.server()
    server.add_generic_rpc_handlers([handler("SequencerService", "SubmitOnce", replica.submit_once)])
    server.add_generic_rpc_handlers([handler("FinalityService", "Finality", replica.finality)])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    async with Client(f"127.0.0.1:{port}", timeout=3600, try_timeout=60) as connected:
        yield connected
    await server.stop(None)


async def test_a_key_is_resent_for_two_minutes(
    client: Client, replica: Replica, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(time, "time", lambda: replica.now)
    with pytest.raises(UnknownOutcome) as unknown:
        await client.submit_once(bid())
    assert replica.keys == [unknown.value.key] * 2
    assert replica.keys[0] in str(unknown.value)


async def test_a_forgotten_submission_is_found_by_its_number_within_a_lineage(client: Client, replica: Replica) -> None:
    for lineage, outcome in (b"a", pb.FINALITY_OUTCOME_REACHED), (b"b", pb.FINALITY_OUTCOME_UNKNOWN):
        replica.answers = [(pb.FINALITY_OUTCOME_PENDING, b"a"), (pb.FINALITY_OUTCOME_UNKNOWN, lineage)]
        assert (await client.wait_for(RECEIPT, pb.HEAD_FINALIZED)).outcome == outcome
