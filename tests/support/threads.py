"""Check whether a function is offloaded to a worker thread."""

import threading
from types import ModuleType
from typing import Any

import pytest


def threads_of(monkeypatch: pytest.MonkeyPatch, module: ModuleType, name: str) -> list[bool]:
    """Patch a function and return a list that records, for each call, whether it ran in the current thread."""
    function, test_thread = getattr(module, name), threading.current_thread()
    calls: list[bool] = []

    def wrapper(*args: Any, **kwargs: Any) -> Any:
        calls.append(threading.current_thread() is test_thread)
        return function(*args, **kwargs)

    monkeypatch.setattr(module, name, wrapper)
    return calls
