"""A trading core against a replica that has another root than the one that gave the core its mark."""

from typing import Any

import grpc
import pytest
from google.rpc.error_details_pb2 import BadRequest, ErrorInfo
from google.rpc.status_pb2 import Status

from holdfast import CallError, Client, run_core
from rig import Mirror


async def test_a_core_reloads_if_its_mark_is_refused() -> None:
    fields = ["after", "after", "with_receipts"]

    async def follow(_: bytes, context: grpc.aio.ServicerContext[Any, Any]) -> None:
        field, status = fields.pop(0), Status()
        status.details.add().Pack(ErrorInfo(domain="holdfast", reason="INVALID"))
        status.details.add().Pack(BadRequest(field_violations=[BadRequest.FieldViolation(field=field)]))
        details = (("grpc-status-details-bin", status.SerializeToString()),)
        await context.abort(grpc.StatusCode.INVALID_ARGUMENT, f"{field}: is wrong", details)

    server = grpc.aio.server()
    methods: dict[str, Any] = {"Follow": grpc.unary_stream_rpc_method_handler(follow)}
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("holdfast.v1.StreamService", methods)])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    try:
        async with Client(f"127.0.0.1:{port}") as client:
            with pytest.raises(CallError, match="with_receipts"):
                await run_core(client, Mirror(), name="a")
    finally:
        await server.stop(None)
