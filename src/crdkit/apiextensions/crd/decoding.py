"""Decodes the JSON of a CRD as kube-apiserver does: checks field types, and drops unknown and empty fields."""

from collections.abc import Iterable
from typing import Final

from crdkit.apiextensions.crd.schemas import nodes, version_schema
from crdkit.apimachinery.gocompat.numeric import canonical
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import decoding
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import Decoded

__all__ = ["DecodeError", "Decoded", "decode", "normalize"]

_TYPE: Final = "apiextensions.v1.CustomResourceDefinition"
_FREE_FORM: Final = frozenset(("default", "enum", "example"))
_EMPTY: Final[tuple[Json, ...]] = ([], {})


def decode(data: Json, *, kube: KubeVersion, duplicates: Iterable[str] = (), converted: bool = False) -> Decoded:
    """Decode the JSON of a CRD. Return a copy without unknown fields, and errors for unknown and duplicate fields.

    As an exception, unknown fields inside a schema's ``items`` or ``additionalProperties`` cause no error. The copy
    keeps empty lists and maps, because validation needs to see them.

    ``duplicates`` holds the JSON parser's "duplicate field" messages. With ``converted``, an integer field accepts
    any whole number. Raises `DecodeError` if a field has the wrong type.
    """
    return decoding.decode(_TYPE, data, kube=kube, duplicates=duplicates, keep_empty=True, converted=converted)


def normalize(crd: JsonObject, *, kube: KubeVersion) -> JsonObject:
    """Return a copy of a CRD for storage, in kube-apiserver's field order and without empty optional fields.

    The copy may share its OpenAPI schemas with ``crd``, because they are slow to copy.
    """
    versions = crd["spec"].get("versions") or []
    shared = versions if _is_normalized([version_schema(version) for version in versions]) else []
    if shared:
        crd = {**crd, "spec": {**crd["spec"], "versions": [_without_schema(version) for version in versions]}}
    result: JsonObject = decoding.decode(_TYPE, crd, kube=kube).value
    for version, original in zip(result["spec"]["versions"] or (), shared, strict=False):
        if "schema" in version:
            version["schema"] = original["schema"]
    _drop_empty_webhook(result["spec"].get("conversion") or {})
    return result


def _without_schema(version: JsonObject) -> JsonObject:
    return {**version, "schema": {}} if version.get("schema") else version


def _is_normalized(schemas: list[JsonObject | None]) -> bool:
    """Return whether a CRD's schemas are already in the form to be stored, so that they need not be copied.

    Examples of what would need rewriting are ``required: []``, ``items: true`` and ``default: 1.0``.
    """
    for node in nodes(schemas):
        if node.get("items") is True:
            return False
        if _FREE_FORM.isdisjoint(node) and all(node.values()):  # most nodes
            continue
        for keyword, value in node.items():
            if keyword in _FREE_FORM and not deep_equal(value, canonical(value)):
                return False
            if not value and value in _EMPTY and keyword != "default":
                return False
    return True


def _drop_empty_webhook(conversion: JsonObject) -> None:
    """Remove ``spec.conversion.webhook`` if it is empty, because kube-apiserver does not store it then."""
    webhook = conversion.get("webhook")
    if webhook is not None and webhook.get("clientConfig") is None and not webhook["conversionReviewVersions"]:
        del conversion["webhook"]
