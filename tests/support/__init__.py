"""The helpers that tests share. Those for one package of crdkit are in the subpackage with its name."""

import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
"""The root of the repository."""
LONG_SOAK = os.environ.get("CRDKIT_SOAK") == "long"
"""Whether the soak and failover tests run at full size, as in ``make soak``."""
