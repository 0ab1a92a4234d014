"""A session: the identity under which the cluster executes each submission once, however often it is sent."""

import asyncio
from dataclasses import dataclass
from typing import Self

from . import v1 as pb
from .cluster import Cluster
from .errors import CallError, SessionLost, UnknownOutcome
from .pipeline import Pipeline, Queued


def accepted(receipt: pb.Receipt) -> bool:
    """Reports whether the transition took effect. A code of 0 alone does not say so: it may have been reverted."""
    return receipt.code == 0 and receipt.status in (pb.RECEIPT_STATUS_EXECUTED, pb.RECEIPT_STATUS_DUPLICATE)


@dataclass(frozen=True)
class SessionState:
    """What Client.resume_session needs: the session's id, and the number of its first submission without a receipt."""

    id: int
    next: int = 0


class Session:
    """Submits transitions in the order of the calls. Any number of tasks may share it.

    A submission is sent until it has its receipt, through failovers and halts, even if its caller is cancelled. So
    submitting it again would be a second order. To wait with a timeout, give the future of `send` to asyncio.wait.
    """

    def __init__(
        self, cluster: Cluster, state: SessionState, granted: pb.OpenSessionResponse | pb.ResumeSessionResponse
    ) -> None:
        self._cluster, self._id, self._reference = cluster, state.id, granted.reference
        self._pipeline = Pipeline(cluster, granted.reference, state.next, granted.max_in_flight)
        self._closed = False

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    @property
    def state(self) -> SessionState:
        return SessionState(self._id, self._pipeline.next)

    async def submit(self, transition: pb.Transition) -> pb.Receipt:
        """Returns the receipt, also of a rejection. A malformed or forbidden transition alone raises a CallError."""
        return await (await self.send(transition))

    async def send(self, transition: pb.Transition) -> asyncio.Future[pb.Receipt]:
        """Queues a transition, and returns the future of its receipt. It waits only while the window is full."""

        def submission() -> Queued:
            if self._closed:
                raise SessionLost(f"session {self._id} is closed")
            if isinstance(transition, pb.Transition):
                return transition.SerializeToString()
            return pb.Submission(transition=transition)  # takes a dict, and refuses a message of another type

        return await self._pipeline.put(submission)

    async def acknowledge_rollback(self, rollback: int) -> None:
        """Lets a stopped session continue, once the program has handled the rollbacks up to this one."""
        if not await self._pipeline.drain(self._cluster.timeout):  # a submission in flight could run afterwards
            raise UnknownOutcome(f"submission {self.state.next} of session {self._id} has no receipt yet")
        request = pb.AcknowledgeRevertedRequest(rollback=rollback, session=self._reference)
        await self._cluster.call(lambda channel: pb.SequencerServiceStub(channel).AcknowledgeReverted(request))

    async def close(self, timeout: float | None = None) -> None:
        """Waits for the receipts, and closes the session in the cluster.

        If they do not come within the timeout, by default the client's, it raises UnknownOutcome. The session then
        stays open, so that it can be resumed. So does one that has failed, because another program may be using it.
        """
        if self._closed:
            return
        self._closed = True
        try:
            drained = await self._pipeline.drain(self._cluster.timeout if timeout is None else timeout)
        finally:
            self._pipeline.abandon()
        if not drained:
            raise UnknownOutcome(f"some submissions have no receipt; resume {self.state} and repeat them")
        if self._pipeline.failure:
            return
        request = pb.CloseSessionRequest(session=self._reference)
        try:
            await self._cluster.call(lambda channel: pb.SequencerServiceStub(channel).CloseSession(request))
        except CallError as error:
            if error.reason != "NOT_FOUND":  # an earlier attempt has closed it, or it has expired
                raise
