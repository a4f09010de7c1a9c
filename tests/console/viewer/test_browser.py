"""A trace in Chromium: that of a real failed test, a hostile one and a large one."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.support.console.traces import END, SECTION, change, failed_trace, request, write_trace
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
    page.get_by_role("link", name="History of ConfigMap default/orders").last.click()
    statements = page.get_by_label("Creation and deletion").get_by_role("listitem")
    expect(statements).to_contain_text([f"Created by {OPERATOR}.", 'because its ownerReference has the UID "orders"'])

    page.get_by_role("link", name="History of Database default/orders").click()
    newest = page.locator(".panel").get_by_role("article").first
    expect(newest).to_contain_text(f"patch /status by {OPERATOR}")
    expect(newest.locator(".diff .tone-success")).to_have_text(["+ status:", "+ phase: Ready"])
    page.get_by_role("tab", name="Events").click()
    expect(newest).to_contain_text("It is up")

    for fact, row in (("lacks the rule", "cannot create resource"), ("dropped status", "Dropped: status.endpointURL")):
        page.get_by_role("article").filter(has_text=fact).get_by_role("link", name="Show in the timeline").click()
        expect(page.locator(".timeline li")).to_have_text([re.compile(row)])
        page.go_back()

    page.get_by_label("Section", exact=True).select_option("0")
    expect(page.get_by_text("No facts")).to_be_visible()


def test_timeline_keeps_its_filters_in_the_url(page, visit) -> None:
    visit("tab=timeline")
    rows = page.locator(".timeline li")
    page.get_by_label("Status").select_option("Rejected")
    expect(rows.locator(".badge")).to_have_text(["404", "403", "404"])
    page.get_by_label("Status").select_option("")
    page.get_by_label("Client").select_option(OPERATOR)
    page.get_by_label("Filter by object").press_sequentially("configmap orders")
    page.reload()
    expect(rows).to_have_text([re.compile("201create ConfigMap default/orders")])


def test_object_that_never_existed(page, visit) -> None:
    visit("tab=objects")
    page.get_by_role("link", name="ConfigMap default/defaults").click()
    expect(page.get_by_label("Creation and deletion")).to_contain_text(re.compile("did not exist.*Nobody created"))
    page.get_by_label("Find a kind or name").fill("typo")
    expect(page.get_by_role("status").filter(has_text="no such object")).to_contain_text("It never existed, unless")


@pytest.mark.parametrize(("theme", "width"), [("light", 1400), ("dark", 400)])
def test_accessibility(page, visit, axe_source, theme, width) -> None:
    page.emulate_media(color_scheme=theme)
    page.set_viewport_size({"width": width, "height": 900})
    page.add_init_script(axe_source)
    for tab, loaded in {"summary": "lacks the rule", "timeline": "Forbidden:", "objects": "Last known state"}.items():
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
        SECTION | {"title": HOSTILE},
        change("create", HOSTILE, 1, data={"key": HOSTILE}, **texts),
        change("create", "event", 2, resource="events", kind="Event", object=event),
        request("patch", HOSTILE, 500, message=HOSTILE, warnings=[HOSTILE], **texts),
        END,
    ]

    def check(selector: str) -> None:
        expect(page.locator(selector).first).to_contain_text(ESCAPED)
        assert (page.locator("body").text_content() + page.title()).replace("·", "").isascii()
        assert "\x1b" not in page.locator("body").text_content()
        assert page.locator("#injected").count() == 0

    with viewer_process(write_trace(tmp_path / "trace", lines)) as viewer:
        page.goto(viewer.link)
        check(".fact")
        page.get_by_role("link", name="Show in the timeline").click()
        check(".remark")
        page.locator(".timeline a").click()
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
        page.get_by_role("link", name="History of ConfigMap default/a").click()
        expect(page.locator(".diff").first).to_contain_text("key: v1000")
        expect(page.locator(".diff")).to_have_count(10)
        page.get_by_role("button", name="Last").click()
        expect(page.get_by_role("article").last).to_contain_text("Added")
        page.get_by_role("button", name="Close").click()
        page.get_by_role("tab", name="Timeline").click()
        expect(page.locator(".timeline li")).to_have_count(100)
        page.get_by_role("button", name="Last").click()
        expect(page.locator(".timeline li")).to_contain_text(["default/last"])
