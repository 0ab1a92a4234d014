"""The rejections of "Policies" in deploy/manual/integrate/sequencer.md, for a lease that refuses no used client ids."""

from book import Json, number

MALFORMED, INVALID_ADDRESS, STATE_FULL, WITHDRAWAL_LIMIT = 1, 27, 32, 36
ADD_RECORDS = ("registerAsset", "createMarket", "openAccount", "importAccount", "importBalance", "importOrder")


class Policy:
    def __init__(self) -> None:
        self.item: Json = {}  # the stream's newest
        self.withdrawn: list[tuple[int, Json]] = []  # the withdrawals after its mark, with their sequences

    def replace(self, item: Json, sequence: int) -> None:
        self.item = item
        self.withdrawn = [w for w in self.withdrawn if w[0] > sequence]

    def accepted(self, transition: Json, sequence: int) -> None:
        if "withdraw" in transition:
            self.withdrawn.append((sequence, transition["withdraw"]))

    def rejection(self, transition: Json) -> int:
        """Returns the code for a well-formed transition, or 0 if the core may see it."""
        ((kind, t),) = transition.items()
        if kind in ("transfer", "openAccount") and self.item["programVersion"] < 2:
            return MALFORMED
        if kind in ("withdraw", "openAccount") and t["address"] == self.item["contract"]:
            return INVALID_ADDRESS
        for limit in self.item["withdrawals"]:
            if kind == "withdraw" and limit["asset"] == t["asset"]:
                gone = sum(number(w, "amount") for _, w in self.withdrawn if w["asset"] == t["asset"])
                if gone + number(t, "amount") > number(limit, "available"):
                    return WITHDRAWAL_LIMIT
        rests = kind == "place" and number(t, "price") and t["timeInForce"].endswith(("GTC", "POST_ONLY"))
        return STATE_FULL if self.item["stateFull"] and (rests or kind in ADD_RECORDS) else 0
