"""Checks Merkle proofs, by the sections "Tree" and "Proofs" of deploy/manual/reference/formats.md.

It shares no code with the replicas.
"""

import hashlib
import io
from dataclasses import dataclass

from . import v1 as pb
from .errors import Refuted

LEAF, KEY_BITS = 0xFFFF, 248
MAX_PROOF_BYTES = 16 << 20

Records = dict[bytes, bytes | None]


@dataclass
class Node:
    """A node of the proof. A pruned one has no key; a branch has that of some revealed leaf below it."""

    commitment: bytes
    key: bytes = b""
    value: bytes = b""
    label: int = LEAF
    children: tuple[Node, ...] = ()


def must(holds: bool, otherwise: str) -> None:
    if not holds:
        raise Refuted(f"the proof {otherwise}")


def number(key: bytes) -> int:
    return int.from_bytes(key[:31].ljust(31, b"\0"))


def bit(key: bytes, i: int) -> int:
    return number(key) >> (KEY_BITS - 1 - i) & 1


def commit(label: int, content: bytes) -> bytes:
    return label.to_bytes(2) + hashlib.sha256(content).digest()[:30]


def take(source: io.BytesIO, count: int) -> bytes:
    taken = source.read(count)
    must(len(taken) == count, "ends too early")
    return taken


def parse(source: io.BytesIO, turns: list[tuple[int, int]]) -> Node:
    """Reads a node. turns has the label of each branch above it, and the side that leads to the node."""
    tag, above = take(source, 1), turns[-1][0] if turns else -1
    if tag == b"\1":
        key = take(source, take(source, 1)[0])
        value = take(source, take(source, 1)[0])
        must(1 <= len(key) <= 31 and len(value) <= 30, "has a record of a length that none can have")
        must(all(i < 8 * len(key) and bit(key, i) == side for i, side in turns), "has a misplaced record")
        content = bytes([len(key), *key]).ljust(32, b"\0") + bytes([1, len(value), *value]).ljust(32, b"\0")
        return Node(commit(LEAF, content), key, value)
    if tag != b"\2":
        commitment = tag + take(source, 31)
        label = int.from_bytes(commitment[:2])
        must(label == LEAF or above < label < KEY_BITS, f"has the label {label} where it cannot be")
        return Node(commitment)
    label = take(source, 1)[0]
    must(above < label < KEY_BITS, f"has the label {label} where it cannot be")  # which also bounds the recursion
    left, right = parse(source, [*turns, (label, 0)]), parse(source, [*turns, (label, 1)])
    must(bool(left.key or right.key), "reveals a branch without a leaf")
    if left.key and right.key:
        must((number(left.key) ^ number(right.key)).bit_length() == KEY_BITS - label, "splits keys that differ earlier")
    return Node(commit(label, left.commitment + right.commitment), left.key or right.key, b"", label, (left, right))


def show_keys(node: Node, keys: list[bytes], records: Records) -> None:
    must(bool(node.key) == bool(keys), "hides a node on the path of a key" if keys else "reveals a needless node")
    for side, child in enumerate(node.children):
        show_keys(child, [key for key in keys if bit(key, node.label) == side], records)
    if not node.children and node.key in keys:
        records[node.key] = node.value


def show_range(node: Node, start: bytes, end: int, records: Records) -> None:
    must(bool(node.key), "hides a part of the range")
    if not node.children:
        if number(start) <= number(node.key) < end:
            records[node.key] = node.value
        return
    width = 1 << (KEY_BITS - 1 - node.label)  # of the interval of keys below each child
    lowest = number(node.key) // (2 * width) * (2 * width)
    needed = [max(low, number(start)) < min(low + width, end) for low in (lowest, lowest + width)]
    if not any(needed):
        needed[bit(start, node.label)] = True
    for child, need in zip(node.children, needed, strict=True):
        if need:
            show_range(child, start, end, records)
        else:
            must(not child.key, "reveals a needless node")


def verify_proof(root: bytes, proof: pb.Proof) -> Records:
    """Returns the value of each of the proof's keys, None for an absent one; or all records of its range, in order.

    It raises Refuted if the proof is not valid. The root must come from L1, and the caller must check `proof.kind` and
    `proof.keys` against what it asked for. `prove` and `prove_range` do both.
    """
    keys, ranged = list(proof.keys), proof.kind == pb.PROOF_KIND_RANGE
    counts = {
        pb.PROOF_KIND_SINGLE: len(keys) == 1,
        pb.PROOF_KIND_MULTI: len(keys) > 0,
        pb.PROOF_KIND_RANGE: len(keys) == 2,
    }
    must(proof.version <= 1, f"has version {proof.version}, and this package reads version 1")
    must(counts.get(proof.kind, False), "is of an unknown kind, or has the wrong number of keys for its kind")
    must(all(len(key) <= 31 and (ranged or key) for key in keys), "is for a key of a length that none can have")
    must(len(proof.encoding) <= MAX_PROOF_BYTES, "is longer than 16 MiB")
    source = io.BytesIO(proof.encoding)
    tree = parse(source, []) if proof.encoding else Node(bytes(32))
    must(not source.read(1), "has bytes left over")
    must(tree.commitment == root, f"leads to the root {tree.commitment.hex()}, not to {root.hex()}")
    records: Records = {} if ranged else dict.fromkeys(keys)
    if proof.encoding and ranged:
        show_range(tree, keys[0], number(keys[1]) if keys[1] else 1 << KEY_BITS, records)
    elif proof.encoding:
        show_keys(tree, keys, records)
    return records
