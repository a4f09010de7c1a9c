"""Follows each page from top to bottom, with the crdkit that runs the tests."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.pages import PAGES, code_blocks
from tests.support.reader import QUICK_STARTS, follow_page, needs_bash, page_parameter, reader_terminal, runnable_blocks
from tests.support.terminal import Terminal

pytestmark = [pytest.mark.slow, needs_bash]


@pytest.fixture
def terminal(tmp_path: Path) -> Iterator[Terminal]:
    with reader_terminal(tmp_path, {}) as terminal:
        yield terminal


@pytest.mark.timeout(900, func_only=True)  # The limit does not cover the build of an example.
@pytest.mark.parametrize(
    "page", [page_parameter(page) for page in PAGES if page not in QUICK_STARTS and runnable_blocks(page)]
)
def test_page(page: str, build_caches: dict[str, str], tmp_path: Path) -> None:
    with reader_terminal(tmp_path, build_caches) as terminal:
        follow_page(page, terminal)


@pytest.mark.parametrize(
    ("markdown", "error"),
    [
        ("```sh\nfalse\ntrue\n```", "exited with 1"),
        ("```sh\nfalse | cat\n```", "exited with 1"),
        ("```console\n$ echo a\nb\n```", "The page shows"),
        ("```console\n$ false\n```", "exited with 1"),
        ("<!-- must succeed -->\n```console\n$ echo ok; false\nok\n```", "exited with 1"),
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
