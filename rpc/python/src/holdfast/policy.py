"""Rejects what Holdfast's policy would, before the core matches it.

Holdfast rejects some transitions that the matching rules accept, by state that a core does not have. In checked mode
such a rejection would end the lease, because the core has executed the transition already. The gate may be stricter
than Holdfast, which trusts its rejections, but never laxer.
"""

import math
from collections import Counter, deque

from . import v1 as pb
from .client import Client

MALFORMED, DUPLICATE_CLIENT_ID, INVALID_ADDRESS, STATE_FULL, WITHDRAWAL_LIMIT, CLIENT_ID_QUOTA = 1, 14, 27, 32, 36, 64
MARGIN_MS = 1000  # how much longer than Holdfast the gate refuses a client id
ADD_RECORDS = ("register_asset", "create_market", "import_account", "import_balance", "import_order", "open_account")
RESTING = (pb.TIME_IN_FORCE_GTC, pb.TIME_IN_FORCE_POST_ONLY)

ClientId = tuple[int, int]  # the account and its id


class Gate:
    """Applies the stream's Policy during one round. A client id stays used for refuse_ms; with 0, none is refused."""

    def __init__(self, refuse_ms: int) -> None:
        self._refuse_ms = refuse_ms
        self._policy = pb.Policy()
        self._tokens: dict[int, bytes] = {}
        self._available: dict[int, int] = {}  # of each limited asset, at the stream's position
        self._pending = Counter[int]()  # withdrawn in the core, and not yet in the stream
        self._used: set[ClientId] = set()
        self._counts = Counter[int]()  # of those, by account
        # The ids of earlier leases may be refused for another time than those of this one, so each has its own queue.
        self._listed, self._own = deque[tuple[int, ClientId]](), deque[tuple[int, ClientId]]()

    def load(self, page: pb.Records) -> None:
        self._tokens.update((asset.id, asset.token) for asset in page.assets)

    def replace(self, policy: pb.Policy) -> None:
        self._policy, self._available = policy, {limit.asset: limit.available for limit in policy.withdrawals}
        for queue in (self._listed, self._own):
            while queue and queue[0][0] <= policy.time_ms:
                _, (account, client_id) = queue.popleft()
                self._used.discard((account, client_id))
                self._counts[account] -= 1
                if not self._counts[account]:
                    del self._counts[account]

    def streamed(self, transition: pb.Transition, own: bool) -> None:
        """Takes a transition of the stream. own says that the core has matched it before."""
        match transition.WhichOneof("kind"):
            case "register_asset":
                self._tokens[transition.register_asset.asset] = transition.register_asset.token
            case "withdraw":
                asset, amount = transition.withdraw.asset, transition.withdraw.amount
                if asset in self._available:
                    self._available[asset] -= amount
                if own:
                    self._pending[asset] -= amount

    async def list_used(self, client: Client) -> None:
        """Reads the ids that earlier leases and sessions have used. The lease must be held, and not trade yet."""
        request, more = pb.ListUsedIdsRequest(), self._refuse_ms > 0
        while more:
            page = await client.call(lambda c: pb.HolderServiceStub(c).ListUsedIds(request), timeout=math.inf)
            for used in page.ids:
                self._use((used.account, used.client_order_id))
                self._listed.append((used.until_ms, (used.account, used.client_order_id)))
            if more := page.more:
                request.after.CopyFrom(page.ids[-1])

    def rejection(self, transition: pb.Transition) -> int:
        """Returns the code with which the holder rejects a transition, or 0 if the core may see it."""
        kind, policy = transition.WhichOneof("kind"), self._policy
        if kind in ("transfer", "open_account") and policy.program_version < 2:
            return MALFORMED
        if client_id := self._id_of(transition):
            total, count = len(self._used), self._counts[client_id[0]]
            if client_id in self._used:
                return DUPLICATE_CLIENT_ID
            if not any(total < quota.total and count < quota.of_account for quota in policy.used_id_quotas):
                return CLIENT_ID_QUOTA
        if kind == "open_account" and transition.open_account.address == policy.contract:
            return INVALID_ADDRESS
        if kind == "withdraw":
            asset = transition.withdraw.asset
            if transition.withdraw.address in (policy.contract, self._tokens.get(asset)):
                return INVALID_ADDRESS
            if self._pending[asset] + transition.withdraw.amount > self._available.get(asset, math.inf):
                return WITHDRAWAL_LIMIT
        return STATE_FULL if policy.state_full and adds_record(transition) else 0

    def accepted(self, transition: pb.Transition) -> None:
        """Takes a transition that the core has accepted."""
        if client_id := self._id_of(transition):
            self._use(client_id)
        elif transition.HasField("register_asset"):
            self._tokens[transition.register_asset.asset] = transition.register_asset.token
        elif transition.HasField("withdraw"):
            self._pending[transition.withdraw.asset] += transition.withdraw.amount

    def answered(self, transition: pb.Transition, receipt: pb.Receipt) -> None:
        """Starts the time of the client id that an accepted transition has used."""
        if client_id := self._id_of(transition):
            self._own.append((receipt.time_ms + self._refuse_ms + MARGIN_MS, client_id))

    def _id_of(self, transition: pb.Transition) -> ClientId | None:
        """Returns the client id that a transition uses if it is accepted."""
        if self._refuse_ms and transition.place.client_order_id:
            return transition.place.account, transition.place.client_order_id
        return None

    def _use(self, client_id: ClientId) -> None:
        self._used.add(client_id)
        self._counts[client_id[0]] += 1


def adds_record(transition: pb.Transition) -> bool:
    rests = transition.place.type == pb.ORDER_TYPE_LIMIT and transition.place.time_in_force in RESTING
    return rests or transition.WhichOneof("kind") in ADD_RECORDS
