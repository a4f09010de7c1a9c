"""Plays a history against two servers up to their first difference, and shortens the reproduction."""

import json
import re
import secrets
import time
from collections.abc import Iterator
from contextlib import closing
from http.client import RemoteDisconnected
from itertools import islice
from typing import Any, NamedTuple

from crdkit.apimachinery.scheme.protobuf import envelope
from scripts.compat.comparison import Mismatch, Normalizer
from scripts.differential import messages
from scripts.differential.histories import CRD_NAME, NAME, PROTOBUF, Request
from scripts.differential.servers import Server
from scripts.support.crds import CRDS, MERGE
from scripts.support.waiting import wait_until

ALLOCATED = re.compile(r'"10\.0\.\d+\.\d+"|(?<=odePort": )3[0-2]\d{3}\b')  # random cluster IPs and node ports


class Outcome(NamedTuple):
    """The requests that were sent, the real server's status codes, and how the last response differs, if it does."""

    sent: list[Request]
    codes: list[int]
    message_differences: list[messages.MessageDifference]
    difference: str = ""
    details: str = ""


class Player:
    """Sends the requests of one history to one server, with ``name`` in place of `NAME`."""

    def __init__(self, server: Server, name: str) -> None:
        self._client, self._kube, self._name = server.connect(), server.kube, name
        self._normalizer = Normalizer({name: NAME}, keep_managed_fields=True)

    def play(self, request: Request) -> dict[str, Any]:
        """Return the status code, and either the error message or the returned and the stored object."""
        path, body = json.loads(json.dumps([request.path, request.body]).replace(NAME, self._name))
        target = path.partition("?")[0] + (f"/{self._name}" if request.method == "POST" else "")
        if request.method == "PUT" and (current := self._client.request("GET", target)).status == 200:
            body = current.body | body | {"metadata": current.body["metadata"] | body.get("metadata", {})}
        for version in body["spec"]["versions"] if path.startswith(CRDS) else ():
            version |= {"deprecated": True, "deprecationWarning": secrets.token_hex()}
        is_protobuf, compact = request.media_type == PROTOBUF, json.dumps(body, separators=(",", ":")).encode()
        content = envelope.encode(body, self._kube) if is_protobuf else compact
        headers = {"Content-Type": request.media_type} | ({"Accept": PROTOBUF} if is_protobuf else {})
        status, _, returned = self._client.request(request.method, path, content, headers)
        returned = envelope.decode(returned, self._kube) if is_protobuf else returned
        if status >= 300:
            parts = messages.parts_of(self._mask(returned)) if isinstance(returned, dict) else [returned]
            return {"status": status, "message": parts}
        if path.startswith(CRDS):
            return {"status": status, "returned": self._wait_for_crd(returned)}
        if is_protobuf and "dryRun" in path:
            # A known difference: only protobuf distinguishes an empty caBundle from none, and crdkit omits both.
            for webhook in returned.get("webhooks", ()):
                webhook["clientConfig"].setdefault("caBundle", "")
        stored = self._client.request("GET", target.removesuffix("/scale")).body
        return {"status": status, "returned": self._mask(returned), "stored": self._mask(stored)}

    def _wait_for_crd(self, crd: dict[str, Any]) -> dict[str, Any]:
        """Wait until responses have the CRD's unique warning. Return its spec, since controllers write the rest."""
        warnings = [version.pop("deprecationWarning") for version in crd["spec"]["versions"]]
        path = f"/apis/{crd['spec']['group']}/v1/namespaces/default/items/absent"
        wait_until(lambda: warnings[0] in self._client.request("GET", path).headers.get("Warning", ""), seconds=120)
        return crd["spec"]

    def _mask(self, obj: dict[str, Any]) -> dict[str, Any]:
        obj = json.loads(ALLOCATED.sub('"<allocated>"', json.dumps(self._normalizer.normalize(obj))))
        # The order of managedFields depends on the second in which each entry was written.
        obj.get("metadata", {}).get("managedFields", []).sort(key=lambda entry: json.dumps(entry, sort_keys=True))
        if obj.get("kind") == "Namespace" and "deletionTimestamp" in obj["metadata"]:
            obj["metadata"].get("finalizers", []).sort()  # kube-apiserver's deletion puts them in a random order.
        return obj

    def close(self) -> None:
        """Delete the history's CRD, if it has one, since each CRD slows kube-apiserver down."""
        if self._client.request("DELETE", path := f"{CRDS}/{CRD_NAME}".replace(NAME, self._name)).status == 200:
            self._client.request("PATCH", path, b'{"metadata": {"finalizers": null}}', {"Content-Type": MERGE})
        self._client.close()


def play(history: list[Request], real: Server, ours: Server) -> Outcome:
    """Send each request to both servers, until more than a message differs or they reject the creation of a CRD."""
    codes, name = [], f"n{secrets.token_hex(5)}"
    message_differences: list[messages.MessageDifference] = []
    with closing(Player(real, name)) as first, closing(Player(ours, name)) as second:
        for request in history:
            try:
                expected = first.play(request)
            except RemoteDisconnected:  # It panics, for example, if a JSON Patch tests a list that contains null.
                print(f"\n--- Not compared, because kube-apiserver closed the connection\n{request}")
                break
            actual = second.play(request)
            codes.append(expected["status"])
            if actual["status"] != codes[-1] or (codes[-1] < 300 and actual != expected):
                parts = ["status", "message"] if actual["status"] != codes[-1] else ["stored"]
                parts = parts if expected.get(parts[0]) != actual.get(parts[0]) else ["returned"]
                diff = Mismatch(0, *({part: each.get(part) for part in parts} for each in (expected, actual))).diff()
                return Outcome(history[: len(codes)], codes, message_differences, parts[0], "\n".join(diff[:30]))
            if codes[-1] >= 300 and (difference := messages.compare(expected["message"], actual["message"])):
                message_differences.append(difference)
            if request.path == CRDS and codes[-1] >= 300:
                break
    return Outcome(history[: len(codes)], codes, message_differences)


def shrink(outcome: Outcome, real: Server, ours: Server, seconds: float) -> Outcome:
    """Remove requests, and then fields of their bodies, as long as the servers still differ in the same way."""
    deadline, tried = time.monotonic() + seconds, 0
    while time.monotonic() < deadline and (history := next(islice(_shorter(outcome.sent), tried, None), None)):
        attempt = play(history, real, ours)
        is_same = (attempt.difference, attempt.codes[-1]) == (outcome.difference, outcome.codes[-1])
        outcome, tried = (attempt, tried) if is_same else (outcome, tried + 1)
    return outcome


def _shorter(history: list[Request]) -> Iterator[list[Request]]:
    for size in (16, 4, 1):
        yield from (history[: end - size] + history[end:] for end in range(len(history) - 1, size - 1, -size))
    for index, request in reversed(list(enumerate(history))):
        for body in _smaller(request.body, is_crd=request.path.startswith(CRDS)):
            yield [*history[:index], request._replace(body=body), *history[index + 1 :]]


def _smaller(value: Any, *, is_crd: bool, parent: str = "") -> Iterator[Any]:
    """Yield copies of a JSON value that each lack one field. A CRD loses only the properties of its schemas."""
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from ([*value[:index], each, *value[index + 1 :]] for each in _smaller(item, is_crd=is_crd))
    for key, item in value.items() if isinstance(value, dict) else ():
        if parent == "properties" if is_crd else key not in ("apiVersion", "kind"):
            yield {other: value[other] for other in value if other != key}
        yield from (value | {key: each} for each in _smaller(item, is_crd=is_crd, parent=key))
