"""A devnet for each file that asks for one, and a client of it."""

from collections.abc import AsyncIterator, Iterator

import pytest

import rig
from holdfast import Client
from rig import Devnet


@pytest.fixture(scope="module")
def devnet(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Devnet]:
    with rig.start_devnet(tmp_path_factory.mktemp("devnet")) as started:
        yield started


@pytest.fixture
async def client(devnet: Devnet) -> AsyncIterator[Client]:
    async with Client(list(devnet.endpoints.values()), timeout=120) as connected:
        yield connected
