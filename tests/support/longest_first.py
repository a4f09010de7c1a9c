"""A pytest plugin that puts the longest tests at the front of the queue of pytest-xdist.

Those mostly wait for other processes. The short tests then use the cores in the meantime, and no worker starts a long
test while the others are finishing. ``pytest --durations=20`` shows when the list needs a change.
"""

from typing import Final

import pytest

_LONGEST: Final = (
    "tests/docs/test_quick_starts.py",
    "tests/clients/test_decoy.py",
    "tests/differential/test_version_migration.py",
    "tests/differential/test_version_losses.py",
    "tests/explore/",
    "tests/compat/",
    "tests/differential/",
    "tests/cli/commands/test_run_programs.py",
    "tests/console/",
    "tests/docs/",
    "tests/simulation/",
    "tests/clients/",
    "tests/e2e/",
    "tests/cli/",
    "tests/test_benchmarks.py",
)
_DIVISIBLE: Final = ("tests/explore/", "tests/compat/", "tests/docs/test_examples.py")
"""The modules whose tests may go to different workers. Those of any other may share a server, so they stay together."""


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if hasattr(config, "workerinput"):
        items.sort(key=_rank)
    if not config.getoption("loadgroup", default=False):  # pytest-xdist sets this in its workers.
        return
    for item in items:
        module = item.nodeid.partition("::")[0]
        if not module.startswith(_DIVISIBLE):
            item.add_marker(pytest.mark.xdist_group(module))


def _rank(item: pytest.Item) -> int:
    ranks = (rank for rank, prefix in enumerate(_LONGEST) if item.nodeid.startswith(prefix))
    return next(ranks, len(_LONGEST))
