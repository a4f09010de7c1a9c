"""Accepting known findings."""

import json
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.report import baseline, formats
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject

SERVICE = "Service default/a"
ERROR = Finding(
    Subject("k/a.yaml", 0, f"{SERVICE} (rendered from k)"), 5, Severity.ERROR, "spec.ports[0].port", "Invalid value: 0"
)
REPEATED = replace(ERROR, field="", message="also defined at a.yaml:1; the last definition is used")
CHANGE = replace(ERROR, field="spec.ports[*].name", message='pattern "^a[123]$" added', rule="breaking")
BROKEN = Finding(
    Subject("k/a.yaml", 0), 1, Severity.ERROR, "", f"'helm template' failed: {Path.cwd()}/k/a.yaml:3:7: line 3: bad"
)


@pytest.mark.parametrize(
    ("known", "changes", "is_accepted"),
    [
        (ERROR, {"subject": Subject("/b.yaml", 3, f"{SERVICE} (rendered from /repo/k with a.yaml)"), "line": 9}, True),
        (ERROR, {"subject": Subject("k/a.yaml", 0, SERVICE), "field": "spec.ports[1].port"}, True),
        (ERROR, {"subject": Subject("k/a.yaml", 0, "Service default/b (rendered from k)")}, False),
        (ERROR, {"field": "spec.ports[0].targetPort"}, False),
        (ERROR, {"message": "Invalid value: 1"}, False),
        (ERROR, {"severity": Severity.WARNING}, False),
        (ERROR, {"rule": "a"}, False),
        (replace(ERROR, message='Invalid value: "a:1"'), {"message": 'Invalid value: "a:2"'}, False),
        (replace(ERROR, message="ports[0] is wrong"), {"message": "ports[1] is wrong"}, True),
        (replace(ERROR, message="Invalid value: [1]"), {"message": "Invalid value: [2]"}, False),
        (CHANGE, {"message": 'pattern "^a[12]$" added'}, False),
        (replace(CHANGE, message=r"'^\\d|a$' is wrong"), {"message": r"'^\d|a$' is wrong"}, True),
        (REPEATED, {"message": "also defined at /repo/b.yaml:2; the last definition is used"}, True),
        (BROKEN, {"subject": Subject(str(Path("k/a.yaml").absolute()), 0)}, True),
        (
            BROKEN,
            {"subject": Subject("./k/a.yaml", 0), "message": "'helm template' failed: k/a.yaml:4:8: line 4: bad"},
            True,
        ),
        (BROKEN, {"subject": Subject("k/b.yaml", 0)}, False),
        (BROKEN, {"message": "'helm template' failed: other"}, False),
    ],
)
def test_finding_is_accepted_wherever_it_is(known: Finding, changes: dict[str, Any], *, is_accepted: bool) -> None:
    for data in (baseline.encode([known]), formats.render(Report([known]), formats.Output.JSON).encode()):
        assert baseline.Baseline(data).accepts(replace(known, **changes)) == is_accepted


def test_file_has_no_trace_of_the_machine() -> None:
    assert str(Path.cwd()).encode() not in baseline.encode([BROKEN])


def test_entry_is_used_once_unless_it_is_for_any_object() -> None:
    known = baseline.Baseline(data := baseline.encode([ERROR, ERROR, BROKEN]))
    assert ([known.accepts(ERROR) for _ in range(3)], known.accepted, known.unused) == ([True, True, False], 2, 1)
    known = baseline.Baseline(data.replace(SERVICE.encode(), b"*"))
    assert [known.accepts(ERROR) for _ in range(3)] == [True] * 3


@pytest.mark.parametrize("content", [[], {}, {"findings": [1]}, {"findings": [{}]}, {"findings": [{"object": 1}]}])
def test_other_file_is_rejected(content: object) -> None:
    with pytest.raises(ValueError, match="expected a file from --write-baseline"):
        baseline.Baseline(json.dumps(content).encode())


def with_conflict(data: bytes) -> bytes:
    return data.replace(b'  "findings": [\n', b'  "findings": [\n<<<<<<< a\n||||||| b\nx\n=======\ny\n>>>>>>> c\n')


MARKED = baseline.encode([ERROR, BROKEN])
UNMARKED = json.dumps({"findings": json.loads(MARKED)["findings"]}, indent=2).encode()


@pytest.mark.parametrize("version", [None, 0, "1", True])
def test_invalid_version_is_not_taken_for_a_newer_one(version: object) -> None:
    with pytest.raises(ValueError, match="of a baseline must be a positive integer"):
        baseline.Baseline(json.dumps({"format": baseline.FORMAT, "version": version, "findings": []}).encode())


def test_baseline_has_a_marker_and_a_version() -> None:
    assert json.loads(baseline.encode([])) == {"format": "crdkit-baseline", "version": 1, "findings": []}


@pytest.mark.parametrize(
    ("content", "is_ours"),
    [
        *((content, True) for content in (MARKED, UNMARKED, with_conflict(MARKED), with_conflict(UNMARKED))),
        (MARKED[:-20], True),
        (json.dumps(json.loads(MARKED), sort_keys=True).encode(), True),
        (formats.render(Report([ERROR]), formats.Output.JSON).encode(), True),
        (b'{"findings": []}', True),
        (b'{"findings": [], "tool": "other"}', False),
        (b'{"findings": ["from another scanner"]}', False),
        (b'{"findings": [{"file": "a", "severity": "error", "message": "b", "line": 1}]}', False),
        (b'{"findings": [{"file": "a", "severity": "HIGH", "message": "b"}]}', False),
        (b'{"findings": []}\n{"findings": [1]}\n', False),
        (b'{"backup": %b}' % MARKED, False),
        (b"# Notes\n" + MARKED, False),
    ],
)
def test_only_a_baseline_can_be_replaced(content: bytes, tmp_path: Path, *, is_ours: bool) -> None:
    (tmp_path / "file").write_bytes(content)
    with nullcontext() if is_ours else pytest.raises(ValueError, match="crdkit did not create it"):
        baseline.check_replaceable(tmp_path / "file")
