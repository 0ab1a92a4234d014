"""A rollback, as a session, a core and the watches see it."""

import rig
from holdfast import Client, accepted, pb
from rig import Devnet, Trader, bid, running


async def test_a_rollback_reaches_everybody(devnet: Devnet, client: Client) -> None:
    await devnet.operate("cluster", "halt", "--scope", "anchoring", "--drain", "none", "--reason", "test")
    session = await client.open_session("test")
    kept = await session.submit(bid(1))
    await client.wait_for(kept, pb.HEAD_SEALED)
    lost = await session.submit(bid(2))
    await client.wait_for(lost, pb.HEAD_SEALED)
    a, books = Trader(client, "a", checked=True), client.watch_book(1)
    async with running(a.loop):
        await a.tenures.get()
        assert (await anext(books)).bids(1)[0].orders == 2
        await devnet.operate("recover", "reconcile", "--batch", str(kept.batch), "--reason", "test")
        book = await anext(books)
        assert (book.update, book.bids(1)[0].orders) == (pb.BOOK_UPDATE_ROLLED_BACK, 1)
        assert (await anext(client.watch_reverted())).rollback.to_batch == kept.batch
        assert (await client.wait_for(lost, pb.HEAD_SEALED)).outcome == pb.FINALITY_OUTCOME_REVERTED
        assert accepted(await (await a.tenures.get()).submit(bid(3)))
    placed = await rig.history(client, kept.accepted_sequence)
    assert [each.transition.place.client_order_id for each in placed] == [3]

    cancel = pb.Transition(cancel=pb.Cancel(account=1, client_order_id=1))
    assert (await session.submit(cancel)).code_name == "rollback_unacknowledged"
    await session.acknowledge_rollback(1)
    assert accepted(await session.submit(cancel))
