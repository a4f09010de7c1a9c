"""The output and the trace file of the pytest plugin, for failed and passing tests."""

import re
from pathlib import Path
from typing import Final

import pytest

from crdkit.apiserver.trace.secrets import PLACEHOLDER
from crdkit.testing.traces import reading
from tests.support.pytest_process import run_pytest

pytestmark = pytest.mark.slow

TESTS: Final = """
import pytest
from kubernetes import client, config

JOB = '''
apiVersion: batch/v1
kind: Job
metadata: {name: migrate}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: db, resources: {limits: {cpu: 1}}}]}}}
'''

@pytest.mark.parametrize("name", ["first", "second"])
def test_fails(apiserver, name, monkeypatch):
    apiserver.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "date": {}}, strict=False)
    monkeypatch.setattr("pathlib.Path.exists", lambda *_: True)
    assert "date" in apiserver.get("ConfigMap", name)

@pytest.mark.parametrize("attempt", [1, 2])
def test_passes(apiserver, attempt):
    apiserver.apply(JOB)
    apiserver.wait_for("Job", "migrate", "Complete")
    with apiserver.redirect_clients(apiserver.kubeconfig_for("default")), pytest.raises(client.ApiException):
        config.load_kube_config()
        client.EventsV1Api().list_namespaced_event("default")
"""
HANDLERS: Final = """
import pytest
from kubernetes import client, config, stream
from crdkit.testing import Rejected

POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "x"}]}}

def test_exec(apiserver):
    def handler(request):
        assert request.command == ["expected"]

    apiserver.simulation.exec(handler)
    apiserver.apply(POD)
    apiserver.wait_for("Pod", "p", "Ready")
    config.load_kube_config()
    stream.stream(client.CoreV1Api().connect_get_namespaced_pod_exec, "p", "default", command=["wrong"], stdout=True)

def test_webhook(apiserver):
    apiserver.webhooks.validate("Pod", lambda request: pytest.fail("not this pod"))
    with pytest.raises(Rejected):
        apiserver.apply(POD)

def test_next_is_not_affected(apiserver):
    apiserver.apply(POD)
"""
FIXTURE: Final = """
import pytest
from crdkit.testing import Rejected

@pytest.fixture(scope="module")
def held(apiserver_session):
    apiserver_session.reset()
    metadata = {"name": "held", "finalizers": ["example.com/keep"]}
    apiserver_session.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})
    apiserver_session.delete("ConfigMap", "held")
    with pytest.raises(Rejected):
        apiserver_session.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "UPPER"}})
    apiserver_session.checkpoint()

@pytest.mark.parametrize("attempt", [1, 2])
def test_deletion(held, apiserver, attempt):
    apiserver.wait_for_deletion("ConfigMap", "held", timeout=0.6)
"""
ASSERTIONS: Final = """
import logging

def test_plain(apiserver):
    logging.getLogger("operator").error("cannot fly", exc_info=KeyError("wind"))
    lines = 2
    assert lines == 3

def test_secret(apiserver):
    value = "first-line\\n" + "xyzzy" * 20
    apiserver.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "stringData": {"key": value}})
    logging.getLogger("operator").error("read %s", value)
    logging.getLogger("operator").error("done")
    apiserver.reset()
    assert value == "another"
"""
UNUSUAL: Final = """
import logging, pathlib
from unittest import mock

def test_logs_with_a_mock_for_the_time(apiserver):
    with mock.patch("time.time"):
        logging.getLogger("operator").error("now")

def test_time_out_of_range(apiserver, monkeypatch):
    monkeypatch.setattr("time.time", lambda: 1e11)
    assert False

def test_source_is_edited(apiserver):
    pathlib.Path(__file__).write_text("pass")
    assert False
"""


def run(directory: Path, source: str, *options: str) -> str:
    (directory / "pytest.ini").write_text("[pytest]\ncrdkit_simulate = true\ncrdkit_timeout = 60\n")
    (directory / "test_operator.py").write_text(source)
    return run_pytest(directory, *options).stdout


@pytest.mark.parametrize("workers", ["0", "2"])
def test_failed_tests_get_a_summary_and_share_a_trace(tmp_path: Path, workers: str) -> None:
    output = run(tmp_path, TESTS, "-n", workers)
    for name in ("first", "second"):
        assert output.count(f"create ConfigMap default/{name} by crdkit-testing: dropped date") == 1, output
        assert f" --test 'test_operator.py::test_fails[{name}]'\n" in output
    (path,) = set(re.findall(r"Trace: crdkit ui (.+) --test", output))
    titles = sorted(section.title for section in reading.read(Path(path)))
    assert titles == ["test_operator.py::test_fails[first]", "test_operator.py::test_fails[second]"]
    assert output.count("crdkit: requests of a ServiceAccount stayed forbidden") == 1


