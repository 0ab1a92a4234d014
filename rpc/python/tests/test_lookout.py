"""When a write leaves a silent replica."""

import asyncio

import pytest

from holdfast import pb
from holdfast.lookout import Left, Lookout, Question


async def test_leaves_a_silent_replica_for_a_known_leader() -> None:
    def ask(address: str) -> Question:
        status = pb.StatusResponse(id="b", leader="b", term=3) if address == "b" else None
        return 0.0, asyncio.create_task(asyncio.sleep(0, status))

    preferred: list[str] = []
    lookout = Lookout(ask, preferred.append)
    for _ in range(2):
        with pytest.raises(Left):
            await lookout.during(asyncio.sleep(30), ["a", "b"], "a")
        await lookout.during(asyncio.sleep(0), ["a", "b"], "b")  # the leader is not ready
    assert preferred == ["b", "b"]
