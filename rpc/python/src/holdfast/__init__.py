"""The asyncio client of a Holdfast cluster. `pb` has the generated messages and services.

    async with Client(["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"]) as client:
        async with await client.open_session("trader") as session:
            receipt = await session.submit(pb.Transition(cancel_all=pb.CancelAll(account=7)))

A client, and everything that it returns, belongs to one event loop. Times are in seconds.
"""

from . import v1 as pb
from .book import Book
from .client import Client
from .core import Core, Matcher, weight
from .core_loop import run_core
from .errors import (
    CallError,
    Fenced,
    HoldfastError,
    Refuted,
    SessionLost,
    StaleState,
    TakenOver,
    UnknownOutcome,
)
from .fates import Fates
from .proof import verify_proof
from .session import Session, SessionState, accepted
from .tenure import Tenure
from .verify import L1, Anchor, Verified, VerifiedBalance, prove, prove_range, verify_balance

__all__ = [
    "L1",
    "Anchor",
    "Book",
    "CallError",
    "Client",
    "Core",
    "Fates",
    "Fenced",
    "HoldfastError",
    "Matcher",
    "Refuted",
    "Session",
    "SessionLost",
    "SessionState",
    "StaleState",
    "TakenOver",
    "Tenure",
    "UnknownOutcome",
    "Verified",
    "VerifiedBalance",
    "accepted",
    "pb",
    "prove",
    "prove_range",
    "run_core",
    "verify_balance",
    "verify_proof",
    "weight",
]
