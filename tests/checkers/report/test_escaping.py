"""No text can forge output in any format, or make it arbitrarily long."""

import json
import re
from xml.etree import ElementTree as ET

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from crdkit.checkers.diff.changes import CRDChange, Proof, Verdict
from crdkit.checkers.diff.objects import AffectedObject, ObjectReport
from crdkit.checkers.diff.report.output import DiffReport
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.report import baseline, escaping, formats
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.formats import Output
from crdkit.checkers.report.unchecked import Reason, Unchecked
from tests.support.checkers.outputs import commands, markup, tokens

SYNTAX = [
    *'\n\r\t \x00\x1b\x7f\x85\x9b\xa0\u200b\u2028\u202e\ufeff\uffff\U000e0041`\\|#[]:,%<&"*_$',
    *("::", "\n::error::", "\n ::stop-commands::x", "##[", "##vso[", "##VSO[", "%0A", "\x1b[2J", "]]>", "[[ATTACHMENT|/a]]"),
    *("```", "\n```\n", "\n~~~\n", "`" * 300, "\n\n", "\n# ", "\n- ", "\n|-|\n", "</details>", "<!--", "<img src=x>"),
    *("[a](b)", "![a](b)", "https://example.com", "@octocat", "#123", "&#64;"),
]  # fmt: skip
PIECES = st.sampled_from(SYNTAX) | st.text(max_size=3)
UNICODE = st.lists(PIECES, max_size=8).map("".join)
TEXTS = st.lists(PIECES | st.just("\udcff"), max_size=8).map("".join)  # A file name need not be UTF-8.
LONG = "start" + "x" * 200_000 + "end"


def report_with(text: str) -> Report:
    """Return a report that has a text in every place that an input can reach."""
    name = f"{text}a"
    subject = Subject(name, 0, name)
    finding = Finding(subject, 1, Severity.ERROR, text, text, details={"result": text, "steps": [text]})
    cause = Unchecked(Reason.NO_CRD, text, text)
    return Report([finding], [subject], {Subject(name, 1, name): cause}, files={name: cause}, hints=[text])


def diff_with(text: str) -> DiffReport:
    """Return the result of a comparison that has a text in every place that an input can reach."""
    name = f"{text}a"
    (document,) = documents.scan_bytes(b"spec: {versions: []}", name)
    change = CRDChange(name, name, name, Verdict.BREAKING, text, proof=Proof({name: text}, text))
    affected = AffectedObject(name, 1, text, text, [], [text], updatable=True)
    return DiffReport({name: document}, [change], ObjectReport(1, 0, [affected]))


@given(TEXTS)
def test_terminal_text_is_one_line_without_commands(text: str) -> None:
    line = escaping.terminal(text)
    assert commands(line) == []
    assert "\n" not in line
    assert escaping.terminal(line, whole=True) == line


@pytest.mark.slow
@given(TEXTS)
def test_further_lines_of_a_message_are_indented(text: str) -> None:
    message = escaping.terminal(text, multiline=True)
    assert commands(message) == []
    assert not re.search(r"\n\S", message)


@pytest.mark.parametrize(
    ("text", "escaped"),
    [
        (" ::a::b", r" \::a::b"),
        ("a::b", "a::b"),
        ("##[a] ##vso[b]", r"##\[a] ##vso\[b]"),
        ("größe 大小\t\\d\u202e", "größe 大小\t\\d\\u202e"),
    ],
)
def test_only_what_is_dangerous_is_escaped(text: str, escaped: str) -> None:
    assert escaping.terminal(text) == escaped


@pytest.mark.slow
@pytest.mark.parametrize("output", [output for output in Output if output is not Output.GITHUB])
@given(TEXTS, UNICODE)
def test_no_report_has_a_command(output: Output, text: str, value: str) -> None:
    assert commands(formats.render(report_with(text), output)) == []
    assert commands(diff_with(value).render(output)) == []


@pytest.mark.slow
@given(TEXTS)
def test_summary_has_no_command(text: str) -> None:
    assert commands(formats.summary(report_with(text))) == []
    assert commands(formats.unchecked_text(report_with(text))) == []


@pytest.mark.slow
@given(TEXTS)
def test_finding_is_exactly_one_annotation(text: str) -> None:
    annotation = formats.render(report_with(text), Output.GITHUB)
    assert re.fullmatch(r"::error file=[^:,\n]*,line=1,title=[^:,\n]*::[^\n]*", annotation)
    assert not re.search(r"%(?!25|0A|3A|2C)", annotation)
    assert commands(annotation.removeprefix("::")) == []


