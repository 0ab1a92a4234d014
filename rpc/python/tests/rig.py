"""Real clusters for the tests, started with the commands that users run. .ci/python sets the environment."""

import asyncio
import contextlib
import os
import random
import re
import signal
import socket
import subprocess
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from pathlib import Path

from holdfast import L1, Client, Fates, Tenure, pb, run_core, weight

CHECKOUT, BINARY = Path(os.environ["HOLDFAST_CHECKOUT"]), os.environ["HOLDFAST_BINARY"]
NODES = ["node1", "node2", "node3"]
TICK = LOT = 10_000  # of market 1


def environment(directory: Path) -> dict[str, str]:
    """Keeps the programs from the user's own settings."""
    return {"PATH": os.environ["PATH"], "HOME": str(directory)}


def run(directory: Path, *command: str) -> str:
    done = subprocess.run(command, cwd=directory, env=environment(directory), capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class Devnet:
    """A devnet without an order flow. Its accounts 1 to 4 have funds for market 1."""

    def __init__(self, directory: Path, banner: str) -> None:
        def find(pattern: str) -> str:
            found = re.search(pattern, banner)
            assert found, f"{pattern} is not in {banner}"
            return found[1]

        self.directory = directory
        self.endpoints = dict(zip(NODES, find(r"HOLDFAST_ENDPOINTS=([\d.:,]+)").split(","), strict=True))
        self.pids = {node: int(find(rf"{node} is process (\d+)")) for node in NODES}
        self.l1 = L1(find(r"(http://\S+), chain id"), find(r"contract (0x\w{40})"), 1337)
        self.funded_key = find(r"key 0x(\w{64})")

    async def operate(self, *command: str) -> None:
        flags = ["--endpoints", ",".join(self.endpoints.values()), "--timeout", "2m"]
        await asyncio.to_thread(run, self.directory, BINARY, *command, *flags)


@contextlib.contextmanager
def start_devnet(directory: Path) -> Iterator[Devnet]:
    flags = "--processes --base-port 0 --duration 1ns --stay --accounts 4 --markets 1 --block-time 200ms --dir run"
    output = directory / "output"
    with output.open("w") as file:
        process = subprocess.Popen(
            [BINARY, "devnet", *flags.split()],
            cwd=directory,
            env=environment(directory),
            stdout=file,
            stderr=file,
            start_new_session=True,
        )
    try:
        while "curl" not in output.read_text():  # the banner has it after the addresses
            assert process.poll() is None, output.read_text()
            time.sleep(0.05)
        yield Devnet(directory, output.read_text())
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def free_base_port() -> int:
    while True:
        base = random.randrange(19_000, 30_000)  # above the releases' fixed ports, below those of outgoing connections
        with contextlib.suppress(OSError), contextlib.ExitStack() as sockets:
            for port in (base + kind + node for kind in (0, 100, 200) for node in (1, 2, 3)):
                sockets.enter_context(socket.create_server(("127.0.0.1", port)))
            return base


class SecureCluster:
    """Three replicas with mutual TLS and without an L1, which a test may kill, stop and restart."""

    def __init__(self, directory: Path) -> None:
        base, self.directory = free_base_port(), directory
        run(directory, BINARY, "init", "--dir", ".", "--tls", "--base-port", str(base))
        self.endpoints = {node: f"127.0.0.1:{base + 100 + i}" for i, node in enumerate(NODES, 1)}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, node: str) -> None:
        with (self.directory / f"{node}.log").open("a") as log:
            command = [BINARY, "node", "--config", f"{node}/holdfast.yaml"]
            # The tests share the compiled zkVM program, or each replica of each test would spend seconds on it.
            command += ["--set", f"zkvm.cache_dir={self.directory.parent / 'compiled'}"]
            self.processes[node] = subprocess.Popen(
                command, cwd=self.directory, env=environment(self.directory), stdout=log, stderr=log
            )

    def kill(self, node: str) -> None:
        self.processes[node].kill()
        self.processes[node].wait()

    def client(
        self, role: str = "sequencer", first: str = "node1", timeout: float = 120, try_timeout: float = 5
    ) -> Client:
        credentials = self.directory / "clients" / role
        return Client(
            starting_at(first, self.endpoints), credentials=credentials, timeout=timeout, try_timeout=try_timeout
        )

    async def operate(self, *command: str) -> None:
        flags = ["--endpoints", ",".join(self.endpoints.values()), "--credentials", "clients/operator"]
        await asyncio.to_thread(run, self.directory, BINARY, *command, *flags, "--timeout", "2m")


