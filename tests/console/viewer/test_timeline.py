"""The rows of the timeline, and their filters."""

import pytest

from crdkit.console.viewer.objects import ObjectIndex
from crdkit.console.viewer.timeline import Timeline
from tests.support.console.traces import SECTION, change, parse_section, request

UNTIMED = [
    change("create", "a", 1),
    request("create", "a", 201, revisions=[1], manager="helm", dropped=["spec.x"], ignoredWebhooks=["timeout"]),
    change("create", "ab", 2, user="bob"),
    request("get", "c", 404, message="not found"),
    change("delete", "a", 3, reason="its Namespace was deleted"),
    request("deletecollection", "", revisions=[3], user="bob"),
    {"type": "note", "category": "noOwner", "kind": "ConfigMap", "namespace": "default", "name": "c", "message": "m"},
]
LINES = [line | {"time": 100 + number} for number, line in enumerate(UNTIMED)]


def rows(about: str = "", client: str = "", status: str = "") -> list[dict]:
    section = parse_section([SECTION, *LINES])
    timeline = Timeline(section, ObjectIndex(section))
    return list(map(timeline.describe, timeline.select(about, client, status)))


def test_change_has_its_own_row_only_without_a_request() -> None:
    assert [(row["type"], row["target"], [remark["text"] for remark in row["remarks"]]) for row in rows()] == [
        ("request", "ConfigMap default/a", ["spec.x", "timeout"]),
        ("change", "ConfigMap default/ab", []),
        ("request", "ConfigMap default/c", ["not found"]),
        ("request", "configmaps in default", ["its Namespace was deleted"]),
        ("note", "ConfigMap default/c", ["m"]),
    ]


def test_rows_are_in_the_order_of_their_start_and_equal_reads_share_one() -> None:
    polls = [request("get", "a", 404, origin="network") | {"time": time} for time in (11, 12, 13)]
    slow = request("create", "b", 201, origin="server", seconds=4) | {"time": 14}
    section = parse_section([SECTION, *polls, slow])
    timeline = Timeline(section, ObjectIndex(section))
    described = map(timeline.describe, timeline.select("", "", ""))
    assert [(row["action"], row["time"], row["repeats"]) for row in described] == [("create", 10, 0), ("get", 11, 2)]
    assert [row.line.verb for row in timeline.select("", timeline.clients[0], "")] == ["get"]


@pytest.mark.parametrize(
    ("filters", "selected"),
    [
        ({"about": "configmaps/default/a"}, [0, 3]),
        ({"about": "configmaps/default/c"}, [2, 4]),
        ({"about": "CONFIGMAP default/a"}, [0, 1, 3]),
        ({"client": "helm (alice)"}, [0]),
        ({"client": "Any program of alice"}, [0, 2]),
        ({"status": "404"}, [2]),
        ({"status": "Rejected"}, [2]),
        ({"status": "Warnings or ignored parts"}, [0]),
        ({"status": "Changed an object", "client": "Any program of bob"}, [1, 3]),
    ],
)
def test_filters(filters, selected) -> None:
    assert rows(**filters) == [rows()[index] for index in selected]
