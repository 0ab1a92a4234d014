"""The checks that a replica makes before it executes a transition (rpc/wire/transition.go).

A core must not see a transition that fails them: if it accepted one, its state would differ from Holdfast's, and the
lease would end.
"""

from collections.abc import Iterator
from typing import Any

from . import v1 as pb

MAX_DECIMALS, MAX_FEE = 18, 0xFFFF

# The kinds that a sequencer's traders may submit, each with its fields that must not be 0.
REQUIRED = {
    "place": ("market", "account", "size", "side", "type", "time_in_force"),
    "cancel": ("account",),
    "cancel_all": ("account",),
    "amend": ("account",),
    "withdraw": ("asset", "amount"),
    "transfer": ("asset", "amount"),
    "register_asset": ("asset",),
    "create_market": ("market", "base", "quote", "tick", "lot", "status"),
    "update_market": ("market", "status"),
    "import_account": ("account",),
    "open_account": ("account",),
    "import_balance": ("account", "asset", "amount"),
    "import_order": ("market", "account", "price", "size", "side"),
    "end_import": (),
}
EXACTLY_ONE = {
    "cancel": [("order_id", "client_order_id")],
    "amend": [("order_id", "client_order_id")],
    "withdraw": [("account", "from_fees")],
    "transfer": [("from_account", "from_fees"), ("to_account", "to_fees")],
}
DIFFERENT = {"transfer": [("from_account", "to_account")], "create_market": [("base", "quote")]}
ADDRESS = {"withdraw": "address", "import_account": "address", "open_account": "address", "register_asset": "token"}


def fault_of(transition: pb.Transition, checked: bool = False) -> str | None:
    """Says why a sequencer refuses a transition from its traders; None if it does not."""
    kind, update = transition.WhichOneof("kind"), transition.update_market
    if checked and kind == "amend" and not transition.amend.size:  # the core may be older than such amends
        return "an amend needs a size in checked mode: give the size that remains in the core"
    if checked and kind == "update_market" and not update.keep_fees and not update.HasField("maker_fee"):
        return "maker_fee must be given in checked mode, unless keep_fees is set"  # the core may read it as 0
    if kind is None or kind not in REQUIRED:
        return "kind must be given, and must not be one that comes from L1"
    return next(faults(kind, getattr(transition, kind)), None)


def faults(kind: str, body: Any) -> Iterator[str]:
    for name in REQUIRED[kind]:
        if not getattr(body, name):
            yield f"{name} must not be 0"
    for field, value in body.ListFields():
        if field.enum_type and value not in field.enum_type.values_by_number:
            yield f"{field.name} is {value}; must be a known value"
    for one, other in EXACTLY_ONE.get(kind, ()):
        if bool(getattr(body, one)) == bool(getattr(body, other)):
            yield f"give exactly one of {one} and {other}"
    for one, other in DIFFERENT.get(kind, ()):
        if getattr(body, one) == getattr(body, other):
            yield f"{other} must differ from {one}"
    if kind in ADDRESS and len(getattr(body, ADDRESS[kind])) != 20:
        yield f"{ADDRESS[kind]} must have 20 bytes"
    match body:
        case pb.Place(type=pb.ORDER_TYPE_LIMIT, price=0):
            yield "price must not be 0"
        case pb.Place(type=pb.ORDER_TYPE_MARKET) if body.price or body.time_in_force == pb.TIME_IN_FORCE_POST_ONLY:
            yield "a market order has no price, and cannot be post-only"
        case pb.Amend(size=0, price=0, keep_size=False):
            yield "size must not be 0 without a new price; to remove the order, cancel it"
        case pb.RegisterAsset() if body.decimals > MAX_DECIMALS:
            yield f"decimals is {body.decimals}; at most {MAX_DECIMALS}"
        case pb.CreateMarket() | pb.UpdateMarket() if max(body.maker_fee, body.taker_fee) > MAX_FEE:
            yield f"a fee is at most {MAX_FEE} hundredths of a basis point"
        case pb.UpdateMarket(keep_fees=True) if body.maker_fee or body.taker_fee:
            yield "keep_fees must not be set together with a fee"
        case pb.UpdateMarket(keep_fees=False) if body.HasField("maker_fee") != body.HasField("taker_fee"):
            yield "give both of maker_fee and taker_fee, also if one is 0, or neither"
