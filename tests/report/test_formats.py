"""The report formats."""

from __future__ import annotations

import json
import xml.etree.ElementTree as ET

import pytest

from crdkit.report import formats
from crdkit.report.findings import Finding, Report, Severity, Subject
from crdkit.report.formats import Output

GOOD, BAD, FILE = (
    Subject("a.yaml", 1, "CronTab default/good"),
    Subject("a.yaml", 2, "CronTab default/bad"),
    Subject("b,c.yaml", 3),
)


@pytest.fixture
def report() -> Report:
    findings = [
        Finding(FILE, 4, Severity.ERROR, "", "yaml: line 4: broken\x07"),
        Finding(BAD, 9, Severity.WARNING, "spec.b", "50% odd\nreally", "some-rule", "because", "do that"),
        Finding(BAD, 7, Severity.ERROR, "<nil>", "Invalid value: <b> & c"),
    ]
    return Report(findings, [GOOD, BAD], {Subject("a.yaml", number): "no CRD for Pod" for number in (4, 5)})


def test_text_is_sorted_by_file_and_line(report: Report) -> None:
    assert formats.render(report, Output.TEXT).split("\n") == [
        "a.yaml:7: error: CronTab default/bad: <nil>: Invalid value: <b> & c",
        "a.yaml:9: warning: CronTab default/bad: spec.b: 50% odd",
        "really [some-rule]",
        "    why: because",
        "    fix: do that",
        "b,c.yaml:4: error: yaml: line 4: broken\\x07",
    ]
    assert formats.summary(report) == "2 objects checked, 2 errors, 1 warning, 2 skipped (no CRD for Pod: 2)"


def test_json_includes_every_attribute(report: Report) -> None:
    decoded = json.loads(formats.render(report, Output.JSON))
    assert (decoded["checked"], decoded["skipped"]) == (2, {"no CRD for Pod": 2})
    assert decoded["findings"][1] == {
        "file": "a.yaml",
        "line": 9,
        "severity": "warning",
        "object": "CronTab default/bad",
        "field": "spec.b",
        "message": "50% odd\nreally",
        "rule": "some-rule",
        "why": "because",
        "fix": "do that",
    }
    assert decoded["findings"][0]["field"] == ""


def test_junit_has_a_suite_for_each_file_and_a_case_for_each_object(report: Report) -> None:
    suites = ET.fromstring(formats.render(report, Output.JUNIT).split("\n", 1)[1])
    assert suites.attrib == {"tests": "5", "failures": "2"}
    first, second = suites
    assert first.attrib == {"name": "a.yaml", "tests": "4", "failures": "1", "skipped": "2"}
    good, bad, skipped, _ = first
    assert (skipped[0].tag, skipped[0].attrib) == ("skipped", {"message": "no CRD for Pod"})
    assert (good.attrib["name"], len(good)) == ("CronTab default/good", 0)
    assert [child.tag for child in bad] == ["failure", "system-out"]
    assert bad[0].attrib["message"] == "<nil>: Invalid value: <b> & c"
    assert second[0][0].attrib["message"] == "yaml: line 4: broken\ufffd"


def test_sarif_has_rules_levels_and_locations(report: Report) -> None:
    (run,) = json.loads(formats.render(report, Output.SARIF))["runs"]
    assert [rule["id"] for rule in run["tool"]["driver"]["rules"]] == ["validation", "some-rule"]
    assert [result["level"] for result in run["results"]] == ["error", "warning", "error"]
    assert run["results"][2]["locations"] == [
        {"physicalLocation": {"artifactLocation": {"uri": "b%2Cc.yaml"}, "region": {"startLine": 4}}}
    ]


def test_github_annotations_are_escaped(report: Report) -> None:
    assert formats.render(report, Output.GITHUB).split("\n") == [
        "::error file=a.yaml,line=7,title=CronTab default/bad::<nil>: Invalid value: <b> & c",
        "::warning file=a.yaml,line=9,title=CronTab default/bad::spec.b: 50%25 odd%0Areally [some-rule]%0Abecause%0Ado that",
        "::error file=b%2Cc.yaml,line=4,title=crdkit::yaml: line 4: broken\x07",
    ]


def test_text_is_empty_without_findings() -> None:
    assert formats.render(Report(checked=[GOOD]), Output.TEXT) == ""
    assert formats.summary(Report(checked=[GOOD])) == "1 object checked, 0 errors, 0 warnings"


@pytest.mark.parametrize("character", ["\x00", "\udcff", "\ufffe", "\uffff"], ids=ascii)
def test_junit_replaces_characters_that_xml_forbids(character: str) -> None:
    xml = formats.render(Report(checked=[Subject(f"a{character}.yaml", 0)]), Output.JUNIT)
    assert ET.fromstring(xml.encode())[0].attrib["name"] == "a\ufffd.yaml"