def test_passing_run_has_only_its_caveats(tmp_path: Path) -> None:
    output = run(tmp_path, TESTS, "-k", "passes")
    assert output.splitlines()[1:-1] == [
        "crdkit: requests of a ServiceAccount stayed forbidden: default/default may not list events.events.k8s.io",
        "crdkit: a command or probe succeeded only by simulation: Job default/migrate",
    ]
    assert not (tmp_path / ".cache/crdkit/traces").exists()


def test_option_keeps_the_traces_of_passing_tests(tmp_path: Path) -> None:
    run(tmp_path, TESTS, "--crdkit-trace-file=out/trace.jsonl")
    assert len(reading.read(tmp_path / "out/trace.jsonl")) == 4


def test_trace_that_cannot_be_written_changes_no_outcome(tmp_path: Path) -> None:
    output = run(tmp_path, TESTS, "--crdkit-trace-file=pytest.ini/trace.jsonl", "--show-capture=no")
    assert "2 failed, 2 passed" in output
    assert "dropped date" in output
    assert "The trace could not be written to " in output


@pytest.mark.parametrize("workers", ["0", "2"])
def test_passing_run_reports_a_trace_that_cannot_be_written(tmp_path: Path, workers: str) -> None:
    output = run(tmp_path, TESTS, "--crdkit-trace-file=pytest.ini/trace.jsonl", "-k", "passes", "-n", workers)
    assert "2 passed" in output
    assert output.count(f"crdkit: The trace could not be written to {tmp_path}/pytest.ini/trace.jsonl: ") == 1


def test_assertion_in_another_thread_fails_its_test(tmp_path: Path) -> None:
    output = run(tmp_path, HANDLERS)
    assert "FAILED test_operator.py::test_exec - AssertionError" in output
    assert "FAILED test_operator.py::test_webhook - Failed: not this pod" in output
    assert "2 failed, 1 passed" in output


def test_summary_has_what_a_fixture_of_the_module_has_left(tmp_path: Path) -> None:
    _, first, second = run(tmp_path, FIXTURE).split("what the API server saw")
    assert "422 create ConfigMap default/UPPER" in first
    assert "for the finalizer example.com/keep, added by crdkit-testing (create)" in first
    assert "for the finalizer example.com/keep, whose field manager is crdkit-testing" in second


def test_trace_has_the_failed_assertion_and_the_log_without_secrets(tmp_path: Path) -> None:
    run(tmp_path, ASSERTIONS, "--crdkit-trace-file=trace.jsonl")
    plain, secret = reading.read(tmp_path / "trace.jsonl")
    assert plain.failure == "test_operator.py:7\nassert lines == 3\nAssertionError: assert 2 == 3"
    assert plain.logs[0].lines == ["ERROR operator: cannot fly", "KeyError: 'wind'"]
    assert PLACEHOLDER.sub("*", secret.failure).splitlines()[1:3] == [
        'assert value == "another"',
        "AssertionError: assert '*...*' == 'another'",
    ]
    assert secret.logs[0].lines[1:] == ["", "ERROR operator: done"]
    assert "xyzzy" not in (tmp_path / "trace.jsonl").read_text()


@pytest.mark.parametrize("form", ["{prefix}{password}{host}", "{host}{password}{prefix}"])
def test_trace_lacks_the_piece_of_a_password_that_pytest_has_cut(tmp_path: Path, form: str) -> None:
    source = f"""
def test_url(apiserver):
    password, prefix = "Gx4Rk9Wm" + "2Qp7Zt5V", "/application_owner" * 3 + "/"
    apiserver.apply({{"apiVersion": "v1", "kind": "Secret", "metadata": {{"name": "a"}}, "stringData": {{"a": password}}}})
    actual, expected = (f"{form}" for host in ("@db@", "@pg@"))
    assert actual == expected
"""
    run(tmp_path, source, "--crdkit-trace-file=trace.jsonl")
    (section,) = reading.read(tmp_path / "trace.jsonl")
    assert "characters in diff" in section.failure
    assert "Gx4Rk" not in section.failure
    assert "7Zt5V" not in section.failure


def test_source_with_a_new_syntax_error_still_gets_a_summary(tmp_path: Path) -> None:
    source = "import pathlib\ndef test(apiserver):\n pathlib.Path(__file__).write_text('def (\\n' * 9); assert False"
    output = run(tmp_path, source)
    assert "1 failed" in output
    assert "Trace: crdkit ui" in output


def test_mocks_and_edited_source_do_not_end_the_session(tmp_path: Path) -> None:
    output = run(tmp_path, UNUSUAL, "--crdkit-trace-file=trace.jsonl")
    assert "2 failed, 1 passed" in output
    assert "There is no summary, because of an error: InvalidTrace" in output
