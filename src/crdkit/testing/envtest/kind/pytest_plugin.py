"""A pytest plugin that makes pytest-kind use the stand-in for ``kind``, instead of a download of the real program.

A copy of this file lies beside the stand-in. A suite's own interpreter imports that, so it must not import crdkit.
"""

import shutil
import sys
from pathlib import Path
from typing import Any


def pytest_configure() -> None:
    """Patch ``KindCluster``, since suites create instances of it without the fixture that has ``--kind-bin``."""
    module = sys.modules.get("pytest_kind.cluster")
    if module is None:
        return
    constructor = module.KindCluster.__init__

    def construct(cluster: Any, *args: Any, **kwargs: Any) -> None:
        constructor(cluster, *args, **kwargs)
        cluster.kind_path = Path(__file__).with_name("kind")
        if not cluster.kubectl_path.exists() and (kubectl := shutil.which("kubectl")):
            cluster.kubectl_path = Path(kubectl)

    module.KindCluster.__init__ = construct
