"""Reads that do not trust the replica, by "Records", "Header" and "L1" of deploy/manual/reference/formats.md.

The root comes from L1, and the keys from the caller. Only the proof comes from a replica.
"""

import asyncio
import hashlib
import http.client
import json
import re
import struct
import urllib.request
from collections.abc import Sequence
from dataclasses import dataclass, field

from . import v1 as pb
from .client import Client
from .errors import HoldfastError, Refuted
from .proof import Records, must, verify_proof

INSPECT = "0xd1089980"  # the selector of inspect(uint64)
HEADER_BYTES = 274
L1_TIMEOUT = 30


@dataclass(frozen=True)
class Anchor:
    """A batch that is verified in a finalized block. `newest` is the last one: a replica may offer an older one."""

    chain_id: int
    batch: int
    newest: int
    header_hash: bytes
    root: bytes


@dataclass(frozen=True)
class L1:
    """What the user trusts: a JSON-RPC endpoint and the contract's address. chain_id refuses other chains."""

    url: str = field(repr=False)  # it may contain an API key
    contract: str
    chain_id: int | None = None

    def __post_init__(self) -> None:
        if not re.fullmatch(r"https?://[^\s@/]+(/\S*)?", self.url):
            raise ValueError("the URL of L1 must begin with http:// or https://, and have no user name or space")
        if not re.fullmatch(r"0x[0-9a-fA-F]{40}", self.contract):
            raise ValueError(f"the contract's address is {self.contract!r}; must be 0x and 40 hexadecimal digits")

    async def anchor_of(self, header: bytes) -> Anchor:
        """Checks a batch's header, from any source, against the hash that the contract holds."""
        if len(header) != HEADER_BYTES:
            raise HoldfastError(f"the batch's header has {len(header)} bytes; must have {HEADER_BYTES}")
        batch = int.from_bytes(header[17:25])
        chain_id = int("0" + await asyncio.to_thread(self._ask, "eth_chainId"), 16)
        if self.chain_id not in (None, chain_id):
            raise HoldfastError(f"the L1 endpoint is of chain {chain_id}, not of chain {self.chain_id}")
        call = {"to": self.contract, "data": f"{INSPECT}{batch:064x}"}
        words = re.findall(".{64}", await asyncio.to_thread(self._ask, "eth_call", call, "finalized"))
        if len(words) != 14:
            raise HoldfastError(f"chain {chain_id} has no Holdfast contract at {self.contract} in a finalized block")
        newest, header_hash = int(words[3], 16), bytes.fromhex(words[13])
        if batch > newest:
            raise HoldfastError(f"batch {batch} is not final at this L1 endpoint, whose newest final batch is {newest}")
        if hashlib.sha256(header).digest() != header_hash:
            raise Refuted(f"L1 holds another header for batch {batch} than the replica")
        return Anchor(chain_id, batch, newest, header_hash, header[89:121])

    def _ask(self, method: str, *params: object) -> str:
        """Returns the hexadecimal digits of a call's result."""
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        headers = {"Content-Type": "application/json", "User-Agent": "holdfast-client"}
        try:
            with urllib.request.urlopen(
                urllib.request.Request(self.url, body, headers), timeout=L1_TIMEOUT
            ) as response:
                answer = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise HoldfastError(f"the L1 endpoint gives no JSON answer to {method}: {error}") from error
        match answer:
            case {"result": str(result)} if re.fullmatch("0x[0-9a-fA-F]*", result):
                return result[2:]
        raise HoldfastError(f"the L1 endpoint has no result for {method}: {answer!s:.200}")


@dataclass(frozen=True)
class Verified:
    """Records under the root that L1 holds for a batch. An absent key has the value None."""

    records: Records
    anchor: Anchor


@dataclass(frozen=True)
class VerifiedBalance:
    """A balance after a final batch, in base units, of which 10**decimals are a whole unit."""

    available: int
    locked: int
    decimals: int
    anchor: Anchor


async def prove(client: Client, l1: L1, keys: Sequence[bytes], *, batch: int = 0) -> Verified:
    """Returns the records with these keys after a final batch, by default the newest one."""
    request = pb.ProveRequest(batch=batch, keys=[pb.RecordKey(raw=key) for key in keys])
    proof, anchor = await _fetch(client, l1, request)
    must(proof.kind != pb.PROOF_KIND_RANGE and set(proof.keys) == set(keys), "is for other keys")
    return Verified(verify_proof(anchor.root, proof), anchor)


async def prove_range(client: Client, l1: L1, start: bytes, end: bytes, *, batch: int = 0) -> Verified:
    """Returns all records with start <= key < end after a final batch. With an empty end, the range has none."""
    request = pb.ProveRequest(batch=batch, range=pb.KeyRange(to=end))
    setattr(request.range, "from", start)  # the field's name is a keyword
    proof, anchor = await _fetch(client, l1, request)
    must(proof.kind == pb.PROOF_KIND_RANGE and list(proof.keys) == [start, end], "is for another range")
    return Verified(verify_proof(anchor.root, proof), anchor)


async def verify_balance(client: Client, l1: L1, account: int, asset: int) -> VerifiedBalance:
    """Returns a balance after the newest final batch."""
    if not (0 <= account < 2**64 and 0 <= asset < 2**32):
        raise ValueError(f"account {account} must fit 64 unsigned bits, and asset {asset} 32")
    # The asset's record is proved too: with false decimals a true amount would read as another.
    asset_key, balance_key = struct.pack(">BI", 1, asset), struct.pack(">BQI", 4, account, asset)
    verified = await prove(client, l1, [asset_key, balance_key])
    if not (unit := verified.records[asset_key]):
        raise HoldfastError(f"asset {asset} does not exist in the final batch {verified.anchor.batch}")
    available, locked = struct.unpack(">QQ", verified.records[balance_key] or bytes(16))  # zero has no record
    return VerifiedBalance(available, locked, unit[0], verified.anchor)


async def _fetch(client: Client, l1: L1, request: pb.ProveRequest) -> tuple[pb.Proof, Anchor]:
    if not request.batch:
        request.head = pb.HEAD_FINALIZED
    answer = await client.call(lambda channel: pb.VerifyServiceStub(channel).Prove(request))
    anchor = await l1.anchor_of(answer.header)
    must(request.batch in (0, anchor.batch), f"is of batch {anchor.batch}, not of batch {request.batch}")
    return answer.proof, anchor
