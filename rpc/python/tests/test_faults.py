"""Mutual TLS, sessions and the core's loop under faults. Each test has a new cluster."""

import asyncio
import os
import shutil
import signal
import time
from collections.abc import AsyncIterator
from pathlib import Path

import grpc
import pytest

import rig
from holdfast import (
    CallError,
    Client,
    Fenced,
    HoldfastError,
    SessionLost,
    SessionState,
    StaleState,
    TakenOver,
    UnknownOutcome,
    accepted,
    pb,
)
from rig import SecureCluster, Trader, bid, running

SETUP = [
    pb.Transition(register_asset=pb.RegisterAsset(asset=1, token=b"\1" * 20)),
    pb.Transition(register_asset=pb.RegisterAsset(asset=2, token=b"\2" * 20)),
    pb.Transition(
        create_market=pb.CreateMarket(
            market=1, base=2, quote=1, tick=rig.TICK, lot=rig.LOT, status=pb.MARKET_STATUS_OPEN
        )
    ),
    pb.Transition(import_account=pb.ImportAccount(account=1, address=b"\3" * 20)),
    pb.Transition(import_balance=pb.ImportBalance(account=1, asset=1, amount=2**60)),
]
HALT = ("cluster", "halt", "--scope", "intake", "--drain", "none", "--reason", "test")


@pytest.fixture
async def cluster(tmp_path: Path) -> AsyncIterator[SecureCluster]:
    started = SecureCluster(tmp_path)
    try:
        for node in rig.NODES:
            started.start(node)
        async with started.client() as client, await client.open_session("setup") as session:
            assert all(map(accepted, await asyncio.gather(*map(session.submit, SETUP))))
        yield started
    finally:
        for node in started.processes:
            started.kill(node)


@pytest.fixture
async def client(cluster: SecureCluster) -> AsyncIterator[Client]:
    async with cluster.client() as connected:
        yield connected


async def client_ids(client: Client) -> list[int]:
    return [each.transition.place.client_order_id for each in await rig.history(client, len(SETUP))]


async def test_tls_refusals_name_their_cause_and_renewed_files_are_used(
    cluster: SecureCluster, caplog: pytest.LogCaptureFixture
) -> None:
    endpoints, directory = list(cluster.endpoints.values()), cluster.directory
    async with cluster.client("reader") as reader:
        assert await rig.leader(reader)
        with pytest.raises(CallError, match="sequencer") as denied:
            await reader.open_session("test")
        assert (denied.value.code, denied.value.reason) == (grpc.StatusCode.PERMISSION_DENIED, "DENIED")
    async with Client(endpoints, timeout=0.5) as plaintext:
        with pytest.raises(CallError, match="no replica served the call"):
            await rig.leader(plaintext)
    with pytest.raises(HoldfastError, match="must have ca.crt"):
        Client(endpoints, credentials=directory)

    await asyncio.to_thread(rig.run, directory, rig.BINARY, "init", "--dir", "other", "--tls")
    own = shutil.copytree(directory / "clients" / "reader", directory / "own")
    shutil.copy(directory / "other" / "clients" / "reader" / "ca.crt", own)
    async with Client(endpoints, credentials=own) as client:
        heads = asyncio.ensure_future(anext(client.watch_heads()))
        await rig.until(lambda: "CERTIFICATE_VERIFY_FAILED" in caplog.text)  # a warning
        shutil.copy(directory / "clients" / "reader" / "ca.crt", own)
        assert (await heads).heads.applied


async def test_a_malformed_transition_fails_alone(client: Client) -> None:
    transitions = [pb.Transition() if n in (1, 700, 701, 3000) else bid(n) for n in range(1, 3001)]
    async with await client.open_session("test") as session:
        results = await asyncio.gather(*map(session.submit, transitions), return_exceptions=True)
    refused = [n for n, result in enumerate(results, 1) if isinstance(result, CallError) and result.reason == "INVALID"]
    assert refused == [1, 700, 701, 3000]
    assert await client_ids(client) == [n for n in range(1, 3001) if n not in refused]
    with pytest.raises(SessionLost, match="closed"):
        await session.submit(bid())


async def test_a_key_runs_once(client: Client) -> None:
    first, again = await client.submit_once(bid(1), "k"), await client.submit_once(bid(1), "k")
    assert accepted(again) and again.order_id == first.order_id
    with pytest.raises(CallError, match="key"):
        await client.submit_once(bid(2), "k")
    assert await client_ids(client) == [1]


