"""The fixtures of an in-memory registry and its client."""

from tests.support.apiserver.registry import (
    api,
    kube,
    registry,
)

__all__ = ["api", "kube", "registry"]
