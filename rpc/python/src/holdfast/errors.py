"""The package's exceptions. A rejected transition is none: its receipt has a code."""

from collections.abc import Mapping
from typing import Self

import grpc
from google.rpc.error_details_pb2 import BadRequest, ErrorInfo, RetryInfo
from google.rpc.status_pb2 import Status


class HoldfastError(Exception):
    """The base of this package's exceptions."""


class CallError(HoldfastError):
    """A call failed. `reason` is one of those in deploy/manual/reference/codes.md, or empty if none was given."""

    def __init__(self, code: grpc.StatusCode, message: str, reason: str = "") -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason
        self.metadata: Mapping[str, str] = {}
        self.retry_after = 0.0
        self.field = ""  # the request's field that is INVALID

    @classmethod
    def from_grpc(cls, cause: grpc.aio.AioRpcError) -> Self:
        error = cls(cause.code(), cause.details() or cause.code().name)
        status = (cause.trailing_metadata() or grpc.aio.Metadata()).get("grpc-status-details-bin")
        for detail in Status.FromString(status).details if isinstance(status, bytes) else ():
            info, retry, bad = ErrorInfo(), RetryInfo(), BadRequest()
            if detail.Unpack(info) and info.domain == "holdfast":
                error.reason, error.metadata = info.reason, dict(info.metadata)
            elif detail.Unpack(retry):
                error.retry_after = retry.retry_delay.ToTimedelta().total_seconds()
            elif detail.Unpack(bad) and bad.field_violations:
                error.field = bad.field_violations[0].field
        return error


class UnknownOutcome(HoldfastError):
    """The transition may or may not have run. Repeat it in the resumed session, or under its key while that lasts."""

    def __init__(self, message: str, key: str | None = None, lineage: bytes | None = None) -> None:
        super().__init__(message)
        self.key, self.lineage = key, lineage  # of submit_once


class SessionLost(HoldfastError):
    """The session has expired or was closed. Unless it is Fenced, an unanswered submission may have run."""


class TakenOver(SessionLost):
    """Another program has resumed the session. This one must stop: with a new session, both would write."""


class StaleState(SessionLost):
    """This program's next number is not the session's, so the program does not know what the session has submitted.

    Catch it before SessionLost: in a new session, transitions that have run would run again.
    """


class Fenced(SessionLost):
    """The lease has ended. The transition has not run and never will, so the next holder may submit it."""


class Refuted(HoldfastError):
    """The replica's evidence is wrong. Every other exception of a verification means that it could not be made."""
