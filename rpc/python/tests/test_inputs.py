"""What the client decides without a replica: contexts, malformed transitions, and the policy in front of a core."""

from pathlib import Path

import pytest
from google.protobuf import json_format

from holdfast import Client, HoldfastError, pb
from holdfast.context import read_context
from holdfast.form import fault_of
from holdfast.policy import Gate
from rig import CHECKOUT

CONTEXT = '# a\n---\nendpoints: [a:1, "[::1]:2"]\ncredentials: café\nkey: {file: absent}\n'


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_context_is_read_as_editors_save_it(tmp_path: Path, encoding: str, line_end: str) -> None:
    (tmp_path / "context.yaml").write_text(CONTEXT, encoding, newline=line_end)
    assert read_context(tmp_path) == (["a:1", "[::1]:2"], tmp_path / "café")


def test_the_encoding_of_a_context_is_not_guessed(tmp_path: Path) -> None:
    (tmp_path / "context.yaml").write_text(CONTEXT, "cp1252")
    with pytest.raises(HoldfastError, match="line 4: the file is not text in UTF-8"):
        read_context(tmp_path)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "endpoints must list"),
        ("endpoints: a:1", "endpoints must list"),
        ("endpoints: [http://a:1]", "HOST:PORT"),
        ("- a:1", "keys with values"),
        ("endpoints: [a:1]\ncredential: c", "no key 'credential'"),
        ("endpoints: [a:1]\nendpoints: [b:1]", "twice"),
        ("endpoints: [a:1]\ncredentials: [c]", "single value"),
        ("endpoints: [a:1]\nl1: 'https://SECRET", "line 2"),
    ],
)
def test_a_malformed_context_is_refused(tmp_path: Path, text: str, message: str) -> None:
    (tmp_path / "other.yaml").write_text(text)
    with pytest.raises((HoldfastError, ValueError), match=message) as refused:
        Client(context=tmp_path / "other.yaml")
    assert "SECRET" not in str(refused.value)


def test_a_transition_is_malformed_exactly_if_a_replica_finds_it_so() -> None:
    for line in (CHECKOUT / "rpc/client/testdata/forms.txt").read_text().splitlines():
        verdict, text = line.split()
        assert (fault_of(json_format.Parse(text, pb.Transition())) is None) == (verdict == "valid"), line
    move = pb.Transition(amend=pb.Amend(account=1, order_id=1, price=1, keep_size=True))
    assert "needs a size in checked mode" in str(fault_of(move, checked=True))
    halt = pb.Transition(update_market=pb.UpdateMarket(market=1, status=pb.MARKET_STATUS_HALTED))
    assert "unless keep_fees is set" in str(fault_of(halt, checked=True))


def offer(gate: Gate, *transitions: pb.Transition) -> list[int]:
    """Returns the gate's answers. The core accepts what passes."""
    codes = []
    for transition in transitions:
        codes.append(gate.rejection(transition))
        if not codes[-1]:
            gate.accepted(transition)
    return codes


def withdraw(amount: int, address: bytes = b"a", asset: int = 1) -> pb.Transition:
    return pb.Transition(withdraw=pb.Withdraw(asset=asset, amount=amount, address=address))


def test_a_withdrawal_counts_once() -> None:
    gate = Gate(0)
    assert offer(gate, withdraw(30)) == [0]
    gate.replace(pb.Policy(withdrawals=[pb.WithdrawalAllowance(asset=1, available=110)]))
    gate.streamed(withdraw(10), own=False)
    assert offer(gate, withdraw(71)) == [36]
    gate.streamed(withdraw(30), own=True)
    assert offer(gate, withdraw(71), withdraw(60)) == [36, 0]
    gate.replace(pb.Policy(withdrawals=[pb.WithdrawalAllowance(asset=1, available=70)]))
    assert offer(gate, withdraw(11), withdraw(10)) == [36, 0]


def test_a_client_id_is_used_until_holdfast_frees_it() -> None:
    def place(account: int, client_id: int) -> pb.Transition:
        return pb.Transition(place=pb.Place(account=account, client_order_id=client_id))

    gate, quotas = Gate(5000), [pb.UsedIdQuota(total=2, of_account=2), pb.UsedIdQuota(total=4, of_account=1)]
    gate.replace(pb.Policy(used_id_quotas=quotas))
    assert offer(gate, place(1, 1), place(1, 2), place(1, 3), place(1, 0)) == [0, 0, 64, 0]
    assert offer(gate, place(2, 1), place(3, 1), place(4, 1)) == [0, 0, 64]
    gate.answered(place(1, 1), pb.Receipt(time_ms=100))
    gate.replace(pb.Policy(time_ms=6099, used_id_quotas=quotas))
    assert offer(gate, place(1, 1)) == [14]
    gate.replace(pb.Policy(time_ms=6100, used_id_quotas=quotas))
    assert offer(gate, place(1, 1), place(1, 2), place(4, 1)) == [64, 14, 0]


def test_the_gate_knows_the_addresses_the_program_version_and_a_full_state() -> None:
    gate, transfer = Gate(0), pb.Transition(transfer=pb.Transfer())
    gate.load(pb.Records(assets=[pb.Asset(id=1, token=b"t")]))
    assert offer(gate, transfer, pb.Transition(register_asset=pb.RegisterAsset(asset=2, token=b"u"))) == [1, 0]
    gate.replace(pb.Policy(program_version=2, contract=b"c", state_full=True))
    withdrawals = withdraw(1, b"c"), withdraw(1, b"t"), withdraw(1, b"u", 2), withdraw(1, b"t", 2)
    assert offer(gate, *withdrawals) == [27, 27, 27, 0]
    accounts = (pb.Transition(open_account=pb.OpenAccount(address=address)) for address in (b"c", b"a"))
    orders = (
        pb.Transition(place=pb.Place(type=pb.ORDER_TYPE_LIMIT, time_in_force=time_in_force))
        for time_in_force in (pb.TIME_IN_FORCE_GTC, pb.TIME_IN_FORCE_IOC)
    )
    assert offer(gate, transfer, *accounts, *orders) == [0, 27, 32, 32, 0]
