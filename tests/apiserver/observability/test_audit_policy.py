"""Audit policies. ``audit_events.jsonl`` holds what kube-apiserver 1.34 logged for `REQUESTS` under ``audit_policy.yaml``."""

import json
from contextlib import closing
from pathlib import Path

import pytest

from crdkit.apiserver.endpoints.messages import MAX_BODY_BYTES, HttpResponse
from crdkit.apiserver.observability.audit_log import AuditLog
from crdkit.apiserver.observability.audit_policy import AuditPolicy
from crdkit.apiserver.observability.version_usage import read_audit_log, summarize_usage
from scripts.control_plane.processes import TOKENS
from scripts.support.client import Client
from scripts.support.server_process import server_process
from tests.support.apiserver.client import get_request

HERE = Path(__file__).parent
MAPS = "/api/v1/namespaces/default/configmaps"
REQUESTS = [
    ("admin", "POST", MAPS, {"metadata": {"name": "a"}, "data": {"a": "b"}, "unknown": 1}),
    ("admin", "POST", MAPS, {"metadata": {"name": "a"}}),
    ("admin", "POST", MAPS, {"metadata": {"name": "managed"}, "data": {"a": "b"}}),
    ("admin", "GET", f"{MAPS}/managed", None),
    ("admin", "GET", f"{MAPS}?fieldSelector=metadata.name%3Da", None),
    ("admin", "PUT", f"{MAPS}/a", {"metadata": {"name": "a"}, "data": {"a": "c"}}),
    ("admin", "PATCH", f"{MAPS}/a", {"data": {"a": "d"}}),
    ("admin", "GET", f"{MAPS}?watch=1&timeoutSeconds=1", None),
    ("admin", "GET", "/api/v1/namespaces/quiet/pods?watch=1&timeoutSeconds=1", None),
    ("admin", "GET", "/api/v1/namespaces/default/secrets/missing", None),
    ("admin", "PATCH", "/api/v1/namespaces/default/status", {"status": {"phase": "Active"}}),
    ("admin", "POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", {"metadata": {"name": "a"}}),
    ("admin", "GET", "/api/v1/namespaces/kube-public/configmaps", None),
    ("admin", "GET", "/version", None),
    ("alice", "GET", "/version", None),
    ("alice", "GET", MAPS, None),
    ("alice", "GET", f"{MAPS}/a", None),
    ("nobody", "GET", f"{MAPS}/a", None),
]
VARYING = (
    "auditID",
    "requestReceivedTimestamp",
    "stageTimestamp",
    "creationTimestamp",
    "time",
    "resourceVersion",
    "uid",
    "extra",
)
HEADER = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy"}


def send_requests(url: str) -> None:
    for user, method, path, body in REQUESTS:
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {user}token", "User-Agent": "probe", "Content-Type": content_type}
        with closing(Client(url, headers=headers)) as client:
            client.send(method, path, body and json.dumps(body).encode())


def read_events(log: Path) -> list[dict]:
    def stable(obj: dict) -> dict:
        return {name: value for name, value in obj.items() if name not in VARYING}

    events = [json.loads(line, object_hook=stable) for line in log.read_text().splitlines()]
    return sorted(
        (event for event in events if event.get("userAgent") == "probe"), key=lambda event: event["requestURI"]
    )


@pytest.mark.slow
def test_events_match_those_of_kube_apiserver(tmp_path):
    log = tmp_path / "audit.log"
    options = [f"--audit-log-path={log}", f"--audit-policy-file={HERE / 'audit_policy.yaml'}"]
    options += ["--memory", "--no-controllers", "--kube-version=1.34", f"--token-file={TOKENS}"]
    with server_process(tmp_path, *options) as server:
        send_requests(server.url)
    assert read_events(log) == read_events(HERE / "audit_events.jsonl")


def test_a_request_with_several_events_counts_once_as_usage(tmp_path):
    log = AuditLog(tmp_path / "audit.log", AuditPolicy(HEADER | {"rules": [{"level": "Metadata"}]}))
    log.observe(get_request("/apis/example.com/v1/kites", query="watch=1"), HttpResponse(b""), 0)
    log.observe(get_request(), HttpResponse(b""), 0)
    log.close()
    report = summarize_usage(read_audit_log(tmp_path / "audit.log"), "example.com", "kites")
    assert (report.events, [usage.requests for usage in report.usage]) == (5, [2])


def test_a_large_body_is_left_out(tmp_path):
    policy = AuditPolicy(HEADER | {"rules": [{"level": "RequestResponse", "omitStages": ["RequestReceived"]}]})
    log, request = AuditLog(tmp_path / "audit.log", policy), get_request()
    request.audit_bodies = {"responseObject": b"1" * (MAX_BODY_BYTES + 1)}
    log.observe(request, HttpResponse(b""), 0)
    log.close()
    event = json.loads((tmp_path / "audit.log").read_text())
    assert "responseObject" not in event
    assert event["annotations"] == {"audit.k8s.io/truncated": "true"}


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"rules": []}, "at least one rule"),
        ({"kind": "Pod"}, "policy.kind: must be one of Policy"),
        ({"rules": [{}]}, "level is required"),
        ({"rules": [{"level": "All"}]}, r"rules\[0\].level: must be one of"),
        ({"rules": [{"level": "None", "users": "alice"}]}, "users: has the wrong type"),
        ({"rules": [{"level": "None", "omitStages": ["Done"]}]}, "must be one of RequestReceived"),
        ({"rules": [{"level": "None", "nonResourceURLs": ["/a*b"]}]}, "only at its end"),
        ({"rules": [{"level": "None", "nonResourceURLs": ["/a"], "namespaces": ["a"]}]}, "cannot apply to both"),
        ({"rules": [{"level": "None", "resources": [{"resourceNames": ["a"]}]}]}, "at least one resource"),
        ({"rules": [{"level": "None", "resources": [{"group": "apps/v1"}]}]}, "DNS subdomain"),
    ],
)
def test_invalid_policy_is_rejected(fields, message):
    with pytest.raises(ValueError, match=message):
        AuditPolicy(HEADER | fields)
