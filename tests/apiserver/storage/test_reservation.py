"""Revisions of an in-memory store across restarts."""

import pytest

from crdkit.apiserver.storage import reservation
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.reservation import RevisionReservation
from crdkit.apiserver.storage.types import ABSENT, Compacted, Revision


@pytest.mark.parametrize("writes", [0, 2, 3, 4, 10])
async def test_revisions_of_an_earlier_run_are_compacted(tmp_path, monkeypatch, writes):
    monkeypatch.setattr(reservation, "BLOCK_SIZE", 3)
    first = MemoryDriver(reservation=RevisionReservation(tmp_path))
    for number in range(writes):
        await first.put(f"/{number}", b"", expected=ABSENT)
    second = MemoryDriver(reservation=RevisionReservation(tmp_path))
    with pytest.raises(Compacted):
        await second.read("", at=await first.revision())
    assert len(list(tmp_path.iterdir())) == 1


def test_slower_server_does_not_lower_a_shared_reservation(tmp_path):
    slow, fast = RevisionReservation(tmp_path), RevisionReservation(tmp_path)
    fast.cover(Revision(900_000))
    slow.cover(Revision(50_000))
    assert RevisionReservation(tmp_path).start > 900_000
