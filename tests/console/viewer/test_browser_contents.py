"""What Chromium shows of a trace that is cut off, of each row, and of the traces of ``run`` and ``explore``."""

import re
import subprocess
import sys

import pytest
from playwright.sync_api import expect

from crdkit.apiserver.trace.lines import ChangeLine
from crdkit.testing.traces import reading
from tests.support.console.traces import END, SECTION, change, log, request, write_trace
from tests.support.console.ui_process import viewer_process
from tests.support.explore.kites import KITE_OPERATOR, run_explore, write_files

pytestmark = pytest.mark.slow

TERMINATING = {"deletionTimestamp": "2030-01-01T00:00:00Z", "finalizers": ["a.test/b"]}


@pytest.mark.parametrize(
    ("lines", "rest", "place"),
    [
        ([SECTION, END], b'{"type":"section","ti', "2 of 2"),
        ([SECTION, END, SECTION], b'{"type":"req', "2 of 2"),
        ([SECTION, END, SECTION, request("get", "a")], b"", "2 of 2"),
        ([SECTION, END, SECTION, SECTION, END], b"", "2 of 3"),
    ],
    ids=["first line of a section", "in a line", "between lines", "killed server"],
)
def test_cut_is_reported_beside_a_complete_section(page, tmp_path, lines, rest, place) -> None:
    path = write_trace(tmp_path / "trace", lines)
    path.write_bytes(path.read_bytes() + rest)
    with viewer_process(path) as viewer:
        assert f"cut off in section {place}" in viewer.output
        page.goto(viewer.link)
        expect(page.get_by_label("Section", exact=True)).to_have_value("0")
        for tab in ("Timeline", "Objects", "Summary"):
            page.get_by_role("tab", name=tab).click()
            expect(page.get_by_role("alert")).to_contain_text(f"cut off in section {place}")
        page.get_by_label("Section", exact=True).select_option("1")
        expect(page.locator(".heading")).to_contain_text("cut off after")


def test_nothing_is_claimed_about_a_missing_end(page, tmp_path) -> None:
    pod = {"metadata": {"name": "p"}, "status": {"reason": "Evicted"}}
    lines = [SECTION, change("create", "b", 1), change("update", "b", 2, TERMINATING)]
    lines += [change("create", "p", 3, resource="pods", kind="Pod", object=pod)]
    lines += [change("update", "a", number, data={"key": str(number)}) for number in range(4, 20)]
    with viewer_process(write_trace(tmp_path / "trace", lines)) as viewer:
        page.goto(viewer.link)
        expect(page.locator(".fact").filter(has_text="the last recorded moment")).to_have_count(3)
        expect(page.locator("main")).not_to_contain_text("the end")
        page.get_by_role("tab", name="Objects").click()
        expect(page.locator("tbody .badge")).to_have_text(["Existed", "Was terminating", "Existed"])
        for name in ("ConfigMap default/a", "ConfigMap default/b"):
            page.get_by_role("link", name=name).click()
            expect(page.get_by_role("region", name=name)).to_contain_text("What became of it is unknown")
            expect(page.locator("main")).not_to_contain_text("the end")


@pytest.fixture
def rows(page, tmp_path):
    """Open the timeline of a trace with each type of row, and return its rows."""
    lines = [
        SECTION,
        change("create", "a", 1, data={"color": "crimson", "size": "1"}),
        change("update", "a", 2, data={"color": "teal", "size": "2"}, time=102),
        request("patch", "a", revisions=[2], dropped=["spec.typo"], warnings=["old API"], time=102.5, seconds=0.8),
        request("update", "a", 409, reason="Conflict", message="stale", lostAgainst=2, user="bob", time=103),
        change("delete", "a", 3, time=104),
        change("delete", "b", 4, time=104, previous={"metadata": {"name": "b"}}),
        request("deletecollection", "", revisions=[3, 4], time=104),
        log((105, "Reconciling")),
        END,
    ]
    with viewer_process(write_trace(tmp_path / "trace", lines)) as viewer:
        page.goto(viewer.link)
        page.get_by_role("tab", name="Timeline").click()
        expect(page.locator(".timeline li")).to_have_count(5)
        yield page.locator(".timeline li")


