"""Runs the steps of cases against an API server. ``replay.py`` describes the format of a step."""

import itertools
import json
import os
import re
import shlex
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any
from urllib.parse import quote

import jwt

from crdkit.apiserver.auth.service_accounts.keys import KeySet, parse_private_key
from scripts.compat import issuer
from scripts.compat.case_files import Case, substitute, value_at
from scripts.compat.comparison import Normalizer, Result, redact
from scripts.compat.webhooks import WebhookServer
from scripts.support.client import CONNECTION_ERRORS, Client, Response

Step = dict[str, Any]

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
POLL_TIMEOUT = 10
ESTABLISH_TIMEOUT = 90
"""A busy kube-apiserver can take much longer than `POLL_TIMEOUT` to establish many CRDs."""
POLL_INTERVAL = 0.05
WAITING_PER_JOB = 4
_CLEANED_UP_KINDS = (
    "CustomResourceDefinition",
    "Namespace",
    "MutatingWebhookConfiguration",
    "ValidatingWebhookConfiguration",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
)
_FINAL_CRD_CONDITIONS = {("Established", "True"), ("NamesAccepted", "False"), ("Terminating", "True")}
_KUBECTL_TIMEOUT = re.compile(r"(?<=timeout=)\d+(?=s)")
_case_numbers = itertools.count(os.getpid() * 7919 + 1)
"""Depends on the process ID, so that successive runs against one server use different names."""


@dataclass
class Target:
    """The API server under test."""

    url: str
    token: str
    kubeconfig: str
    settle: float = 0
    """Seconds to wait after a configuration change, which kube-apiserver applies asynchronously without a signal."""
    kubectl: str = "kubectl"
    sleeps: bool = True
    """Whether to perform the ``sleep`` steps."""


def run_cases(target: Target, cases: Sequence[Case], jobs: int = 4) -> dict[Case, list[Result]]:
    """Run ``jobs`` cases at a time, and return the results of their steps.

    Those that mostly wait follow in greater numbers, and those marked ``alone`` run last, one at a time.
    """

    def concurrency(case: Case) -> int:
        return 1 if case.spec.get("alone") else jobs * WAITING_PER_JOB if case.waits else jobs

    results, local = {}, threading.local()
    with closing(WebhookServer()) as webhooks, ExitStack() as clients:

        def connect() -> None:  # A TLS handshake for each case would take a third of the CPU time.
            local.client = clients.enter_context(closing(Client(target.url, target.token)))

        def run(case: Case) -> tuple[Case, list[Result]]:
            return case, CaseRun(target, case, webhooks, local.client).run()

        for workers in dict.fromkeys((jobs, jobs * WAITING_PER_JOB, 1)):
            pool = ThreadPoolExecutor(workers, initializer=connect)
            try:
                results.update(pool.map(run, [case for case in cases if concurrency(case) == workers]))
            finally:  # After Ctrl-C, running cases would wait for a server that is shutting down.
                pool.shutdown(wait=False, cancel_futures=True)
        if any(case.uses_webhooks for case in cases):
            time.sleep(target.settle * 3)  # CRDs that are still being deleted may need their conversion webhook.
    return results


