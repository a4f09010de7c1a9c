"""The commands without the optional dependencies."""

from __future__ import annotations

import subprocess
import sys

WITHOUT_LIGHTKUBE = """
import sys
from importlib import metadata
sys.modules["lightkube"], metadata.distributions = None, lambda **_: []
from click.testing import CliRunner
from crdkit.cli.main import main
for command in ("lint cluster:", "versions migrate-storage", "generate schema"):
    result = CliRunner().invoke(main, command, catch_exceptions=False)
    print(result.exit_code, result.output, end="")
"""


def test_only_connecting_to_a_cluster_needs_lightkube(tmp_path) -> None:
    lines = subprocess.check_output([sys.executable, "-c", WITHOUT_LIGHTKUBE], text=True, cwd=tmp_path).splitlines()
    hint = "2 crdkit: connecting to a cluster needs lightkube 1.x: run pip install '.[cluster]' in a clone of crdkit"
    assert lines == [hint, hint, "0 Wrote 2 schemas to .schemas"]
