"""The loop of deploy/manual/integrate/sequencer.md around a trading core.

It works in rounds. A round loads a snapshot, follows the stream, and holds at most one lease. Whatever ends a lease or
discredits the core's state ends the round, and the next one begins from nothing. So expiry, takeover, rollback and
drift have one recovery, and it is the code that runs at every start.
"""

import asyncio
import math
import os
import time
from collections.abc import Awaitable, Callable
from contextlib import aclosing, suppress
from dataclasses import dataclass

from . import v1 as pb
from .client import Client, milliseconds
from .cluster import backoff, log
from .core import Core, Matcher
from .errors import CallError, HoldfastError, SessionLost
from .fates import Fates, read_fates
from .policy import Gate
from .tenure import FROM_INBOX, Reload, Tenure
from .version import REFUSALS

ATTEST_INTERVAL = 0.25  # an attestation is a log entry, and covers all earlier batches
PROTOCOL = 2  # of the lease; a leader of 0.5.0 grants the first one while its minimum version is below 4
SEAL_WAIT = 10  # how long a core that differs follows the stream after its round, for a seal to report that at
STEADY_ROUND = 10  # a round that lasts this long resets the backoff

Trade = Callable[[Tenure], Awaitable[None]]


async def run_core(
    client: Client,
    core: Core,
    *,
    name: str,
    trade: Trade | None = None,
    checked: bool = False,
    standby: bool = False,
    take_over: bool = False,
    with_receipts: bool = False,
    lease_duration: float = 2,
    dead_mans_switch: pb.DeadMansSwitch.ValueType = pb.DEAD_MANS_SWITCH_UNSPECIFIED,
    grace: float = 10,
    refuse_used_ids: float = 0,
    diverged: Callable[[int], None] | None = None,
    rolled_back: Callable[[Fates], None] | None = None,
) -> None:
    """Keeps a core in step with the cluster, and attests sealed batches under `name`. Give each process its own.

    With `trade` it also takes the lease when it may, renews it, and in checked mode serves the L1 queue. It runs
    `trade` once for each lease, and cancels it when the lease ends. Then it reloads the core, and logs a warning.

    A `standby` waits until another core has held the lease. Nobody takes a lease that an operator has released, nor one
    that is held; `take_over` does that once, and only a person's decision should set it. `with_receipts` gives
    Core.apply the receipts, which a core without a ledger needs. `diverged` gets the number of a batch at whose end
    the core differs from Holdfast, while the core still has that state. `rolled_back` is told before `trade` what
    became of the transitions that a rollback removed, and again before each later lease until that is final.
    pb.LeadRequest describes the other options.

    It ends when it is cancelled, when `trade` returns, or with an error that a retry cannot fix. It first waits for the
    submissions in flight and resigns, so that a standby takes over at once.
    """
    if not 1 <= len(name.encode()) <= 64:
        raise ValueError(f"the core's name {name!r} must have 1 to 64 bytes")
    matcher = core if checked and isinstance(core, Matcher) else None
    if checked and matcher is None:
        raise TypeError(f"checked mode needs a Matcher, and {type(core).__name__} lacks match or account")
    terms = pb.LeadRequest(
        holder=name,
        protocol=PROTOCOL,
        take_over=take_over,
        mode=pb.CORE_MODE_CHECKED if checked else pb.CORE_MODE_ATTESTED,
        duration_ms=milliseconds(lease_duration),
        dead_mans_switch=dead_mans_switch,
        grace_ms=milliseconds(grace),
        refuse_used_ids_ms=milliseconds(refuse_used_ids),
    )
    role, failures = Role(client, core, matcher, trade, terms, standby, with_receipts, diverged, rolled_back), 0
    while True:
        began = time.monotonic()
        try:
            return await Round(role).run()
        except Reload as cause:
            log.warning("trading core %s reloads: %s", name, cause)
        failures = 0 if time.monotonic() - began > STEADY_ROUND else failures + 1
        await asyncio.sleep(backoff(failures))  # a core that always differs must not load snapshots without a pause


