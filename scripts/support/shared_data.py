"""The directories of other projects' files, which are not part of the repository. Tests are skipped without them."""

import os
from pathlib import Path
from typing import Final

from scripts.support import ROOT

_MODULES: Final = Path(os.environ.get("TOOLS", ROOT / ".tools")) / "data"
"""The Go modules that ``make tools`` downloads for their data."""
CEL_CONFORMANCE: Final = _MODULES / "cel-spec/tests/simple/testdata"
GATEWAY_API: Final = _MODULES / "gateway-api"

SHARED: Final = Path(os.environ.get("SHARED", ROOT.parent / "shared"))
"""The collection of CRDs and install manifests from about a hundred projects. See CONTRIBUTING.md."""
