"""Parses JSON, YAML and protobuf request bodies and finds their kind, with kube-apiserver's error messages."""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json_scanner import JsonError, NumberError
from crdkit.apimachinery.gocompat.protobuf_wire import ProtobufError
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError, bad_request
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import cannot_unmarshal
from crdkit.apimachinery.scheme.kinds import is_removed
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apimachinery.scheme.type_meta import NO_TYPE_META, read_type_meta
from crdkit.apiserver.registry.request import Request

PROTOBUF: Final = "application/vnd.kubernetes.protobuf"
YAML_ERRORS_HEADER: Final = "yaml: unmarshal errors:\n"
"""Starts the single strict decoding error that lists all duplicate keys of a YAML document."""
_SUMMARY_BYTES: Final = 30


@record
class Body:
    """A parsed request body. ``duplicates`` holds the error messages about JSON or YAML keys that it repeats."""

    value: JsonObject
    duplicates: list[str]
    kind: str
    api_version: str


class BodyError(Exception):
    """A body cannot be parsed as a Kubernetes object."""


class _TypedBodyError(BodyError):
    """A request body is invalid, but its kind and apiVersion are known, so the error response can name them."""

    def __init__(self, message: str, kind: str, api_version: str) -> None:
        super().__init__(message)
        self.kind, self.api_version = kind, api_version


def parse_value(request: Request, *, strict: bool) -> tuple[Json, list[str]]:
    """Return the value of a JSON or YAML body and, if ``strict``, its duplicate key errors. Raises `BodyError`."""
    if is_yaml(request):
        return _parse_yaml(request.body, strict=strict)
    try:
        return json.decode_strict(request.body) if strict else (json.decode(request.body), [])
    except JsonError as error:
        raise BodyError(str(error)) from error


def parse_object(
    request: Request, kube: KubeVersion, *, strict: bool, default_type: tuple[str, str] = ("", "")
) -> Body:
    """Parse a JSON, YAML or protobuf request body as a Kubernetes object of any kind. Raises `BodyError`.

    ``strict`` also collects errors for duplicate keys. ``default_type`` is the ``(kind, apiVersion)`` to assume if
    the body omits them. Pass it only for built-in kinds, because it also enables protobuf.
    """
    if request.content_type == PROTOBUF:
        return _parse_protobuf(request.body, kube, *default_type)
    try:
        value, duplicates = parse_value(request, strict=strict)
    except BodyError as error:
        if isinstance(error.__cause__, NumberError):
            raise _TypedBodyError(str(error), *read_type_meta(error.__cause__.value, BodyError)) from error
        raise BodyError(str(error) if is_yaml(request) else f"{NO_TYPE_META}{error}") from error
    kind, api_version = read_type_meta(value, BodyError)
    return Body(value or {}, duplicates, kind or default_type[0], api_version or default_type[1])


def is_yaml(request: Request) -> bool:
    """Return whether a request's Content-Type is YAML: ``application/yaml`` or ``application/apply-patch+yaml``."""
    return request.content_type.partition(";")[0].strip().lower().endswith("yaml")


def _parse_yaml(data: bytes, *, strict: bool) -> tuple[Json, list[str]]:
    from crdkit.apimachinery.gocompat import yaml  # noqa: PLC0415 (slow to import)

    try:
        value, duplicates = yaml.decode(data)
    except yaml.YamlError as error:
        raise BodyError(str(error)) from error
    if duplicates and strict:
        return value, [YAML_ERRORS_HEADER + "\n".join(f"  {line}" for line in duplicates)]
    return value, []


def _parse_protobuf(data: bytes, kube: KubeVersion, default_kind: str, default_api_version: str) -> Body:
    try:
        message = envelope.unwrap(data)
    except ProtobufError as error:
        raise BodyError(str(error)) from error
    if not default_kind:
        raise BodyError(
            "object *unstructured.Unstructured does not implement the protobuf marshalling interface "
            "and cannot be encoded to a protobuf message"
        )
    kind, api_version = message.kind or default_kind, message.api_version or default_api_version
    # We have no message for a removed version. The one that is accepted, of Eviction, has not changed.
    message_version = default_api_version if kind == default_kind and is_removed(api_version, kind) else api_version
    try:
        value = envelope.decode(envelope.Envelope(message_version, kind, message.raw), kube)
    except ProtobufError as error:
        raise _TypedBodyError(str(error), kind, api_version) from error
    return Body(value or {}, [], kind, api_version)


# Error messages


def status_error(error: BodyError, request: Request, kind: str) -> StatusError:
    """Convert a failure to parse a request body into kube-apiserver's 400 error. ``kind`` is the expected kind."""
    if isinstance(error, _TypedBodyError):
        return cannot_be_handled(error.kind or kind, error.api_version or request.version, kind, str(error))
    return bad_request(
        f"the object provided is unrecognized (must be of type {kind}): {error} ({_summarize(request.body)})"
    )


def cannot_be_handled(sent_kind: str, sent_api_version: str, kind: str, message: str) -> StatusError:
    """Return the 400 response for an object that cannot be decoded as ``kind``."""
    version = sent_api_version.rpartition("/")[2]
    return bad_request(f'{sent_kind} in version "{version}" cannot be handled as a {kind}: {message}')


def wrong_version(sent: str, expected: str) -> StatusError:
    """Return the 400 response for a body whose apiVersion differs from the URL's."""
    return bad_request(f"the API version in the data ({sent}) does not match the expected API version ({expected})")


def missing_kind(data: bytes) -> str:
    """Return kube-apiserver's error message for a request body, ``data``, that has no ``kind`` field."""
    return f"Object 'Kind' is missing in '{data.decode(errors='replace')}'"


def not_registered(kind: str, api_version: str, scheme: str) -> str:
    """Return kube-apiserver's message ``no kind "X" is registered for version "v1" in scheme "<scheme>"``.

    ``scheme`` is the file and line in Kubernetes' source code where its type registry is created.
    """
    return f'no kind "{kind}" is registered for version "{api_version}" in scheme "{scheme}"'


def not_a_map(value: Json) -> str:
    """Return Go's error message for JSON that is not an object, such as ``json: cannot unmarshal array into ...``."""
    return cannot_unmarshal(value, "value", "map[string]interface {}")


def _summarize(data: bytes) -> str:
    """Return the first bytes of a request body for an error message: as text if it is JSON, else in hexadecimal."""
    if not data:
        return "<empty>"
    start = data[:_SUMMARY_BYTES]
    summary = start.decode(errors="replace") if data.startswith(b"{") else start.hex()
    return f"{summary} ..." if len(data) > _SUMMARY_BYTES else summary
