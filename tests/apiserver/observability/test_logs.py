"""The access log, the audit log and the version usage report."""

import json
import re
import threading
from dataclasses import replace
from pathlib import Path

import pytest

from crdkit.apiserver.auth.user import User
from crdkit.apiserver.endpoints.messages import HttpResponse
from crdkit.apiserver.observability.access_log import AccessLog
from crdkit.apiserver.observability.audit_log import AuditLog
from crdkit.apiserver.observability.log_writer import LogWriter, RotatingFile
from crdkit.apiserver.observability.request_tracer import RequestTracer
from crdkit.apiserver.observability.version_usage import VersionUsage, read_audit_log, summarize_usage
from crdkit.apiserver.trace.entries import Effects
from crdkit.apiserver.trace.trace import Trace
from crdkit.cli.main import main
from crdkit.system import own_files
from scripts.support.waiting import wait_until
from tests.support.apiserver.client import KITES, get_request

TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+Z")


def test_access_log_format(capfdbinary: pytest.CaptureFixture[bytes]) -> None:
    log = AccessLog()
    trace = Trace(keeps_entries=False)
    trace.listeners.append(log.add)
    get, version, create = (
        get_request(agent=b"curl 8"),
        get_request("/version", agent=b'two words\n"\xff'),
        get_request(KITES),
    )
    create.info = replace(create.info, verb="create")
    create.user = User("bob")
    create.effects = Effects(name="b", dropped=("spec.x", "spec.y"))
    create.warnings += ['unknown field "spec.x"', 'unknown field "spec.y"']
    for request, code, seconds in ((get, 200, 0.0123), (version, 403, 0.5), (create, 201, 0)):
        request.connection = object()
        RequestTracer(trace).observe(request, HttpResponse(b"", code), seconds)
    log.close()
    lines = TIME.sub("<time>", capfdbinary.readouterr().err.decode()).splitlines()
    assert lines == [
        '<time> user=alice agent="curl 8" verb=get resource=kites.example.com object=default/a version=v1 code=200 ms=12.3 audit-id=1-2-3',
        '<time> user=alice agent="two words\\n\\"\\ufffd" verb=get resource=/version object="" version="" code=403 ms=500.0 audit-id=1-2-3',
        '<time> user=bob agent="kubectl/v1.36.0 (linux/amd64)" verb=create resource=kites.example.com object=default/b version=v1 code=201 ms=0.0 audit-id=1-2-3 impersonator=alice dropped=spec.x,spec.y warnings=2',
    ]


def test_audit_event_format(tmp_path: Path) -> None:
    path = tmp_path / "audit.log"
    log = AuditLog(path)
    request = get_request(query="watch=1&fieldSelector=metadata.name%3Da")
    request.user = User("bob")
    status = {"status": "Failure", "message": "no", "reason": "Forbidden"}
    log.observe(request, HttpResponse(b"", 403, status=status), 0.25)
    log.close()
    (event,) = [json.loads(line) for line in path.read_text().splitlines()]
    received, completed = event.pop("requestReceivedTimestamp"), event.pop("stageTimestamp")
    assert TIME.fullmatch(received)
    assert received < completed
    assert event == {
        "kind": "Event",
        "apiVersion": "audit.k8s.io/v1",
        "level": "Metadata",
        "auditID": "1-2-3",
        "stage": "ResponseComplete",
        "requestURI": f"{KITES}/a?watch=1&fieldSelector=metadata.name%3Da",
        "verb": "get",
        "user": {"username": "alice", "uid": "7", "groups": ["dev", "ops"]},
        "impersonatedUser": {"username": "bob"},
        "sourceIPs": ["10.0.0.1"],
        "userAgent": "kubectl/v1.36.0 (linux/amd64)",
        "objectRef": {
            "resource": "kites",
            "namespace": "default",
            "name": "a",
            "apiGroup": "example.com",
            "apiVersion": "v1",
        },
        "responseStatus": {"metadata": {}, "status": "Failure", "message": "no", "reason": "Forbidden", "code": 403},
    }
    assert path.stat().st_mode & 0o077 == 0


def test_lines_beyond_the_buffer_are_dropped() -> None:
    proceed, started = threading.Event(), threading.Event()

    def write(data: bytes) -> None:
        started.set()
        proceed.wait(5)

    writer = LogWriter(write, max_bytes=10)
    writer.put(b"written\n")
    assert started.wait(5)
    for _ in range(5):
        writer.put(b"more\n")
    assert writer.dropped == 3
    proceed.set()
    writer.close()


def test_logging_resumes_after_a_full_disk(caplog: pytest.LogCaptureFixture) -> None:
    written: list[bytes] = []

    def write(data: bytes) -> None:
        if not written:
            written.append(b"")
            raise OSError(28, "No space left on device")
        written.append(data)

    writer = LogWriter(write)
    writer.put(b"lost\n")
    wait_until(lambda: writer.dropped)
    writer.put(b"kept\n")
    writer.close()
    assert (writer.dropped, b"".join(written)) == (1, b"kept\n")
    assert caplog.messages == ["cannot write log lines: [Errno 28] No space left on device"]


