"""The connection of the examples. gRPC compiles the .proto files when they are loaded."""

import os
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

import grpc

Message = Any  # the classes of messages exist only at run time
Result = TypeVar("Result")

sys.path.append(str(Path(__file__).resolve().parents[2] / "proto"))
types = grpc.protos("holdfast/v1/types.proto")
sequencer_pb, sequencer_grpc = grpc.protos_and_services("holdfast/v1/sequencer.proto")
verify_pb, verify_grpc = grpc.protos_and_services("holdfast/v1/verify.proto")

channel = grpc.insecure_channel(os.environ.get("HOLDFAST_ENDPOINTS", "127.0.0.1:7101").split(",")[0])
sequencer = sequencer_grpc.SequencerServiceStub(channel)
verify = verify_grpc.VerifyServiceStub(channel)

PASSING = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.ABORTED, grpc.StatusCode.RESOURCE_EXHAUSTED)
ATTEMPTS = 30


def retry(attempt: Callable[..., Result], *arguments: object) -> Result:
    """Repeats an attempt after the errors that pass, such as those of a change of leader."""
    for _ in range(ATTEMPTS - 1):
        try:
            return attempt(*arguments)
        except grpc.RpcError as error:
            if error.code() not in PASSING:
                raise
            time.sleep(0.5)
    return attempt(*arguments)
