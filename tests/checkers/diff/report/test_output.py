"""How changes are filtered, located and printed."""

import json
from dataclasses import replace

import pytest

from crdkit.apimachinery.meta.paths import SPEC, parse
from crdkit.checkers.diff.changes import CRDChange, Proof, Verdict
from crdkit.checkers.diff.objects import AffectedObject, ObjectReport
from crdkit.checkers.diff.report.findings import change_finding, is_ignored
from crdkit.checkers.diff.report.output import DiffReport
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.report.formats import Output

REVIEW = CRDChange("widgets", "v1", SPEC / "a", Verdict.REVIEW, "changed")
UNDECIDED = replace(REVIEW, undecided=True)
COMPATIBLE = replace(REVIEW, verdict=Verdict.COMPATIBLE)
BREAKING = replace(REVIEW, verdict=Verdict.BREAKING, proof=Proof({"a": 2}, "rejected", {"status": 1}, "status"))
OBJECTS = ObjectReport(2, 1, [AffectedObject("a.yaml", 1, "Widget", "one", [], ["spec.a"], updatable=True)])
MANIFEST = b"""\
spec:
  scope: Cluster
  versions:
  - name: v0
  - name: v1
    deprecated: true
    schema:
      openAPIV3Schema:
        properties:
          a:
            items:
              additionalProperties:
                type: string
"""


def render(output, *changes, objects=None):
    (document,) = documents.scan_bytes(MANIFEST, "a.yaml")
    return DiffReport({change.crd: document for change in changes}, list(changes), objects).render(output)


@pytest.mark.parametrize(
    ("version", "path", "paths", "versions", "expected"),
    [
        ("v1", "spec.a[*].b", [".spec.a"], [], True),
        ("v1", "spec.a[*].b", ["spec.a[*].b"], [], True),
        ("v1", "spec.ab", ["spec.a"], ["v2"], False),
        (None, "spec.scope", ["spec"], ["*"], False),
        (None, "spec.versions[v1].deprecated", [], ["v2", "v1"], True),
        ("v1", "spec.versions[v2]", [], ["v2"], False),
    ],
)
def test_filters(version, path, paths, versions, expected):
    assert is_ignored(replace(REVIEW, version=version, path=parse(path)), list(map(parse, paths)), versions) is expected


@pytest.mark.parametrize(
    ("version", "path", "line"),
    [
        (None, "spec.scope", 2),
        (None, "spec.versions[v2]", 3),
        (None, "spec.versions[v1].deprecated", 6),
        ("v1", "a[*].*", 12),
    ],
)
def test_finding_has_the_line_of_the_change(version, path, line):
    (document,) = documents.scan_bytes(MANIFEST, "a.yaml")
    finding = change_finding(replace(REVIEW, version=version, path=parse(path)), document)
    assert (finding.line, finding.severity) == (line, "warning")
    assert finding.message == ("changed (in v1)" if version else "changed")


def test_text_has_the_worst_changes_first():
    changes = COMPATIBLE, UNDECIDED, REVIEW, BREAKING, replace(REVIEW, version=None, path=parse("spec.scope"))
    objects = "1 of 2 objects affected, 1 of other kinds or versions skipped"
    assert render(Output.TEXT, *changes, objects=OBJECTS).splitlines() == [
        "widgets",
        "  review      spec.scope: changed",
        "widgets v1",
        "  breaking    spec.a: changed",
        "                # Accepted before, now rejected",
        "                # Written through the status subresource.",
        "                a: 2",
        "                ---",
        "                # The object before the update:",
        "                status: 1",
        "  review      spec.a: changed",
        "  undecided   spec.a: changed",
        "  compatible  spec.a: changed",
        "a.yaml:1: Widget one loses fields",
        "  spec.a: pruned",
        "1 CRD compared: 1 breaking, 2 review, 1 undecided, 1 compatible; " + objects,
    ]


@pytest.mark.parametrize(
    ("proof", "text", "is_shown"),
    [
        (Proof({}, "rejected", {"a": 1}), "before the update", True),
        (Proof({}, "rejected", {"a": 1}, "status"), "before the update", False),
        (Proof({}, "rejected"), "before the update", False),
        (Proof({"a": "x" * 1497}, "rejected"), "Shortened", False),
        (Proof({"a": "x" * 1498}, "rejected"), "Shortened", True),
    ],
)
def test_example(proof, text, is_shown):
    assert (text in render(Output.TEXT, replace(BREAKING, proof=proof))) is is_shown


def test_affected_object_makes_a_compatible_change_breaking():
    lines = render(Output.MARKDOWN, COMPATIBLE, objects=OBJECTS).splitlines()
    assert lines[0] == "## CRD changes: breaking"
    assert lines[-4:] == ["### Existing objects", "", "- `a.yaml:1: Widget one loses fields`", "  - `spec.a: pruned`"]


def test_json():
    common = {"crd": "widgets", "version": "v1", "path": "spec.a", "message": "changed", "undecided": False}
    proof = {"example": {"a": 2}, "outcome": "rejected", "oldObject": {"status": 1}, "subresource": "status"}
    common["places"] = [{"crd": "widgets", "version": "v1", "path": "spec.a"}]
    report = json.loads(render(Output.JSON, UNDECIDED, BREAKING))
    assert [finding["rule"] for finding in report.pop("findings")] == ["undecided", "breaking"]
    assert report == {
        "verdict": "breaking",
        "changes": [
            common | {"verdict": "review", "undecided": True, "example": None},
            common | {"verdict": "breaking"} | proof,
        ],
    }


def test_root_has_no_path():
    changes = replace(REVIEW, path=parse(".")), replace(REVIEW, version=None, path=parse("."), message="CRD removed")
    assert render(Output.TEXT, *changes).splitlines()[:-1] == [
        "widgets",
        "  review      CRD removed",
        "widgets v1",
        "  review      changed",
    ]
    assert "::changed (in v1) [review]" in render(Output.GITHUB, *changes)


def test_places_are_listed_without_what_the_heading_says():
    first, second = (replace(REVIEW, path=parse(f"spec.{name}.tls.a")) for name in "xy")
    assert render(Output.TEXT, first, second).splitlines()[:-1] == [
        "widgets v1",
        "  review      *.tls.a (2 places): changed",
        "                at spec.x.tls.a",
        "                at spec.y.tls.a",
    ]
    assert render(Output.TEXT, first, replace(first, version="v2"), replace(second, crd="gadgets")).splitlines() == [
        "Several CRDs",
        "  review      *.tls.a (2 places): changed",
        "                at widgets v1, v2: spec.x.tls.a",
        "                at gadgets v1: spec.y.tls.a",
        "2 CRDs compared: 0 breaking, 1 review, 0 compatible",
    ]
