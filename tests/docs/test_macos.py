"""Follows quick starts in the imitation of macOS, with the crdkit that runs the tests, which saves an installation."""

from pathlib import Path

import pytest

from tests.support import macos
from tests.support.reader import follow_page, needs_bash, reader_terminal

pytestmark = [pytest.mark.slow, needs_bash, macos.needs_linux]


@pytest.mark.parametrize("page", ["docs/quick-starts/python.md", "docs/quick-starts/operator.md"])
def test_quick_start(page: str, tmp_path: Path) -> None:
    with reader_terminal(tmp_path, {}) as terminal:
        terminal.check(macos.imitation(tmp_path))
        follow_page(page, terminal)
