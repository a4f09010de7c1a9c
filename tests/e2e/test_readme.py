"""Run the examples in README.md."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from crdkit.testing import Server
from tests.e2e.kubectl import NEWEST, Kubectl

ROOT = Path(__file__).parents[2]
README = (ROOT / "README.md").read_text()
PYTHON = re.findall(r"^```python\n(.*?)^```$", README, re.MULTILINE | re.DOTALL)
CONSOLE = re.findall(r"^```console\n(.*?)^```$", README, re.MULTILINE | re.DOTALL)


@pytest.fixture(autouse=True)
def _chdir_to_root(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)


def commands() -> Iterator[tuple[str, str]]:
    """Yield each kubectl command with the output that the README shows for it."""
    for text in CONSOLE:
        yield from re.findall(r"^\$ kubectl (.*)\n((?:(?!\$ ).*\n)*)", text, re.MULTILINE)


@pytest.mark.parametrize("kubectl", NEWEST, indirect=True)
def test_kubectl_output_matches(kubectl: Kubectl) -> None:
    for command, expected in commands():
        result = kubectl.run(*shlex.split(command))
        assert (command, lines(result.stdout + result.stderr)) == (command, lines(expected))


def lines(text: str) -> list[str]:
    return [line.rstrip() for line in text.rstrip().splitlines()]


@pytest.mark.parametrize("source", PYTHON)
def test_python_runs(source: str, apiserver: Server) -> None:
    namespace: dict[str, object] = {}
    exec(compile(source, "README.md", "exec"), namespace)
    for name, value in namespace.items():
        if name.startswith("test_") and callable(value):
            value(apiserver)


def test_examples_are_found() -> None:
    assert len(list(commands())) > 4
    assert len(PYTHON) == 2
