"""The public Python API changes only together with its snapshot, and is imported on first use."""

from __future__ import annotations

import subprocess
import sys

import pytest

import crdkit
from scripts import public_api


def test_the_public_api_matches_its_snapshot() -> None:
    snapshot = public_api.PATH.read_text(encoding="utf-8")
    assert public_api.render() == snapshot, "if the change is intended, run python -m scripts.public_api"


def test_public_names_are_listed() -> None:
    assert set(crdkit.__all__) <= set(dir(crdkit))


def test_unknown_name_raises_attribute_error() -> None:
    with pytest.raises(AttributeError, match="module 'crdkit' has no attribute 'Server'"):
        _ = crdkit.Server


def test_import_loads_no_subpackages() -> None:
    code = "import sys, crdkit; print([name for name in sys.modules if name.startswith('crdkit.')])"
    assert (
        subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.strip() == "[]"
    )
