import asyncio

import pytest


@pytest.fixture
def sleeps(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Provide the seconds that tasks ask to sleep. Unlike the time that passes, a busy machine does not add to them."""
    asked, sleep = [], asyncio.sleep

    def record(seconds: float):
        asked.append(seconds)
        return sleep(seconds)

    monkeypatch.setattr(asyncio, "sleep", record)
    return asked
