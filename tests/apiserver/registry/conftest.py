"""An in-memory registry and a small client that calls it directly."""

from __future__ import annotations

from tests.support.apiserver.registry import (
    api,  # noqa: F401 (a fixture)
    kube,  # noqa: F401 (a fixture)
    registry,  # noqa: F401 (a fixture)
)
