"""The client: sessions, calls and watches, at whichever replica answers."""

import math
import os
import re
import uuid
from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from contextlib import aclosing
from pathlib import Path
from typing import Self

from grpc import StatusCode
from grpc.aio import AioRpcError, Channel, UnaryStreamCall

from . import v1 as pb
from .book import Book
from .cluster import PERHAPS_APPLIED, Cluster
from .context import read_context
from .errors import CallError, SessionLost, StaleState, UnknownOutcome
from .fates import Fates, read_fates
from .members import keep_learning
from .pipeline import check_settled
from .session import Session, SessionState
from .watch import outlasts_timeouts

FOLLOW_SILENCE = 5.0  # a replica sends caught_up every second
MAX_UNSETTLED_KEYS = 1 << 16  # bounds the memory for keys whose callers have given up
KEY_RESEND = 120.0  # well below the five minutes for which a cluster keeps every idempotency key


def milliseconds(seconds: float) -> int:
    return math.ceil(seconds * 1000)


def continues(earlier: pb.Position, later: pb.Position) -> bool:
    return later.lineage == earlier.lineage and later.index >= earlier.index


class Client:
    """The client of one cluster. It connects when it is first used.

    `endpoints` are the replicas' gRPC addresses, as a list or separated by commas. `credentials` is a directory with
    tls.crt, tls.key and ca.crt, for mutual TLS; renewed files are picked up. Without `endpoints`, both come from
    HOLDFAST_ENDPOINTS and HOLDFAST_CREDENTIALS, and by default the client calls a devnet. With `context`, a context
    file or the directory that has context.yaml, their defaults come from that file instead.

    `learn_members` adds the cluster's other members to the endpoints, so that one address is enough. The client turns
    to them when the last endpoint has failed, and returns within seconds once an endpoint is ready again. It uses only
    those that it has reached at their advertised addresses, so the endpoints may be proxies.

    `timeout` limits a call with its retries, and `try_timeout` one attempt at one replica. Sessions and watches retry
    for as long as they are in use, and report lasting failures as warnings of the logger "holdfast".
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        *,
        credentials: str | os.PathLike[str] | None = None,
        context: str | os.PathLike[str] | None = None,
        learn_members: bool = False,
        timeout: float = 30,
        try_timeout: float = 5,
    ) -> None:
        if context is not None:
            listed, directory = read_context(Path(context))
            endpoints, credentials = listed if endpoints is None else endpoints, credentials or directory
        if endpoints is None:
            endpoints = os.environ.get("HOLDFAST_ENDPOINTS") or "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103"
            credentials = credentials or os.environ.get("HOLDFAST_CREDENTIALS") or None
        addresses = [address.strip() for address in (endpoints.split(",") if isinstance(endpoints, str) else endpoints)]
        if not addresses or not all(re.fullmatch(r"[^\s/]+:\d{1,5}", address) for address in addresses):
            raise ValueError(f"the endpoints are {endpoints!r}; give one or more as HOST:PORT")
        if not (timeout > 0 and 0 < try_timeout < math.inf):
            raise ValueError("timeout and try_timeout must be positive, and try_timeout finite")
        directory = None if credentials is None else Path(credentials)
        self._cluster = Cluster(addresses, directory, timeout, try_timeout, keep_learning if learn_members else None)
        self._lineage = bytes(16)  # as submit_once last learned it
        self._unsettled: dict[str, bytes] = {}  # the lineage of each key that may have run without an answer

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    @property
    def members(self) -> list[str]:
        """The addresses that the client has learned in addition to its endpoints."""
        return list(self._cluster.members)

    async def close(self) -> None:
        """Ends all connections. Calls in flight fail, so close the sessions first."""
        await self._cluster.close()

    async def call[T](self, attempt: Callable[[Channel], Awaitable[T]], *, timeout: float | None = None) -> T:
        """Calls any unary method that is safe to repeat, as every read is.

        await client.call(lambda channel: pb.StateServiceStub(channel).ListMarkets(pb.ListMarketsRequest()))
        """
        return await self._cluster.call(attempt, timeout=timeout)

    async def open_session(
        self, owner: str, *, refuse_used_ids: float = 0, stop_on_rollback: bool | None = None
    ) -> Session:
        """Opens a session. The owner is a name for people and logs; pb.OpenSessionRequest describes the options.

        A rollback stops the session until Session.acknowledge_rollback, unless stop_on_rollback is False. With True,
        a cluster that is too old for that is refused.
        """
        request = pb.OpenSessionRequest(
            nonce=os.urandom(16),
            owner=owner,
            refuse_used_ids_ms=milliseconds(refuse_used_ids),
            stop_on_rollback=bool(stop_on_rollback),
            continue_after_rollback=stop_on_rollback is False,
        )
        opened = await self.call(lambda channel: pb.SequencerServiceStub(channel).OpenSession(request))
        return Session(self._cluster, SessionState(opened.session, 1), opened)

    async def resume_session(self, state: SessionState, *, stop_on_rollback: bool = True) -> Session:
        """Continues a session, and fences its previous owner at once.

        First submit again, in the same order, the transitions that had no receipt: those that have run get their first
        receipts. If state.next is 0, the session continues after all that have run. A session that was opened with
        stop_on_rollback=False needs that here too.
        """
        request = pb.ResumeSessionRequest(
            session=state.id, next_sequence=state.next, continue_after_rollback=not stop_on_rollback
        )
        try:
            resumed = await self.call(lambda channel: pb.SequencerServiceStub(channel).ResumeSession(request))
        except CallError as error:
            if lost := {"NOT_FOUND": SessionLost, "STALE_SEQUENCE": StaleState}.get(error.reason):
                raise lost(str(error)) from error
            raise
        if state.next > resumed.next_sequence:
            raise StaleState(f"session {state.id} continues at {resumed.next_sequence}, not at {state.next}")
        return Session(self._cluster, SessionState(state.id, state.next or resumed.next_sequence), resumed)

    async def submit_once(
        self, transition: pb.Transition, key: str | None = None, *, lineage: bytes | None = None
    ) -> pb.Receipt:
        """Submits a transition without a session. Under one key it runs once; the default is a random key.

        The cluster may forget a key after five minutes. So whatever the timeout, resending ends after two.
        It also ends if the cluster was recovered meanwhile. To repeat the call, pass the `key` of its UnknownOutcome,
        and in another Client also its `lineage`. A cluster of another lineage then executes nothing, and the outcome
        stays unknown.
        """
        request = pb.SubmitOnceRequest(transition=transition, key=key or str(uuid.uuid4()))
        lineage = lineage or self._unsettled.get(request.key)
        request.lineage = lineage or self._lineage
        sent = False  # an attempt may have taken effect

        async def send(channel: Channel) -> pb.Receipt:
            nonlocal sent
            while True:
                earlier, sent = sent, True
                try:
                    answer = await pb.SequencerServiceStub(channel).SubmitOnce(request)
                except AioRpcError as failure:
                    error = CallError.from_grpc(failure)
                    if error.reason and error.reason not in PERHAPS_APPLIED:
                        sent = earlier
                    if error.reason != "LINEAGE_CHANGED":
                        raise
                    self._lineage = bytes.fromhex(error.metadata["lineage"])
                    # A recovery may keep a transition and lose its key. No cluster executes a request for zeros.
                    if lineage or (earlier and any(request.lineage)):
                        raise UnknownOutcome(f"the outcome is unknown: {error}") from error
                    request.lineage, sent = self._lineage, earlier
                else:
                    self._lineage = answer.position.lineage or self._lineage
                    sent = False
                    self._unsettled.pop(request.key, None)
                    return answer.receipt

        async def attempt(channel: Channel) -> pb.Receipt:
            receipt = await send(channel)
            if receipt.status == pb.RECEIPT_STATUS_CONFLICT:
                raise CallError(StatusCode.ALREADY_EXISTS, f"the key {key!r} has another transition", "KEY_REUSED")
            check_settled(receipt)
            return receipt

        try:
            return await self._cluster.call(attempt, submits=True, resend_for=KEY_RESEND)
        except UnknownOutcome as error:
            raise UnknownOutcome(f"{error}; the key is {request.key!r}", request.key, request.lineage) from error
        finally:  # also if the caller is cancelled, as by a timeout of its own
            if sent and any(request.lineage) and len(self._unsettled) < MAX_UNSETTLED_KEYS:
                self._unsettled[request.key] = request.lineage

    async def wait_for(self, receipt: pb.Receipt, head: pb.Head.ValueType) -> pb.Finality:
        """Waits until a submission has reached a head, or never will: the result's outcome says which.

        The outcome is UNKNOWN if the cluster had forgotten the submission before this call, or has lost it in a
        recovery. A receipt does not tell which, and after a recovery its accepted_sequence may name another transition.
        """
        request = pb.FinalityRequest(
            min_index=receipt.index, wait_for=head, wait_ms=milliseconds(self._cluster.try_timeout / 2)
        )
        request.submission.session, request.submission.sequence = receipt.session, receipt.sequence
        request.rejected = receipt.code != 0
        last = pb.FinalityResponse()
        while True:
            answer = await self.call(lambda c: pb.FinalityServiceStub(c).Finality(request), timeout=math.inf)
            if answer.finality.outcome == pb.FINALITY_OUTCOME_PENDING:
                last = answer
                continue
            # A cluster never forgets a reverted submission. So in one lineage the last answer's numbers still name it.
            forgotten = answer.finality.outcome == pb.FINALITY_OUTCOME_UNKNOWN and request.HasField("submission")
            if not forgotten or not continues(last.position, answer.position):
                return answer.finality
            if last.finality.accepted_sequence:
                request.accepted_sequence = last.finality.accepted_sequence
            elif last.finality.batch:
                request.batch = last.finality.batch
            else:
                return answer.finality

    # Each watch keeps the mark of its last message in its request. So it continues at the next replica, and no message
    # is missed or repeated. A read that is cancelled, as by a timeout, loses no message, and the watch continues.

    @outlasts_timeouts
    async def watch_book(self, market: int) -> AsyncGenerator[Book]:
        """Yields a copy of a market's book: at once, and after each change. It is the same object each time."""
        request, book = pb.WatchBookRequest(market=market), Book()
        update: list[pb.WatchBookResponse] = []

        def resume(channel: Channel) -> UnaryStreamCall[pb.WatchBookRequest, pb.WatchBookResponse]:
            update.clear()  # the next replica sends the update again from its first message
            return pb.SequencerServiceStub(channel).WatchBook(request)

        async with aclosing(self._cluster.watch(resume)) as messages:
            async for message in messages:
                update.append(message)
                if not message.more:
                    book.apply(update)
                    update.clear()
                    request.after.CopyFrom(message.mark)
                    yield book

    @outlasts_timeouts
    async def watch_fills(
        self, account: int = 0, after: pb.FillMark | None = None
    ) -> AsyncGenerator[pb.WatchFillsResponse]:
        """Yields the fills of an account or of all, and the rollbacks that void fills.

        Some messages have only a mark. After the first message, which is one of those, no fill can be missed.
        """
        request = pb.WatchFillsRequest(account=account, after=after)
        async with aclosing(self._cluster.watch(lambda c: pb.SequencerServiceStub(c).WatchFills(request))) as messages:
            async for message in messages:
                request.after.CopyFrom(message.mark)
                yield message

    @outlasts_timeouts
    async def watch_heads(self, after: pb.HeadsMark | None = None) -> AsyncGenerator[pb.WatchHeadsResponse]:
        """Yields the current heads, or their changes since a mark, and then each change."""
        request = pb.WatchHeadsRequest(after=after)
        async with aclosing(self._cluster.watch(lambda c: pb.SequencerServiceStub(c).WatchHeads(request))) as messages:
            async for message in messages:
                same_history = message.mark.lineage == request.after.lineage
                if message.gap and same_history and message.mark.index <= request.after.index:
                    continue  # from a replica that is behind
                request.after.CopyFrom(message.mark)
                yield message

    async def fates(self, rollback: int = 0) -> Fates:
        """Returns what became of a rollback's transitions, by default the newest one's. It needs minimum version 6."""
        return await read_fates(self._cluster, rollback)

    @outlasts_timeouts
    async def watch_reverted(
        self, after: pb.RevertedMark | None = None, from_rollback: int = 1
    ) -> AsyncGenerator[pb.WatchRevertedResponse]:
        """Yields each rollback and what it removed: after a mark, or else from a rollback's number on."""
        request = pb.WatchRevertedRequest(after=after, from_rollback=from_rollback)
        stream = self._cluster.watch(lambda channel: pb.SequencerServiceStub(channel).WatchReverted(request))
        async with aclosing(stream) as messages:
            async for message in messages:
                request.after.CopyFrom(message.mark)
                yield message

    @outlasts_timeouts
    async def follow(self, start: pb.FollowRequest | None = None) -> AsyncGenerator[pb.FollowResponse]:
        """Yields the whole history, by default from a snapshot on. Only an interrupted snapshot begins again."""
        start = request = start or pb.FollowRequest()
        silence = max(self._cluster.try_timeout, FOLLOW_SILENCE)
        stream = self._cluster.watch(
            lambda channel: pb.StreamServiceStub(channel).Follow(request),
            # Until it has caught up, a replica may be silent for long, while it searches the archive or replays it.
            lambda message: silence if message.HasField("caught_up") else None,
        )
        async with aclosing(stream) as messages:
            async for message in messages:
                if message.HasField("mark"):
                    request = pb.FollowRequest(after=message.mark, with_receipts=start.with_receipts)
                elif message.HasField("records"):  # the reader discards its state, so its old mark is void
                    request = pb.FollowRequest(snapshot_batch=start.snapshot_batch, with_receipts=start.with_receipts)
                yield message
