"""A core in checked mode serves the L1 queue and applies the policy, all under one lease."""

import asyncio
from typing import Any

import pytest

import rig
from holdfast import Client, Fenced, Tenure, accepted, pb, run_core
from holdfast.core_loop import Round
from rig import Devnet, bid, order, running, until


async def on_l1(devnet: Devnet, *command: str) -> None:
    (devnet.directory / "key").write_text(devnet.funded_key)
    (devnet.directory / "key").chmod(0o600)
    await devnet.operate(*command, "--key-file", "key", "--l1", devnet.l1.url, "--contract", devnet.l1.contract)


async def test_the_order_entry_of_the_readme(client: Client) -> None:
    names: dict[str, Any] = {}
    exec((rig.CHECKOUT / "rpc/python/README.md").read_text().split("```")[3].removeprefix("python"), names)  # noqa: S102
    entry = names["OrderEntry"]()
    async with running(entry.run(client, rig.Mirror())):
        await until(lambda: entry.tenure is not None)
        assert accepted(await entry.place(bid().place))
    with pytest.raises(Fenced):
        await entry.place(bid().place)


async def test_a_checked_core_credits_a_deposit(devnet: Devnet, client: Client) -> None:
    core, receipts = rig.Mirror(), list[pb.Receipt]()

    async def trade(tenure: Tenure) -> None:
        receipts.append(await tenure.submit(bid()))
        await on_l1(devnet, "deposit", "1000", "--asset", "1")
        await until(lambda: core.sequence > receipts[0].accepted_sequence)
        receipts.append(await tenure.submit(bid()))

    await run_core(client, core, name="a", trade=trade, checked=True, with_receipts=True, lease_duration=120)
    assert [accepted(receipt) for receipt in receipts] == [True, True] and core.loads == 1
    credit, _ = await rig.history(client, receipts[0].accepted_sequence)
    assert credit.transition.deposit.amount == 1000
    assert (await rig.lease(client)).lease.end_cause == "resigned"


async def test_a_checked_core_trades_through_an_exit(devnet: Devnet, client: Client) -> None:
    core, epochs = rig.Mirror(), list[int]()

    async def trade(tenure: Tenure) -> None:
        epochs.append(tenure.granted.lease.epoch)
        assert len(epochs) == 1, "the lease has ended"
        before = core.sequence
        await on_l1(devnet, "deposit", "1000000", "--asset", "1")
        await until(lambda: core.sequence > before)
        await tenure.submit(bid())  # the core sees the deposit first; with this receipt the cluster has it too
        credit, _ = await rig.history(client, before)
        resting = await tenure.submit(order(credit.transition.deposit.account, pb.SIDE_BID, 1))
        request = asyncio.ensure_future(on_l1(devnet, "exit", "request"))
        while core.orders[resting.order_id][1]:  # until the core has followed the exit's cancel
            assert all(map(accepted, await asyncio.gather(tenure.submit(bid()), tenure.submit(bid()))))
        await request
        assert accepted(await tenure.submit(bid()))

    await run_core(client, core, name="a", trade=trade, checked=True, with_receipts=True, lease_duration=120)
    assert len(epochs) == 1 and core.loads == 1


async def test_a_difference_after_an_exit_is_reported(devnet: Devnet, client: Client) -> None:
    class Drifting(rig.Mirror):
        def apply(self, accepted: pb.AcceptedTransition) -> None:
            super().apply(accepted)
            self.drift += accepted.transition.HasField("inbox_exit")

    async def trade(_: Tenure) -> None:
        await on_l1(devnet, "exit", "request", "--account", "1", "--asset", "1")
        await asyncio.Event().wait()

    async def reported() -> bool:
        layers = await client.call(lambda channel: pb.VerifyServiceStub(channel).Layers(pb.LayersRequest()))
        return layers.cores.last_difference.core == "drifting"

    loop = run_core(client, Drifting(), name="drifting", trade=trade, checked=True, with_receipts=True)
    running = asyncio.ensure_future(loop)
    while not await reported():
        assert not running.done(), running.exception()
        await asyncio.sleep(0.1)
    running.cancel()
    await asyncio.wait([running])


async def test_a_difference_is_reported_before_the_seal(
    devnet: Devnet, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    taken, attest = list[pb.AttestRequest](), Round.attest

    async def recording(self: Round, statement: pb.AttestRequest) -> None:
        await attest(self, statement)
        taken.append(statement)

    class Drifting(rig.Mirror):
        def apply(self, accepted: pb.AcceptedTransition) -> None:
            super().apply(accepted)
            self.drift = 1

    monkeypatch.setattr(Round, "attest", recording)
    await devnet.operate("cluster", "core", "release", "--reason", "test")
    loop = run_core(client, Drifting(), name="early", with_receipts=True)
    async with rig.running(loop), await client.open_session("early") as session:
        while not any(statement.HasField("differs_at") for statement in taken):  # a seal may come first
            assert accepted(await session.submit(bid()))
            await asyncio.sleep(0.1)


async def test_a_rejection_by_policy_keeps_the_lease(devnet: Devnet, client: Client) -> None:
    await devnet.operate("config", "set", "risk.daily_withdrawals.1", "100")
    async with await client.open_session("earlier", refuse_used_ids=600) as session:
        await devnet.operate("cluster", "core", "release", "--reason", "test")
        assert accepted(await session.submit(bid(1)))
    core, codes = rig.Mirror(), list[str]()
    withdrawal = pb.Transition(withdraw=pb.Withdraw(account=1, asset=1, amount=60, address=b"a" * 20))

    async def trade(tenure: Tenure) -> None:
        receipts = await asyncio.gather(*map(tenure.submit, [withdrawal, withdrawal, bid(1), bid(2), bid(2), bid(3)]))
        codes.extend(receipt.code_name for receipt in receipts)

    await run_core(client, core, name="a", trade=trade, checked=True, with_receipts=True, refuse_used_ids=600)
    duplicate = "duplicate_client_id"
    assert codes == ["accepted", "withdrawal_limit", duplicate, "accepted", duplicate, "accepted"] and core.loads == 1
