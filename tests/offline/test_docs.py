"""Runs the examples in docs/guides/validate.md, docs/guides/rules.md and docs/guides/diff.md."""

from __future__ import annotations

import doctest
import re
import shlex
from pathlib import Path

import pytest
from click.testing import CliRunner

from crdkit.cli.main import main
from crdkit.offline.lint.linter import RULES

DOCS = Path(__file__).parents[2] / "docs/guides"
PAGES = "".join((DOCS / page).read_text() for page in ("validate.md", "rules.md", "diff.md"))
FENCES = re.findall(r"^```(\w+)(?: ([\w.]+))?\n(.*?)^```$", PAGES, re.MULTILINE | re.DOTALL)


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for _, name, text in FENCES:
        if name:
            Path(name).write_text(text)


@pytest.mark.parametrize("console", [text for kind, _, text in FENCES if kind == "console"])
def test_console_examples(console: str) -> None:
    for command, expected in re.findall(r"^\$ crdkit (.*)\n((?:(?!\$ ).*\n)*)", console, re.MULTILINE):
        assert CliRunner().invoke(main, shlex.split(command)).output == expected


def test_python_examples() -> None:
    text = "\n".join(text for kind, _, text in FENCES if kind == "python")
    failures: list[str] = []
    runner = doctest.DocTestRunner(verbose=False)
    runner.run(doctest.DocTestParser().get_doctest(text, {}, "validate.md", None, 0), out=failures.append)
    assert "".join(failures) == ""
    assert runner.tries > 5


def test_every_lint_rule_is_documented() -> None:
    assert set(re.findall(r"`([a-z-]+)`(?=[^\n|]* \|)", PAGES)) >= {rule.id for rule in RULES}
