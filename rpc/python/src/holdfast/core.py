"""What a sequencer's trading core implements. deploy/manual/integrate/api.md has the matching rules."""

from typing import Protocol, runtime_checkable

from . import v1 as pb


class Core(Protocol):
    """A trading core that follows. Its methods run on the event loop, and an exception from one ends run_core."""

    def load(self, page: pb.Records, sequence: int) -> None:
        """Takes a page of a snapshot, and at `page.first` discards its state before.

        With the last page, sequence is the newest accepted sequence in the snapshot.
        """

    def apply(self, accepted: pb.AcceptedTransition) -> None:
        """Executes a transition of the history, in its normalized form.

        If the core's rules reject it, apply returns all the same, so that the checksums report the difference.
        """

    def checksums(self) -> pb.Checksums:
        """Returns a new message with the checksums of the core's state. A core without a ledger leaves out funds.

        It is also called before each renewal, so a core that hangs or fails loses the lease.
        """


@runtime_checkable
class Matcher(Core, Protocol):
    """A core that matches orders before Holdfast does, which checked mode requires.

    While it leads, `apply` still gets the transitions that an exit request or a returned deposit causes.
    """

    def match(self, transition: pb.Transition) -> bool:
        """Executes a transition of the lease's holder, and reports whether the core accepted it.

        `apply` is not called for it. An accepted transition takes the next sequence, and a cancel-all one for each
        order.
        """

    def account(self, address: bytes) -> int:
        """Returns the account for a deposit: the one that the core has for the address, or else an unused id."""


def weight(h: int, *fields: int) -> int:
    """Returns a record's weight in a checksum. h is 1 for an order and 2 for a balance; sum modulo 2**64."""
    for field in fields:
        h = (h ^ field) * 0x9E3779B97F4A7C15 % 2**64
        h ^= h >> 32
    return h | 1
