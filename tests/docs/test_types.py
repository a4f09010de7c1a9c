"""The Python examples pass ``mypy --strict`` and pyright, as they would in a user's project.

To stay short, the examples have no annotations. They are added here: ``Server`` for crdkit's fixtures, and ``Any``
for everything else.
"""

import ast
import doctest
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from scripts.support import ROOT
from tests.support.pages import PAGES, code_blocks
from tests.support.requirements import Requirement

pytestmark = [pytest.mark.slow, pytest.mark.timeout(600), pytest.mark.xdist_group("types")]

USES_CRDKIT = re.compile(r"\b(import crdkit|from crdkit|apiserver)\b")
HEADER = "import typing\nimport crdkit.testing\n"
MISTAKES = """\
import crdkit, crdkit.testing
crdkit.lode("crd.yaml")
crdkit.testing.Sever()
crdkit.load("crd.yaml").stored
crdkit.testing.Server().monitor()
crdkit.testing.Server(simulated=True)
crdkit.testing.Server(event_ttl="1h")
"""
"""Each line but the first has a name that is misspelled or internal, or a value of the wrong type."""


def examples_of(page: str) -> list[str]:
    """Return the examples of a page that use crdkit. Its interactive blocks form one example."""
    blocks = code_blocks(ROOT / page)
    sources = [block.source for block in blocks if block.language == "python"]
    session = "\n".join(block.source for block in blocks if block.language == "pycon")
    sources.append("".join(example.source for example in doctest.DocTestParser().get_examples(session)))
    return [source for source in sources if USES_CRDKIT.search(source)]


def annotated(source: str) -> str:
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            # With Any, pyright takes an asynchronous generator for a coroutine.
            yields = isinstance(node, ast.AsyncFunctionDef) and any(isinstance(n, ast.Yield) for n in ast.walk(node))
            node.returns = node.returns or ast.Name("typing.AsyncGenerator[typing.Any]" if yields else "typing.Any")
            for parameter in ast.walk(node.args):
                if isinstance(parameter, ast.arg) and not parameter.annotation:
                    is_fixture = parameter.arg in ("apiserver", "apiserver_session")
                    parameter.annotation = ast.Name("crdkit.testing.Server" if is_fixture else "typing.Any")
    return HEADER + ast.unparse(tree) + "\n"


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("project")
    for page in PAGES:
        if not page.startswith("docs/development/"):  # Those are about crdkit's own code.
            for number, source in enumerate(examples_of(page)):
                name = re.sub(r"\W", "_", page.removesuffix(".md"))
                (directory / f"{name}_{number}.py").write_text(annotated(source))
    assert len(list(directory.iterdir())) > 10
    (directory / "mistakes.py").write_text(MISTAKES)
    return directory


def check_only_the_mistakes_are_reported(errors: list[tuple[str, int, str]]) -> None:
    assert [error for error in errors if error[0] != "mistakes.py"] == []
    assert {line for _, line, _ in errors} == {2, 3, 4, 5, 6, 7}


def test_mypy(project: Path) -> None:
    # The examples import the reader's own modules, and libraries without types.
    command = [sys.executable, "-m", "mypy", "--strict", "--ignore-missing-imports", "--output=json", "."]
    command.append("--untyped-calls-exclude=kubernetes")
    output = subprocess.run(command, cwd=project, capture_output=True, text=True, check=False).stdout
    errors = [json.loads(line) for line in output.splitlines() if line]
    check_only_the_mistakes_are_reported([(error["file"], error["line"], error["message"]) for error in errors])


@Requirement.PYRIGHT.skip_unless(shutil.which("pyright"))
def test_pyright(project: Path) -> None:
    settings = {"reportMissingImports": False, "reportUnusedExpression": False}
    (project / "pyrightconfig.json").write_text(json.dumps(settings))
    command = ["pyright", "--outputjson", "--pythonpath", sys.executable]
    output = subprocess.run(command, cwd=project, capture_output=True, text=True, check=False).stdout
    errors = json.loads(output)["generalDiagnostics"]
    check_only_the_mistakes_are_reported(
        [(Path(error["file"]).name, error["range"]["start"]["line"] + 1, error["message"]) for error in errors]
    )
