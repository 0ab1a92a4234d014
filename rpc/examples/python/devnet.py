"""The examples place orders that no trader asked for. So they first check that no real money is at stake."""

import re

import grpc

from api import channel, retry

admin_pb, admin_grpc = grpc.protos_and_services("holdfast/v1/admin.proto")
state_pb, state_grpc = grpc.protos_and_services("holdfast/v1/state.proto")

GENERATED = "ac000000.{16}0{15}1"  # the address that a devnet's order flow derives for account 1; nobody has its key


def check_devnet() -> None:
    """Exits unless the cluster is on a development chain, and account 1 is a devnet's."""
    chain = retry(admin_grpc.AdminServiceStub(channel).Status, admin_pb.StatusRequest()).chain_id
    if chain not in (1337, 31337):
        raise SystemExit(f"chain {chain} is not a development chain")
    found = retry(state_grpc.StateServiceStub(channel).GetAccount, state_pb.GetAccountRequest(account=1))
    address = found.account.address.hex()
    if not re.fullmatch(GENERATED, address):
        raise SystemExit(f"account 1 belongs to 0x{address}, not to a devnet")
