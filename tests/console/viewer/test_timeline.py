"""The rows of the timeline and of an object's history, and their filters."""

from urllib.parse import urlencode

import pytest

from crdkit.apiserver.registry.request import Query
from crdkit.console.viewer.viewer import SectionPages
from tests.support.console.traces import END, SECTION, change, log, parse_section, request, wait

UNTIMED = [
    change("create", "a", 1),
    request("create", "a", 201, revisions=[1], manager="helm", dropped=["spec.x"], ignoredWebhooks=["timeout"]),
    change("create", "ab", 2, data={"motto": 'Say "Ärger"'}, user="bob"),
    request("get", "c", 404, message="not found"),
    change("delete", "a", 3, reason="its Namespace was deleted"),
    request("deletecollection", "", revisions=[3], user="bob"),
    {"type": "note", "category": "noOwner", "kind": "ConfigMap", "namespace": "default", "name": "c", "message": "m"},
]
LINES = [line | {"time": 100 + number} for number, line in enumerate(UNTIMED)]


def timeline(lines: list[dict], **parameters: str) -> dict:
    return SectionPages(parse_section([SECTION, *lines, END])).timeline(Query.parse(urlencode(parameters)))


def rows(lines: list[dict] = LINES, **parameters: str) -> list[dict]:
    return timeline(lines, **parameters)["items"]


def remarks(row: dict) -> dict[str, str]:
    return {remark["label"]: remark["text"] for remark in row["remarks"]}


def test_change_has_its_own_row_only_without_a_request() -> None:
    assert [(row["type"], row["target"], [remark["text"] for remark in row["remarks"]]) for row in rows()] == [
        ("request", "ConfigMap default/a", ["spec.x", "timeout"]),
        ("change", "ConfigMap default/ab", []),
        ("request", "ConfigMap default/c", ["not found"]),
        ("request", "configmaps in default", ["its Namespace was deleted", "ConfigMap default/a"]),
        ("note", "ConfigMap default/c", ["m"]),
    ]


def test_write_stands_at_its_change_and_equal_reads_share_one() -> None:
    polls = [request("get", "a", 404, origin="network") | {"time": time} for time in (11, 12, 13)]
    slow = request("create", "b", 201, origin="server", revisions=[1]) | {"time": 14}
    described = rows([change("create", "b", 1, time=10), *polls, slow])
    assert [(row["action"], row["time"], row["repeats"]) for row in described] == [("create", 10, 0), ("get", 11, 2)]
    assert [row["action"] for row in rows([*polls, slow], client="All but the server itself")] == ["get"]


@pytest.mark.parametrize(
    ("filters", "selected"),
    [
        ({"about": "configmaps/default/a"}, [0, 3]),
        ({"about": "configmaps/default/c"}, [2, 4]),
        ({"about": "CONFIGMAP default/a"}, [0, 1, 3]),
        ({"about": "not found"}, [2]),
        ({"about": "spec.x"}, [0]),
        ({"about": "no owner"}, [4]),
        ({"about": '"ärger" default/ab'}, [1]),
        ({"client": "helm (alice)"}, [0]),
        ({"client": "Any program of alice"}, [0, 2]),
        ({"status": "404"}, [2]),
        ({"status": "Rejected"}, [2]),
        ({"status": "Warnings or ignored parts"}, [0]),
        ({"status": "Changed an object", "client": "Any program of bob"}, [1, 3]),
    ],
)
def test_filters(filters, selected) -> None:
    assert [row["time"] for row in rows(**filters)] == [rows()[index]["time"] for index in selected]


def test_search_shows_the_field_that_it_has_found() -> None:
    (row,) = rows(about="ärger")
    assert remarks(row) == {"Found in the object": r'data.motto = "Say \"Ärger\""'}


def test_lists_with_different_selectors_have_their_own_rows() -> None:
    lists = [request("list", "", labelSelector="app=web"), request("list", "", fieldSelector="metadata.name=a")]
    assert list(map(remarks, rows(lists))) == [{"Label selector": "app=web"}, {"Field selector": "metadata.name=a"}]
    assert len(rows(lists, about="app=web")) == 1


