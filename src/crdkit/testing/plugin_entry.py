"""What pytest loads in every environment that has crdkit. It must not harm a suite whose pytest is too old.

An editable installation records the name of this module, so moving it would break pytest after a pull.
"""

import inspect
import sys
import threading
from collections.abc import Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any

import pytest


class _WithoutRewriting:
    """Imports crdkit's modules as if pytest's ``hook`` for rewriting asserts were not installed.

    pytest rewrites all modules of a plugin's distribution. It ignores the bytecode that pip has compiled, which costs a
    second in each new environment. Its marker for docstrings does not help: such a module is still compiled again.
    """

    def __init__(self, hook: object) -> None:
        self._hook = hook
        self._asking: set[tuple[int, str, int]] = set()
        """The thread, the module and the finder of each call in progress. A finder may ask all others, and so this."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        """Ask the later finders, such as those of coverage tools, for a module of crdkit."""
        if not name.startswith("crdkit."):
            return None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            call = threading.get_ident(), name, id(finder)
            if finder is self._hook or call in self._asking or not hasattr(finder, "find_spec"):
                continue
            self._asking.add(call)
            try:
                if spec := finder.find_spec(name, path, target):
                    return spec
            finally:
                self._asking.remove(call)
        return None


_hook: Any = __spec__.loader  # The hook has loaded this module, unless rewriting is off.
if _hook in sys.meta_path:
    sys.meta_path.insert(sys.meta_path.index(_hook), _WithoutRewriting(_hook))

if hasattr(pytest, "StashKey") and "wrapper" in inspect.signature(pytest.hookimpl).parameters:
    pytest_plugins = ["crdkit.testing.plugin.fixtures"]
else:

    @pytest.fixture(scope="session")
    def apiserver_session() -> None:
        """Fail, because crdkit needs a newer pytest."""
        pytest.fail("crdkit needs pytest 7 and pluggy 1.2: pip install --upgrade pytest pluggy", pytrace=False)

    @pytest.fixture
    def apiserver(apiserver_session: None) -> None:
        """Fail, because crdkit needs a newer pytest."""
