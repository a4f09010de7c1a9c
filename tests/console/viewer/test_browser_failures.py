"""Chromium leads from a failed test to its object, to the writes of that object and to the errors in the logs."""

import pytest
from playwright.sync_api import expect

from tests.support.console.traces import END, SECTION, change, log, request, write_trace
from tests.support.console.ui_process import viewer_process

pytestmark = pytest.mark.slow

FAILED = SECTION | {"failed": True, "failure": "assert 1 == 2"}
SIZES = {f"key{number:03}": "small" for number in range(300)}
LINES = [
    FAILED,
    change("create", "a", 1, data=SIZES),
    change("update", "a", 2, data=dict.fromkeys(SIZES, "large"), time=102),
    change("create", "b", 3, {"finalizers": ["a.test/keep"]}, {"color": "teal"}, time=103),
    change("delete", "b", 4, verb="patch", time=104),
    request("patch", "b", revisions=[4], time=104),
    log(
        (105, "INFO Reconciling, no error so far"),
        (106, '{"level":"error","msg":"Reconciler error","error":"no quota","attempt":1}'),
        (107, '{"level":"error","msg":"Reconciler error","error":"no quota","attempt":2}'),
        (108, "E0110 12:00:00.000000 1 reflector.go:1] Failed to watch"),
    ),
    request("get", "a", time=109),
    END,
]


@pytest.fixture
def visit(page, tmp_path, monkeypatch):
    """Return a function that opens the trace with some URL parameters."""
    path = write_trace(tmp_path / "trace", LINES)
    path.write_bytes(path.read_bytes() + b"\n \n")  # As an editor or a chat may leave it.
    monkeypatch.setenv("TZ", "AHEAD-5:30")
    with viewer_process(path) as viewer:
        page.goto(viewer.link)
        expect(page.locator(".fact").first).to_be_visible()
        yield lambda query: page.goto(f"{viewer.url}#/trace?{query}")


@pytest.mark.usefixtures("visit")
def test_failed_assertion_opens_the_object_that_was_read_last_in_the_summarys_time_zone(page) -> None:
    expect(page.locator(".fact").first).to_contain_text("05:31:42.000")
    expect(page.get_by_role("region", name="ConfigMap default/a")).to_contain_text("05:31:42.000")
    expect(page.locator(".heading").first).to_contain_text("1970-01-01 05:31:40")


def test_link_leads_to_a_history_that_is_open_already(page, visit) -> None:
    page.set_viewport_size({"width": 420, "height": 700})
    visit("section=0")
    panel = page.get_by_role("region", name="ConfigMap default/a")
    expect(panel).not_to_be_focused()
    page.get_by_role("link", name="History of ConfigMap default/a").first.click()
    expect(panel).to_be_focused()
    expect(panel).to_be_in_viewport()


@pytest.mark.parametrize(
    ("words", "texts"),
    [
        ("patch metadata.finalizers", ["removed the last finalizer", 'metadata.finalizers: ["a.test/keep"] -> (none)']),
        ("patch teal", ['data.color: "teal" -> (none)']),
        ("update data.key299", ['data.key299: "small" -> "large"']),
    ],
)
def test_search_finds_what_a_write_has_changed(page, visit, words, texts) -> None:
    visit(f"tab=timeline&about={words}")
    for text in texts:
        expect(page.locator(".timeline li")).to_contain_text([text])


def test_summary_points_to_the_errors_in_a_log(page, visit) -> None:
    visit("tab=summary")
    errors = page.locator(".fact").filter(has_text=" operator")
    expect(errors).to_contain_text(["Failed to watch", 'operator, 2 times: {"level":"error"'])
    errors.first.get_by_role("link").click()
    expect(page.locator(".timeline li[aria-current]")).to_contain_text("Failed to watch")
    expect(page.locator(".timeline li:has(pre) .badge")).to_have_text(["log", "error", "error", "error"])
