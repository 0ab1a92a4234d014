"""Idempotency keys, against a replica that has forgotten them. A real one takes minutes to do so."""

import time
from collections.abc import AsyncIterator
from typing import Any

import grpc
import pytest
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

from holdfast import Client, UnknownOutcome, pb
from rig import bid

RECEIPT = pb.Receipt(session=1, sequence=2, accepted_sequence=7, batch=3)
type Outcome = pb.FinalityOutcome.ValueType
REACHED, PENDING, UNKNOWN = pb.FINALITY_OUTCOME_REACHED, pb.FINALITY_OUTCOME_PENDING, pb.FINALITY_OUTCOME_UNKNOWN


class Replica:
    def __init__(self) -> None:
        self.now, self.keys = time.time(), list[str]()
        self.answers: list[pb.FinalityResponse] = []  # about the submission
        self.recovers = False  # after the first transition
        self.rejected: list[bool] = []  # of each request for finality
        self.unreachable = False  # for the next transition

    async def submit_once(self, request: bytes, context: grpc.aio.ServicerContext[Any, Any]) -> bytes:
        lineage = bytes([2 if self.recovers and self.keys else 1] * 16)
        if self.unreachable:
            self.unreachable = False
            await context.abort(grpc.StatusCode.UNAVAILABLE, "the connection broke")
        if pb.SubmitOnceRequest.FromString(request).lineage not in (b"", lineage):
            info = ErrorInfo(domain="holdfast", reason="LINEAGE_CHANGED", metadata={"lineage": lineage.hex()})
            status = Status()
            status.details.add().Pack(info)
            details = (("grpc-status-details-bin", status.SerializeToString()),)
            await context.abort(grpc.StatusCode.FAILED_PRECONDITION, "another lineage", details)
        self.now += 90
        self.keys.append(pb.SubmitOnceRequest.FromString(request).key)
        if len(self.keys) < 5:
            await context.abort(grpc.StatusCode.UNAVAILABLE, "the leader restarts")
        return pb.SubmitOnceResponse(receipt=pb.Receipt(status=pb.RECEIPT_STATUS_EXECUTED)).SerializeToString()

    async def finality(self, request: bytes, _: object) -> bytes:
        asked = pb.FinalityRequest.FromString(request)
        self.rejected.append(asked.rejected)
        if asked.accepted_sequence == RECEIPT.accepted_sequence or asked.batch == RECEIPT.batch:
            return answer(REACHED, b"").SerializeToString()  # every lineage has a transition with that number
        return self.answers.pop(0).SerializeToString()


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


async def test_a_first_call_outlasts_a_failover(client: Client, replica: Replica) -> None:
    replica.unreachable = True
    assert (await client.submit_once(bid())).status == pb.RECEIPT_STATUS_EXECUTED


async def test_a_key_is_not_resent_to_a_recovered_cluster(client: Client, replica: Replica) -> None:
    replica.recovers = True
    with pytest.raises(UnknownOutcome) as unknown:
        await client.submit_once(bid(), "a")
    with pytest.raises(UnknownOutcome):
        await client.submit_once(bid(), "a", lineage=unknown.value.lineage)
    await client.submit_once(bid(), "b")
    assert replica.keys.count("a") == 1


def answer(outcome: Outcome, lineage: bytes, index: int = 5, **numbers: Any) -> pb.FinalityResponse:
    position = pb.Position(lineage=lineage, index=index)
    return pb.FinalityResponse(finality=pb.Finality(outcome=outcome, **numbers), position=position)


@pytest.mark.parametrize(
    ("answers", "outcome"),
    [
        ([answer(PENDING, b"a", accepted_sequence=7), answer(UNKNOWN, b"a")], REACHED),
        ([answer(PENDING, b"a", batch=3), answer(UNKNOWN, b"a")], REACHED),
        ([answer(PENDING, b"a"), answer(UNKNOWN, b"a")], UNKNOWN),
        ([answer(PENDING, b"a", accepted_sequence=7), answer(UNKNOWN, b"a", index=4)], UNKNOWN),
        ([answer(PENDING, b"a", accepted_sequence=7), answer(UNKNOWN, b"b")], UNKNOWN),
        ([answer(UNKNOWN, b"b")], UNKNOWN),
    ],
    ids=["by number", "by batch", "no number", "older state", "recovery in the wait", "recovery before the wait"],
)
async def test_a_forgotten_submission_is_found_by_its_number_only_within_a_lineage(
    client: Client, replica: Replica, answers: list[pb.FinalityResponse], outcome: Outcome
) -> None:
    replica.answers = list(answers)
    assert (await client.wait_for(RECEIPT, pb.HEAD_FINALIZED)).outcome == outcome


async def test_a_wait_says_that_its_submission_was_rejected(client: Client, replica: Replica) -> None:
    replica.answers = [answer(pb.FINALITY_OUTCOME_REJECTED, b"a")]
    await client.wait_for(pb.Receipt(session=1, sequence=2, code=1), pb.HEAD_FINALIZED)
    assert replica.rejected == [True]
