"""The directory of public CRDs, install manifests and test vectors that are not part of the repository.

It is named by the variable ``SHARED``, and is ``../shared`` by default. Tests that need it are skipped if it is
missing.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

SHARED: Final = Path(os.environ.get("SHARED", Path(__file__).resolve().parents[3] / "shared"))
