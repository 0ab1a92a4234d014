"""The time for which a core holds one lease: it submits, renews and resigns.

In checked mode the core has matched a transition before it is sent. So once the core has seen a transition, either it
is executed with that result or the round ends, and the core's state with it.
"""

import asyncio
import contextlib
import functools
import math
from collections.abc import Callable, Iterable

from grpc import StatusCode

from . import v1 as pb
from .cluster import Cluster, retryable
from .core import Core, Matcher
from .errors import CallError, Fenced, SessionLost
from .form import fault_of
from .pipeline import Pipeline
from .policy import Gate

CLAIM_DIFFERS = 34  # a receipt's code
FROM_INBOX = ("deposit", "return_deposit", "inbox_exit")
MIN_RENEWAL_TIMEOUT = 0.2


class Reload(Exception):
    """Ends a round of run_core. The next one begins with a new snapshot."""


class Tenure:
    """Submits under one lease, in the order of the calls. `granted` has the lease and the state in which it began."""

    def __init__(
        self,
        cluster: Cluster,
        granted: pb.LeadResponse,
        core: Core,
        matcher: Matcher | None,
        gate: Gate | None,
        end: Callable[[Exception], None],
    ) -> None:
        self.granted = granted
        self._cluster, self._core, self._matcher, self._end = cluster, core, matcher, end
        self._pipeline = Pipeline(cluster, granted.session, 1, granted.max_in_flight, self._observe)
        self._gate = gate  # None in attested mode, and under the first protocol
        self._turn = asyncio.Lock()  # held by each send until its transition is queued, and during a pause
        self._over = False
        self._renewer = asyncio.create_task(self._renew())

    async def submit(self, transition: pb.Transition) -> pb.Receipt:
        """Returns the receipt; in checked mode the core matches the transition first.

        The core never sees what Holdfast's policy rejects, nor a malformed transition, which raises a CallError.
        After Fenced the transition has not run. After UnknownOutcome or another SessionLost it may have,
        and the state in which the next lease begins then has it. A deposit or an exit request raises ValueError.

        `trade` is cancelled when the lease ends, so a call in its task may never learn the outcome. Call from
        another task, or use `send`.
        """
        return await (await self.send(transition))

    async def send(self, transition: pb.Transition) -> asyncio.Future[pb.Receipt]:
        """Queues a transition, and returns the future of its receipt. That is done before the next lease begins."""
        if transition.WhichOneof("kind") in FROM_INBOX:
            raise ValueError("deposits and exit requests come from L1")
        if fault := fault_of(transition, checked=self._matcher is not None):
            refused: asyncio.Future[pb.Receipt] = asyncio.get_running_loop().create_future()
            refused.set_exception(CallError(StatusCode.INVALID_ARGUMENT, fault, "INVALID"))
            return refused
        async with self._turn:
            return await self._pipeline.put(lambda: self._claim(transition))

    def _claim(self, transition: pb.Transition) -> pb.Submission:
        if self._over:
            raise Fenced(f"the lease of epoch {self.granted.lease.epoch} has ended")
        submission = pb.Submission(transition=transition)
        if self._gate and (code := self._gate.rejection(transition)):
            submission.claim.rejection = code
        elif self._matcher:
            try:
                submission.claim.accepted = self._matcher.match(transition)
                submission.claim.checksums.CopyFrom(self._matcher.checksums())
            except Exception as error:  # the core may have executed a part of it
                self._end(error)
                raise
            if self._gate and submission.claim.accepted:
                self._gate.accepted(transition)
        return submission

    async def _credit(self, deposits: Iterable[pb.Deposit], next_inbox: int) -> int:
        """Submits the deposits from an index of the L1 queue on, and returns the index after them."""
        for deposit in deposits:
            if self._matcher and deposit.inbox == next_inbox:
                transition = pb.Transition(deposit=deposit)
                transition.deposit.account = deposit.account or self._matcher.account(deposit.address)
                receipt = await self._pipeline.put(functools.partial(self._claim, transition))
                receipt.cancel()  # nobody waits for it, and _observe sees a failure
                next_inbox += 1
        return next_inbox

    async def _pause(self, inbox: int) -> pb.CreditResponse:
        """Waits for all receipts, and has the cluster consume an entry of the L1 queue. Sends wait for _resume."""
        request = pb.CreditRequest(session=self.granted.session, inbox=inbox)
        await self._turn.acquire()
        try:
            await self._pipeline.drain(math.inf)
            return await self._cluster.call(lambda c: pb.HolderServiceStub(c).Credit(request), timeout=math.inf)
        except BaseException as error:
            if isinstance(error, CallError):  # it ends the round before the waiting sends reach the core
                self._end(Reload(str(error)) if error.reason == "FENCED" else error)
            self._resume()
            raise

    def _resume(self) -> None:
        self._turn.release()

    def _observe(self, submission: pb.Submission, result: pb.Receipt | Exception) -> None:
        if isinstance(result, pb.Receipt):
            if self._gate and submission.claim.accepted:
                self._gate.answered(submission.transition, result)
            if result.code == CLAIM_DIFFERS:
                self._end(Reload(f"the claim of submission {result.sequence} differs"))
        elif isinstance(result, SessionLost):
            self._end(Reload(str(result)))
        elif result is self._pipeline.failure:
            self._end(result)
        elif submission.claim.accepted:
            self._end(Reload(f"it accepted a transition that the cluster refuses: {result}"))

    async def _renew(self) -> None:
        # A new leader of the cluster waits one duration for a renewal. An attempt at a replica that hangs, or a backoff
        # that has grown during the election, could take longer than that. So each call gets a short timeout.
        interval = self.granted.lease.duration_ms / 4000
        request = pb.RenewRequest(session=self.granted.session)
        while True:
            try:
                self._core.checksums()  # a core that hangs blocks the event loop here, so the lease expires
            except Exception as error:
                self._end(error)
                return
            try:
                timeout = max(interval, MIN_RENEWAL_TIMEOUT)
                await self._cluster.call(lambda channel: pb.CoreServiceStub(channel).Renew(request), timeout=timeout)
                await asyncio.sleep(interval)
            except CallError as error:
                if not retryable(error):
                    self._end(Reload(str(error)) if error.reason == "FENCED" else error)
                    return
                await asyncio.sleep(min(error.retry_after, interval))

    async def _resign(self) -> None:
        """Gives every submission its result, and ends the lease.

        A halted or overloaded cluster may not take the submissions at all. So after one timeout it resigns regardless,
        which fences them. After a second one their outcome is unknown.
        """
        timeout, request = self._cluster.try_timeout, pb.ResignRequest(session=self.granted.session)
        try:
            await self._pipeline.drain(timeout)
            self._renewer.cancel()
            with contextlib.suppress(CallError):  # the lease then expires
                await self._cluster.call(lambda channel: pb.CoreServiceStub(channel).Resign(request), timeout=timeout)
            await self._pipeline.drain(timeout)
        finally:
            self._renewer.cancel()
            self._pipeline.abandon()
