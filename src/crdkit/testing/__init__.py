"""An in-process Kubernetes API server for testing operators and CRDs.

With pytest, use the ``apiserver`` fixture, which is available wherever crdkit is installed. With other test
frameworks, use `Server` as a context manager.
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any, Final

from crdkit.testing.errors import (
    Cause,
    Denied,
    ManifestError,
    NotReady,
    Rejected,
    SimulationWarning,
    UnusedFaultWarning,
    WaitTimeout,
    WrongCluster,
)

if TYPE_CHECKING:
    from crdkit.apiserver.auth.user import User
    from crdkit.testing.server import Server
    from crdkit.testing.simulation import ExecRequest
    from crdkit.testing.webhooks import AdmissionRequest

__all__ = [
    "AdmissionRequest",
    "Cause",
    "Denied",
    "ExecRequest",
    "ManifestError",
    "NotReady",
    "Rejected",
    "Server",
    "SimulationWarning",
    "UnusedFaultWarning",
    "User",
    "WaitTimeout",
    "WrongCluster",
]

_MODULES: Final = {
    "AdmissionRequest": "crdkit.testing.webhooks",
    "ExecRequest": "crdkit.testing.simulation",
    "Server": "crdkit.testing.server",
    "User": "crdkit.apiserver.auth.user",
}


def __getattr__(name: str) -> Any:
    """Import public names such as `Server` on first use, so that pytest runs that do not need them start quickly."""
    if name not in _MODULES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(importlib.import_module(_MODULES[name]), name)


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