@dataclass
class Role:
    """The state of run_core that outlives a round."""

    client: Client
    core: Core
    matcher: Matcher | None  # the core, in checked mode only
    trade: Trade | None
    terms: pb.LeadRequest
    standby: bool
    with_receipts: bool
    diverged: Callable[[int], None] | None
    rolled_back: Callable[[Fates], None] | None
    saw_lease: bool = False  # one that was held or had ended
    next_fate: int = 0  # the oldest rollback that the core does not know as final; 0 before the first lease

    async def tell_fates(self, rollbacks: int) -> None:
        """Tells the core about the rollbacks that are not final for it, and at its first lease only about the newest.

        An undecided rollback ends the lease when it is settled, so the core hears of it again before it trades.
        """
        if not self.rolled_back:
            return
        if not 0 < self.next_fate <= rollbacks + 1:  # a recovery may forget rollbacks
            self.next_fate = max(rollbacks, 1)
        for number in range(self.next_fate, rollbacks + 1):
            try:
                fates = await read_fates(self.client._cluster, number, math.inf)
            except CallError as error:
                if error.code not in REFUSALS and error.reason != "VERSION_RELEASED":
                    raise Reload(f"read what became of rollback {number}: {error}") from error
                settled = True  # below minimum version 6, or long ago
            else:
                self.rolled_back(fates)
                settled = fates.stage == pb.ROLLBACK_STAGE_FINAL
            if settled and number == self.next_fate:
                self.next_fate += 1

    def may_lead(self, lease: pb.Lease) -> bool:
        free = lease.state == pb.LEASE_STATE_FREE
        self.saw_lease |= not free
        if self.trade is None or self.terms.take_over:
            return self.trade is not None
        if free:  # at epoch 0 nobody has released it: the history is new, or was recovered without its lease
            return not self.standby and (not self.saw_lease or lease.epoch == 0)
        return lease.state == pb.LEASE_STATE_ENDED


def same(own: pb.Checksums, holdfast: pb.Checksums) -> bool:
    return own.orders == holdfast.orders and (not own.HasField("funds") or own.funds == holdfast.funds)


def difference(own: pb.Checksums, holdfast: pb.Checksums) -> str:
    funds = f" and funds {own.funds} instead of {holdfast.funds}" if own.HasField("funds") else ""
    return f"the core's checksums are orders {own.orders} instead of {holdfast.orders}{funds}"


