"""An in-memory registry and a small client that calls it directly."""

from __future__ import annotations

from tests.support.apiserver.registry import (
    api,
    kube,
    registry,
)

__all__ = ["api", "kube", "registry"]
