"""A Kubernetes API server for testing operators and checking CRDs and manifests.

To validate objects against a CRD, start with `load`, which returns a `CRD`. To test an operator against a running
server, use `crdkit.testing`.
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from crdkit.apimachinery.meta.errors import ConversionFailed
    from crdkit.apimachinery.meta.paths import FieldPath, Wildcard
    from crdkit.checkers.dry_run.crd import CRD, InvalidCRD, NeedsWebhook, load
    from crdkit.checkers.dry_run.result import ValidationError, ValidationResult
    from crdkit.checkers.report.findings import Severity
    from crdkit.checkers.versions.tester.problems import Step
    from crdkit.checkers.versions.tester.results import ConversionFinding, ConversionReport
    from crdkit.checkers.versions.tester.tester import check_conversion

__all__ = [
    "CRD",
    "ConversionFailed",
    "ConversionFinding",
    "ConversionReport",
    "FieldPath",
    "InvalidCRD",
    "NeedsWebhook",
    "Severity",
    "Step",
    "ValidationError",
    "ValidationResult",
    "Wildcard",
    "check_conversion",
    "load",
]

# Each public name is imported on first use.
_MODULES: Final = {
    "CRD": "crdkit.checkers.dry_run.crd",
    "ConversionFailed": "crdkit.apimachinery.meta.errors",
    "ConversionFinding": "crdkit.checkers.versions.tester.results",
    "ConversionReport": "crdkit.checkers.versions.tester.results",
    "FieldPath": "crdkit.apimachinery.meta.paths",
    "InvalidCRD": "crdkit.checkers.dry_run.crd",
    "NeedsWebhook": "crdkit.checkers.dry_run.crd",
    "Severity": "crdkit.checkers.report.findings",
    "Step": "crdkit.checkers.versions.tester.problems",
    "ValidationError": "crdkit.checkers.dry_run.result",
    "ValidationResult": "crdkit.checkers.dry_run.result",
    "Wildcard": "crdkit.apimachinery.meta.paths",
    "check_conversion": "crdkit.checkers.versions.tester.tester",
    "load": "crdkit.checkers.dry_run.crd",
}


if not TYPE_CHECKING:  # A type checker would accept any misspelled name if it saw this function.

    def __getattr__(name: str) -> Any:
        module = _MODULES.get(name)
        if module is None:
            msg = f"module {__name__!r} has no attribute {name!r}"
            raise AttributeError(msg)
        value = globals()[name] = getattr(importlib.import_module(module), name)
        return value


def __dir__() -> list[str]:
    return __all__
