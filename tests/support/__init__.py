"""Helpers shared by the tests of several packages: server processes, a minimal HTTP client and polling."""

import os

LONG_SOAK = os.environ.get("CRDKIT_SOAK") == "long"
"""Whether the soak and failover tests run at full size, as in ``make soak``."""
