"""Leaves a silent replica as soon as another one leads.

A replica whose machine has lost power closes no connection, and an attempt there would last until its timeout. So a
write that has waited for a while asks the other replicas who leads. When one of them leads, or names a newer leader
than before, the write is repeated there. A slow leader costs nothing but these questions: a write moves at most twice
in a term, and its session or key keeps it from running twice.
"""

import asyncio
from collections.abc import Awaitable, Callable
from typing import TypeVar

from grpc import StatusCode

from . import v1 as pb
from .errors import CallError

T = TypeVar("T")

# A write asks sooner than an election ends. The pause between its questions grows to a twentieth of its wait.
LOOK_AFTER, LOOK_EVERY = 0.2, 0.03


class Left(CallError):
    """An attempt was given up for another replica."""


class Lookout:
    """Belongs to one call, through all its attempts."""

    def __init__(
        self, ask: Callable[[str], Awaitable[pb.StatusResponse | None]], prefer: Callable[[str], None]
    ) -> None:
        self._ask, self._prefer = ask, prefer
        self._best = 0  # the highest rank of an answer

    async def during(self, attempt: Awaitable[T], others: list[str], after: float = LOOK_AFTER) -> T:
        """Waits for an attempt or a pause, and raises Left once one of the others has news."""
        loop, watchers = asyncio.get_running_loop(), list[asyncio.Task[None]]()
        began, limit = loop.time(), asyncio.timeout(None)

        async def watch(address: str) -> None:
            while not self._is_news(await self._ask(address)):  # noqa: ASYNC110 (it polls a replica)
                await asyncio.sleep(max(LOOK_EVERY, (loop.time() - began) / 20))
            self._prefer(address)
            if not limit.expired():
                limit.reschedule(loop.time())

        after = LOOK_EVERY if self._best else after  # the call has waited already
        slow = loop.call_later(after, lambda: watchers.extend(loop.create_task(watch(each)) for each in others))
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

    def _is_news(self, status: pb.StatusResponse | None) -> bool:
        """Answers rank by the term of the leader that they name, and the leader's own after its followers'.

        A follower's first answer is no news: it may name the replica that is only slow.
        """
        if status is None:
            return False
        before, leads = self._best, status.leader == status.id
        self._best = max(before, 2 * status.term + leads if status.leader else 1)
        return self._best > before and bool(status.leader) and (before > 0 or leads)
