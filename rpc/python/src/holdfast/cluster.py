"""Connections to the replicas, and the retries that move a call or a stream from one to the next."""

import asyncio
import contextlib
import logging
import math
import random
import ssl
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Sequence
from pathlib import Path
from typing import Any

import grpc
from grpc import StatusCode
from grpc.aio import Channel, UnaryStreamCall

from . import v1 as pb
from .errors import CallError, HoldfastError, UnknownOutcome
from .lookout import LOOK_EVERY, Left, Lookout, Question
from .version import check_version

log = logging.getLogger("holdfast")

NOT_APPLIED = {"NOT_LEADER", "NOT_APPLIED", "OVERLOADED", "DISK_FULL", "STALE"}
PERHAPS_APPLIED = {"UNKNOWN_OUTCOME", "SHUTTING_DOWN", "BROKEN"}
# gRPC reports INTERNAL or CANCELLED for some connections that break during a call.
TRANSPORT_CODES = {
    StatusCode.UNAVAILABLE,
    StatusCode.DEADLINE_EXCEEDED,
    StatusCode.ABORTED,
    StatusCode.INTERNAL,
    StatusCode.CANCELLED,
}
MIN_BACKOFF, MAX_BACKOFF = 0.005, 0.5
CHANNEL_OPTIONS = [
    ("grpc.max_receive_message_length", -1),  # an order that sweeps a book has any number of fills
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.http2.ping_timeout_ms", 5_000),
    ("grpc.http2.max_pings_without_data", 0),  # a watch sends nothing, and must still notice a dead peer
    # With gRPC's defaults, the delay before a new connection would decide how long a failover takes.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 500),
]


def retryable(error: CallError) -> bool:
    if error.reason:
        return error.reason in NOT_APPLIED | PERHAPS_APPLIED | {"TOO_SLOW"}
    return error.code in TRANSPORT_CODES


def backoff(failures: int) -> float:
    return min(MIN_BACKOFF * (1 << min(failures, 16)), MAX_BACKOFF) * random.uniform(0.5, 1)


def read_credentials(directory: Path) -> list[bytes]:
    """Returns the authorities, the key and the certificate. gRPC would report unusable files only in its own log."""
    authorities, key, certificate = paths = [directory / name for name in ("ca.crt", "tls.key", "tls.crt")]
    try:
        contents = [path.read_bytes() for path in paths]
        check = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        check.load_verify_locations(authorities)
        check.load_cert_chain(certificate, key, password="")
    except OSError as error:
        message = f"{directory} must have ca.crt, tls.crt and its unencrypted key tls.key, all in PEM: {error}"
        raise HoldfastError(message) from error
    return contents


