"""Reads account 1's balance of asset 1 without trusting the replica."""

import hashlib
import json
import struct
import sys
import urllib.request

from api import retry, types, verify, verify_pb
from proof import Refuted, verify_key


def inspect(url: str, contract: str, batch: int) -> tuple[int, bytes]:
    """Returns the newest verified batch and this batch's header hash, from L1's finalized block."""
    call = {"to": contract, "data": f"0xd1089980{batch:064x}"}
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_call", "params": [call, "finalized"]})
    request = urllib.request.Request(url, body.encode(), {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as response:
        answer = json.load(response)
    words = bytes.fromhex(answer.get("result", "0x")[2:])
    if len(words) != 14 * 32:
        sys.exit(f"L1 shows no Holdfast contract at {contract}: {answer}")
    return int.from_bytes(words[3 * 32 : 4 * 32], "big"), words[13 * 32 :]


def main(url: str, contract: str, account: int = 1, asset: int = 1) -> None:
    key = struct.pack(">BQI", 4, account, asset)
    answer = retry(verify.Prove, verify_pb.ProveRequest(head=types.HEAD_FINALIZED, keys=[{"raw": key}]))
    batch = answer.proof.batch
    newest, header_hash = inspect(url, contract, batch)
    if batch > newest:
        sys.exit(f"batch {batch} is not final at this L1 endpoint, whose newest final batch is {newest}")
    if hashlib.sha256(answer.header).digest() != header_hash:
        raise Refuted(f"L1 holds another header for batch {batch} than the replica")
    value = verify_key(answer.header[89:121], key, answer.proof.encoding)
    free, locked = struct.unpack(">QQ", value or bytes(16))  # a balance of zero has no record
    print(f"L1 confirms {free} available and {locked} locked after batch {batch}; its newest final batch is {newest}")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: balance.py L1_URL CONTRACT")
    main(sys.argv[1], sys.argv[2])
