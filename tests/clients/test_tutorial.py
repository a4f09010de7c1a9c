"""Follow the pytest tutorial, which also runs the kopf example."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.support.pytest_process import run_pytest

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/guides/pytest.md").read_text()
FILES = dict(re.findall(r"[Ss]ave this as `(\S+)`[^\n]*\n\n```\w+\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL))


def test_tutorial_shows_the_whole_example() -> None:
    paths = [path for path in (ROOT / "examples/kopf-operator").iterdir() if path.suffix in (".py", ".yaml", ".ini")]
    assert {path.name: FILES.get(path.name) for path in paths} == {path.name: path.read_text() for path in paths}
    assert PAGE.count("```python") == sum(name.endswith(".py") for name in FILES)


@pytest.mark.timeout(300)
def test_tutorial_passes_under_xdist(tmp_path: Path) -> None:
    for package in ("kopf", "kubernetes"):
        pytest.importorskip(package, reason=f"needs {package}: pip install {package}")
    for name, content in FILES.items():
        (tmp_path / name).write_text(content)
    process = run_pytest(tmp_path, "-n", "2")
    assert process.returncode == 0, process.stdout
