"""Finds what was recorded of the releases. It lives outside the repository (jepsen/dataset/README.md)."""

import os
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]
RECORDS = Path(os.environ.get("HOLDFAST_SHARED") or CHECKOUT.parent / "shared").resolve() / "promises"