async def test_a_resumed_session_fences_its_owner(client: Client) -> None:
    old = await client.open_session("test")
    await old.submit(bid(1))
    saved = old.state
    first = await old.submit(bid(2))
    with pytest.raises(StaleState):
        await client.resume_session(SessionState(saved.id, 1))
    async with await client.resume_session(saved) as new:
        with pytest.raises(TakenOver):
            await old.submit(bid(9))
        await old.close()
        again = await new.submit(bid(2))
        assert (again.status, again.order_id) == (pb.RECEIPT_STATUS_DUPLICATE, first.order_id)
        await new.submit(bid(3))
    with pytest.raises(SessionLost):
        await client.resume_session(new.state)
    assert await client_ids(client) == [1, 2, 3]


async def test_a_session_outlasts_a_halt_or_is_resumed_after_it(cluster: SecureCluster, client: Client) -> None:
    async with await client.open_session("waits") as waiting:
        session = await client.open_session("gives up")
        await cluster.operate(*HALT)
        kept, abandoned = await waiting.send(bid(1)), await session.send(bid(2))
        with pytest.raises(UnknownOutcome, match="resume"):
            await session.close(timeout=1)
        assert isinstance(abandoned.exception(), UnknownOutcome) and not kept.done()
        await cluster.operate("cluster", "resume", "--scope", "intake", "--reason", "test")
        assert accepted(await kept)
    async with await client.resume_session(session.state) as resumed:
        assert accepted(await resumed.submit(bid(2)))
    assert await client_ids(client) == [1, 2]


async def test_a_lost_answer_repeats_no_order(cluster: SecureCluster, client: Client) -> None:
    """The leader takes the order while its followers are stopped, so the attempt times out and yet takes effect."""
    leader = await rig.leader(client)
    followers = [process for node, process in cluster.processes.items() if node != leader]
    async with cluster.client(first=leader, try_timeout=1) as hasty:
        session = await hasty.open_session("test")
        for process in followers:
            process.send_signal(signal.SIGSTOP)
        receipt = await session.send(bid(1))
        async with cluster.client(first=leader, timeout=2) as other:
            with pytest.raises(UnknownOutcome):
                await other.submit_once(bid(2), "k")
        for process in followers:
            process.send_signal(signal.SIGCONT)
        assert accepted(await receipt) and accepted(await client.submit_once(bid(2), "k"))
    assert sorted(await client_ids(client)) == [1, 2]


@pytest.mark.parametrize("_", range(int(os.environ.get("HOLDFAST_FAILOVER_ROUNDS", "1"))))
async def test_an_order_leaves_a_frozen_leader(cluster: SecureCluster, client: Client, _: int) -> None:
    frozen = await rig.leader(client)
    other = next(node for node in rig.NODES if node != frozen)
    async with cluster.client(first=frozen, try_timeout=600) as patient, cluster.client(first=other) as witness:
        session = await patient.open_session("test")
        await rig.leader(witness)
        cluster.processes[frozen].send_signal(signal.SIGSTOP)
        began, times = time.monotonic(), list[float]()
        receipt = await session.send(bid(1))
        receipt.add_done_callback(lambda _: times.append(time.monotonic()))
        await rig.leader(witness, other_than=frozen)
        elected = time.monotonic()
        assert accepted(await asyncio.wait_for(receipt, 120))
        assert await client_ids(witness) == [1]
    print(f"elected after {elected - began:.3f} s, and the receipt came {times[0] - elected:.3f} s later")


async def test_follow_leaves_a_replica_that_hangs(cluster: SecureCluster, client: Client) -> None:
    hanging = await rig.leader(client)
    async with cluster.client(first=hanging) as follower, cluster.client(first=hanging) as writer:
        stream = follower.follow()
        while not (await anext(stream)).HasField("caught_up"):
            pass
        cluster.processes[hanging].send_signal(signal.SIGSTOP)
        receipt = await writer.submit_once(bid(1))
        async for message in stream:
            assert not message.HasField("records")
            if message.HasField("transitions"):
                break
    assert [each.sequence for each in message.transitions.accepted] == [receipt.accepted_sequence]


