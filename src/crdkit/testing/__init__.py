"""An in-process API server for tests. The pytest fixtures are in `crdkit.testing.plugin`."""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from crdkit.testing.server import Rejected, Server

__all__ = ["Rejected", "Server"]


def __getattr__(name: str) -> Any:
    """Import the server on first use, because pytest imports this package wherever crdkit is installed."""
    if name not in __all__:
        raise AttributeError(name)
    return getattr(importlib.import_module("crdkit.testing.server"), name)
