"""Checks the proof for one key, by the sections "Tree" and "Proofs" of fsm/FORMATS.md."""

import hashlib
import io

LEAF, KEY_BITS = 0xFFFF, 248


class Refuted(Exception):
    """The replica's evidence is wrong."""


def must(holds: bool, otherwise: str) -> None:
    if not holds:
        raise Refuted(f"the proof {otherwise}")


def bit(key: bytes, i: int) -> int:
    return key.ljust(31, b"\0")[i // 8] >> (7 - i % 8) & 1


def commit(label: int, content: bytes) -> bytes:
    return label.to_bytes(2, "big") + hashlib.sha256(content).digest()[:30]


def take(source: io.BytesIO, count: int) -> bytes:
    taken = source.read(count)
    must(len(taken) == count, "ends too early")
    return taken


def pruned(source: io.BytesIO, above: int) -> bytes:
    commitment = take(source, 32)
    label = int.from_bytes(commitment[:2], "big")
    must(label == LEAF or above < label < KEY_BITS, "has no commitment beside the key's path")
    return commitment


def revealed(source: io.BytesIO, key: bytes, labels: list[int]) -> tuple[bytes, bytes | None]:
    """Returns the commitment of a node on the key's path below these labels, and the key's value."""
    tag = take(source, 1)[0]
    if tag == 1:
        found = take(source, take(source, 1)[0])
        stored = take(source, take(source, 1)[0])
        must(1 <= len(found) <= 31 and len(stored) <= 30, "has a record of a length that none can have")
        must(all(i < 8 * len(found) and bit(found, i) == bit(key, i) for i in labels), "has a misplaced record")
        content = bytes([len(found), *found]).ljust(32, b"\0") + bytes([1, len(stored), *stored]).ljust(32, b"\0")
        return commit(LEAF, content), stored if found == key else None
    must(tag == 2, "hides a node on the key's path")
    label = take(source, 1)[0]
    must(max(labels, default=-1) < label < KEY_BITS, f"has the label {label} where it cannot be")
    if bit(key, label):
        left = pruned(source, label)
        right, value = revealed(source, key, [*labels, label])
    else:
        left, value = revealed(source, key, [*labels, label])
        right = pruned(source, label)
    return commit(label, left + right), value


def verify_key(root: bytes, key: bytes, proof: bytes) -> bytes | None:
    """Returns the key's value, or None if it is absent. The root must come from L1, and the key from the caller."""
    source = io.BytesIO(proof)
    computed, value = revealed(source, key, []) if proof else (bytes(32), None)
    must(not source.read(1), "has bytes left over")
    must(computed == root, f"leads to the root {computed.hex()}, not to {root.hex()}")
    return value
