"""The replayer accepts a matching server and reports every kind of mismatch."""

import json
import shutil

import pytest

from crdkit.testing import Server
from scripts.compat import replay
from scripts.compat.case_files import load_cases, save_recordings
from scripts.compat.comparison import first_mismatch, mask_descriptions
from scripts.compat.recorded import DEFAULT_VERSION
from scripts.compat.runner import Target, run_cases

TOPIC = """
cases:
- name: case
  managedFields: true
  steps:
  - do: POST /api/v1/namespaces/default/configmaps
    body: {metadata: {name: "${ID}"}, data: {color: red}, extra: 1}
    headersShown: [Content-Type]
  - watch: /api/v1/namespaces/default/configmaps?watch=1&fieldSelector=metadata.name=${ID}
    events: 1
  - do: GET /api/v1/namespaces/${ID}
"""


@pytest.fixture(scope="module")
def server():
    with Server() as server:
        yield server


@pytest.fixture(scope="module")
def run(server):
    return lambda *options: replay.main(["--server", server.url, f"--token={server.token}", *map(str, options)])


@pytest.fixture(scope="module")
def cases(server, tmp_path_factory):
    directory = tmp_path_factory.mktemp("cases")
    (directory / "area").mkdir()
    (directory / "area/topic.yaml").write_text(TOPIC)
    results = run_cases(Target(server.url, server.token, ""), list(load_cases(directory)))
    save_recordings(results, DEFAULT_VERSION)
    return directory


def test_server_matches_its_own_recording(run, cases, capsys):
    assert run("--cases", cases) == 0
    assert "1 of 1 " in capsys.readouterr().out


@pytest.mark.parametrize(
    ("old", "new", "step"),
    [
        ("201", "200", 1),
        ('"red"', '"blue"', 1),
        ("f:color", "f:size", 1),
        ("unknown field", "duplicate field", 1),
        ("application/json", "application/yaml", 1),
        ("ADDED", "MODIFIED", 2),
        ("not found", "is missing", 3),
        ("\n  ]", ", {}]", 4),
    ],
)
def test_altered_recording_is_a_mismatch(run, cases, tmp_path, capsys, old, new, step):
    shutil.copytree(cases, tmp_path, dirs_exist_ok=True)
    recording = tmp_path / "area/topic.expect.json"
    recording.write_text(recording.read_text().replace(old, new))
    assert run("--cases", tmp_path, "-v", "--json", tmp_path / "matches") == 1
    assert f"area/topic/case: step {step} " in capsys.readouterr().out
    assert json.loads((tmp_path / "matches").read_text()) == {"area/topic/case": False}


def test_unreachable_server_is_a_mismatch(cases):
    assert replay.main(["--server", "http://127.0.0.1:1", "--cases", str(cases)]) == 1


def test_kubectl_steps_never_use_the_current_context(run, tmp_path, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "production"))
    (tmp_path / "area").mkdir()
    (tmp_path / "area/topic.yaml").write_text("cases: [{name: case, steps: [{kubectl: get nodes}]}]")
    with pytest.raises(SystemExit, match="need --kubeconfig"):
        run("--cases", tmp_path)


def test_selecting_no_cases_is_an_error(run, cases):
    with pytest.raises(SystemExit, match="no cases match"):
        run("--cases", cases, "--area", "misspelled")


def status_result(*errors):
    details = {"causes": [{"message": error} for error in errors]}
    return {"body": {"kind": "Status", "message": f"invalid: [{', '.join(errors)}]", "details": details}}


@pytest.mark.parametrize("result", [status_result, lambda *errors: {"stderr": "\n".join(errors)}])
def test_only_the_order_of_errors_is_ignored(result):
    assert not first_mismatch([result("a", "b")], [result("b", "a")])
    assert first_mismatch([result("a", "b")], [result("a", "c")])
    assert first_mismatch([result("a", "b")], [result("a", "b", "b")])


def test_case_is_compared_only_where_recorded(run, cases, capsys):
    run("--cases", cases, "--kube", "1.34")
    assert "not recorded: area/topic/case" in capsys.readouterr().out


@pytest.mark.parametrize(
    "result",
    [
        lambda text: {"description": text},
        lambda text: {"stdout": f"\nDESCRIPTION:\n  {text}\n\nFIELDS:\n  a\t<string>\n"},
    ],
)
def test_only_descriptions_that_the_case_did_not_send_are_masked(result):
    ours, theirs, sent, empty = mask_descriptions([result(text) for text in ("Ours.", "Theirs.", "Sent.", "")], "Sent.")
    assert ours == theirs
    assert ours not in (sent, empty)
