"""Follows a page of the documentation as a reader would, in a temporary directory with its own home directory."""

import os
import re
import shutil
import sys
from collections.abc import Mapping
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

from scripts.support import ROOT
from tests.support.examples import EXAMPLES, GENERATED, needs
from tests.support.pages import PAGES, Block, code_blocks
from tests.support.programs import require_user_namespaces
from tests.support.requirements import Requirement
from tests.support.terminal import Terminal, open_terminal

QUICK_STARTS = [page for page in PAGES if page.startswith("docs/quick-starts/") and code_blocks(ROOT / page)]
PROGRAMS = {"kubectl": Requirement.KUBECTL, "helm": Requirement.HELM, "flux": Requirement.FLUX}
PIP_DIRECTORIES = (".pip", ".config/pip", ".cache/pip")

needs_bash = pytest.mark.skipif(os.name != "posix" or not shutil.which("bash"), reason="needs bash")


def runnable_blocks(page: str) -> list[Block]:
    """Return the blocks of a page that can be run, without those that install crdkit."""
    return [block for block in code_blocks(ROOT / page) if not block.excluded and block.marker != "install"]


def programs_of(page: str) -> set[str]:
    """Return the programs that the commands of a page run, and that a machine may lack."""
    commands = "".join(block.source for block in runnable_blocks(page) if not block.filename)
    return set(re.findall(r"\b(cargo|flux|go|helm|kubectl|mvn) ", commands))


def page_parameter(page: str) -> object:
    """Return a page as the parameter of a test, with the marks for the examples that it builds."""
    return pytest.param(page, marks=[needs(program) for program in sorted(programs_of(page) & EXAMPLES.keys())])


def reader_terminal(directory: Path, variables: Mapping[str, str]) -> AbstractContextManager[Terminal]:
    """Open a terminal that has the examples, but not the developer's kubeconfig, data directory or git repository."""
    home = directory / "home"
    clone = directory / "crdkit"
    for name in PIP_DIRECTORIES:
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        if (Path.home() / name).exists():
            (home / name).symlink_to(Path.home() / name)
    shutil.copytree(ROOT / "examples", clone / "examples", ignore=GENERATED)
    private = ("XDG_", "KUBECONFIG", "KUBERNETES_", "PYTEST_", "GIT_")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(private)}
    environment |= {
        "HOME": str(home),
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "BROWSER": "true",
        "TMPDIR": str(directory),
        **variables,
    }
    return open_terminal(clone, environment, directory)


def follow_page(page: str, terminal: Terminal) -> None:
    """Run the blocks of a page, or skip the test if this machine lacks something that they need."""
    for program in programs_of(page) & PROGRAMS.keys():
        if terminal.run(f"command -v {program}")[0]:
            PROGRAMS[program].skip()
    if "this page need Linux with [user namespaces]" in (ROOT / page).read_text(encoding="utf-8"):
        require_user_namespaces()
    terminal.follow(runnable_blocks(page))
