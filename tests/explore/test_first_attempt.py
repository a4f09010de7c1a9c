"""``crdkit explore`` on a project's own manifests, and the replay of what it reports."""

import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.explore.kites import KITE_OPERATOR, LINES, run_explore, write_files

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"),
    pytest.mark.timeout(600),
    pytest.mark.slow,
]
OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("small_operator.py")))


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    write_files(tmp_path)


def kite(name: str = "a", **spec: object) -> str:
    obj = {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": name}, "spec": {"lines": 1, **spec}}
    return f"---\n{json.dumps(obj)}\n"


def explore(task: str, *options: str) -> subprocess.CompletedProcess[str]:
    return run_explore("crd.yaml", "kite.yaml", "--recovery-timeout=2s", *options, "--", *OPERATOR, task)


def replay(report: str) -> subprocess.CompletedProcess[str]:
    (command,) = re.findall("Replay: crdkit explore (.*)", report)
    return run_explore(*shlex.split(command))


def test_an_operator_that_writes_only_a_status_is_explored_and_its_finding_can_be_replayed() -> None:
    result = explore("status", "--only=edits:Kite/a:set", "--ignore=edits:*:spec.*o*")
    for report in (result.stdout, replay(result.stdout).stdout):
        assert "differs from a fresh install in status.conditions[Ready].observedGeneration." in report


@pytest.mark.parametrize(
    ("task", "status", "text"),
    [
        ("finalizer", 1, "the deletion of Kite.example.com default/a does not end"),
        ("event", 0, "The operator's results, since it writes only Events"),
    ],
)
def test_an_operator_without_children_is_explored(task: str, status: int, text: str) -> None:
    result = explore(task, f"--only={LINES}")
    assert (result.returncode, text in result.stdout, "edits: 1 passed" in result.stderr) == (status, True, True)


def test_a_pass_says_that_the_operator_has_only_reported_a_failure() -> None:
    result = explore("event", f"--only={LINES}")
    assert "warning Events: no wind\n" in result.stderr
    assert result.stderr.endswith("0 errors, 0 warnings in an operator that creates no object\n")


def test_a_name_is_not_blamed_for_a_field_that_has_the_same_value() -> None:
    Path("kite.yaml").write_text(kite(annotations={"serviceName": "a"}))
    assert explore("service", "--only=names:Kite/a:dot").stderr.endswith("names: 2 passed\n0 errors, 0 warnings\n")


def test_edits_that_affect_each_other_are_not_blamed() -> None:
    result = explore("count", "--only=edits")
    assert result.stdout.count("Edits have other results together") == 1
    assert "ConfigMap default/a: data.kites" in result.stdout
    assert result.stderr.endswith("edits: 5 passed\n0 errors, 0 warnings\n")


def test_a_sample_with_the_name_of_an_earlier_one_is_not_checked() -> None:
    Path("kite.yaml").write_text(kite() + kite(lines=2))
    result = explore("status", "--only=reference", "--fail-on=unchecked")
    assert result.returncode == 1, result.stderr
    assert "Not checked:\n  kite.yaml:4, since kite.yaml has a sample with the same name." in result.stdout


def test_a_timestamp_that_changes_once_a_second_is_an_error() -> None:
    arguments = ["crd.yaml", "kite.yaml", "--only=reference", "--recovery-timeout=10s", "--", *OPERATOR, "stamp"]
    command = [sys.executable, "-m", "crdkit", "explore", *arguments]  # The shortened periods would miss it.
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 1, result.stderr
    assert "Error 1: In a fresh install, the operator never stops writing Kite.example.com default/a." in result.stdout


@pytest.mark.parametrize(("task", "summary"), [("clock", "faults: 1 passed"), ("late", "faults: 1 failed")])
def test_a_loop_is_an_error_only_if_it_outlasts_a_lagging_watch(task: str, summary: str) -> None:
    arguments = ["crd.yaml", "kite.yaml", "--only=faults:lag:1", "--recovery-timeout=10s", "--", *OPERATOR, task]
    command = [sys.executable, "-m", "crdkit", "explore", *arguments]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert summary in result.stderr, result.stdout + result.stderr


def test_a_watch_still_lags_after_the_operator_has_paused() -> None:
    Path("pause.yaml").write_text(
        "{setup: [crd.yaml], steps: [apply: kite.yaml, {wait: kite/a, for: status.phase=Done}]}"
    )
    result = run_explore("pause.yaml", "--only=faults:lag:1", "--recovery-timeout=25s", "--", *OPERATOR, "pause")
    assert "status.late: true, but false in a fresh install" in result.stdout, result.stdout + result.stderr


def test_a_failed_handler_ends_the_exploration_before_its_retry() -> None:
    operator = [sys.executable, "-m", "kopf", "run", "-A", "--standalone", Path(__file__).with_name("kopf_operator.py")]
    result = run_explore("crd.yaml", "kite.yaml", "--recovery-timeout=1h", "--", *operator)
    assert result.returncode == 1, result.stdout + result.stderr
    assert result.stdout.count("In a fresh install") == 1
    assert "KeyError in create (kopf_operator.py:14): 'KITE_WIND'" in result.stdout
    assert "kopf reports: Handler 'create' failed with an exception" in result.stderr
    assert re.search(r"Waited for:\n.* Kite default/a: explore waited for the outcome of step 1 ", result.stderr)
    assert "Read last" not in result.stderr
    assert re.search(r"\nTrace: crdkit ui .* --test Reference\n$", result.stderr)


def test_the_first_message_names_everything_that_is_missing() -> None:
    monitor = "{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: a}}"
    Path("crd.yaml").write_text(f"{Path('crd.yaml').read_text()}---\n{monitor}")
    Path("kite.yaml").write_text(kite("b", lines="many") + kite(nodeSelector={"disk": "ssd"}) + kite("c", color=3))
    result = run_explore("crd.yaml", "kite.yaml", "--recovery-timeout=2s", "--", *KITE_OPERATOR)
    problems, _, summary = result.stderr.partition("does not work:")[2].partition("What the API server saw:")
    assert result.returncode == 2
    assert [text for text in ("ServiceMonitor", "spec.lines", "spec.color", '"disk"') if text not in problems] == []
    assert "StatefulSet default/a: a pod " in summary


def test_a_crash_hides_no_other_problem() -> None:
    Path("kite.yaml").write_text(kite("b", color=3) + kite(lines=2) + kite().replace("example.com", "example.org"))
    result = run_explore("crd.yaml", "kite.yaml", "--recovery-timeout=2s", "--", *KITE_OPERATOR, "crashes")
    problems = result.stderr.partition("does not work:")[2].partition("What the API server saw:")[0]
    assert [text for text in ("status 3", "spec.color", "no CRD for Kite.example.org") if text not in problems] == []


def test_crdkit_imports_nothing_from_the_working_directory_but_the_operator_may(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.delenv("PYTHONSAFEPATH", raising=False)
    Path("multiprocessing.py").write_text("open('imported', 'w').close()")
    Path("sibling.py").write_text(f"import runpy; runpy.run_path({OPERATOR[-1]!r}, run_name='__main__')")
    Path("main.py").write_text("import sibling")
    crdkit = Path(sys.executable).with_name("crdkit")  # With -P, its child processes would inherit that option.
    command = [
        crdkit,
        "explore",
        "crd.yaml",
        "kite.yaml",
        "--only=reference",
        "--",
        sys.executable,
        "main.py",
        "status",
    ]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    assert not Path("imported").exists()
