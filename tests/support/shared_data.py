"""The directory of public CRDs, install manifests and test vectors that are not part of the repository.

It is named by the variable ``SHARED``, and is ``../shared`` by default. Tests that need it are skipped if it is
missing, unless ``CRDKIT_REQUIRE_SHARED=1`` makes that an error.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

SHARED: Final = Path(os.environ.get("SHARED", Path(__file__).resolve().parents[3] / "shared"))

if os.environ.get("CRDKIT_REQUIRE_SHARED") == "1":
    for name in ("crds", "installs", "compat"):
        if not (SHARED / name).is_dir():
            raise FileNotFoundError(f"CRDKIT_REQUIRE_SHARED is set, but {SHARED / name} does not exist")
