"""Run the examples in docs/guides/versions.md."""

from __future__ import annotations

import doctest
import re
import shlex
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from crdkit.cli.main import main

PAGE = (Path(__file__).parents[2] / "docs/guides/versions.md").read_text()
FENCES = re.findall(r"^```(\w+)(?: ([\w.]+))?\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delitem(sys.modules, "ferries", raising=False)
    for _, name, source in FENCES:
        if name:
            Path(name).write_text(source)


@pytest.mark.parametrize("console", [source for kind, _, source in FENCES if kind == "console"])
def test_console_examples(console: str) -> None:
    for command, expected in re.findall(r"^\$ crdkit (.*)\n((?:(?!\$ ).*\n)*)", console, re.MULTILINE):
        assert CliRunner().invoke(main, shlex.split(command)).output == expected


def test_python_examples() -> None:
    source = "\n".join(source for kind, name, source in FENCES if kind == "python" and not name)
    failures: list[str] = []
    runner = doctest.DocTestRunner(verbose=False)
    runner.run(doctest.DocTestParser().get_doctest(source, {}, "versions.md", None, 0), out=failures.append)
    assert "".join(failures) == ""
    assert runner.tries > 3
