"""Makes a watch outlast the cancellation of a read, as by asyncio.wait_for or asyncio.timeout.

Cancelling a read of an asynchronous generator ends the generator, and the next read then looks like the end of the
stream. So each read runs in a task of its own, which the next read takes over.
"""

import asyncio
import functools
from collections.abc import AsyncGenerator, Callable
from typing import Any


class Watch[T](AsyncGenerator[T]):
    def __init__(self, messages: AsyncGenerator[T]) -> None:
        self._messages = messages
        self._read: asyncio.Future[T] | None = None  # nobody has taken its result yet
        self._reading = False

    async def asend(self, value: None, /) -> T:
        if self._reading:
            raise RuntimeError("another task is reading this watch")
        if self._read is None:
            self._read = asyncio.ensure_future(self._messages.asend(value))
            self._read.add_done_callback(retrieve)
        read, self._reading = self._read, True
        try:
            await asyncio.wait([read])
        finally:
            self._reading = False
        self._read = None
        return read.result()

    async def athrow(self, *error: Any) -> T:
        """Also serves aclose."""
        read, self._read = self._read, None
        if read:
            read.cancel()
            await asyncio.wait([read])
        await self._messages.aclose()
        raise error[0]

    def __del__(self) -> None:
        if self._read and not self._read.get_loop().is_closed():
            self._read.cancel()


def retrieve(read: asyncio.Future[Any]) -> None:
    """Keeps asyncio from logging the error of a watch that nobody reads again."""
    if not read.cancelled():
        read.exception()


def outlasts_timeouts[**P, T](watch: Callable[P, AsyncGenerator[T]]) -> Callable[P, AsyncGenerator[T]]:
    @functools.wraps(watch)
    def begin(*args: P.args, **kwargs: P.kwargs) -> AsyncGenerator[T]:
        return Watch(watch(*args, **kwargs))

    return begin