def starting_at(first: str, endpoints: dict[str, str]) -> list[str]:
    return [endpoints[node] for node in sorted(endpoints, key=lambda node: node != first)]


async def leader(client: Client, other_than: str = "") -> str:
    while True:
        status = await client.call(lambda channel: pb.AdminServiceStub(channel).Status(pb.StatusRequest()))
        if status.leader not in ("", other_than):
            return status.leader
        await asyncio.sleep(0.005)


async def lease(client: Client) -> pb.GetLeaseResponse:
    return await client.call(lambda channel: pb.CoreServiceStub(channel).GetLease(pb.GetLeaseRequest()))


def order(account: int, side: pb.Side.ValueType, ticks: int, client_id: int = 0) -> pb.Transition:
    place = pb.Place(market=1, account=account, side=side, price=ticks * TICK, size=LOT, client_order_id=client_id)
    place.type, place.time_in_force = pb.ORDER_TYPE_LIMIT, pb.TIME_IN_FORCE_GTC
    return pb.Transition(place=place)


def bid(client_id: int = 0) -> pb.Transition:
    """An order that rests."""
    return order(1, pb.SIDE_BID, 1, client_id)


async def history(client: Client, after: int) -> list[pb.AcceptedTransition]:
    """Returns the accepted transitions after a sequence."""
    found: list[pb.AcceptedTransition] = []
    async for message in client.follow(pb.FollowRequest(from_sequence=after + 1)):
        found += message.transitions.accepted
        if message.HasField("caught_up"):
            break
    return found


async def until(condition: Callable[[], object]) -> None:
    while not condition():  # noqa: ASYNC110
        await asyncio.sleep(0.01)


@contextlib.asynccontextmanager
async def running(*work: Coroutine[object, object, None]) -> AsyncIterator[list[asyncio.Task[None]]]:
    """Runs tasks until the block ends. If one of them fails, so does the block."""
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(each) for each in work]
        yield tasks
        for task in tasks:
            task.cancel()


class Mirror:
    """A trading core without a ledger. It follows by receipts, and matches deposits and orders that do not cross."""

    def __init__(self) -> None:
        self.orders: dict[int, tuple[int, int]] = {}  # weight and remaining size, by id
        self.sequence = self.loads = self.drift = 0

    def load(self, page: pb.Records, sequence: int) -> None:
        if page.first:
            self.orders, self.drift, self.loads = {}, 0, self.loads + 1
        for resting in page.orders:
            self.rest(resting.order.id, resting.order, resting.order.remaining)
        self.sequence = sequence

    def rest(self, order_id: int, o: pb.Order | pb.Place, size: int) -> None:
        self.orders[order_id] = weight(1, o.market, o.side - 1, o.price, o.account, o.client_order_id), size

    def apply(self, accepted: pb.AcceptedTransition) -> None:
        left = [(fill.maker_order_id, fill.maker_remaining) for fill in accepted.receipt.fills]
        for order_id, remaining in left + [(r.order_id, r.remaining) for r in accepted.receipt.reductions]:
            self.orders[order_id] = self.orders[order_id][0], remaining
        if accepted.transition.HasField("place"):
            self.rest(accepted.sequence, accepted.transition.place, accepted.receipt.remaining)
        self.sequence = accepted.sequence

    def checksums(self) -> pb.Checksums:
        return pb.Checksums(orders=sum((w * size for w, size in self.orders.values()), self.drift) % 2**64)

    def match(self, transition: pb.Transition) -> bool:
        self.sequence += 1
        if transition.HasField("place"):
            self.rest(self.sequence, transition.place, transition.place.size)
        return True

    def account(self, address: bytes) -> int:
        return 777


class Trader:
    """Hands the tenures of a core to the test."""

    def __init__(self, client: Client, name: str, *, checked: bool, standby: bool = False, lease: float = 120) -> None:
        self.core, self.tenures = Mirror(), asyncio.Queue[Tenure]()
        self.drifts: list[int] = []  # the core's, at each divergence
        self.fates: list[Fates] = []
        self.loop = run_core(
            client,
            self.core,
            name=name,
            trade=self.trade,
            checked=checked,
            standby=standby,
            with_receipts=True,
            lease_duration=lease,
            diverged=lambda _: self.drifts.append(self.core.drift),
            rolled_back=self.fates.append,
        )

    async def trade(self, tenure: Tenure) -> None:
        self.tenures.put_nowait(tenure)
        await asyncio.Future[None]()
