"""Keeps a copy of market 1 for ten updates, and compares it with the checksum of each."""

import zlib

from api import Message, retry, sequencer, sequencer_pb


class Book:
    def __init__(self) -> None:
        self.bids: dict[int, int] = {}  # sizes by price
        self.asks: dict[int, int] = {}
        self.mark: Message = None
        self.updates = 0

    def apply(self, update: list[Message]) -> None:
        if update[0].update != sequencer_pb.BOOK_UPDATE_CHANGE:
            self.bids, self.asks = {}, {}
        for message in update:
            for side, levels in ((self.bids, message.bids), (self.asks, message.asks)):
                for level in levels:
                    side[level.price] = level.size
                    if level.size == 0:
                        del side[level.price]
        self.mark, self.updates = update[-1].mark, self.updates + 1

    def checksum(self) -> int:
        best = sorted(self.asks.items())[:10] + sorted(self.bids.items(), reverse=True)[:10]
        return zlib.crc32("".join(f"{price}{size}" for price, size in best).encode())


def follow(book: Book) -> None:
    update, messages = [], sequencer.WatchBook(sequencer_pb.WatchBookRequest(market=1, after=book.mark))
    for message in messages:
        update.append(message)
        if message.more:
            continue
        book.apply(update)
        update = []
        if book.checksum() != message.checksum:
            raise RuntimeError("the copy differs from the book")
        bid, ask = max(book.bids, default="none"), min(book.asks, default="none")
        print(f"{book.updates}: bid {bid}, ask {ask}, checksum agrees")
        if book.updates == 10:
            messages.cancel()
            return


if __name__ == "__main__":
    retry(follow, Book())
