"""The bounds on the memory of a trace."""

from typing import Any

import pytest

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.storage.types import Revision
from crdkit.apiserver.trace import retention
from crdkit.apiserver.trace.entries import Category, Delivery, Effects, Note, Origin, RequestEntry, Subject, Watcher
from crdkit.apiserver.trace.trace import Trace, TraceOverflow, WatchRecorder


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
def test_different_entries_are_omitted_before_an_early_rejection(trace: Trace, code: int) -> None:
    trace.add(request("first", 403))
    for number in range(5000):
        trace.add(request(f"other-{number}", code))
    entries, omitted = trace.excerpt()
    assert kept(trace)[0] == ("first", 403)
    assert len(entries) + omitted == 5001
    assert len(entries) < 160


def test_deliveries_share_an_entry_until_a_reader_has_seen_it(trace: Trace, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.trace.trace.DELIVERY_SECONDS", 600)
    recorder = WatchRecorder(trace, Watcher("a", "", Subject("Pod", "", "")))
    recorder.deliver(Revision(1))
    recorder.deliver(Revision(2))
    trace.excerpt()
    recorder.deliver(Revision(3))
    recorder.end()
    deliveries = [entry for entry, _ in trace.excerpt().entries if isinstance(entry, Delivery)]
    assert [(entry.revisions, entry.has_ended) for entry in deliveries] == [([1, 2], False), ([3], False), ([], True)]


def test_long_names_of_watches_count_toward_the_limit(trace: Trace) -> None:
    for number in range(40):
        WatchRecorder(trace, Watcher("a", "", Subject("Pod", "", f"{number}" * 20_000))).end()
    assert len(trace.excerpt().entries) < 5


def test_requests_are_complete_or_an_error(trace: Trace) -> None:
    trace.add(request("first"))
    for number in range(1000):
        trace.add(Note(Category.LIMITATION, str(number)))
        trace.add(request(str(number), 401, origin=Origin.UNAUTHENTICATED))
    assert [entry.name for entry in trace.requests()] == ["first"]
    trace.add(request("large", body=bytes(50_000)))
    with pytest.raises(TraceOverflow):
        trace.requests()
    trace.forget_requests()
    assert trace.requests() == []
