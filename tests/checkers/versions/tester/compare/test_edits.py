"""Each sort of edit finds a conversion that restores too much from its annotation."""

import json

import pytest

from tests.support.checkers.conversions import LOGIN, STASH, Case, first, found
from tests.support.checkers.widgets import array, integer, mapping, string, struct

pytestmark = pytest.mark.slow


def check(schema, restores):
    """Test a conversion that saves ``spec.x`` on the way to v2, and takes it back if ``restores(saved, current)``."""

    def convert(obj, api_version):
        annotations = obj.setdefault("metadata", {}).setdefault("annotations", {})
        spec = obj.get("spec", {})
        saved = json.loads(annotations.pop(STASH, "null"))
        if api_version.endswith("v2"):
            annotations[STASH] = json.dumps(spec.get("x"))
        elif saved and restores(saved, spec.get("x")):
            spec["x"] = saved
        return obj | {"apiVersion": api_version}

    spec = struct({"x": schema, "note": string()})
    return Case((spec, spec), convert).check()


@pytest.mark.parametrize(
    ("schema", "restores"),
    [
        pytest.param(string(), lambda _, current: current, id="other value"),
        pytest.param(integer(), lambda _, current: current == 0, id="zero"),
        pytest.param(string(), lambda _, current: current is None, id="removed value"),
        pytest.param(LOGIN, lambda _, current: current is None, id="removed section"),
        pytest.param(array(string()), lambda saved, current: len(current or ()) > len(saved), id="added item"),
        pytest.param(array(string()), lambda saved, current: 0 < len(current or ()) < len(saved), id="removed item"),
        pytest.param(mapping(string()), lambda saved, current: 0 < len(current or ()) < len(saved), id="removed key"),
    ],
)
def test_reverted_edit(schema, restores):
    report = check(schema, restores)
    assert found(report) == {("edit-reverted", "spec.x")}
    assert first(report, "edit-reverted").example["spec"].keys() == {"x"}


def test_the_steps_start_in_the_version_in_which_the_object_was_written():
    findings = check(integer(), lambda _, current: current == 0).findings
    edit = "read it in v2 and write it back with 0 in spec.x"
    assert [list(map(str, finding.steps)) for finding in findings] == [
        ["create the object in v1", edit, "read it in v2"]
    ]


def test_a_crash_on_an_outdated_annotation_is_an_error():
    def index_saved(saved, current):
        assert len(current or ()) <= len(saved)

    finding = first(check(array(string()), index_saved), "conversion-fails")
    assert finding.field == "spec.x"
    assert "fails after an edit in v2" in finding.message


def test_an_edit_that_the_server_rejects_is_not_tried():
    assert check(integer("self == oldSelf"), lambda _, current: current is not None).findings == []
