"""The CRDKIT_CODEGEN setting."""

from __future__ import annotations

import math

import pytest
from click.testing import CliRunner

from crdkit.cli.main import main
from crdkit.meta import codegen


@pytest.mark.parametrize(("mode", "runs"), [("", 7), ("auto", 7), ("always", 0), ("never", math.inf)])
def test_threshold(mode, runs, monkeypatch):
    monkeypatch.setenv("CRDKIT_CODEGEN", mode)
    assert codegen.threshold(7) == runs


def test_commands_reject_an_unknown_mode():
    result = CliRunner().invoke(main, ["cel", "1"], env={"CRDKIT_CODEGEN": "on"})
    assert result.exit_code == 2
    assert "CRDKIT_CODEGEN must be auto, always or never, not 'on'" in result.output