class Cluster:
    """Calls one replica until it fails, and then the next one. A follower forwards writes to the leader."""

    def __init__(
        self,
        endpoints: Sequence[str],
        credentials: Path | None,
        timeout: float,
        try_timeout: float,
        learn: Callable[[Cluster], Coroutine[Any, Any, None]] | None = None,
    ) -> None:
        """learn runs from the first call until close, and keeps the members current."""
        self.timeout, self.try_timeout = timeout, try_timeout
        self.endpoints = list(dict.fromkeys(endpoints))
        self.members: list[str] = []  # learned addresses, which come after the endpoints
        self._current = endpoints[0]
        self._learn = learn
        self._learner: asyncio.Task[None] | None = None
        self._directory = credentials
        self._credentials = read_credentials(credentials) if credentials else None
        self._channels: dict[str, Channel] = {}
        self._retired: list[Channel] = []  # with earlier credentials; their calls may still be in flight
        self._questions: dict[str, Question] = {}
        self._supported = False  # the cluster has passed check_version
        self._closed = False

    async def close(self) -> None:
        self._closed = True
        for task in [self._learner, *(answer for _, answer in self._questions.values())]:
            if task:
                task.cancel()
                await asyncio.wait([task])
        for channel in [*self._channels.values(), *self._retired]:
            await channel.close()

    def learned(self, members: list[str], source: str) -> None:
        """Replaces the members with those that a replica has listed. An endpoint that works gets the next call."""
        self.members = members
        if self._current not in (self.endpoints if source in self.endpoints else self.endpoints + members):
            self._current = source

    async def call[T](
        self,
        attempt: Callable[[Channel], Awaitable[T]],
        *,
        timeout: float | None = None,
        submits: bool = False,
        resend_for: float = math.inf,
    ) -> T:
        """Repeats attempt until it succeeds, fails for good, or the timeout has passed.

        With submits, the error is an UnknownOutcome if one of the attempts may have taken effect. No attempt
        begins more than resend_for seconds after the first such one, and a silent replica is left as soon as another
        one leads.
        """
        clock, perhaps_applied = asyncio.get_running_loop().time, False
        deadline = clock() + (self.timeout if timeout is None else timeout)
        informative, sent, lookout = "", 0.0, Lookout(self._question, self._prefer)
        failures, left, left_at = 0, "", 0.0
        while True:
            if self._current == left and clock() - left_at < self.try_timeout:
                self._turn_from(left)
            address, channel = self._connect()
            if not perhaps_applied:
                sent = time.time()  # the wall clock also runs while the machine sleeps
            elif time.time() - sent > resend_for:
                raise UnknownOutcome(f"the outcome is unknown, and it is too late to send again; {informative}")
            answer = attempt(channel) if self._supported else self._check_first(attempt, channel)
            if submits:
                answer = lookout.during(answer, self._replicas, address)
            try:
                return await self._within(min(self.try_timeout, deadline - clock()), answer)
            except CallError as failure:
                error = failure
            perhaps_applied |= not error.reason or error.reason in PERHAPS_APPLIED
            if not retryable(error):
                # A request that is refused for its content was refused in each earlier attempt too.
                perhaps_applied &= error.reason in ("", "UNAUTHENTICATED", "DENIED")
                break
            if isinstance(error, Left):
                failures, left, left_at = 0, address, clock()
            pause, failures = self._fail_over(address, error, failures), failures + 1
            if clock() < deadline or not informative:  # an attempt that the deadline cut short says little
                informative = f"{address}: {error}"
            if clock() + pause + MIN_BACKOFF >= deadline:
                error.args = (f"no replica served the call in time; {informative}",)
                break
            electing = submits and error.reason in ("NOT_LEADER", "UNKNOWN_OUTCOME")
            try:
                await lookout.during(asyncio.sleep(pause), self._replicas if electing else [])
            except Left:
                failures, left = 0, ""
        if submits and perhaps_applied:
            raise UnknownOutcome(f"the outcome is unknown: {error}") from error
        raise error

    async def watch[T](
        self,
        resume: Callable[[Channel], UnaryStreamCall[Any, T]],
        silence: Callable[[T], float | None] = lambda _: None,
    ) -> AsyncGenerator[T]:
        """Yields the messages of an endless stream. After a failure it calls resume again, for the next replica.

        If silence returns a number for a message, the replica must from then on send one at least that often.
        """
        failures = lacking = 0
        while True:
            address, channel = self._connect()
            stream, limit = None, math.inf
            try:
                await self._within(self.try_timeout, self._check(channel))
                messages = aiter(stream := resume(channel))
                while (message := await self._within(limit, anext(messages, None))) is not None:
                    failures = lacking = 0
                    limit = silence(message) or limit
                    yield message
                error = CallError(StatusCode.UNAVAILABLE, "the replica ended the stream")
            except CallError as failure:
                error = failure
            finally:
                if stream:
                    stream.cancel()
            # Another replica may still have the entries after the mark, or run a newer release.
            lacks = error.reason == "MARK_RELEASED" or error.code == StatusCode.UNIMPLEMENTED
            lacking += lacks
            if not retryable(error) and not (lacks and lacking < len(self.endpoints) + len(self.members)):
                raise error
            await asyncio.sleep(self._fail_over(address, error, failures))
            failures += 1

    async def _check(self, channel: Channel) -> None:
        if not self._supported and await check_version(channel):
            self._supported = True

    async def _check_first[T](self, attempt: Callable[[Channel], Awaitable[T]], channel: Channel) -> T:
        await self._check(channel)
        return await attempt(channel)

    async def _within[T](self, seconds: float, answer: Awaitable[T]) -> T:
        """Waits for a replica's answer, and turns each failure of the transport into a CallError."""
        try:
            async with asyncio.timeout(None if seconds == math.inf else seconds):
                return await answer
        except TimeoutError:
            raise CallError(StatusCode.DEADLINE_EXCEEDED, f"no answer within {seconds:.2g} s") from None
        except grpc.aio.AioRpcError as error:
            raise CallError.from_grpc(error) from None
        except asyncio.CancelledError:
            task = asyncio.current_task()
            if self._closed and task and not task.cancelling():  # closing a channel cancels its calls
                raise HoldfastError("the client is closed") from None
            raise

    def _question(self, address: str) -> Question:
        """Returns the open or recent request for a replica's status, which all waiting writes share."""

        async def ask() -> pb.StatusResponse | None:
            if not self._closed:
                with contextlib.suppress(grpc.aio.AioRpcError):
                    status: pb.StatusResponse = await pb.AdminServiceStub(self.channel(address)).Status(
                        pb.StatusRequest(), timeout=min(self.try_timeout, 5)
                    )
                    return status
            return None

        now = asyncio.get_running_loop().time()
        asked, answer = self._questions.get(address, (0, None))
        if not answer or (answer.done() and now - asked >= LOOK_EVERY):
            self._questions[address] = now, asyncio.create_task(ask())
        return self._questions[address]

    @property
    def _replicas(self) -> list[str]:
        return [*self.endpoints, *self.members]

    def _turn_from(self, address: str) -> None:
        ring = [*self._replicas, self.endpoints[0]]
        self._current = ring[ring.index(address) + 1 if address in ring else 0]

    def _prefer(self, address: str) -> None:
        self._current = address

    def _connect(self) -> tuple[str, Channel]:
        if self._closed:
            raise HoldfastError("the client is closed")
        if self._learn and not self._learner:
            self._learner = asyncio.create_task(self._learn(self))
        return self._current, self.channel(self._current)

    def channel(self, address: str) -> Channel:
        if address not in self._channels:
            self._channels[address] = self.dial(address)
        return self._channels[address]

    def dial(self, address: str) -> Channel:
        """Returns a new channel, which the caller must close."""
        if self._credentials:
            return grpc.aio.secure_channel(address, grpc.ssl_channel_credentials(*self._credentials), CHANNEL_OPTIONS)
        return grpc.aio.insecure_channel(address, CHANNEL_OPTIONS)

    def _fail_over(self, address: str, error: CallError, failures: int) -> float:
        """Moves on from a replica that has failed, and returns the pause before the next attempt."""
        persistent = failures >= 16 and failures.bit_count() == 1  # after about 4 s, then at doubling intervals
        log.log(logging.WARNING if persistent else logging.DEBUG, "attempt %d at %s: %s", failures + 1, address, error)
        if self._current == address and error.reason not in ("OVERLOADED", "DISK_FULL"):
            self._turn_from(address)
        if not error.reason:
            self._reload_credentials()
        return error.retry_after or backoff(failures)

    def _reload_credentials(self) -> None:
        """Picks up renewed files. A replica ends a connection when the certificate that opened it expires."""
        try:
            current = read_credentials(self._directory) if self._directory else None
        except HoldfastError as error:  # a renewal may have written only some of the files so far
            log.debug("keeping the earlier credentials: %s", error)
            return
        if current != self._credentials:
            self._retired += self._channels.values()
            self._credentials, self._channels = current, {}
