"""``crdkit ui TRACE``: the section that it opens, its errors, and who can read the trace."""

import subprocess
import sys

import psutil
import pytest

from crdkit.apiserver.trace.lines import HEADER
from scripts.support.waiting import TIMEOUT
from tests.support.console.traces import END, SECTION, request, wait, write_trace
from tests.support.console.ui_process import bearer, viewer_process

PARTS = [f"/console/trace/{part}" for part in ("summary", "timeline", "objects", "object", "writes")]


@pytest.fixture(scope="module")
def viewer(tmp_path_factory):
    with viewer_process(
        write_trace(tmp_path_factory.mktemp("trace") / "any-name", [SECTION, request("get", "a"), END])
    ) as viewer:
        yield viewer


@pytest.fixture(scope="module")
def session(viewer):
    return bearer(viewer.http.post("/console/session", headers=bearer(viewer.code)).raise_for_status().json()["id"])


@pytest.mark.slow
def test_only_the_console_listens_and_only_on_loopback(viewer, session) -> None:
    sockets = [each.laddr for each in psutil.Process(viewer.process.pid).net_connections() if each.status == "LISTEN"]
    assert [f"http://{address.ip}:{address.port}/" for address in sockets] == [viewer.url]
    assert viewer.url.startswith("http://127.0.0.1:")
    assert viewer.http.get("/api", headers=session).status_code == 404


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/console/session", *PARTS])
def test_data_needs_a_session(viewer, session, path) -> None:
    assert viewer.http.get(path, headers=session).headers["cache-control"] == "no-store"
    assert viewer.http.get(path, headers=session).status_code == 200
    for headers in (None, bearer("owner"), bearer(viewer.code)):
        assert viewer.http.get(path, headers=headers).status_code == 401


@pytest.mark.safety
def test_only_an_unused_link_signs_in(viewer, session) -> None:
    for headers in (None, bearer("owner"), bearer(viewer.code), session):
        assert viewer.http.post("/console/session", headers=headers).status_code == 401


@pytest.mark.slow
@pytest.mark.parametrize("headers", [{"Host": "evil.example"}, {"Origin": "http://127.0.0.1:1"}])
def test_host_and_origin_are_checked(viewer, session, headers) -> None:
    for path in ("/", *PARTS):
        assert viewer.http.get(path, headers=headers | session).status_code == 403


def test_page_has_a_strict_policy(viewer) -> None:
    assert viewer.http.get("/").headers["content-security-policy"].startswith("default-src 'none'; script-src 'self';")


@pytest.mark.parametrize("query", ["section=1", "section=-1", "page=x", "page=²", "at=x"])
def test_bad_query_is_rejected(viewer, session, query) -> None:
    assert viewer.http.get(f"/console/trace/timeline?{query}", headers=session).status_code == 400


FAILED = SECTION | {"failed": True}
OTHER = SECTION | {"title": "other"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "options", "initial"),
    [
        ([SECTION, wait("a", 9), FAILED, FAILED], [], 1),
        ([SECTION, SECTION, wait("a", 9), SECTION, wait("a", 5)], [], 1),
        ([FAILED, FAILED, SECTION, OTHER], ["--test", "test"], 1),
        ([FAILED, OTHER, OTHER], ["--test", "other"], 2),
    ],
    ids=["first failure", "longest wait", "last failure of a test", "test that passed"],
)
def test_initial_section(tmp_path, lines, options, initial) -> None:
    with viewer_process(write_trace(tmp_path / "trace", lines), *options) as viewer:
        session = bearer(viewer.http.post("/console/session", headers=bearer(viewer.code)).json()["id"])
        assert viewer.http.get("/console/session", headers=session).json()["initial"] == initial


def run_ui(directory, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "crdkit", "ui", "--no-browser", *arguments]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False, timeout=3 * TIMEOUT)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("content", "message"),
    [
        (
            HEADER + b'{"type":"section"}\n\x1b[2J\n',
            "a.jsonl: line 3 is damaged: JSON is malformed: invalid character (byte 0)",
        ),
        (HEADER.replace(b"1", b"2"), "a.jsonl: this version of crdkit reads only traces of version 1"),
        (HEADER + b'{"type":"sec', "a.jsonl: the trace is cut off before its first section"),
        (b"", "a.jsonl: the file is empty"),
        (HEADER, "a.jsonl: the trace is empty"),
        (b'{"level":"info"}\n', "a.jsonl is not a trace of crdkit"),
    ],
    ids=["damaged", "later", "cut", "no bytes", "empty", "foreign"],
)
def test_unusable_file_gets_one_line(tmp_path, content, message) -> None:
    (tmp_path / "a.jsonl").write_bytes(content)
    result = run_ui(tmp_path, "a.jsonl")
    assert (result.returncode, result.stdout, result.stderr) == (2, "", f"crdkit: {message}\n")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("other", "message"),
    [
        ("crd.yaml", "a trace cannot be opened together with other paths"),
        ("--simulate", "--simulate does not apply to a trace"),
        ("--test=absent", "trace has no test with the title absent"),
    ],
)
def test_wrong_argument_for_a_trace_is_an_error(tmp_path, other, message) -> None:
    write_trace(tmp_path / "trace", [SECTION, END])
    result = run_ui(tmp_path, other, "trace")
    assert result.returncode == 2
    assert message in result.stderr


@pytest.mark.slow
def test_title_needs_a_trace(tmp_path) -> None:
    result = run_ui(tmp_path, "--test", "test")
    assert result.returncode == 2
    assert "--test applies only to a trace" in result.stderr
