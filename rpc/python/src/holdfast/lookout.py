"""Leaves a silent replica as soon as another one leads.

A replica whose machine has lost power closes no connection, and an attempt there would last until its timeout. So a
write that has waited for a while asks the other replicas who leads. When one of them leads, or names a newer leader
than before, the write is repeated there. It stays with a replica that still answers and knows that leader, so a slow
cluster costs nothing but these questions. Its session or key keeps it from running twice.
"""

import asyncio
from collections.abc import Awaitable, Callable

from grpc import StatusCode

from . import v1 as pb
from .errors import CallError

# A write asks sooner than an election ends. The pause between its questions grows to a twentieth of its wait.
LOOK_AFTER, LOOK_EVERY = 0.2, 0.03
SILENT_AFTER = 0.1  # how long a question to the replica of an attempt may be open before that counts as silent

Question = tuple[float, asyncio.Task[pb.StatusResponse | None]]  # when a status was asked for, and the answer


class Left(CallError):
    """An attempt was given up for another replica."""


class Lookout:
    """Belongs to one call, through all its attempts."""

    def __init__(self, ask: Callable[[str], Question], prefer: Callable[[str], None]) -> None:
        self._ask, self._prefer = ask, prefer
        self._began = asyncio.get_running_loop().time()
        self._best = 0  # the highest rank of an answer
        self._guided = False  # there was news since the last attempt began

    async def during[T](self, attempt: Awaitable[T], replicas: list[str], at: str = "") -> T:
        """Waits for an attempt at one of the replicas, or for a pause. Raises Left once another replica has news."""
        loop, watchers, limit = asyncio.get_running_loop(), list[asyncio.Task[None]](), asyncio.timeout(None)
        strayed = bool(at) and not self._guided
        if at:
            self._guided = False

        def pause() -> float:
            return max(LOOK_EVERY, (loop.time() - self._began) / 20)

        async def watch(address: str) -> None:
            while True:
                status = await asyncio.shield(self._ask(address)[1])
                if status and await self._keeps_up(at, status):
                    self._best = self._best or 1  # the next answer is no first one
                elif status and self._is_news(status, strayed):
                    break
                await asyncio.sleep(pause())
            self._guided = True
            self._prefer(address)
            if not limit.expired():
                limit.reschedule(loop.time())

        slow = loop.call_later(
            LOOK_AFTER if at and not self._best else pause(),
            lambda: watchers.extend(loop.create_task(watch(each)) for each in replicas if each != at),
        )
        try:
            async with limit:
                return await attempt
        except TimeoutError:
            if not limit.expired():
                raise
            raise Left(StatusCode.UNAVAILABLE, "no answer, and another replica knows a newer leader") from None
        finally:
            slow.cancel()
            for watcher in watchers:
                watcher.cancel()

    async def _keeps_up(self, address: str, other: pb.StatusResponse) -> bool:
        """Reports whether a replica answers, and knows a leader that is as new as the one in another's status."""
        if not address:
            return False
        asked, answer = self._ask(address)
        await asyncio.wait([answer], timeout=max(0, asked + SILENT_AFTER - asyncio.get_running_loop().time()))
        own = answer.result() if answer.done() else None
        return own is not None and bool(own.leader) and own.term >= other.term

    def _is_news(self, status: pb.StatusResponse, strayed: bool) -> bool:
        """Answers rank by the term of the leader that they name, and the leader's own after its followers'.

        A follower's first answer is no news: it may name the replica that is only slow. A known leader is news again
        for an attempt that has strayed: one that a failure, and not news, has sent to its replica.
        """
        before, leads = self._best, status.leader == status.id
        rank = 2 * status.term + leads if status.leader else 1
        self._best = max(before, rank)
        if rank < before or not status.leader:
            return False
        return (leads and strayed) if rank == before else (before > 0 or leads)
