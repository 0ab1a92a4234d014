"""A rollback, as a session, a core and the watches see it."""

import rig
from holdfast import Client, Fates, accepted, pb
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
        await a.tenures.get()  # while the cluster is closed; the resume ends this lease
        assert a.fates[-1].stage == pb.ROLLBACK_STAGE_UNDECIDED
        assert not a.fates[-1].gone(lost.accepted_sequence)
        await devnet.operate("cluster", "resume", "--scope", "all", "--reason", "test")
        assert accepted(await (await a.tenures.get()).submit(bid(3)))
        assert a.fates[-1].gone(lost.accepted_sequence)
    fates = await client.fates()
    assert (fates.gone(lost.accepted_sequence), fates.gone(kept.accepted_sequence)) == (True, False)
    placed = await rig.history(client, kept.accepted_sequence)
    assert [each.transition.place.client_order_id for each in placed] == [3]

    cancel = pb.Transition(cancel=pb.Cancel(account=1, client_order_id=1))
    assert (await session.submit(cancel)).code_name == "rollback_unacknowledged"
    await session.acknowledge_rollback(1)
    assert accepted(await session.submit(cancel))


def test_a_transition_is_gone_unless_it_has_returned() -> None:
    runs = [
        pb.ReturnedRun(first_sequence=12, count=2, new_sequence=11),
        pb.ReturnedRun(first_sequence=15, count=1, new_sequence=13),
    ]
    fates = Fates(pb.Rollback(to_sequence=10, from_sequence=16), pb.ROLLBACK_STAGE_FINAL, runs)
    assert {s: new for s in range(20) if (new := fates.returned(s))} == {12: 11, 13: 12, 15: 13}
    assert [s for s in range(20) if fates.gone(s)] == [11, 14, 16]
