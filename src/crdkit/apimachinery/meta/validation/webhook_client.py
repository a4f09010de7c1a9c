"""Validation of the service and CA bundle in the clientConfig of admission and conversion webhooks."""

import base64
import itertools
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt, pem
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion

_MAX_PORT: Final = 65535


def check_service(service: JsonObject, field_path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield the errors in a webhook's ``clientConfig.service``, whose default port must already be filled in.

    Like kube-apiserver, this reports a missing name as a missing namespace and vice versa.
    """
    missing = "" if kube.has(Feature.SHORT_ERROR_DETAILS) else "service {field} is required"
    for field, other in (("name", "namespace"), ("namespace", "name")):
        if not service.get(other):
            yield errors.required(field_path / field, missing.format(field=field))
    port = service.get("port") or 0
    if not 1 <= port <= _MAX_PORT:
        yield errors.invalid(field_path / "port", port, "port is not valid: must be between 1 and 65535, inclusive")
    # Each error quotes the whole path, so their number is limited.
    yield from itertools.islice(_check_path(service.get("path") or "", field_path / "path"), 16)


def _check_path(path: str, field_path: FieldPath) -> Iterator[FieldError]:
    if path in ("", "/"):
        return
    if path == "//":
        yield errors.invalid(field_path, path, "segment[0] may not be empty")
        return
    if not path.startswith("/"):
        yield errors.invalid(field_path, path, "must start with a '/'")
    for position, segment in enumerate(path[1:].removesuffix("/").split("/")):
        if not segment:
            yield errors.invalid(field_path, path, f"segment[{position}] may not be empty")
        else:
            problems = names.dns1123_subdomain(segment)
            yield from (errors.invalid(field_path, path, f"segment[{position}]: {problem}") for problem in problems)


def check_ca_bundle(bundle: str, field_path: FieldPath) -> Iterator[FieldError]:
    """Yield an error if a webhook's base64 ``caBundle`` is set but holds no valid certificate."""
    data = base64.b64decode(bundle)
    if problem := _bundle_problem(data):
        go_value = fmt.Typed(bundle, "[]byte{" + ", ".join(f"0x{byte:x}" for byte in data) + "}")
        yield errors.invalid(field_path, go_value, f"unable to load root certificates: {problem}")


def _bundle_problem(data: bytes) -> str:
    if not data:
        return ""
    from crdkit.apimachinery.gocompat.certificate import parse_certificate  # noqa: PLC0415 (slow to import)

    blocks = pem.blocks(data)
    problem = "no valid certificate authority data seen" if blocks else "unable to parse bytes as PEM block"
    for block in blocks:
        if block.type != "CERTIFICATE" or block.has_headers:
            continue
        try:
            parse_certificate(block.body or b"")
        except ValueError as error:
            problem = f"failed to parse certificate: {error}"
        else:
            return ""
    return problem