@pytest.mark.parametrize("checked", [True, False], ids=["checked", "attested"])
async def test_a_lease_outlasts_a_leader_kill_and_passes_to_the_standby(
    cluster: SecureCluster, client: Client, checked: bool
) -> None:
    victim = await rig.leader(client)
    async with cluster.client(first=victim) as doomed:
        a, b = Trader(doomed, "a", checked=checked), Trader(doomed, "b", checked=checked, standby=True)
        async with running(a.loop, b.loop) as (primary, _):
            first = await a.tenures.get()
            await first.submit(bid(1))
            pending = [await first.send(bid(n)) for n in range(2, 100)]
            await asyncio.sleep(0)
            cluster.kill(victim)
            assert all(map(accepted, await asyncio.gather(*pending)))
            in_flight = await first.send(bid(100))
            primary.cancel()
            second = await b.tenures.get()
            assert accepted(await in_flight) and accepted(await second.submit(bid(101)))
            with pytest.raises(Fenced):
                await first.submit(bid(999))
            async for message in client.watch_heads():
                if message.heads.attested >= in_flight.result().batch:
                    break
    assert await client_ids(client) == list(range(1, 102))
    assert (a.core.loads, b.core.loads, second.granted.lease.epoch) == (1, 1, 2)


async def test_an_idle_holder_renews(client: Client) -> None:
    a = Trader(client, "a", checked=True, lease=3)
    async with running(a.loop):
        tenure, stream = await a.tenures.get(), client.follow()
        for _ in range(7):  # one comes each second
            while not (await anext(stream)).HasField("caught_up"):
                pass
        assert accepted(await tenure.submit(bid(1)))


async def test_a_lease_is_renewed_only_while_the_core_answers(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    a = Trader(client, "a", checked=True, lease=3)
    loop = asyncio.ensure_future(a.loop)
    await a.tenures.get()
    monkeypatch.setattr(a.core, "checksums", lambda: 1 // 0)
    with pytest.raises(ZeroDivisionError):
        await asyncio.wait_for(loop, 60)
    assert (await rig.lease(client)).lease.state == pb.LEASE_STATE_ENDED


async def test_a_malformed_transition_does_not_reach_the_core(client: Client) -> None:
    a = Trader(client, "a", checked=True)
    async with running(a.loop):
        tenure = await a.tenures.get()
        with pytest.raises(CallError, match="price") as refused:
            await tenure.submit(rig.order(1, pb.SIDE_BID, 0))
        assert refused.value.reason == "INVALID" and accepted(await tenure.submit(bid(1)))


async def test_learned_members_stand_in_for_the_endpoint(cluster: SecureCluster) -> None:
    async def answered_by(client: Client) -> str:
        return (await client.call(lambda channel: pb.AdminServiceStub(channel).Status(pb.StatusRequest()))).id

    async with (
        Client(cluster.endpoints["node1"], context=cluster.directory, learn_members=True, timeout=120) as learning,
        Client(cluster.endpoints["node1"], context=cluster.directory, timeout=1) as pinned,
    ):
        assert await answered_by(learning) == "node1"
        await rig.until(lambda: len(learning.members) == 2)
        cluster.kill("node1")
        assert await answered_by(learning) != "node1"
        with pytest.raises(CallError):
            await answered_by(pinned)
        cluster.start("node1")
        while await answered_by(learning) != "node1":  # noqa: ASYNC110
            await asyncio.sleep(0.1)


@pytest.mark.parametrize("cause", ["claim_differs", "attestation_differs"])
async def test_a_core_that_drifts_reloads(cluster: SecureCluster, client: Client, cause: str) -> None:
    a = Trader(client, "a", checked=cause == "claim_differs")
    async with running(a.loop):
        first = await a.tenures.get()
        a.core.drift = 1
        receipt = await first.submit(bid(1))
        assert accepted(receipt) == (cause != "claim_differs")
        assert accepted(await (await a.tenures.get()).submit(bid(2)))
    async with cluster.client("operator") as operator:
        trail = await operator.call(lambda channel: pb.AuditServiceStub(channel).Audit(pb.AuditRequest()))
    assert f"epoch 1 ended, {cause}" in str(trail) and a.core.loads == 2
    assert a.drifts == ([] if cause == "claim_differs" else [1])


async def test_closing_the_client_ends_its_watches(client: Client) -> None:
    heads = client.watch_heads()
    await anext(heads)
    await client.close()
    with pytest.raises(HoldfastError, match="closed"):
        async for _ in heads:
            pass