class Round:
    """The stream drives the core, until a lease in checked mode begins. From then on only the Tenure does."""

    def __init__(self, role: Role) -> None:
        self.role, self.client, self.core = role, role.client, role.core
        self.ended: asyncio.Future[Exception | None] = asyncio.get_running_loop().create_future()
        self.tasks: list[asyncio.Task[None]] = []
        self.loaded = False
        self.sequence = 0  # the newest accepted sequence that the core has from the stream
        self.next_inbox = 0
        self.creditable = pb.Creditable()  # the newest one
        self.gate = Gate(role.terms.refuse_used_ids_ms)
        self.sealed = pb.Sealed()  # the newest seal
        self.sealed_at = -1  # its accepted sequence
        self.statement: pb.AttestRequest | None = None  # the core's checksums at that seal
        self.unsent = asyncio.Event()  # the statement waits for the attester
        self.disputed: pb.AttestRequest | None = None
        self.mark = pb.StreamMark()  # of the last item that was taken whole
        self.differs = False  # the core has differed within a batch, and has not reached its seal
        self.report: asyncio.Task[None] | None = None  # of that difference; it outlives the round's other tasks
        self.tenure: Tenure | None = None
        # The core's checksums at self.sequence, once it trades: where the lease began, or the last pause ended.
        self.unclaimed: pb.Checksums | None = None
        self.pause: pb.CreditResponse | None = None  # what the core follows before it matches again

    async def run(self) -> None:
        self.spawn(self.follow)
        self.spawn(self.attest_newest)
        try:
            cause = await self.ended
        finally:
            self.end(None)
            try:
                await asyncio.wait(self.tasks)
                self.unpause()
                if self.report:
                    await self.report
                if self.disputed:  # the cluster must hear of it now, because a reloaded core agrees again
                    await self.attest(self.disputed)
            finally:
                if self.tenure:
                    await self.tenure._resign()
        if self.differs and (cause is None or isinstance(cause, Reload)):
            try:
                await asyncio.wait_for(self.report_at_seal(), SEAL_WAIT)
            except (TimeoutError, CallError) as error:
                log.error("trading core %s has differed, and could not report it: %r", self.role.terms.holder, error)
        if cause:
            raise cause

    def report_within_batch(self, mark: pb.StreamMark, own: pb.Checksums) -> None:
        """Tells the cluster at once that the core differs, which seals the batch.

        Until the usual seal, a restart or a later transition could hide the difference.
        """

        async def send() -> None:
            request = pb.AttestRequest(core=self.role.terms.holder, differs_at=mark, checksums=own)
            try:
                await asyncio.wait_for(self.attest(request), SEAL_WAIT)
            except (TimeoutError, CallError) as error:
                log.warning("trading core %s differs, and reports that at the next seal: %r", request.core, error)

        if not self.differs:
            self.differs, self.statement = True, None  # an older agreement must not follow it
            self.report = asyncio.create_task(send())

    async def report_at_seal(self) -> None:
        """Follows to the end of the batch in which the core has differed, and attests it.

        The cluster might never hear of the difference otherwise, because a reloaded core agrees again.
        """
        request = pb.FollowRequest(after=self.mark, with_receipts=self.role.with_receipts)
        async with aclosing(self.client.follow(request)) as stream:
            async for message in stream:
                if message.WhichOneof("item") in ("rolled_back", "records"):
                    return
                for accepted in message.transitions.accepted:
                    if accepted.sequence > self.sequence:
                        self.core.apply(accepted)
                if message.HasField("sealed") and message.mark.sequence >= self.sequence:
                    with suppress(Reload):
                        self.seal(message.sealed)
                    if self.statement:
                        await self.attest(self.statement)
                    return

    def spawn(self, work: Callable[[], Awaitable[None]]) -> None:
        """Runs a task whose end is the end of the round."""

        async def task() -> None:
            try:
                await work()
            except Exception as error:
                self.end(Reload(str(error)) if isinstance(error, SessionLost) else error)
            finally:
                self.end(None)

        self.tasks.append(asyncio.create_task(task()))

    def end(self, cause: Exception | None) -> None:
        """Ends the round. The first cause counts."""
        if not self.ended.done():
            self.ended.set_result(cause)
        if self.tenure:
            self.tenure._over = True
        for task in self.tasks:
            if not task.cancelling():  # a second cancellation would interrupt its cleanup
                task.cancel()

    @property
    def matching(self) -> bool:
        """Whether the core runs ahead of the stream."""
        return self.unclaimed is not None and self.role.matcher is not None

    async def follow(self) -> None:
        try:
            async with aclosing(self.client.follow(pb.FollowRequest(with_receipts=self.role.with_receipts))) as stream:
                async for message in stream:
                    await self.take(message)
                    if message.HasField("mark"):
                        self.mark = message.mark
        except CallError as error:
            # A replica calls the mark invalid if it has another root for that batch than the one that gave the mark.
            if error.reason in ("MARK_RELEASED", "LINEAGE_CHANGED") or error.field == "after":
                raise Reload(f"the stream cannot continue at its mark: {error}") from error
            raise

    async def take(self, message: pb.FollowResponse) -> None:
        match message.WhichOneof("item"):
            case "records":
                self.load(message.records, message.mark.sequence)
            case "transitions":
                for accepted in message.transitions.accepted:
                    own = self.matching and not (self.pause and accepted.sequence > self.pause.after_sequence)
                    self.gate.streamed(accepted.transition, own)
                    if not own and self.apply(accepted):
                        await self.serve_inbox()
            case "sealed" if not self.matching:
                self.seal(message.sealed)
            case "sealed" if self.unclaimed and message.mark.sequence == self.sequence:
                self.state(message.sealed, self.unclaimed)  # claims attest the other batches
            case "rolled_back":
                raise Reload(f"a rollback to batch {message.rolled_back.to_batch}: {message.rolled_back.reason}")
            case "creditable":
                self.creditable = message.creditable
                await self.serve_inbox()
            case "policy":
                self.gate.replace(message.policy)
            case "caught_up":
                await self.caught_up(message.caught_up, message.mark)
                await self.serve_inbox()

    async def serve_inbox(self) -> None:
        """In checked mode the holder decides where each entry of the L1 queue falls between its orders.

        It submits a deposit like an order. What an exit request or a returned deposit does is Holdfast's to say, so for
        those it pauses, has the cluster consume the entry, and follows the result.
        """
        if not self.tenure or not self.matching or self.pause:
            return
        self.next_inbox = await self.tenure._credit(self.creditable.deposits, self.next_inbox)
        forced = self.creditable.HasField("forced_inbox") and self.creditable.forced_inbox == self.next_inbox
        if forced and self.tenure._gate:
            self.pause = await self.tenure._pause(self.next_inbox)
            # It ends at once if nothing was consumed, as during a halt. The next caught_up tries again.
            self.resume(self.pause, self.pause.after_sequence)

    def resume(self, pause: pb.CreditResponse, reached: int) -> bool:
        """Ends the pause if the core has followed what Holdfast has consumed, and reports whether it has."""
        if reached < pause.mark.sequence:
            return False
        self.sequence, self.unclaimed = reached, self.core.checksums()
        if not same(self.unclaimed, pause.checksums):
            self.report_within_batch(pause.mark, self.unclaimed)
            raise Reload(f"after an entry of the L1 queue, {difference(self.unclaimed, pause.checksums)}")
        self.unpause()
        return True

    def unpause(self) -> None:
        if self.tenure and self.pause:
            self.pause = None
            self.tenure._resume()

    def load(self, page: pb.Records, sequence: int) -> None:
        if self.loaded:
            raise Reload("the cluster was recovered with another history")
        self.core.load(page, sequence)
        self.gate.load(page)
        if page.more:
            return
        self.loaded, self.sequence, self.next_inbox = True, sequence, page.next_inbox
        own, want = self.core.checksums(), page.sealed.checksums
        if page.sealed.HasField("checksums") and not same(own, want):  # another snapshot would not help
            self.diverged(page.sealed)
            raise HoldfastError(f"after loading batch {page.sealed.batch}, {difference(own, want)}")
        self.seal(page.sealed)

    def apply(self, accepted: pb.AcceptedTransition) -> bool:
        """Reports whether trading begins or resumes after this transition."""
        kind = accepted.transition.WhichOneof("kind")
        if kind is None:
            raise HoldfastError(f"transition {accepted.sequence} is of an unknown kind; upgrade this package")
        self.core.apply(accepted)
        if kind in FROM_INBOX:
            self.next_inbox = getattr(accepted.transition, kind).inbox + 1
        if self.pause:
            return self.resume(self.pause, accepted.sequence)
        self.sequence = accepted.sequence
        return self.begin_trading()

    def seal(self, sealed: pb.Sealed) -> None:
        """Compares the core's state with a batch that ends there, and attests the batch."""
        if sealed.batch == 0 or not sealed.HasField("checksums"):
            return
        self.sealed, self.sealed_at, own = sealed, self.sequence, self.core.checksums()
        self.differs = False
        self.state(sealed, own)
        if not same(own, sealed.checksums):
            self.disputed = self.statement
            self.diverged(sealed)
            raise Reload(f"at batch {sealed.batch}, {difference(own, sealed.checksums)}")

    def diverged(self, sealed: pb.Sealed) -> None:
        if self.role.diverged:
            self.role.diverged(sealed.batch)

    async def caught_up(self, now: pb.CaughtUp, mark: pb.StreamMark) -> None:
        """Looks for the end of the core's own lease, or for a lease to take."""
        lease, may_lead = now.lease, self.role.may_lead(now.lease)
        if self.tenure:
            epoch = self.tenure.granted.lease.epoch  # a replica that is behind shows an earlier one
            if lease.epoch > epoch:
                raise Reload(f"{lease.holder} has taken the lease of epoch {lease.epoch}")
            if lease.epoch == epoch and lease.state != pb.LEASE_STATE_HELD:
                raise Reload(f"its lease of epoch {epoch} has ended, {lease.end_cause}: {lease.end_detail}")
        if self.matching:
            return
        if not same(own := self.core.checksums(), now.checksums):
            if self.sealed_at == self.sequence:  # no transition is open, so no seal will come to report it
                self.seal(self.sealed)
            self.report_within_batch(mark, own)
        elif may_lead and not self.tenure:
            await self.lead(lease.epoch, mark)

    async def lead(self, epoch: int, seen: pb.StreamMark) -> None:
        """Takes the lease that follows an epoch, unless another core is faster."""
        request = pb.LeadRequest(expected_epoch=epoch, nonce=os.urandom(16))
        request.MergeFrom(self.role.terms)
        try:
            granted = await self.client.call(lambda c: pb.CoreServiceStub(c).Lead(request), timeout=math.inf)
        except CallError as error:
            if error.reason == "FENCED":
                return
            raise
        self.role.saw_lease, self.role.terms.take_over = True, False
        gate = self.gate if self.role.matcher and granted.lease.protocol >= PROTOCOL else None
        self.tenure = Tenure(self.client._cluster, granted, self.core, self.role.matcher, gate, self.end)
        if (granted.mark.lineage, granted.mark.rollbacks) != (seen.lineage, seen.rollbacks):
            raise Reload("the history was rolled back just before the lease began")
        self.unsent.set()  # the core's earlier attestation may not have counted
        if gate:
            await gate.list_used(self.client)
        await self.role.tell_fates(granted.mark.rollbacks)
        self.begin_trading()

    def begin_trading(self) -> bool:
        """Starts trade if the core has just reached the state in which its lease began, and reports whether it has."""
        tenure, trade = self.tenure, self.role.trade
        if not tenure or not trade or self.unclaimed or self.sequence != tenure.granted.mark.sequence:
            return False
        self.unclaimed = self.core.checksums()
        if not same(self.unclaimed, tenure.granted.checksums):
            self.report_within_batch(tenure.granted.mark, self.unclaimed)
            raise Reload(f"at the start of the lease, {difference(self.unclaimed, tenure.granted.checksums)}")
        log.info("trading core %s leads in epoch %d", self.role.terms.holder, tenure.granted.lease.epoch)
        self.spawn(lambda: trade(tenure))
        return True

    def state(self, sealed: pb.Sealed, own: pb.Checksums) -> None:
        self.statement = pb.AttestRequest(core=self.role.terms.holder, header_hash=sealed.header_hash, checksums=own)
        self.unsent.set()

    async def attest_newest(self) -> None:
        """Sends only the newest statement, so that the cost of catching up does not grow with the number of batches."""
        while await self.unsent.wait():
            self.unsent.clear()
            if self.statement:
                await self.attest(self.statement)
                await asyncio.sleep(ATTEST_INTERVAL)

    async def attest(self, statement: pb.AttestRequest) -> None:
        try:
            await self.client.call(lambda channel: pb.CoreServiceStub(channel).Attest(statement), timeout=math.inf)
        except CallError as error:
            if error.reason != "NOT_FOUND":  # the batch is rolled back, or final and old
                raise
