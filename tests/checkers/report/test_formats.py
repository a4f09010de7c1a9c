"""The report formats."""

import json
import xml.etree.ElementTree as ET

import pytest

from crdkit.checkers.report import formats
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.formats import Output
from crdkit.checkers.report.unchecked import Reason, Unchecked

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
    return Report(
        findings, [GOOD, BAD], {Subject("a.yaml", number): Unchecked(Reason.NO_CRD, "Pod") for number in (4, 5)}
    )


def test_text_is_sorted_by_file_and_line(report: Report) -> None:
    assert formats.render(report, Output.TEXT).split("\n") == [
        "a.yaml:7: error: CronTab default/bad: <nil>: Invalid value: <b> & c",
        "a.yaml:9: warning: CronTab default/bad: spec.b: 50% odd",
        "    really [some-rule]",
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
    assert decoded["findings"][0].keys() == {"file", "line", "severity", "object", "field", "message"}


def test_junit_has_a_suite_for_each_file_and_a_case_for_each_object(report: Report) -> None:
    suites = ET.fromstring(formats.render(report, Output.JUNIT).split("\n", 1)[1])
    assert suites.attrib == {"tests": "5", "failures": "2"}
    first, second = suites
    assert first.attrib == {"name": "a.yaml", "tests": "4", "failures": "1", "errors": "0", "skipped": "2"}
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
        "::error file=b%2Cc.yaml,line=4,title=crdkit::yaml: line 4: broken\\x07",
    ]


def test_text_is_empty_without_findings() -> None:
    assert formats.render(Report(checked=[GOOD]), Output.TEXT) == ""
    assert formats.summary(Report(checked=[GOOD])) == "1 object checked, 0 errors, 0 warnings"


@pytest.mark.parametrize("character", ["\x00", "\udcff", "\ufffe", "\uffff"], ids=ascii)
def test_junit_replaces_characters_that_xml_forbids(character: str) -> None:
    xml = formats.render(Report(checked=[Subject(f"a{character}.yaml", 0)]), Output.JUNIT)
    assert ET.fromstring(xml.encode())[0].attrib["name"] == "a\ufffd.yaml"


@pytest.mark.parametrize(
    ("severity", "fails_at"),
    [
        (Severity.ERROR, ["error", "warning", "note"]),
        (Severity.WARNING, ["warning", "note"]),
        (Severity.NOTE, ["note"]),
    ],
)
def test_finding_fails_at_its_severity_and_below(severity: Severity, fails_at: list[str]) -> None:
    report = Report([Finding(BAD, 1, it, "", "bad") for it in (Severity.NOTE, severity)])
    assert (list(filter(report.fails_at, Severity)), report.has_errors) == (fails_at, "error" in fails_at)


def test_what_was_not_checked_is_reported() -> None:
    report = Report(
        [Finding(BAD, 1, Severity.NOTE, "", "odd")],
        [BAD],
        {GOOD: Unchecked(Reason.NO_CRD, "A")},
        partial={BAD: [Unchecked(Reason.NEEDS_CLUSTER, "spec.a")]},
        files={"a.yaml": None, "b.yaml": Unchecked(Reason.EXCLUDED)},
        hints=["use --crds"],
    )
    assert formats.summary(report).splitlines() == [
        "1 object checked, 0 errors, 0 warnings, 1 note, 1 skipped (no CRD for A: 1)",
        "1 object checked only in part (known only in the cluster: 1)",
        "1 file skipped (excluded: 1); --verbose lists them",
        "use --crds",
    ]
    assert formats.unchecked_text(report).splitlines() == [
        "a.yaml: partial: CronTab default/bad: known only in the cluster: spec.a (try it on a cluster)",
        "a.yaml: skipped: CronTab default/good: no CRD for A (use --crds)",
        "b.yaml: skipped: excluded",
    ]
    decoded = json.loads(formats.render(report, Output.JSON))
    assert (decoded["files"], decoded["hints"], len(decoded["unchecked"])) == (["a.yaml"], ["use --crds"], 3)
    assert formats.render(report, Output.GITHUB).startswith("::notice ")


def test_summary_names_the_most_frequent_reasons() -> None:
    report = Report(
        skip_reasons={
            Subject("a.yaml", number): Unchecked(Reason.NO_CRD, reason * 39)
            for number, reason in enumerate("jihgfedcbaj")
        }
    )
    expected = f"11 skipped (no CRD for {'j' * 39}: 2; no CRD for {'a' * 39}: 1; other reasons: 8)"
    assert formats.summary(report).endswith(expected)


def test_text_groups_objects_and_explains_a_rule_once() -> None:
    places = (FILE, 1), (BAD, 2), (GOOD, 2)
    findings = [Finding(subject, line, Severity.WARNING, "", "odd", "a", "because") for subject, line in places]
    assert formats.render(Report(findings, [BAD]), Output.TEXT).splitlines() == [
        "a.yaml:2: warning: CronTab default/bad and 1 more: odd [a]",
        "    why: because",
        "b,c.yaml:1: warning: odd [a]",
    ]


def test_markdown_quotes_findings_as_code(report: Report) -> None:
    assert formats.render(report, Output.MARKDOWN).splitlines() == [
        "```text",
        "2 objects checked, 2 errors, 1 warning, 2 skipped (no CRD for Pod: 2)",
        "```",
        "",
        "- **error** `a.yaml:7: CronTab default/bad: <nil>: Invalid value: <b> & c`",
        "- **warning** `a.yaml:9: CronTab default/bad: spec.b: 50% odd really [some-rule]`",
        r"- **error** `b,c.yaml:4: yaml: line 4: broken\x07`",
    ]


def test_markdown_fits_in_a_comment_and_leaves_out_errors_last() -> None:
    warnings = [Finding(BAD, line, Severity.WARNING, "", "é" * 500) for line in range(200)]
    text = formats.render(Report([*warnings, Finding(BAD, 999, Severity.ERROR, "", "x" * 5000)]), Output.MARKDOWN)
    assert len(text.encode()) < 65_536
    assert "1 error, 200 warnings" in text
    assert "- **error** " in text
    assert text.endswith(f"too long to show {200 - text.count('- **warning** ')} more; `-o text` lists them.")


@pytest.mark.parametrize(("file", "uri"), [("https://a:1/b?c", "a%3A1/b%3Fc"), ("/a b", "file:///a%20b")])
def test_sarif_describes_the_rule_and_locates_the_file(file: str, uri: str) -> None:
    finding = Finding(Subject(file, 0, "Pod a"), 1, Severity.NOTE, "", "odd", "a", "because", "do that")
    (run,) = json.loads(formats.render(Report([finding]), Output.SARIF))["runs"]
    texts = {"shortDescription": "a", "fullDescription": "because", "help": "do that"}
    assert run["tool"]["driver"]["rules"] == [{"id": "a"} | {key: {"text": text} for key, text in texts.items()}]
    (result,) = run["results"]
    url = f"{file}: " if file.startswith("https") else ""
    assert (result["ruleId"], result["message"]) == ("a", {"text": f"{url}Pod a: odd [a]"})
    assert result["locations"][0]["physicalLocation"]["artifactLocation"] == {"uri": uri}