def test_successful_discovery_is_hidden_at_first() -> None:
    lines = [request("get", "", code, resource="", path=path) for code, path in ((200, "/api"), (404, "/apis/a"))]
    assert [row["target"] for row in rows(lines)] == ["/apis/a"]
    assert [row["target"] for row in rows(lines, discovery="shown")] == ["/api", "/apis/a"]


def test_logs_stand_between_the_rows_of_an_object() -> None:
    output = log((102, "Handler failed"), (102, "KeyError: size"), (104, "Retrying"), omitted=7)
    lines = [request("get", "a", time=103), request("get", "other", time=103), wait("a", 5), output]
    waited, failure, read, retry = rows(lines, about="configmaps/default/a")
    assert (waited["time"], remarks(waited)) == (101, {"Waited": "for it to exist", "Failed after": "5.0 s"})
    assert (failure["output"], retry["output"]) == ("Handler failed\nKeyError: size", "Retrying")
    assert (remarks(failure), remarks(retry)) == ({"Earlier lines that the trace lacks": "7"}, {})
    assert rows(lines, about="configmaps/default/a", logs="hidden") == [waited, read]
    assert rows(lines, about="keyerror") == [failure]


def test_long_texts_are_bounded() -> None:
    lines = [request("get", "a", 500, message="x" * 100_000, warnings=["w"] * 1000), log(*[(102, "y" * 1000)] * 120)]
    described = rows(lines)
    assert len(described) == 4
    assert all(len(str(row)) < 15_000 for row in described)


@pytest.mark.parametrize(("time", "page", "current"), [("1", 0, 0), ("137.5", 1, 50), ("999", 2, 49)])
def test_time_selects_the_page_and_the_row(time, page, current) -> None:
    result = timeline([request("get", str(number), time=100 + number / 4) for number in range(250)], at=time)
    assert (result["page"], result["current"]) == (page, current)


def test_time_within_repeated_reads_selects_their_row() -> None:
    polls = [request("get", "a", time=time) for time in (110, 111, 112)]
    result = timeline([*polls, request("get", "b", time=113)], at="111")
    assert (result["current"], result["items"][0]["until"]) == (0, 112)


def test_axis_counts_rows_and_rejections_and_has_the_waits() -> None:
    result = timeline([request("get", "b", time=150), request("get", "b", 403, time=150.5), wait("a", 5)])
    counted = {index: interval for index, interval in enumerate(result["activity"]) if interval["rows"]}
    assert counted == {1: {"rows": 1, "rejected": 0}, 50: {"rows": 2, "rejected": 1}}
    assert result["waits"] == [{"start": 101, "end": 106}]


def test_history_has_rejected_and_no_op_writes() -> None:
    attempted = [{"path": "data.size", "old": "2", "new": "3"}, {"path": "data.new", "new": "1"}]
    conflict = request("update", "a", 409, reason="Conflict", message="old", lostAgainst=2, attempted=attempted)
    lines = [
        change("create", "a", 1, data={"size": "1"}),
        change("update", "a", 2, data={"size": "2"}, manager="helm"),
        request("update", "a", revisions=[2]),
        {"type": "delivery", "client": "operator", "user": "bob", "revisions": [2]},
        *[conflict | {"time": 102}] * 3,
        request("get", "a", 500, time=103),
        request("patch", "a", dryRun=True, time=103),
        request("patch", "a", time=104),
    ]
    pages = SectionPages(parse_section([SECTION, *lines, END]))
    no_op, rejected, updated, created = pages.writes(Query.parse("object=configmaps/default/a"))["items"]
    assert remarks(no_op) == {"No change": "the object stayed the same"}
    assert rejected["repeats"] == 2
    assert remarks(rejected) == {
        "Conflict": "old",
        "Would have changed": 'data.size: "2" -> "3", .new = "1"',
        "Lost against": 'update by helm (alice), 1.000 s earlier\ndata.size: "1" -> "2"',
    }
    assert (updated["receivers"], created["receivers"]) == ("operator", "")
