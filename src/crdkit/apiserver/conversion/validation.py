"""Validate a converted object and restore the metadata that a converter may not change."""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import ConversionFailed, aggregate
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import objectmeta
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import json_type_name
from crdkit.apiserver.conversion.converter import webhook_error

_IDENTITY_FIELDS: Final = {"name": "name", "namespace": "namespace", "uid": "UID"}
_MUTABLE_FIELDS: Final = {
    "labels": (objectmeta.check_labels, ROOT / "metadata" / "labels"),
    "annotations": (objectmeta.check_annotations, ROOT / "metadata" / "annotation"),  # singular in kube-apiserver
}


class _InvalidMetadata(ValueError):
    """The labels or annotations of a converted object are invalid."""


def validate_converted(
    original: JsonObject, converted: Json, api_version: str, *, raw_json: Callable[[], str], kube: KubeVersion
) -> JsonObject:
    """Check an object returned by a conversion webhook, and return it with the metadata of ``original`` restored.

    Only changes to labels and annotations are kept. Raises `ConversionFailed` if, for example, the kind or name
    changed. ``raw_json`` returns the object as the webhook sent it, for error messages.
    """

    def invalid(detail: str, subject: str) -> ConversionFailed:
        return webhook_error(original, f"returned invalid {subject}: {detail}")

    if detail := _decoding_error(converted, raw_json):
        raise ConversionFailed(detail)
    if detail := _type_error(converted, api_version, original["kind"]):
        raise invalid(detail, "object at index 0")
    for field, label in _IDENTITY_FIELDS.items():
        before, after = string_at(original, "metadata", field), string_at(converted, "metadata", field)
        if before != after:
            raise invalid(f"must have the same {label}: {before} != {after}", "object")
    try:
        return {**converted, "metadata": _restore_metadata(original, converted, kube)}
    except _InvalidMetadata as error:
        raise invalid(str(error), "metadata") from error


def _decoding_error(value: Json, raw_json: Callable[[], str]) -> str:
    if value is None:
        return "unexpected end of JSON input"
    if not isinstance(value, dict):
        return f"json: cannot unmarshal {json_type_name(value)} into Go value of type map[string]interface {{}}"
    if not string_at(value, "kind") or string_at(value, "apiVersion").count("/") > 1:
        return f"Object 'Kind' is missing in '{raw_json()}'"
    return ""


def _type_error(obj: JsonObject, api_version: str, kind: str) -> str:
    if (actual := string_at(obj, "apiVersion")) != api_version:
        return f"invalid groupVersion (expected {api_version}, received {actual.removeprefix('/')})"
    return "" if obj["kind"] == kind else f"invalid kind (expected {kind}, received {obj['kind']})"


def _restore_metadata(original: JsonObject, converted: JsonObject, kube: KubeVersion) -> JsonObject:
    if "metadata" not in converted:
        raise _InvalidMetadata("missing metadata in converted object")
    returned = _require_object(converted["metadata"], "metadata")
    metadata = dict(original["metadata"]) if isinstance(original.get("metadata"), dict) else {}
    for field, (validate, path) in _MUTABLE_FIELDS.items():
        if returned.get(field) is None:
            metadata.pop(field, None)
            continue
        values = _require_object(returned[field], f"metadata.{field}")
        for key, value in sorted(values.items()):
            if not isinstance(value, str):
                raise _InvalidMetadata(
                    f"metadata.{field}[{key}] must be a string, but is {_go_type(value)} in converted object"
                )
        if values != metadata.get(field) and (errors := list(validate(values, path, kube))):
            raise _InvalidMetadata(aggregate(errors, kube))
        metadata[field] = values
    return metadata


def _require_object(value: Json, path: str) -> JsonObject:
    if not isinstance(value, dict):
        raise _InvalidMetadata(f"invalid {path} of type {_go_type(value)} in converted object")
    return value


def _go_type(value: Json) -> str:
    return "<nil>" if value is None else fmt.type_of(value)
