"""The examples, a leader kill and proofs against L1, on one devnet."""

import asyncio
import dataclasses
import os
import re
import signal
import struct
import sys

import pytest

import rig
from holdfast import (
    Client,
    HoldfastError,
    Refuted,
    accepted,
    pb,
    prove_range,
    verify_balance,
)
from rig import Devnet, bid, order, running, until


async def python(devnet: Devnet, *arguments: str) -> str:
    endpoints = "HOLDFAST_ENDPOINTS=" + ",".join(devnet.endpoints.values())
    return await asyncio.to_thread(rig.run, devnet.directory, "env", endpoints, sys.executable, *arguments)


async def example(devnet: Devnet, name: str, *arguments: str) -> str:
    return await python(devnet, f"{rig.CHECKOUT}/rpc/examples/python/{name}.py", *arguments)


async def test_the_program_of_the_readme(devnet: Devnet) -> None:
    program = (rig.CHECKOUT / "rpc/python/README.md").read_text().split("```")[1].removeprefix("python")
    assert await python(devnet, "-c", program) == "True accepted\n"


async def test_examples_trade_and_watch(devnet: Devnet, client: Client) -> None:
    async def change_the_book() -> None:
        async with await client.open_session("test") as session:
            while await session.submit(bid()):  # noqa: ASYNC110
                await asyncio.sleep(0.02)

    async with running(change_the_book()):
        submit, stream, watch = await asyncio.gather(*(example(devnet, n) for n in ("submit", "stream", "watch")))
    assert re.fullmatch(r"order \d+ accepted\n", submit)
    assert re.fullmatch(r"(\d+: order \d+ accepted\n){10}", stream)
    assert re.fullmatch(r"(\d+: bid \w+, ask \w+, checksum agrees\n){10}", watch)


async def test_a_watch_outlasts_a_timeout(client: Client) -> None:
    async def time_out() -> None:
        with pytest.raises(TimeoutError):
            while await asyncio.wait_for(anext(books), 0.01):
                pass

    books = client.watch_book(1)
    await anext(books)
    await time_out()
    await time_out()
    receipt = await client.submit_once(bid())
    while (book := await anext(books)).position.index < receipt.index:
        pass
    assert (book.update, book.position.index) == (pb.BOOK_UPDATE_CHANGE, receipt.index)
    await time_out()
    await books.aclose()
    assert await anext(books, None) is None


async def test_a_leader_kill_loses_and_repeats_nothing(devnet: Devnet, client: Client) -> None:
    victim, before = await rig.leader(client), (await rig.lease(client)).mark.sequence
    pending: list[asyncio.Future[pb.Receipt]] = []
    fills: list[pb.Fill] = []
    followed: list[int] = []
    async with Client(rig.starting_at(victim, devnet.endpoints), timeout=120) as doomed:
        session, books, watch = await doomed.open_session("test"), doomed.watch_book(1), doomed.watch_fills()
        await anext(books), await anext(watch)

        async def watch_fills() -> None:
            async for message in watch:
                fills.extend([message.fill] if message.HasField("fill") else [])

        async def follow() -> None:
            async for message in doomed.follow(pb.FollowRequest(from_sequence=before + 1)):
                followed.extend(each.sequence for each in message.transitions.accepted)

        async with running(watch_fills(), follow()), session:
            for n in range(1, 601):  # each ask meets the bid before it
                pending.append(await session.send(order(2 + n % 2, pb.SIDE_BID if n % 2 else pb.SIDE_ASK, 100, n)))
                if n == 200:
                    await until(lambda: fills and followed)
                if n == 400:
                    assert not pending[-1].done()
                    os.kill(devnet.pids[victim], signal.SIGKILL)
                await asyncio.sleep(0.001)
            last = await session.submit(order(2, pb.SIDE_ASK, 12_345))
            await until(lambda: len(fills) >= 300 and last.accepted_sequence in followed)
        async for book in books:  # it checks the checksum of each update
            if book.position.index >= last.index:
                break
    receipts = [future.result() for future in pending]
    assert await rig.leader(client) != victim
    assert all(map(accepted, receipts))
    placed = [each.transition.place.client_order_id for each in await rig.history(client, before)]
    assert placed == [*range(1, 601), 0]
    assert followed == list(range(before + 1, last.accepted_sequence + 1))
    assert fills == [fill for receipt in receipts for fill in receipt.fills]
    assert book.asks(5) == [pb.Level(price=12_345 * rig.TICK, size=rig.LOT, orders=1)]


async def test_l1_confirms_balances(devnet: Devnet, client: Client) -> None:
    receipt = await client.submit_once(bid())
    assert (await client.wait_for(receipt, pb.HEAD_FINALIZED)).outcome == pb.FINALITY_OUTCOME_REACHED
    listed = await client.call(lambda c: pb.StateServiceStub(c).ListBalances(pb.ListBalancesRequest(account=1)))
    want = listed.balances[0]
    got = await verify_balance(client, devnet.l1, 1, 1)
    assert (got.available, got.locked, got.decimals) == (want.available, want.locked, 6)
    assert got.locked > 0 and got.anchor.batch >= receipt.batch
    assert (await verify_balance(client, devnet.l1, 99, 1)).available == 0
    ranged = await prove_range(client, devnet.l1, struct.pack(">BQ", 4, 1), struct.pack(">BQ", 4, 2))
    assert list(ranged.records.values()) == [struct.pack(">QQ", b.available, b.locked) for b in listed.balances]
    printed = await example(devnet, "balance", devnet.l1.url, devnet.l1.contract)
    assert printed.startswith(f"L1 confirms {want.available} available and {want.locked} locked")

    request = pb.ProveRequest(head=pb.HEAD_FINALIZED, keys=[pb.RecordKey(raw=b"\x08")])
    header = (await client.call(lambda channel: pb.VerifyServiceStub(channel).Prove(request))).header
    with pytest.raises(Refuted, match="another header"):
        await devnet.l1.anchor_of(header[:89] + bytes(32) + header[121:])
    with pytest.raises(HoldfastError, match="not final"):
        await devnet.l1.anchor_of(header[:17] + (10**6).to_bytes(8) + header[25:])
    with pytest.raises(HoldfastError, match="no Holdfast contract"):
        await dataclasses.replace(devnet.l1, contract="0x" + "ab" * 20).anchor_of(header)
    with pytest.raises(HoldfastError, match="not of chain 1"):
        await dataclasses.replace(devnet.l1, chain_id=1).anchor_of(header)
