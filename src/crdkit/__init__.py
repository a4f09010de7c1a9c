"""A Kubernetes API server for testing operators and checking CRDs and manifests.

To validate objects against a CRD, start with `load`, which returns a `CRD`. To test an operator against a running
server, use `crdkit.testing`.
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from crdkit.apimachinery.meta.errors import ConversionFailed
    from crdkit.apimachinery.meta.version import KubeVersion
    from crdkit.checkers.dry_run.crd import CRD, InvalidCRD, NeedsWebhook, load
    from crdkit.checkers.dry_run.result import ValidationError, ValidationResult
    from crdkit.checkers.versions.tester.results import ConversionFinding, ConversionReport
    from crdkit.checkers.versions.tester.tester import check_conversion

__all__ = [
    "CRD",
    "ConversionFailed",
    "ConversionFinding",
    "ConversionReport",
    "InvalidCRD",
    "KubeVersion",
    "NeedsWebhook",
    "ValidationError",
    "ValidationResult",
    "check_conversion",
    "load",
]

# Each public name is imported on first use.
_MODULES: Final = {
    "ConversionFailed": "crdkit.apimachinery.meta.errors",
    "ConversionFinding": "crdkit.checkers.versions.tester.results",
    "ConversionReport": "crdkit.checkers.versions.tester.results",
    "CRD": "crdkit.checkers.dry_run.crd",
    "InvalidCRD": "crdkit.checkers.dry_run.crd",
    "KubeVersion": "crdkit.apimachinery.meta.version",
    "NeedsWebhook": "crdkit.checkers.dry_run.crd",
    "ValidationError": "crdkit.checkers.dry_run.result",
    "ValidationResult": "crdkit.checkers.dry_run.result",
    "check_conversion": "crdkit.checkers.versions.tester.tester",
    "load": "crdkit.checkers.dry_run.crd",
}


def __getattr__(name: str) -> Any:
    module = _MODULES.get(name)
    if module is None:
        msg = f"module {__name__!r} has no attribute {name!r}"
        raise AttributeError(msg)
    value = globals()[name] = getattr(importlib.import_module(module), name)
    return value


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
