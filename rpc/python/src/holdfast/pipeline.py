"""Numbers the submissions of one session, and sends them until each has its receipt.

One group is in flight at a time, and takes all submissions that have queued up meanwhile. So the batching adapts to the
load, and after any failure the recovery is the same: send the queue again from its head, under the same numbers.
A second group in flight would be unsafe: a refusal renumbers the later submissions, and a late group with their old
numbers could then run an order twice.
"""

import asyncio
import contextlib
import functools
import itertools
import math
from collections import deque
from collections.abc import Callable

from grpc import StatusCode
from grpc.aio import Channel, UnaryUnaryMultiCallable

from . import v1 as pb
from .cluster import Cluster
from .errors import (
    CallError,
    Fenced,
    SessionLost,
    StaleState,
    TakenOver,
    UnknownOutcome,
)

MAX_GROUP = 2048
NOT_EXECUTED = {pb.RECEIPT_STATUS_HALTED, pb.RECEIPT_STATUS_WINDOW_FULL}
LOST = {
    pb.RECEIPT_STATUS_UNKNOWN_SESSION: (SessionLost, "the cluster does not know the session"),
    pb.RECEIPT_STATUS_EXPIRED: (SessionLost, "the session has expired or was closed"),
    pb.RECEIPT_STATUS_FENCED: (TakenOver, "another program has resumed the session"),
    pb.RECEIPT_STATUS_CONFLICT: (StaleState, "the number was used for another transition"),
    pb.RECEIPT_STATUS_ACKNOWLEDGED: (StaleState, "the number was used and acknowledged"),
    # Receipts are settled in order, so no retry can fill a gap.
    pb.RECEIPT_STATUS_GAP: (StaleState, "the session has not reached it; a recovery may have lost earlier ones"),
}

# A submission without its sequence. One that has no claim may be just its encoded transition: building a message for
# each, only to copy it into the request, would take a seventh of the client's CPU time.
Queued = pb.Submission | bytes
Observer = Callable[[pb.Submission, pb.Receipt | Exception], None]


def check_settled(receipt: pb.Receipt) -> None:
    """Raises a retryable error if the receipt's number is still free, and a SessionLost if it is lost."""
    if receipt.status in NOT_EXECUTED:
        message = f"submission {receipt.sequence} was not executed: {pb.ReceiptStatus.Name(receipt.status)}"
        raise CallError(StatusCode.UNAVAILABLE, message, "NOT_APPLIED")
    if receipt.status in LOST:
        error, cause = LOST[receipt.status]
        raise error(f"submission {receipt.sequence} of session {receipt.session}: {cause}")


