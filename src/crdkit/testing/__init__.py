"""An in-process Kubernetes API server for testing operators and CRDs.

With pytest, use the ``apiserver`` fixture, which is available wherever crdkit is installed. With other test
frameworks, use `Server` as a context manager.
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from crdkit.apiserver.test_hooks.role_check import Permission, RoleCheck
    from crdkit.isolation.guard import WrongCluster
    from crdkit.options.declarations import ServerOptions
    from crdkit.testing.backend import Response
    from crdkit.testing.client import Match
    from crdkit.testing.errors import (
        Cause,
        Denied,
        ManifestError,
        NotReady,
        Rejected,
        SimulationWarning,
        UnusedFaultWarning,
        WaitTimeout,
    )
    from crdkit.testing.faults import Fault, Faults
    from crdkit.testing.recording import RecordedRequest
    from crdkit.testing.server import AsyncMethods, Server, User
    from crdkit.testing.simulation import ExecRequest, PodMatch, Simulation
    from crdkit.testing.webhooks import AdmissionRequest, WebhookEndpoint, Webhooks

__all__ = [
    "AdmissionRequest",
    "AsyncMethods",
    "Cause",
    "Denied",
    "ExecRequest",
    "Fault",
    "Faults",
    "ManifestError",
    "Match",
    "NotReady",
    "Permission",
    "PodMatch",
    "RecordedRequest",
    "Rejected",
    "Response",
    "RoleCheck",
    "Server",
    "ServerOptions",
    "Simulation",
    "SimulationWarning",
    "UnusedFaultWarning",
    "User",
    "WaitTimeout",
    "WebhookEndpoint",
    "Webhooks",
    "WrongCluster",
]

_MODULES: Final = {
    "AdmissionRequest": "crdkit.testing.webhooks",
    "AsyncMethods": "crdkit.testing.server",
    "Cause": "crdkit.testing.errors",
    "Denied": "crdkit.testing.errors",
    "ExecRequest": "crdkit.testing.simulation",
    "Fault": "crdkit.testing.faults",
    "Faults": "crdkit.testing.faults",
    "ManifestError": "crdkit.testing.errors",
    "Match": "crdkit.testing.client",
    "NotReady": "crdkit.testing.errors",
    "Permission": "crdkit.apiserver.test_hooks.role_check",
    "PodMatch": "crdkit.testing.simulation",
    "RecordedRequest": "crdkit.testing.recording",
    "Rejected": "crdkit.testing.errors",
    "Response": "crdkit.testing.backend",
    "RoleCheck": "crdkit.apiserver.test_hooks.role_check",
    "Server": "crdkit.testing.server",
    "ServerOptions": "crdkit.options.declarations",
    "Simulation": "crdkit.testing.simulation",
    "SimulationWarning": "crdkit.testing.errors",
    "UnusedFaultWarning": "crdkit.testing.errors",
    "User": "crdkit.testing.server",
    "WaitTimeout": "crdkit.testing.errors",
    "WebhookEndpoint": "crdkit.testing.webhooks",
    "Webhooks": "crdkit.testing.webhooks",
    "WrongCluster": "crdkit.isolation.guard",
}


if not TYPE_CHECKING:  # A type checker would accept any misspelled name if it saw this function.

    def __getattr__(name: str) -> Any:
        """Import a name such as `Server` on first use, so that a pytest run that does not need it starts quickly."""
        if name not in _MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(importlib.import_module(_MODULES[name]), name)


def __dir__() -> list[str]:
    return __all__
