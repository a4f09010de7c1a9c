"""The helpers that tests share. Those for one package of crdkit are in the subpackage with its name."""

import os

LONG_SOAK = os.environ.get("CRDKIT_SOAK") == "long"
"""Whether the soak and failover tests run at full size, as in ``make soak``."""
