"""Follows each page from top to bottom, in a temporary directory with its own home directory."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.docs.terminal import Terminal, open_terminal
from tests.support import ROOT
from tests.support.pages import PAGES, Block, code_blocks
from tests.support.programs import require_user_namespaces
from tests.support.requirements import Requirement

pytestmark = pytest.mark.skipif(os.name != "posix" or not shutil.which("bash"), reason="needs bash")

INSTALL = bool(os.environ.get("CRDKIT_DOCS_INSTALL"))
"""Whether to run the installation steps, instead of using the crdkit that runs the tests."""
PROGRAMS = {"go": Requirement.GO, "kubectl": Requirement.KUBECTL, "helm": Requirement.HELM, "mvn": Requirement.MAVEN}
PIP_DIRECTORIES = (".pip", ".config/pip", ".cache/pip")


def runnable_blocks(page: str) -> list[Block]:
    return [
        block for block in code_blocks(ROOT / page) if not block.excluded and (INSTALL or block.marker != "install")
    ]


@pytest.fixture
def terminal(tmp_path: Path) -> Iterator[Terminal]:
    """Open a terminal that cannot reach the developer's kubeconfig, data directory or git repository."""
    home, clone = tmp_path / "home", tmp_path / "crdkit"
    for name in PIP_DIRECTORIES:
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        if (Path.home() / name).exists():
            (home / name).symlink_to(Path.home() / name)
    if INSTALL:
        subprocess.run(["git", "checkout-index", "--all", f"--prefix={clone}/"], cwd=ROOT, check=True)
    else:
        shutil.copytree(ROOT / "examples", clone / "examples", ignore=shutil.ignore_patterns("__pycache__"))
    private = ("XDG_", "KUBECONFIG", "KUBERNETES_", "PYTEST_", "GIT_")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(private)}
    environment |= {
        "HOME": str(home),
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "BROWSER": "true",
        "TMPDIR": str(tmp_path),
    }
    if shutil.which("go"):
        environment |= json.loads(subprocess.check_output(["go", "env", "-json", "GOENV", "GOPATH", "GOCACHE"]))
    with open_terminal(clone, environment, tmp_path) as terminal:
        yield terminal


@pytest.mark.slow
@pytest.mark.timeout(900)  # A first Go build takes minutes.
@pytest.mark.parametrize("page", [page for page in PAGES if runnable_blocks(page)])
def test_page(page: str, terminal: Terminal) -> None:
    blocks = runnable_blocks(page)
    commands = "".join(block.source for block in blocks if not block.filename)
    for program in re.findall(r"\b(go|kubectl|helm|mvn) ", commands):
        if terminal.run(f"command -v {program}")[0]:
            PROGRAMS[program].skip()
    if "this page need Linux with [user namespaces]" in (ROOT / page).read_text(encoding="utf-8"):
        require_user_namespaces()
    if "go test" in commands:
        status, _ = terminal.run("(cd && go list -m sigs.k8s.io/controller-runtime@latest)")
        if status:
            Requirement.GO.skip()
    if "mvn " in commands:
        status, _ = terminal.run("(cd && mvn --batch-mode --quiet help:system)")  # downloads a plugin
        if status:
            Requirement.MAVEN.skip()
    terminal.follow(blocks)


@pytest.mark.parametrize(
    ("markdown", "error"),
    [
        ("```sh\nfalse\ntrue\n```", "exited with 1"),
        ("```sh\nfalse | cat\n```", "exited with 1"),
        ("```console\n$ echo a\nb\n```", "The page shows"),
        ("```console\n$ false\n```", "exited with 1"),
        ("```python\n1 / 0\n```", "ZeroDivisionError"),
        ("```pycon\n>>> 1\n2\n```", "Failed example"),
        ("```yaml\na: b\n```", "give the block a file name"),
        ("<!-- server -->\n```sh\ncrdkit --wrong\n```", "No such option"),
    ],
)
def test_a_wrong_example_fails(markdown: str, error: str, terminal: Terminal, tmp_path: Path) -> None:
    (tmp_path / "page.md").write_text(markdown)
    with pytest.raises(AssertionError, match=error):
        terminal.follow(code_blocks(tmp_path / "page.md"))