def test_full_file_is_rotated(tmp_path: Path) -> None:
    path = tmp_path / "log"
    file = RotatingFile(path, own_files.ANY, max_bytes=10)
    for line in (b"one\n", b"two\n", b"three\n", b"four\n", b"five\n"):
        file.write(line)
    assert (path.read_bytes(), (tmp_path / "log.1").read_bytes()) == (b"four\nfive\n", b"three\n")
    assert b"".join(read_audit_log(path)) == b"three\nfour\nfive\n"


def write_audit_log(path: Path) -> Path:
    log = AuditLog(path)
    for version, agent in (
        ("v1", b"kopf/1.38"),
        ("v1beta1", b"old/0.1"),
        ("v1beta1", b"old/0.1"),
        ("v1beta1", b"kubectl/1.30"),
    ):
        log.observe(
            get_request(f"/apis/example.com/{version}/namespaces/default/kites/a", agent=agent),
            HttpResponse(b"", 200),
            0.001,
        )
    log.observe(get_request("/apis/example.com/v1/namespaces/default/boats/a"), HttpResponse(b"", 200), 0.001)
    log.close()
    return path


def test_usage_is_grouped_by_version_and_client(tmp_path: Path) -> None:
    path = write_audit_log(tmp_path / "audit.log")
    bad = [
        b'{"half": "example.com',
        b"[]\n",
        b'{"kind":"Event","apiVersion":"audit.k8s.io/v1","half":\n',
        b"\xff\n",
        b'{"kind":"Event"}\n',
    ]
    found, events, invalid_lines = summarize_usage([*read_audit_log(path), *bad, b"\n"], "example.com", "kites")
    assert (events, invalid_lines) == (5, len(bad))
    assert summarize_usage(read_audit_log(path), "example.org", "kites") == ([], 5, 0)
    assert [(one.version, one.user, one.agent, one.requests) for one in found] == [
        ("v1", "alice", "kopf/1.38", 1),
        ("v1beta1", "alice", "old/0.1", 2),
        ("v1beta1", "alice", "kubectl/1.30", 1),
    ]
    assert all(TIME.fullmatch(one.last) for one in found)
    assert isinstance(found[0], VersionUsage)


def test_versions_command_prints_usage(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = write_audit_log(tmp_path / "audit.log")
    main(["versions", "clients", "kites.example.com", "--audit-log-path", str(path)], standalone_mode=False)
    output = re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", "<time>             ", capsys.readouterr().out)
    assert output.splitlines() == [
        "VERSION  REQUESTS  LAST                 USER   AGENT",
        "v1       1         <time>               alice  kopf/1.38",
        "v1beta1  2         <time>               alice  old/0.1",
        "v1beta1  1         <time>               alice  kubectl/1.30",
    ]
    main(
        ["versions", "clients", "boats.example.com", "--audit-log-path", str(path), "-o", "json"], standalone_mode=False
    )
    (one,) = json.loads(capsys.readouterr().out)
    assert (one["version"], one["requests"]) == ("v1", 1)


def test_versions_command_reports_invalid_lines(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = write_audit_log(tmp_path / "audit.log")
    with path.open("ab") as file:
        file.write(b'{"kind":"Eve')
    main(["versions", "clients", "ferries.example.com", "--audit-log-path", str(path)], standalone_mode=False)
    assert capsys.readouterr().err.splitlines() == [
        f"{path}: 1 line could not be read.",
        f"{path} contains no requests for ferries.example.com.",
    ]


@pytest.mark.parametrize("content", [b"", b"# A page\n\nof example.com\n", bytes(range(256)) * 9])
def test_versions_command_fails_without_audit_events(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], content: bytes
) -> None:
    (tmp_path / "page").write_bytes(content)
    with pytest.raises(SystemExit) as ended:
        main(
            ["versions", "clients", "ferries.example.com", "--audit-log-path", str(tmp_path / "page")],
            standalone_mode=False,
        )
    assert (ended.value.code, capsys.readouterr().err) == (2, f"crdkit: {tmp_path}/page contains no audit events\n")


def test_a_full_disk_leaves_only_whole_lines(tmp_path: Path) -> None:
    resource = pytest.importorskip("resource")
    file = RotatingFile(tmp_path / "log", own_files.ANY)
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (6, limits[1]))  # Like a full disk, this cuts a write short.
    try:
        with pytest.raises(OSError, match="File too large"):
            file.write(b"one\ntwo\n")
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert (tmp_path / "log").read_bytes() == b"one\n"
    file.write(b"three\n")
    assert (tmp_path / "log").read_bytes() == b"one\nthree\n"


def test_the_half_line_of_a_killed_server_is_not_continued(tmp_path: Path) -> None:
    (tmp_path / "log").write_bytes(b"one\ntw")
    RotatingFile(tmp_path / "log", own_files.ANY).write(b"three\n")
    assert (tmp_path / "log").read_bytes() == b"one\ntw\nthree\n"
