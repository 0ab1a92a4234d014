"""The load of jepsen/peers: traders that each place and cancel an order in turn. It prints the transitions a second.

python load.py ENDPOINT TRADERS WARMUP_MS MEASURED_MS
"""

import asyncio
import sys
import time

from holdfast import Client, accepted, pb


async def main(endpoint: str, traders: int, warmup_ms: int, measured_ms: int) -> None:
    answered, ended = 0, False

    async def trade() -> None:
        nonlocal answered
        order = 0
        while not ended:
            if order:
                transition = pb.Transition(cancel=pb.Cancel(account=1, order_id=order))
            else:
                place = pb.Place(market=1, account=1, side=pb.SIDE_BID, price=1, size=1)
                place.type, place.time_in_force = pb.ORDER_TYPE_LIMIT, pb.TIME_IN_FORCE_GTC
                transition = pb.Transition(place=place)
            receipt = await session.submit(transition)
            assert accepted(receipt), receipt.code_name
            order, answered = 0 if order else receipt.order_id, answered + 1

    async with Client([endpoint]) as client, asyncio.TaskGroup() as tasks:
        session = await client.open_session("load")
        for _ in range(traders):
            tasks.create_task(trade())
        await asyncio.sleep(warmup_ms / 1000)
        before, began = answered, time.monotonic()
        await asyncio.sleep(measured_ms / 1000)
        print((answered - before) / (time.monotonic() - began))
        ended = True


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], *map(int, sys.argv[2:])))
