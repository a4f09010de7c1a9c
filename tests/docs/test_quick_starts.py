"""Follows each quick start, including its installation. That needs a package index."""

import shlex
import subprocess
from pathlib import Path

import pytest

from scripts.support import ROOT
from tests.support.pages import code_blocks
from tests.support.reader import QUICK_STARTS, follow_page, needs_bash, page_parameter, reader_terminal
from tests.support.terminal import Terminal

# The time limit does not cover the fixtures, which build the examples.
pytestmark = [needs_bash, pytest.mark.slow, pytest.mark.timeout(900, func_only=True)]


class Clone:
    """A copy of the files in git's index, with the one virtual environment that all quick starts install into."""

    def __init__(self, directory: Path) -> None:
        # Git does not check the owner of a repository that is named explicitly.
        command = ["git", "--git-dir=.git", "checkout-index", "--all", f"--prefix={directory}/"]
        subprocess.run(command, cwd=ROOT, check=True)
        self._directory = directory
        self._installed: set[str] = set()

    def install(self, commands: str, terminal: Terminal) -> None:
        """Run the installation commands of a page, or only activate the environment if another page had the same."""
        script = "source .venv/bin/activate" if commands in self._installed else commands
        terminal.check(f"export PIP_COMPILE=0\npushd {shlex.quote(str(self._directory))}\n{script}\npopd")
        self._installed.add(commands)
        assert Path(terminal.check("command -v crdkit").strip()).is_relative_to(self._directory)


def installation(page: str) -> str:
    return "".join(block.source for block in code_blocks(ROOT / page) if block.marker == "install")


@pytest.fixture(scope="module")
def clone(tmp_path_factory: pytest.TempPathFactory) -> Clone:
    return Clone(tmp_path_factory.mktemp("clone"))


# A page can use the packages of the pages before it, so those that install the fewest run first.
@pytest.mark.parametrize(
    "page", [page_parameter(page) for page in sorted(QUICK_STARTS, key=lambda page: len(installation(page).split()))]
)
def test_quick_start(page: str, clone: Clone, build_caches: dict[str, str], tmp_path: Path) -> None:
    with reader_terminal(tmp_path, build_caches) as terminal:
        clone.install(installation(page), terminal)
        follow_page(page, terminal)
