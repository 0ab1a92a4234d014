"""A core in checked mode submits the deposits that L1 queues."""

import rig
from holdfast import Client, Tenure, accepted, pb, run_core
from rig import Devnet, bid, until


async def test_a_checked_core_credits_a_deposit(devnet: Devnet, client: Client) -> None:
    core, receipts = rig.Mirror(), list[pb.Receipt]()
    (devnet.directory / "key").write_text(devnet.funded_key)
    (devnet.directory / "key").chmod(0o600)
    deposit = ["deposit", "1000", "--asset", "1", "--key-file", "key", "--l1", devnet.l1.url]

    async def trade(tenure: Tenure) -> None:
        receipts.append(await tenure.submit(bid()))
        await devnet.operate(*deposit, "--contract", devnet.l1.contract)
        await until(lambda: core.sequence > receipts[0].accepted_sequence)
        receipts.append(await tenure.submit(bid()))

    await run_core(client, core, name="a", trade=trade, checked=True, with_receipts=True, lease_duration=120)
    assert [accepted(receipt) for receipt in receipts] == [True, True] and core.loads == 1
    credit, _ = await rig.history(client, receipts[0].accepted_sequence)
    assert credit.transition.deposit.amount == 1000
    assert (await rig.lease(client)).lease.end_cause == "resigned"
