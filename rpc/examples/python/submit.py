"""Places one order. Under one key it is placed once, however often it is sent."""

import uuid

from api import Message, retry, sequencer, sequencer_pb, types
from devnet import check_devnet


def bid(ticks: int) -> Message:
    """A bid for one lot on a devnet's first market, too low to trade."""
    place = types.Place(
        market=1,
        account=1,
        side=types.SIDE_BID,
        type=types.ORDER_TYPE_LIMIT,
        time_in_force=types.TIME_IN_FORCE_GTC,
        price=ticks * 10_000,
        size=10_000,
    )
    return types.Transition(place=place)


def outcome(receipt: Message) -> str:
    """A rejected order is no error: its receipt has a code. DUPLICATE repeats the receipt of an earlier attempt."""
    if receipt.status not in (types.RECEIPT_STATUS_EXECUTED, types.RECEIPT_STATUS_DUPLICATE):
        raise RuntimeError(f"the order was not executed: {types.ReceiptStatus.Name(receipt.status)}")
    return f"rejected: {receipt.code_name}" if receipt.code else f"order {receipt.order_id} accepted"


if __name__ == "__main__":
    check_devnet()
    request = sequencer_pb.SubmitOnceRequest(key=str(uuid.uuid4()), transition=bid(1))
    print(outcome(retry(sequencer.SubmitOnce, request).receipt))
