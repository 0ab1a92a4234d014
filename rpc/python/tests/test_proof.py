"""The verifier on the published vectors."""

import json
from typing import Any

import pytest
from google.protobuf import json_format

from holdfast import L1, Refuted, pb, verify_proof, weight
from rig import CHECKOUT

VECTORS = json.loads((CHECKOUT / "fsm" / "vectors.json").read_text())


def name(vector: dict[str, Any]) -> str:
    return str(vector["name"])


@pytest.mark.parametrize("vector", [v for v in VECTORS["proofs"] if v["holds"]], ids=name)
def test_a_valid_proof_shows_its_records_and_no_changed_bit_passes(vector: dict[str, Any]) -> None:
    root, proof = bytes.fromhex(vector["root"]), json_format.ParseDict(vector["file"], pb.Proof())
    got = [(key.hex(), None if value is None else value.hex()) for key, value in verify_proof(root, proof).items()]
    assert got == [(r["key"], r["value"] if r["present"] else None) for r in vector["records"]]
    valid = proof.encoding
    for i, byte in enumerate(valid):
        proof.encoding = valid[:i] + bytes([byte ^ 1 << i % 8]) + valid[i + 1 :]
        with pytest.raises(Refuted):
            verify_proof(root, proof)


@pytest.mark.parametrize("vector", [v for v in VECTORS["proofs"] if not v["holds"]], ids=name)
def test_an_invalid_proof_is_refuted(vector: dict[str, Any]) -> None:
    with pytest.raises(Refuted):
        verify_proof(bytes.fromhex(vector["root"]), json_format.ParseDict(vector["file"], pb.Proof()))


def test_weights_of_balances() -> None:
    balances = [record for record in VECTORS["records"] if record["name"].startswith("balance/")]
    assert balances
    for record in balances:
        assert weight(2, *map(int, record["name"].split("/")[1:])) == int(record["weight"])


def test_a_malformed_l1_is_refused() -> None:
    with pytest.raises(ValueError, match="http://"):
        L1("127.0.0.1:8545", "0x" + "ab" * 20)
    with pytest.raises(ValueError, match="40 hexadecimal"):
        L1("http://127.0.0.1:8545", "0xab")
