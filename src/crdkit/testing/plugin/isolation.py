"""The part of the pytest plugin that decides when to hide the user's clusters.

PYTEST_DONT_REWRITE, or pytest warns that `fixtures` has already imported this module.
"""

# ruff: noqa: PLC0415 (a pytest run that does not use crdkit imports as little as possible)
from __future__ import annotations

import atexit
import json
import os
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any, Final

import pytest

from crdkit.testing.plugin import detection

if TYPE_CHECKING:
    from crdkit.isolation.protection import Protection

PROTECTION: Final = pytest.StashKey["Protection"]()
_DETECTOR: Final = pytest.StashKey[detection.Detector]()
_FRAMEWORK: Final = ("_pytest.", "crdkit.")
_UNTIL_EXIT: Final[list[ExitStack]] = []
"""Keeps the protection alive. A worker of multiprocessing drops the exit handlers, and collecting it would end it."""
_SHARED_HOME: Final = "CRDKIT_SHARED_HOME"
"""The variable in which a worker of pytest-xdist gets the `Cover.home_variables` of the main process, as JSON."""


def protect(config: pytest.Config) -> Protection:
    """Hide the user's own clusters from now on. Raises `pytest.UsageError`."""
    if PROTECTION in config.stash:
        return config.stash[PROTECTION]
    from crdkit.isolation.protection import protected

    shared_home = json.loads(os.environ.pop(_SHARED_HOME, "{}"))
    for name in shared_home.keys() - {"HOME"}:  # A worker has inherited these, as any other child does.
        os.environ.pop(name, None)
    stack = ExitStack()
    try:
        config.stash[PROTECTION] = stack.enter_context(protected(shared_home))
    except OSError as error:
        raise pytest.UsageError(f"crdkit cannot hide your own clusters from the tests: {error}") from error
    if "PYTEST_XDIST_WORKER" in os.environ or not {"pytest", "py.test"}.isdisjoint(Path(sys.argv[0]).parts[-2:]):
        # A suite's threads and exit handlers outlast the session. A caller of pytest.main() gets its cluster back.
        _UNTIL_EXIT.append(stack)
        atexit.register(_close_in, os.getpid(), stack)
    else:
        config.add_cleanup(stack.close)
    return config.stash[PROTECTION]


def _close_in(pid: int, stack: ExitStack) -> None:
    if os.getpid() == pid:  # A forked child may run the exit handlers too.
        stack.close()


def is_needed_at_start(config: pytest.Config) -> bool:
    """Return whether a suite without settings for crdkit is known to use it, before any of its files is imported.

    Later, a ``conftest.py`` or pytest-xdist may have started a thread, which prevents the mount.
    """
    return _SHARED_HOME in os.environ or _detector(config).finds_in_arguments()


def _detector(config: pytest.Config) -> detection.Detector:
    return config.stash.setdefault(_DETECTOR, detection.Detector(config))


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Protect a suite that has loaded a module with ``pytest_plugins``, if that requests the fixtures."""
    config = session.config
    if PROTECTION not in config.stash:
        # An installed plugin is loaded for suites that do not use it, too.
        installed = {id(plugin) for plugin, _ in config.pluginmanager.list_plugin_distinfo()}
        modules = [each for each in config.pluginmanager.get_plugins() if isinstance(each, ModuleType)]
        own = [each for each in modules if id(each) not in installed and not each.__name__.startswith(_FRAMEWORK)]
        if _detector(config).finds_in(Path(each.__file__) for each in own if each.__file__):
            protect(config)


@pytest.hookimpl(tryfirst=True)
def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> None:
    """Protect a suite before pytest imports a file that requests the fixtures, and that was not foreseen."""
    config = parent.config
    if PROTECTION not in config.stash:
        paths = [*detection.conftests_above(module_path, config), module_path]
        if _detector(config).finds_in(paths):
            protect(config)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Protect a suite whose files do not name the fixtures, as if an installed plugin requests them."""
    if "apiserver_session" in getattr(item, "fixturenames", ()):
        protect(item.config)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_setupnodes(config: pytest.Config, specs: Sequence[Any]) -> None:
    """Give the workers of pytest-xdist the real ``HOME``, and their children the same separate one."""
    protection = config.stash.get(PROTECTION, None)
    if protection and protection.cover.home_variables:
        cover = protection.cover
        for spec in specs:
            if spec.popen:
                spec.env |= {"HOME": str(cover.machine.home), _SHARED_HOME: json.dumps(cover.home_variables)}


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, exitstatus: int, config: pytest.Config) -> None:
    """Say after a failure that the programs which the tests started had another ``HOME``."""
    protection = config.stash.get(PROTECTION, None)
    if protection and protection.cover.note and exitstatus == pytest.ExitCode.TESTS_FAILED:
        terminalreporter.write_line(protection.cover.note, yellow=True)
