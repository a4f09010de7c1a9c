"""The bounds on the memory of a trace."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.trace import retention
from crdkit.apiserver.trace.entries import Category, Effects, Note, Origin, RequestEntry
from crdkit.apiserver.trace.trace import Trace, TraceOverflow


@pytest.fixture
def trace(monkeypatch: pytest.MonkeyPatch) -> Trace:
    monkeypatch.setattr(retention, "WINDOW_BYTES", 50_000)
    monkeypatch.setattr(retention, "ARCHIVE_BYTES", 50_000)
    return Trace()


def request(name: str, code: int = 200, **fields: Any) -> RequestEntry:
    info = RequestAttributes("update", "", "pods", "default", name)
    fields = {"origin": Origin.NETWORK, "user": "a", "agent": "", "status": None, "warnings": (), **fields}
    return RequestEntry(info=info, code=code, effects=Effects(), changed=False, **fields)


def kept(trace: Trace) -> list[tuple[str, int]]:
    return [(entry.name, entry.code) for entry, _ in trace.excerpt().entries if isinstance(entry, RequestEntry)]


@pytest.mark.slow
def test_loop_is_counted_and_keeps_the_rejection_before_it(trace: Trace) -> None:
    trace.add(request("first", 403))
    for _ in range(100_000):
        trace.add(request("loop"))
    entries, omitted = trace.excerpt()
    assert kept(trace)[0] == ("first", 403)
    assert (sum(repeats + 1 for _, repeats in entries), omitted) == (100_001, 0)
    assert len(entries) < 60


@pytest.mark.slow
@pytest.mark.parametrize("code", [200, 422])
def test_different_entries_are_omitted_before_an_early_rejection_and_its_success(trace: Trace, code: int) -> None:
    trace.add(request("first", 403))
    trace.add(request("first"))
    for number in range(5000):
        trace.add(request(f"other-{number}", code))
    entries, omitted = trace.excerpt()
    assert kept(trace)[:2] == [("first", 403), ("first", 200)]
    assert len(entries) + omitted == 5002
    assert len(entries) < 160


def test_success_of_a_create_is_not_thinned_out_among_those_of_other_names(trace: Trace) -> None:
    for name, code in (("x", 422), ("a", 201), ("x", 201), ("b", 201), *((f"other-{n}", 201) for n in range(500))):
        entry = request("", code)
        entry.effects.name = name
        trace.add(entry)
    assert kept(trace)[:2] == [("x", 422), ("x", 201)]


def test_requests_are_complete_or_an_error(trace: Trace) -> None:
    trace.add(request("first"))
    for number in range(1000):
        trace.add(Note(Category.LIMITATION, str(number)))
        trace.add(request(str(number), 401, origin=Origin.STRANGER))
    assert [entry.name for entry in trace.requests()] == ["first"]
    trace.add(request("large", body=bytes(50_000)))
    with pytest.raises(TraceOverflow):
        trace.requests()
    trace.forget_requests()
    assert trace.requests() == []
