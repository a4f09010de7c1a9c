"""Registers Python functions and local servers as admission and conversion webhooks."""

import base64
import socket
import ssl
from collections.abc import Callable, Sequence
from dataclasses import field
from functools import partial
from pathlib import Path
from typing import Any

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal
from crdkit.apiserver.conversion.responder import convert_objects
from crdkit.apiserver.directories import CA_FILE
from crdkit.apiserver.local_webhooks import CERT_NAME, KEY_NAME, local_route
from crdkit.apiserver.settings import LOOPBACK
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.apiserver.webhooks.functions import ReviewFunction, call
from crdkit.testing import waiting
from crdkit.testing.client import Client
from crdkit.testing.errors import Denied, WaitTimeout
from crdkit.testing.kinds import RESTMapping
from crdkit.testing.webhook_router import Route


@record(frozen=False, slots=False)
class AdmissionRequest:
    """The request passed to a function registered with ``server.webhooks.validate`` or ``server.webhooks.mutate``.

    ``operation`` is CREATE, UPDATE or DELETE. ``object`` is the new object, which is empty for DELETE, and
    ``old_object`` the stored one, which is None for CREATE. ``user`` is the name of the requesting user. ``dry_run``
    is true if the change will not be stored.
    """

    operation: str
    object: JsonObject
    old_object: JsonObject | None
    user: str
    dry_run: bool
    warnings: list[str] = field(default_factory=list)
    """Append to this list to send warnings to the client."""


type AdmissionFunction = Callable[[AdmissionRequest], Any]


@record(slots=False)
class WebhookEndpoint:
    """Where to run your own webhook server in a test, as returned by ``server.webhooks.service``.

    Listen on ``host`` and ``port``, and serve TLS with the PEM files ``cert_file`` and ``key_file``. ``ca_file``
    holds the CA certificate that signed them.
    """

    host: str
    port: int
    cert_file: Path
    """Named ``tls.crt``, in one directory with ``tls.key``, as controller-runtime expects."""
    key_file: Path
    ca_file: Path

    def ssl_context(self) -> ssl.SSLContext:
        """Return a TLS context for a Python webhook server, loaded with the certificate that the API server trusts."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.cert_file, self.key_file)
        return context

    def wait_until_listening(self, timeout: float = 30.0) -> None:
        """Wait up to ``timeout`` seconds for the webhook server to accept connections, or raise `WaitTimeout`.

        This blocks, so the webhook server must run in another thread or process.
        """
        for _ in waiting.attempts(timeout):
            with socket.socket() as probe:
                if probe.connect_ex((self.host, self.port)) == 0:
                    return
        raise WaitTimeout(f"nothing is listening on {self.host}:{self.port}")


class Webhooks:
    """Registers Python functions or local servers as webhooks of the test server. Use it as ``server.webhooks``.

    They last until the next reset, unless a checkpoint saves them. Functions run in a worker thread, and may be
    ``async``. An unexpected exception in one is logged and fails the request.
    """

    def __init__(
        self, client: Client, resolve: Callable[[str], RESTMapping], routes: dict[str, Route], certificates: Path
    ) -> None:
        self._client, self._resolve, self._routes, self._certificates = client, resolve, routes, certificates

    def validate(
        self, kind: str, function: AdmissionFunction, *, operations: Sequence[str] = ("CREATE", "UPDATE")
    ) -> None:
        """Register a function as a validating admission webhook for a kind, named as in kubectl.

        It receives an `AdmissionRequest` for each of the ``operations`` (CREATE, UPDATE or DELETE). It returns None
        to allow the request, or raises `Denied`. Raises `Rejected` if the kind is unknown.
        """
        self._add_admission("Validating", kind, function, operations)

    def mutate(
        self, kind: str, function: AdmissionFunction, *, operations: Sequence[str] = ("CREATE", "UPDATE")
    ) -> None:
        """Register a function as a mutating admission webhook for a kind, named as in kubectl.

        It receives an `AdmissionRequest` for each of the ``operations``. It modifies ``request.object`` in place and
        returns None, or raises `Denied`. Functions run in the order of registration. Raises `Rejected` if the kind
        is unknown.
        """
        self._add_admission("Mutating", kind, function, operations)

    def convert(self, kind: str, function: Callable[[JsonObject, str], Any]) -> None:
        """Register a function as the conversion webhook of a custom kind, replacing its CRD's ``spec.conversion``.

        ``function(obj, api_version)`` must return the object converted to that apiVersion, such as
        ``example.com/v2``, with its ``apiVersion`` field set accordingly. Raises `Rejected` if no CRD defines the
        kind.
        """
        mapping = self._resolve(kind)
        host = self._add_route(partial(convert_objects, function))
        webhook = {"clientConfig": {"url": f"https://{host}"}, "conversionReviewVersions": ["v1"]}
        operation = {"op": "add", "path": "/spec/conversion", "value": {"strategy": "Webhook", "webhook": webhook}}
        self._client.patch("crd", f"{mapping.resource.plural}.{mapping.group}", [operation])

    def service(self, name: str, *, namespace: str = "default", port: int = 0) -> WebhookEndpoint:
        """Route webhook calls for the Service ``name`` to a local ``port``, where 0 picks a free one.

        Returns the address and TLS certificate with which to start your webhook server. Its webhook configuration
        needs no changes, because the API server trusts this certificate instead of the configured ``caBundle``.
        """
        if not port:
            with socket.create_server((LOOPBACK, 0)) as probe:
                port = probe.getsockname()[1]
        directory = self._certificates
        self._routes[Service(namespace, name).host] = local_route(port, directory, directory, is_private=True)
        return WebhookEndpoint(LOOPBACK, port, directory / CERT_NAME, directory / KEY_NAME, directory / CA_FILE)

    def _add_route(self, function: ReviewFunction) -> str:
        host = f"function-{len(self._routes):03}.crdkit.invalid"  # Webhooks are called in the order of their names.
        self._routes[host] = function
        return host

    def _add_admission(self, phase: str, kind: str, function: AdmissionFunction, operations: Sequence[str]) -> None:
        mapping = self._resolve(kind)
        host = self._add_route(partial(_admit, function))
        rule = {"apiGroups": [mapping.group], "apiVersions": [mapping.version], "resources": [mapping.resource.plural]}
        webhook = {
            "name": host,
            "clientConfig": {"url": f"https://{host}"},
            "rules": [{**rule, "operations": list(operations)}],
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
        }
        type_meta = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{phase}WebhookConfiguration"}
        self._client.apply({**type_meta, "metadata": {"name": host}, "webhooks": [webhook]})


def _admit(function: AdmissionFunction, raw: JsonObject) -> JsonObject:
    original = raw.get("object") or {}
    request = AdmissionRequest(
        raw["operation"], deep_copy(original), raw.get("oldObject"), raw["userInfo"]["username"], raw["dryRun"]
    )
    try:
        if call(function, request) is not None:  # Otherwise `return False` would silently allow the request.
            raise TypeError("an admission function must return None: modify request.object or raise Denied")
    except Denied as denied:
        return {
            "allowed": False,
            "status": {"code": 403, "reason": "Forbidden", "message": str(denied)},
            "warnings": request.warnings,
        }
    response = {"allowed": True, "warnings": request.warnings}
    if not deep_equal(request.object, original):
        patch = json.encode([{"op": "replace", "path": "", "value": request.object}])
        response |= {"patchType": "JSONPatch", "patch": base64.b64encode(patch).decode()}
    return response
