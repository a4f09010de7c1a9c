"""Trace files for the viewer: that of a real failed test, and made-up ones."""

import json
import shutil
from collections.abc import Iterable
from pathlib import Path

from crdkit.apiserver.trace.lines import HEADER
from crdkit.testing.traces import reading
from crdkit.testing.traces.index import WRITE_VERBS
from tests.support.console.ui_process import DEMO
from tests.support.pytest_process import run_pytest

SECTION = {"type": "section", "title": "test", "time": 100, "kubeVersion": "1.34.0", "controllers": True}
END = {"type": "end", "time": 200}
_CONFIG_MAP = {"resource": "configmaps", "namespace": "default", "user": "alice", "origin": "network", "time": 101}


def failed_trace(directory: Path) -> Path:
    """Run a suite with a test that passes and one that fails, and return the path of its trace."""
    shutil.copy(Path(__file__).with_name("failing_suite.py"), directory / "test_databases.py")
    (directory / "pytest.ini").write_text(f"[pytest]\ncrdkit_crds = {(DEMO / 'crd.yaml').as_posix()}\n")
    output = run_pytest(directory, "--crdkit-trace-file=trace.jsonl").stdout
    assert "1 failed, 1 passed" in output, output
    return directory / "trace.jsonl"


def write_trace(path: Path, lines: Iterable[dict]) -> Path:
    path.write_bytes(HEADER + b"".join(map(_encode, lines)))
    return path


def parse_section(lines: Iterable[dict]) -> reading.Section:
    (section,) = reading.parse(map(_encode, lines))
    return section


def _encode(line: dict) -> bytes:
    return f"{json.dumps(line)}\n".encode()


def request(verb: str, name: str, code: int = 200, **fields) -> dict:
    """Return the line of a request for a ConfigMap."""
    reason = {404: "NotFound", 409: "AlreadyExists"}.get(code, "")
    line = {"type": "request", "client": "kubectl", "verb": verb, "name": name, "code": code, "reason": reason}
    if verb in WRITE_VERBS:
        line["manager"] = "kubectl"
    return line | {"notFound": code == 404 and verb != "create"} | _CONFIG_MAP | fields


def change(
    operation: str, name: str, revision: int, metadata: dict | None = None, data: dict | None = None, **fields
) -> dict:
    """Return the line of a change of a ConfigMap."""
    line = {"type": "change", "operation": operation, "key": name, "revision": revision, "kind": "ConfigMap"}
    line |= {"name": name, "manager": "kubectl", "verb": operation}
    if operation != "delete":
        metadata = {"name": name, "namespace": "default", **(metadata or {})}
        line["object"] = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data or {}}
    return line | _CONFIG_MAP | fields


def wait(name: str, seconds: float, **fields) -> dict:
    """Return the line of a wait for a ConfigMap that has timed out."""
    line = {"type": "wait", "kind": "ConfigMap", "resource": "configmaps", "namespace": "default", "name": name}
    return line | {"message": "for it to exist", "seconds": seconds, "failed": True, "time": 101 + seconds} | fields


def log(*entries: tuple[float, str], **fields) -> dict:
    """Return the line of a log with some times and lines."""
    times, lines = zip(*entries, strict=True)
    return {"type": "log", "name": "operator", "times": times, "lines": lines} | fields
