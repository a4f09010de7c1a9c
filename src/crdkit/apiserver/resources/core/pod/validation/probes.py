"""Validation of probes and lifecycle hooks."""

import re
from collections.abc import Iterator
from typing import Final
from urllib.parse import unquote

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.types import get_type
from crdkit.apiserver.resources.builtin.checks import GREATER_THAN_0, NON_NEGATIVE, invalid_if, one_of
from crdkit.apiserver.resources.builtin.field_types.addresses import validate_port
from crdkit.apiserver.resources.builtin.rules import Required, all_of, each, reported_as, struct
from crdkit.apiserver.resources.core.pod.validation.common import PodScope, union


def _validate_sleep(sleep: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    grace_period = scope.spec["terminationGracePeriodSeconds"]
    if not 0 <= sleep["seconds"] <= grace_period:
        detail = f"must be non-negative and less than terminationGracePeriodSeconds ({grace_period})"
        yield errors.invalid(path, sleep["seconds"], detail)


def _validate_http2(action: JsonObject, path: FieldPath, _scope: PodScope) -> Iterator[FieldError]:
    if action.get("protocol") != "HTTP2":
        return
    if action["scheme"] != "HTTP":
        yield errors.invalid(path / "protocol", action["protocol"], "is only supported with HTTP (H2C)")
    elif "host" in action:
        yield errors.invalid(path / "host", action["host"], 'must be empty when `protocol` is "HTTP2"')


def _validate_stop_signal(signal: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if "os" not in scope.spec:
        yield errors.forbidden(path, "may not be set for containers with empty `spec.os.name`")
    elif scope.os == "windows":
        yield from one_of("SIGKILL", "SIGTERM")(signal, path, scope)
    elif scope.os == "linux":
        signals = unquote(get_type("core.v1.Signal", scope.kube).options["enum"]).split(",")
        yield from one_of(*signals)(signal, path, scope)


_HEADER_NAME: Final = invalid_if(
    lambda name: not re.fullmatch("[-A-Za-z0-9]+", name),
    "a valid HTTP header must consist of alphanumeric characters or '-' "
    "(e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')",
)
_HEADERS: Final = each(struct(name=reported_as("", _HEADER_NAME)), indexed=False)
_HANDLER: Final = union(
    "handler",
    {
        "exec": struct(command=Required()),
        "httpGet": struct(
            _validate_http2,
            port=validate_port,
            scheme=one_of("HTTP", "HTTPS"),
            httpHeaders=_HEADERS,
            protocol=one_of("HTTP1", "HTTP2"),
        ),
        "tcpSocket": struct(port=validate_port),
        "grpc": struct(port=validate_port, mode=one_of("Plaintext", "TLS")),
        "sleep": _validate_sleep,
    },
)
_TIMING: Final = struct(
    initialDelaySeconds=NON_NEGATIVE,
    timeoutSeconds=NON_NEGATIVE,
    periodSeconds=NON_NEGATIVE,
    successThreshold=NON_NEGATIVE,
    failureThreshold=NON_NEGATIVE,
    terminationGracePeriodSeconds=GREATER_THAN_0,
)
_ONE_SUCCESS: Final = struct(successThreshold=invalid_if(lambda count: count != 1, "must be 1"))
_NO_GRACE_PERIOD: Final = struct(
    terminationGracePeriodSeconds=invalid_if(lambda _: True, "must not be set for readinessProbes")
)

PROBES_AND_HOOKS: Final = struct(
    lifecycle=struct(postStart=_HANDLER, preStop=_HANDLER, stopSignal=_validate_stop_signal),
    livenessProbe=all_of(_HANDLER, _TIMING, _ONE_SUCCESS),
    readinessProbe=all_of(_HANDLER, _TIMING, _NO_GRACE_PERIOD),
    startupProbe=all_of(_HANDLER, _TIMING, _ONE_SUCCESS),
)
"""The check of a container that may have probes and hooks."""
