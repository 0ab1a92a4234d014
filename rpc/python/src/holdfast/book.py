"""A copy of one market's order book, by the section "Following a book" of deploy/manual/integrate/api.md."""

import heapq
import zlib
from collections.abc import Sequence

from . import v1 as pb
from .errors import HoldfastError

CHECKED_LEVELS = 10


class Book:
    """The price levels of a market. `update` is the kind of the last update, and `position` the state after it."""

    def __init__(self) -> None:
        self.update = pb.BOOK_UPDATE_UNSPECIFIED
        self.position = pb.Position()
        self._bids: dict[int, pb.Level] = {}
        self._asks: dict[int, pb.Level] = {}

    def bids(self, limit: int) -> list[pb.Level]:
        """Returns the best levels to sell to, the highest first."""
        return [self._bids[price] for price in heapq.nlargest(limit, self._bids)]

    def asks(self, limit: int) -> list[pb.Level]:
        """Returns the best levels to buy from, the lowest first."""
        return [self._asks[price] for price in heapq.nsmallest(limit, self._asks)]

    def apply(self, update: Sequence[pb.WatchBookResponse]) -> None:
        """Applies all messages of one update, and compares the copy with the replica's checksum."""
        last = update[-1]
        if last.update != pb.BOOK_UPDATE_CHANGE:
            self._bids, self._asks = {}, {}
        for message in update:
            for side, levels in ((self._bids, message.bids), (self._asks, message.asks)):
                for level in levels:
                    if level.size:  # copied, or one level would keep its whole message in memory
                        side[level.price] = pb.Level(price=level.price, size=level.size, orders=level.orders)
                    else:
                        side.pop(level.price, None)
        self.update, self.position = last.update, last.position
        best = self.asks(CHECKED_LEVELS) + self.bids(CHECKED_LEVELS)
        if zlib.crc32("".join(f"{level.price}{level.size}" for level in best).encode()) != last.checksum:
            raise HoldfastError(f"at index {last.position.index} the copy differs from the book; watch it again")
