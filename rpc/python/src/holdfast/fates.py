"""What became of the transitions that a rollback removed. deploy/manual/integrate/api.md explains the stages."""

from bisect import bisect_right
from dataclasses import dataclass

from . import v1 as pb
from .cluster import Cluster


@dataclass(frozen=True)
class Fates:
    """The removed transitions of one rollback, each named by the accepted sequence in its receipt."""

    rollback: pb.Rollback
    stage: pb.RollbackStage.ValueType
    runs: list[pb.ReturnedRun]

    def returned(self, sequence: int) -> int | None:
        """Returns the new sequence of a transition that has come back. It is also the new id of an order."""
        after = bisect_right(self.runs, sequence, key=lambda run: run.first_sequence)
        if after == 0:
            return None
        run = self.runs[after - 1]
        offset = sequence - run.first_sequence
        return run.new_sequence + offset if offset < run.count else None

    def gone(self, sequence: int) -> bool:
        """Reports whether a transition is gone for good, so that submitting it again cannot make it run twice."""
        removed = self.rollback.to_sequence < sequence <= self.rollback.from_sequence
        return removed and self.stage == pb.ROLLBACK_STAGE_FINAL and self.returned(sequence) is None


async def read_fates(cluster: Cluster, rollback: int, timeout: float | None = None) -> Fates:
    request = pb.GetRollbackRequest(rollback=rollback)

    async def read() -> pb.GetRollbackResponse:
        return await cluster.call(lambda c: pb.SequencerServiceStub(c).GetRollback(request), timeout=timeout)

    page = await read()
    # The first page's stage counts, because a later one may call final what the first pages do not show.
    fates = Fates(page.rollback, page.stage, list(page.returned))
    while page.next_sequence:
        request.rollback, request.first_sequence = fates.rollback.number, page.next_sequence
        page = await read()
        fates.runs.extend(page.returned)
    return fates
