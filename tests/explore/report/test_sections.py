"""The trace that a finding refers to, from real runs."""

import json
import re
import sys
from pathlib import Path

import pytest

from crdkit.apiserver.registry.request import Query
from crdkit.apiserver.trace.lines import ChangeLine
from crdkit.console.viewer.viewer import SectionPages, section_of_test
from crdkit.testing.traces import reading
from tests.support.explore.kites import KITE_OPERATOR, LAMP_OPERATOR, LINES, run_explore, write_files

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"),
    pytest.mark.timeout(600),
]


def explore(directory: Path, *arguments: str) -> tuple[str, Path]:
    """Return the output of an exploration with one warning, and the trace that it names."""
    write_files(directory)
    result = run_explore("--recovery-timeout=2s", *arguments, directory=directory)
    (path,) = re.findall(r"  Trace: crdkit ui (\S+) --test 'Warning 1'\n", result.stdout)
    return result.stdout + result.stderr, Path(path)


def test_the_viewer_opens_a_finding_at_its_object_with_the_log_of_the_operator(tmp_path: Path) -> None:
    _, path = explore(tmp_path, "scenario.yaml", f"--only={LINES}", "--", *KITE_OPERATOR, "ignores", "leftover")
    sections = reading.read(path)
    assert [section.title for section in sections] == ["Reference", "Warning 1", "Warning 1: the run to compare with"]
    section = section_of_test(sections, "Warning 1")
    summary = SectionPages(section).summary(Query(""))
    assert summary["awaited"]["title"] == "ConfigMap default/a"
    assert summary["failure"].startswith("After an edit of spec.lines, ConfigMap default/a differs")
    edits = [line for line in section.lines if isinstance(line, ChangeLine) and line.kind == "Kite"]
    (wait,) = section.waits
    assert any(wait.time - wait.seconds <= line.time <= wait.time for line in edits)


def test_neither_the_report_nor_the_trace_has_the_value_of_a_secret(tmp_path: Path) -> None:
    write_files(tmp_path)
    (tmp_path / "secret.yaml").write_text((tmp_path / "lamp.yaml").read_text().replace("first", "canary-value"))
    arguments = ["lamps.yaml", "secret.yaml", "--only=edits:Secret/license", "--", *LAMP_OPERATOR, "reads-once", "logs"]
    output, path = explore(tmp_path, *arguments)
    assert "Secret default/desk-key: data.key: a hidden value, but another hidden value in a fresh install" in output
    assert "ERROR the key is (hidden)" in output
    trace = path.read_text()
    assert "ERROR the key is (hidden " in trace
    assert not re.search("canary-v|Y2FuYXJ5LX", output + trace)


def test_the_entry_that_accepts_an_exception_lacks_the_secret_in_its_message(tmp_path: Path) -> None:
    write_files(tmp_path)
    (tmp_path / "lamp.yaml").write_text((tmp_path / "lamp.yaml").read_text().replace("first", "canary-value"))
    arguments = ["lamps.yaml", "lamp.yaml", "--only=reference", "--recovery-timeout=5s"]
    command = ["--", *LAMP_OPERATOR, "throws"]
    report = run_explore(*arguments, "--output=json", *command, directory=tmp_path).stdout
    assert not re.search("canary|Y2FuYXJ5", report)
    ((entry,),) = (group["ignore"] for group in json.loads(report)["groups"])
    accepted = run_explore(*arguments, f"--ignore={entry}", "--fail-on=warning", *command, directory=tmp_path)
    assert accepted.returncode == 0, accepted.stdout