def test_search_finds_all_that_a_row_shows(page, rows) -> None:
    for text in rows.all_inner_texts():
        page.get_by_role("searchbox").fill(" ".join(text.split()))
        expect(rows).to_have_text([text], use_inner_text=True)
    for words in ("patch data.size 200", "patch crimson 200"):
        page.get_by_role("searchbox").fill("absent")
        expect(rows).to_have_count(0)
        page.get_by_role("searchbox").fill(words)
        expect(rows).to_contain_text(['"crimson" -> "teal"'])


def test_logs_stay_until_they_are_turned_off(page, rows) -> None:
    page.get_by_label("Client").select_option("kubectl (bob)")
    expect(rows.locator(".badge")).to_have_text(["409", "log"])
    page.get_by_label("Status").select_option("200")
    expect(rows.locator(".badge")).to_have_text(["log"])
    page.get_by_label("Logs").uncheck()
    expect(rows).to_have_count(0)


def test_write_has_its_change_its_dropped_field_and_one_time(page, rows) -> None:
    time = rows.nth(1).locator("code").inner_text()
    rows.nth(1).get_by_role("link").click()
    card = page.locator(".panel article").filter(has_text="Modified")
    for text in ("color: teal", "Dropped: spec.typo", "Warning: old API", time):
        expect(card).to_contain_text(text)
    page.get_by_role("tab", name="Summary").click()
    expect(page.locator(".fact").filter(has_text="spec.typo")).to_contain_text(time)


def test_deletecollection_names_its_objects(rows) -> None:
    expect(rows.nth(3)).to_contain_text("Deleted: ConfigMap default/a, ConfigMap default/b")


def test_header_fits_on_a_phone(page, tmp_path) -> None:
    lines = [SECTION | {"title": "test_long " * 30}, END, SECTION, END]
    page.set_viewport_size({"width": 320, "height": 700})
    with viewer_process(write_trace(tmp_path / "20300101-120000-1234567-of-the-suite.jsonl", lines)) as viewer:
        page.goto(viewer.link)
        brand, file, button, picker = (
            page.locator(f"header {part}").bounding_box() for part in (".brand", "code", "button", "select")
        )
        assert all(box["y"] < brand["y"] + brand["height"] and box["height"] < 40 for box in (brand, file, button))
        assert picker["x"] + picker["width"] <= 320


@pytest.mark.parametrize("options", [["--trace-file=trace"], []], ids=["chosen file", "cache"])
def test_run_has_its_command_as_the_title(page, tmp_path, options) -> None:
    command = [sys.executable, "-m", "crdkit", "run", *options, "--", "env", "false", "--token=tulip"]
    output = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stderr
    with viewer_process(tmp_path / re.search("crdkit ui (.+)", output)[1].strip("'")) as viewer:
        page.goto(viewer.link)
        expect(page.get_by_role("heading", level=1)).to_have_text("env false")


@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
@pytest.mark.timeout(600)
def test_finding_opens_on_its_duplicate_with_the_kill(page, tmp_path) -> None:
    write_files(tmp_path)
    arguments = ["scenario.yaml", "--recovery-timeout=2s", "--only=faults:kill:1:create:configmaps"]
    output = run_explore(*arguments, "--", *KITE_OPERATOR, "cache", "forgets", directory=tmp_path).stdout
    path, title = re.search(r"Trace: crdkit ui (\S+) --test '(.+)'", output).groups()
    changes = reading.read(tmp_path / path)[1].of_type(ChangeLine)
    _, duplicate = (line.name for line in changes if line.kind == "ConfigMap" and line.name.startswith("a-"))
    with viewer_process(tmp_path / path, "--test", title) as viewer:
        page.goto(viewer.link)
        panel = page.get_by_role("region", name=f"ConfigMap default/{duplicate}")
        expect(panel).to_contain_text("Created by")
        expect(page.locator(".fact").first).to_contain_text("exists once more than in a fresh install")
        expect(page.locator("main")).not_to_contain_text(re.compile(r"\bthe test\b"))
        page.get_by_role("link", name="Show in the timeline").first.click()
        expect(page.locator(".timeline .remark")).to_contain_text(["killed the operator", "restarted the operator"])
