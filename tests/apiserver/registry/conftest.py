"""The fixtures of an in-memory registry and its client."""

from __future__ import annotations

from tests.support.apiserver.registry import (
    api,
    kube,
    registry,
)

__all__ = ["api", "kube", "registry"]