class Pipeline:
    """The session of a lease has a holder, which learns of each result before the submitter does."""

    def __init__(
        self, cluster: Cluster, reference: int, first: int, max_in_flight: int, holder: Observer | None = None
    ) -> None:
        self.next = first  # the number of the queue's head
        self.failure: Exception | None = None  # why it takes no more submissions
        self._cluster, self._reference, self._holder = cluster, reference, holder
        self._queue: deque[Queued] = deque()
        # One for each submission. A queue of pairs would give the garbage collector one more object for each.
        self._futures: deque[asyncio.Future[pb.Receipt]] = deque()
        self._max_in_flight = max_in_flight
        self._waiting = 0  # the calls of put that wait for a place in the window
        self._turn = asyncio.Lock()  # keeps those calls in order
        self._shrunk = asyncio.Event()  # wakes the first of them
        self._group_limit = MAX_GROUP
        self._group_size = 0  # of the last attempt
        self._sender: asyncio.Task[None] | None = None

    async def put(self, make: Callable[[], Queued]) -> asyncio.Future[pb.Receipt]:
        """Waits for a place in the window. Then it calls make and queues the result, without yielding in between."""
        if self._waiting or len(self._queue) >= self._max_in_flight:
            await self._wait_for_place()
        if self.failure:
            raise self.failure.with_traceback(None)
        submission = make()
        receipt: asyncio.Future[pb.Receipt] = self._loop.create_future()
        self._queue.append(submission)
        self._futures.append(receipt)
        if not self._sender or self._sender.done():
            self._sender = asyncio.create_task(self._send_all())
        return receipt

    async def drain(self, timeout: float) -> bool:
        """Waits until every submission has its result, and reports whether that happened in time."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None if timeout == math.inf else timeout):
                while self._queue and self._sender:
                    await asyncio.wait([self._sender])
        return not self._queue

    def abandon(self) -> None:
        """Stops sending. The submissions in the queue fail with an unknown outcome."""
        if self._sender:
            self._sender.cancel()
        self._fail(UnknownOutcome(f"no replica answered in time for the submissions from {self.next} on"))

    @functools.cached_property
    def _loop(self) -> asyncio.AbstractEventLoop:
        """Found at its first use, because a session may be constructed outside the loop."""
        return asyncio.get_running_loop()

    async def _wait_for_place(self) -> None:
        """A semaphore would do the same, but would also cost CPU time while the window is not full."""
        self._waiting += 1
        try:
            async with self._turn:
                while len(self._queue) >= self._max_in_flight:
                    self._shrunk.clear()
                    await self._shrunk.wait()
        finally:
            self._waiting -= 1

    async def _send_all(self) -> None:
        self._group_limit = MAX_GROUP
        try:
            while self._queue:
                try:
                    await self._cluster.call(self._send_group, timeout=math.inf, submits=True)
                except CallError as error:
                    if error.reason not in ("INVALID", "REFUSED", "DENIED"):
                        raise
                    self._isolate(error)
        except Exception as error:
            self.failure = error
            self._fail(error)

    async def _send_group(self, channel: Channel) -> None:
        request = pb.SubmitRequest(session=self._reference, acknowledged=self.next - 1)
        add = request.submissions.add
        for sequence, queued in enumerate(itertools.islice(self._queue, self._group_limit), self.next):
            submission = add()
            if isinstance(queued, bytes):
                submission.transition.MergeFromString(queued)
            else:
                submission.CopyFrom(queued)
            submission.sequence = sequence
        self._group_size = len(request.submissions)
        # On the wire, a stream with one request and one response is a unary call.
        submit: UnaryUnaryMultiCallable[pb.SubmitRequest, pb.SubmitResponse] = channel.unary_unary(
            "/holdfast.v1.SequencerService/Submit", pb.SubmitRequest.SerializeToString, pb.SubmitResponse.FromString
        )
        receipts = list((await submit(request)).receipts)
        if [receipt.sequence for receipt in receipts] != list(range(self.next, self.next + self._group_size)):
            raise UnknownOutcome(f"the replica's receipts are not those of the submissions from {self.next} on")
        for receipt in receipts:
            if self._holder and receipt.status == pb.RECEIPT_STATUS_FENCED:
                self._settle(Fenced(f"the lease ended before submission {receipt.sequence}"))
            else:
                check_settled(receipt)
                self._settle(receipt)
            self.next += 1

    def _isolate(self, refusal: CallError) -> None:
        """Finds the submission for which a replica has refused a whole group, by halving the group.

        That submission fails alone. It never used its number, so the next one takes it. No earlier attempt can run
        that one under its old number: each request that had it also had the refused one.
        """
        if self._group_size > 1:
            self._group_limit = self._group_size // 2
        else:
            self._group_limit = MAX_GROUP
            self._settle(refusal)

    def _fail(self, error: Exception) -> None:
        while self._queue:
            self._settle(error)

    def _settle(self, result: pb.Receipt | Exception) -> None:
        submission, future = self._queue.popleft(), self._futures.popleft()
        if self._waiting:
            self._shrunk.set()
        if self._holder and isinstance(submission, pb.Submission):
            self._holder(submission, result)
        if future.cancelled():
            return
        if isinstance(result, Exception):
            future.set_exception(result)
        else:
            future.set_result(result)
