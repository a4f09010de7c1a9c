"""The rows of the timeline, and their filters."""

import pytest

from crdkit.console.viewer.objects import ObjectIndex
from crdkit.console.viewer.timeline import Timeline
from tests.support.console.traces import SECTION, change, parse_section, request

LINES = [
    change("create", "a", 1),
    request("create", "a", 201, revisions=[1], manager="helm", dropped=["spec.x"], ignoredWebhooks=["timeout"]),
    change("create", "ab", 2, user="bob"),
    request("get", "c", 404, message="not found"),
    change("delete", "a", 3, reason="its Namespace was deleted"),
    request("deletecollection", "", revisions=[3], user="bob"),
    {"type": "note", "category": "noOwner", "kind": "ConfigMap", "namespace": "default", "name": "c", "message": "m"},
]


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


@pytest.mark.parametrize(
    ("filters", "selected"),
    [
        ({"about": "configmaps/default/a"}, [0, 3]),
        ({"about": "configmaps/default/c"}, [2, 4]),
        ({"about": "CONFIGMAP default/a"}, [0, 1, 3]),
        ({"client": "helm (alice)"}, [0]),
        ({"client": "alice"}, [0, 2]),
        ({"status": "404"}, [2]),
        ({"status": "Rejected"}, [2]),
        ({"status": "Warnings or ignored parts"}, [0]),
        ({"status": "Changed an object", "client": "bob"}, [1, 3]),
    ],
)
def test_filters(filters, selected) -> None:
    assert rows(**filters) == [rows()[index] for index in selected]
