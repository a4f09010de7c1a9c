"""The public API of the top-level package."""

from __future__ import annotations

import subprocess
import sys

import pytest

import crdkit

NAMES = [
    "ConversionFailed",
    "ConversionFinding",
    "ConversionReport",
    "check_conversion",
    "CRD",
    "InvalidCRD",
    "KubeVersion",
    "NeedsWebhook",
    "ValidationError",
    "ValidationResult",
    "load",
]


def test_public_names() -> None:
    assert set(crdkit.__all__) == set(NAMES)
    assert set(NAMES) <= set(dir(crdkit))
    assert all(getattr(crdkit, name) is not None for name in NAMES)


def test_unknown_name_raises_attribute_error() -> None:
    with pytest.raises(AttributeError, match="module 'crdkit' has no attribute 'Server'"):
        _ = crdkit.Server


def test_import_loads_no_subpackages() -> None:
    code = "import sys, crdkit; print([name for name in sys.modules if name.startswith('crdkit.')])"
    assert (
        subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.strip() == "[]"
    )
