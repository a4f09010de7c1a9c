"""A trace in Chromium: that of a real failed test, a hostile one and a large one."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.support.console.traces import END, SECTION, change, failed_trace, log, request, wait, write_trace
from tests.support.console.ui_process import bearer, viewer_process

pytestmark = pytest.mark.slow

OPERATOR = "database-operator (system:serviceaccount:default:operator)"
HOSTILE = "<img id=injected src=//evil.example>\u202e\x1b[2J\U000e0041"
ESCAPED = r"<img id=injected src=//evil.example>\u202e\u001b[2J\U000e0041"


@pytest.fixture(scope="module")
def signed_in(tmp_path_factory):
    with viewer_process(failed_trace(tmp_path_factory.mktemp("suite"))) as viewer:
        yield viewer.url, viewer.http.post("/console/session", headers=bearer(viewer.code)).json()["id"]


@pytest.fixture
def visit(page, signed_in):
    """Return a function that opens the trace of the failed test with some parameters."""
    url, session = signed_in
    page.add_init_script(f"localStorage.setItem('crdkit.session', {json.dumps(session)})")
    return lambda query: page.goto(f"{url}#/trace?{query}")


def test_facts_lead_to_histories_and_requests(page, visit) -> None:
    visit("")
    expect(page.get_by_role("heading", level=1)).to_have_text("test_databases.py::test_database_gets_its_config")
    expect(page.locator(".failure")).to_contain_text('apiserver.wait_for("ConfigMap", "orders"')
    statements = page.get_by_label("Creation and deletion").get_by_role("listitem")
    expect(statements).to_contain_text([f"Created by {OPERATOR}.", 'because its ownerReference has the UID "orders"'])

    page.get_by_role("link", name="History of Database default/orders").click()
    newest = page.locator(".panel").get_by_role("article").first
    expect(newest).to_contain_text(f"patch /status by {OPERATOR}")
    expect(newest.locator(".diff .tone-success")).to_have_text(["+ status:", "+ phase: Ready"])
    page.get_by_role("tab", name="Events").click()
    expect(newest).to_contain_text("It is up")

    for fact, row in (
        ("system:serviceaccount:default:operator lacked", "cannot create resource"),
        ("dropped status", "Dropped: status.endpointURL"),
    ):
        page.get_by_role("article").filter(has_text=fact).get_by_role("link", name="Show in the timeline").click()
        expect(page.locator(".timeline li")).to_have_text([re.compile(row)])
        page.go_back()

    page.get_by_label("Section", exact=True).select_option("0")
    expect(page.get_by_text("No facts")).to_be_visible()


@pytest.mark.parametrize("width", [1400, 400])
def test_link_opens_on_the_failure_of_a_test(page, tmp_path, width) -> None:
    failed = SECTION | {"failed": True}
    second = failed | {"title": "test_b", "failure": "assert ready"}
    lines = [failed, END, second, change("create", "b", 1), request("patch", "b", 422), wait("b", 5), END]
    page.set_viewport_size({"width": width, "height": 700})
    with viewer_process(write_trace(tmp_path / "trace", lines), "--test", "test_b") as viewer:
        page.goto(viewer.link)
        panel = page.get_by_role("region", name="ConfigMap default/b")
        expect(panel.locator("article .badge")).to_have_text(["422", "Added"])
        expect(page.get_by_text("assert ready")).to_be_in_viewport()
        page.get_by_role("button", name="Close").click()
        page.reload()
        expect(page.get_by_text("assert ready")).to_be_visible()
        expect(panel).to_have_count(0)
        page.get_by_label("Section", exact=True).select_option("0")
        expect(page.get_by_text("No facts")).to_be_visible()
        expect(panel).to_have_count(0)


def test_history_opens_at_the_end_of_the_wait(page, tmp_path) -> None:
    later = [change("update", "a", number, data={"step": str(number)}, time=150) for number in range(2, 20)]
    lines = [SECTION, change("create", "a", 1, data={"step": "first"}), wait("a", 5), *later, END]
    with viewer_process(write_trace(tmp_path / "trace", lines)) as viewer:
        page.goto(viewer.link)
        expect(page.get_by_text("The wait ended at")).to_be_in_viewport()
        expect(page.get_by_text("Added")).to_be_in_viewport()
        page.get_by_role("button", name="Previous").click()
        expect(page.locator(".diff").first).to_contain_text("19")
        expect(page.get_by_text("The wait ended at")).to_have_count(0)


def test_wait_and_time_axis_lead_to_their_time(page, tmp_path) -> None:
    output = log(*[(100.1 + number / 4, f"line {number}") for number in range(396)])
    discovery = request("get", "", resource="", path="/version", time=100)
    lines = [SECTION, discovery, wait("a", 10, time=190), output, END]
    with viewer_process(write_trace(tmp_path / "trace", lines)) as viewer:
        page.goto(viewer.link)
        page.get_by_role("link", name="Show in the timeline").click()
        current = page.locator(".timeline [aria-current]")
        expect(current).to_contain_text("Failed after: 10.0 s")
        expect(current).to_be_in_viewport()
        expect(page.get_by_text("line 320")).to_be_in_viewport()

        axis = page.get_by_role("slider", name="Time")
        axis.click(position={"x": axis.bounding_box()["width"] * 40 / 99, "y": 10})
        expect(current).to_contain_text("line 160")
        expect(current).to_be_in_viewport()
        axis.press("ArrowRight")
        expect(current).to_contain_text("line 164")

        page.get_by_label("Logs").uncheck()
        page.get_by_role("searchbox").clear()
        expect(page.locator(".timeline .badge")).to_have_text(["wait"])
        page.get_by_label("Discovery").check()
        expect(page.locator(".timeline .badge")).to_have_text(["200", "wait"])


def test_timeline_keeps_its_filters_in_the_url(page, visit) -> None:
    visit("tab=timeline")
    rows = page.locator(".timeline li")
    page.get_by_label("Status").select_option("Rejected")
    expect(rows.locator(".badge")).to_have_text(["404", "403", "404"])
    page.get_by_label("Status").select_option("")
    page.get_by_label("Client").select_option(OPERATOR)
    page.get_by_label("Find a name, message or value").press_sequentially("configmap engine")
    page.reload()
    expect(rows).to_have_text([re.compile("201create ConfigMap default/orders")])


def test_object_that_nobody_created(page, visit) -> None:
    visit("tab=objects")
    page.get_by_role("link", name="ConfigMap default/defaults").click()
    expect(page.get_by_label("Creation and deletion")).to_contain_text(re.compile("did not exist.*Nobody has created"))
    page.get_by_label("Find a kind or name").fill("typo")
    expect(page.get_by_role("status").filter(has_text="no such object")).to_contain_text("It may have existed before")


@pytest.mark.parametrize(("theme", "width"), [("light", 1400), ("dark", 400)])
def test_accessibility(page, visit, axe_source, theme, width) -> None:
    page.emulate_media(color_scheme=theme)
    page.set_viewport_size({"width": width, "height": 900})
    page.add_init_script(axe_source)
    for tab, loaded in {
        "summary": "system:serviceaccount:default:operator lacked",
        "timeline": "Forbidden:",
        "objects": "Last known state",
    }.items():
        visit(f"tab={tab}&object=configmaps/default/orders")
        for text in (loaded, "engine: postgres"):
            page.get_by_text(text).first.wait_for()
        violations = page.evaluate("axe.run({preload: false}).then(results => results.violations)")
        assert [(tab, node["html"], node["failureSummary"]) for each in violations for node in each["nodes"]] == []
        assert page.evaluate("document.documentElement.scrollWidth") == width


def test_page_without_a_session_asks_for_the_link(page, signed_in) -> None:
    page.goto(f"{signed_in[0]}#code=used")
    expect(page.get_by_text("This trace needs its sign-in link")).to_be_visible()


def test_hostile_strings_are_escaped(page, tmp_path) -> None:
    texts = dict.fromkeys(("user", "manager", "reason"), HOSTILE)
    event = {"involvedObject": {"kind": "ConfigMap", "namespace": "default", "name": HOSTILE}, "message": HOSTILE}
    lines = [
        SECTION | {"title": HOSTILE, "failure": HOSTILE},
        change("create", HOSTILE, 1, data={"key": HOSTILE}, **texts),
        change("create", "event", 2, resource="events", kind="Event", object=event),
        request("patch", HOSTILE, 500, message=HOSTILE, warnings=[HOSTILE], attempted=[{"path": HOSTILE}], **texts),
        wait(HOSTILE, 5, message=HOSTILE),
        log((102, HOSTILE), name=HOSTILE),
        END,
    ]

    def check(selector: str) -> None:
        expect(page.locator(selector).first).to_contain_text(ESCAPED)
        assert re.sub("[·…]", "", page.locator("body").text_content() + page.title()).isascii()
        assert "\x1b" not in page.locator("body").text_content()
        assert page.locator("#injected").count() == 0

    with viewer_process(write_trace(tmp_path / "trace", lines)) as viewer:
        page.goto(viewer.link)
        check(".fact")
        check(".failure")
        page.get_by_role("link", name="Show in the timeline").first.click()
        check(".timeline .remark")
        check(".timeline pre")
        check(".panel article")
        page.get_by_role("tab", name="Events").click()
        check(".panel article")
        page.get_by_role("tab", name="Objects").click()
        check("tbody")


def test_long_lists_have_pages(page, tmp_path) -> None:
    lines = [SECTION]
    for number in range(1, 1001):
        operation = "create" if number == 1 else "update"
        lines += [
            change(operation, "a", number, data={"key": f"v{number}"}),
            request(operation, "a", revisions=[number]),
        ]
    with viewer_process(write_trace(tmp_path / "trace", [*lines, request("get", "last", 404), END])) as viewer:
        page.goto(viewer.link)
        page.get_by_role("tab", name="Objects").click()
        page.get_by_role("link", name="ConfigMap default/a").click()
        expect(page.locator(".diff").first).to_contain_text("key: v1000")
        expect(page.locator(".diff")).to_have_count(10)
        page.get_by_role("button", name="Last").click()
        expect(page.get_by_role("article").last).to_contain_text("Added")
        page.get_by_role("button", name="Close").click()
        page.get_by_role("tab", name="Timeline").click()
        expect(page.locator(".timeline li")).to_have_count(100)
        page.get_by_role("button", name="Last").click()
        expect(page.locator(".timeline li")).to_contain_text(["default/last"])