@pytest.mark.slow
@given(UNICODE)
@example("\n```\n<h1>@octocat</h1>")
def test_text_cannot_change_the_structure_of_markdown(text: str) -> None:
    assert markup(formats.render(report_with(text), Output.MARKDOWN)) == markup(
        formats.render(report_with("plain"), Output.MARKDOWN)
    )
    assert markup(diff_with(text).render(Output.MARKDOWN)) == markup(diff_with("plain").render(Output.MARKDOWN))


@pytest.mark.slow
@given(st.text("ab `\\<*|@", max_size=15).filter(str.strip))
def test_markdown_shows_text_as_it_is(text: str) -> None:
    assert tokens(escaping.markdown(text))[1:-1] == [("code_inline", text)]
    assert tokens(escaping.markdown(text, language="yaml")) == [("fence", f"{text}\n")]


def test_markdown_delimiters_are_short_enough_for_github() -> None:
    assert "`" * 80 not in escaping.markdown("`" * 300)


@pytest.mark.slow
@given(TEXTS)
def test_text_cannot_change_the_structure_of_junit(text: str) -> None:
    root = ET.fromstring(formats.render(report_with(text), Output.JUNIT).encode())
    tags = ["testsuites", "testsuite", "testcase", "failure", "testcase", "skipped"]
    assert [element.tag for element in root.iter()] == tags
    assert "[[ATTACHMENT" not in ET.tostring(root, "unicode")


@pytest.mark.slow
@given(TEXTS)
@example("\\[a](b)")
def test_sarif_message_has_no_link(text: str) -> None:
    (run,) = json.loads(formats.render(report_with(text), Output.SARIF))["runs"]
    (result,) = run["results"]
    assert "](" not in re.sub(r"\\.", "_", result["message"]["text"])


@pytest.mark.slow
@given(UNICODE, st.booleans())
def test_json_keeps_the_value(text: str, indented: bool) -> None:
    document = escaping.json({text: [text]}, indented=indented)
    assert commands(document) == []
    assert json.loads(document) == {text: [text]}


@pytest.mark.parametrize("output", [output for output in Output if output is not Output.JSON])
def test_long_text_keeps_only_its_start_and_end(output: Output) -> None:
    finding = Finding(Subject("a.yaml", 0, LONG), 1, Severity.ERROR, LONG, LONG, details={"result": LONG})
    text = formats.render(Report([finding]), output)
    assert len(text) < 5 * escaping.MAX_LENGTH
    assert re.search(r"startx+ \.\.\. \([\d,]+ characters omitted\) \.\.\. x+end", text)


@pytest.mark.slow
@given(UNICODE.filter(bool))
def test_length_is_bounded(text: str) -> None:
    long = text * (3 * escaping.MAX_LENGTH // len(text))
    assert len(escaping.terminal(long)) <= len(r"\U000e0041") * escaping.MAX_LENGTH
    assert len(json.loads(escaping.json(long))) <= escaping.MAX_LENGTH


def test_text_up_to_the_limit_is_not_shortened() -> None:
    assert escaping.terminal("x" * escaping.MAX_LENGTH) == "x" * escaping.MAX_LENGTH


def test_json_of_long_findings_is_still_an_exact_baseline() -> None:
    def finding(middle: str) -> Finding:
        return Finding(Subject("a.yaml", 0, LONG), 1, Severity.ERROR, LONG, f"{LONG}{middle}{LONG}")

    known = baseline.Baseline(formats.render(Report([finding("##[a]\u202e")]), Output.JSON).encode())
    assert not known.accepts(finding("##[b]\u202e"))
    assert known.accepts(finding("##[a]\u202e"))


@pytest.mark.parametrize("credentials", ["user:password", "token", "token:", "a@b.c:d@e", "user:a/b+c="])
def test_credentials_of_a_url_are_hidden(credentials: str) -> None:
    assert escaping.terminal(f"at https://{credentials}@host/a@b: c") == "at https://***@host/a@b: c"


@pytest.mark.parametrize(
    "text", ["ssh://git@host/a", "oci://host:5000/a@sha256:0", "oci://[::1]:5000/a@b", '["https://host","a@b.c"]']
)
def test_url_without_credentials_is_unchanged(text: str) -> None:
    assert escaping.terminal(text) == text