class CaseRun:
    """One run of a case, with its variables and the objects to delete afterwards."""

    def __init__(self, target: Target, case: Case, webhooks: WebhookServer, client: Client) -> None:
        case_id = f"c{next(_case_numbers) % 0xFFFFFFF:07x}"
        self._target = target
        self._steps = case.spec["steps"]
        self._client = client
        self._variables = {"ID": case_id, **webhooks.variables}
        self._masks: dict[str, Any] = {}
        self._cleanup = ExitStack()
        self._normalizer = Normalizer(
            webhooks.placeholders | {case_id: "${ID}"},
            keep_managed_fields=case.area == "apply" or case.spec.get("managedFields", False),
        )

    def run(self) -> list[Result]:
        """Return the result of each step. An exception ends the case and becomes its last result."""
        results = []
        with self._cleanup:
            for step in self._steps:
                try:
                    results.append(self._run_step(substitute(step, self._variables)))
                except Exception as error:  # noqa: BLE001 (reported as a mismatch)
                    return [*results, {"exception": f"{type(error).__name__}: {error}"}]
        return results

    def _run_step(self, step: Step) -> Result:
        if "sleep" in step:
            time.sleep(step["sleep"] if self._target.sleeps else 0)
            return {}
        if "jwt" in step:
            self._variables["JWT"] = issuer.sign(step["jwt"], **step.get("sign", {}))
            return {}
        if "legacy" in step:
            self._variables["JWT"] = _legacy_token(step["legacy"], Path(self._variables["DIR"], "sa.key"))
            return {}
        if "claims" in step:
            return _lifetime(jwt.decode(step["claims"], options={"verify_signature": False}))
        if "write" in step:
            write_files(Path(self._variables["DIR"]), step["write"])
            return {}
        if "kubectl" in step:
            return self._run_kubectl(step)
        if "watch" in step:
            result = self._client.watch(step["watch"], _headers(step), step.get("events", 1000), step.get("seconds", 5))
            return self._normalizer.normalize(result)
        return self._run_request(step)

    @cached_property
    def _kubectl(self) -> list[str]:
        cache = self._cleanup.enter_context(tempfile.TemporaryDirectory())
        return ["kubectl", "--kubeconfig", self._target.kubeconfig, "--cache-dir", cache]

    def _run_kubectl(self, step: Step) -> Result:
        command = [*self._kubectl, *shlex.split(_KUBECTL_TIMEOUT.sub(_longer_timeout, step["kubectl"]))]
        process = subprocess.run(
            command,
            executable=self._target.kubectl,  # The first argument stays "kubectl", which names the field manager.
            input=step.get("stdin", ""),
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        time.sleep(self._target.settle)
        for name in re.findall(r"customresourcedefinition\S*/(\S+) created", process.stdout):
            self._cleanup.callback(self._delete, f"{CRDS}/{name}")
        result = {
            "exit": process.returncode,
            "stdout": self._normalizer.normalize_output(process.stdout),
            "stderr": self._normalizer.normalize_output(process.stderr),
        }
        return {key: value for key, value in result.items() if key not in (step.get("ignore") or ())}

    def _run_request(self, step: Step) -> Result:
        method, path = step["do"].split(" ", 1)
        if " " in path or max(path) > "~":
            path = quote(path, safe="/?&=%:,+;@!$'()*~[]{}\"<>-._")
        headers, body = _headers(step), _body(step)
        if body is not None or method in ("POST", "PUT", "PATCH"):
            headers.setdefault("Content-Type", step.get("type", "application/json"))
        response = _poll(
            lambda: self._client.request(method, path, body, headers),
            lambda response: _satisfies(response, step.get("until")),
            # A slower attempt must not run into the same timeout.
            step.get("until", {}).get("seconds", POLL_TIMEOUT) * (1 + self._target.settle),
        )
        for name, field_path in (step.get("save") or {}).items():
            self._variables[name] = value_at(response.body, field_path)
        for name, field_path in (step.get("mask") or {}).items():
            if value := value_at(response.body, field_path):
                self._variables[name] = self._masks[name] = value
        if method != "GET" and response.status in (200, 201) and "dryRun" not in path:
            self._after_write(method, path, response)
        return self._result(step, response)

    def _after_write(self, method: str, path: str, response: Response) -> None:
        """Schedule the deletion of a new cluster-wide object, and wait for a configuration change to take effect."""
        kind, name = value_at(response.body, "kind"), value_at(response.body, "metadata.name")
        if (method, response.status) == ("POST", 201) and kind in _CLEANED_UP_KINDS:
            self._cleanup.callback(self._delete, f"{path.partition('?')[0].rstrip('/')}/{name}")
        if kind == "CustomResourceDefinition":
            # A write to the status can remove the conditions for good.
            timeout = 1 if path.partition("?")[0].endswith("/status") else ESTABLISH_TIMEOUT
            _poll(lambda: self._client.request("GET", f"{CRDS}/{name}"), _is_crd_settled, timeout)
            time.sleep(self._target.settle)
        if "/admissionregistration.k8s.io/" in path:
            time.sleep(self._target.settle * 2)

    def _delete(self, path: str) -> None:
        with suppress(*CONNECTION_ERRORS):  # An unreachable server shows in the results of the steps.
            self._client.request("DELETE", path)

    def _result(self, step: Step, response: Response) -> Result:
        """Return the normalized parts of a response that the step compares."""
        normalize = self._normalizer.normalize
        result: Result = {"status": response.status}
        show = step.get("show", "all")
        if show == "all":
            result["body"] = redact(normalize(response.body), step, self._masks)
        elif show != "none":
            paths = [show] if isinstance(show, str) else show
            fields = {path: normalize(value_at(response.body, path), path.rpartition(".")[2]) for path in paths}
            result["body"] = redact(fields, step, self._masks)
        if warnings := response.headers.get_all("Warning"):
            result["warnings"] = sorted(normalize(warnings))
        if names := step.get("headersShown"):
            result["headers"] = {name: response.headers.get(name) for name in names}
        return result


def write_files(directory: Path, files: Mapping[str, Any]) -> None:
    """Write files by their names. Any content but a string is written as JSON."""
    for name, content in files.items():
        (directory / name).write_text(content if isinstance(content, str) else json.dumps(content), encoding="utf-8")


def _legacy_token(fields: Mapping[str, str], key: Path) -> str:
    claims = {f"kubernetes.io/serviceaccount/{name}": value for name, value in fields.items()}
    subject = f"system:serviceaccount:{fields['namespace']}:{fields['service-account.name']}"
    return KeySet(parse_private_key(key.read_bytes()), []).sign(
        {"iss": "kubernetes/serviceaccount", "sub": subject, **claims}
    )


def _lifetime(claims: Mapping[str, Any]) -> Result:
    warn_after = claims["kubernetes.io"].get("warnafter")
    issued = claims["iat"]
    return {"aud": claims["aud"], "seconds": claims["exp"] - issued, "warnAfter": warn_after and warn_after - issued}


def _longer_timeout(seconds: re.Match[str]) -> str:
    """Stretch a kubectl timeout, so that on a busy machine it still expires while kubectl waits, or not at all."""
    return str(min(3 * int(seconds[0]), 55))


def _headers(step: Step) -> dict[str, str]:
    return {"Accept": step.get("accept", "application/json"), **(step.get("headers") or {})}


def _body(step: Step) -> bytes | None:
    if "raw" in step:
        return step["raw"].encode()
    return json.dumps(step["body"]).encode() if "body" in step else None


def _poll(send: Callable[[], Response], is_done: Callable[[Response], bool], timeout: float) -> Response:
    """Repeat a request until ``is_done`` accepts the response or the timeout expires. Return the last response."""
    started = time.monotonic()
    while not is_done(response := send()) and (elapsed := time.monotonic() - started) < timeout:
        time.sleep(max(POLL_INTERVAL, elapsed / 5))  # Frequent requests would slow down what they wait for.
    return response


def _satisfies(response: Response, until: dict[str, Any] | None) -> bool:
    if not until or response.status == until.get("status"):
        return True
    return "path" in until and value_at(response.body, until["path"]) == until.get("equals")


def _is_crd_settled(response: Response) -> bool:
    conditions = value_at(response.body, "status.conditions") or ()
    return response.status != 200 or any(
        (each["type"], each["status"]) in _FINAL_CRD_CONDITIONS or each.get("reason") == "InvalidCABundle"
        for each in conditions
    )
