"""Decoding of CRDs with the semantics of kube-apiserver's Go types."""

from __future__ import annotations

from collections.abc import Iterable

from crdkit.meta.types import Json, JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.scheme import decoding
from crdkit.scheme.decode_errors import DecodeError
from crdkit.scheme.decoding import Decoded

__all__ = ["DecodeError", "Decoded", "decode", "normalize"]

_TYPE = "apiextensions.v1.CustomResourceDefinition"


def decode(data: Json, *, kube: KubeVersion, duplicates: Iterable[str] = ()) -> Decoded:
    """Check the field types of a CRD's JSON, and return a cleaned copy with any unknown or duplicate field errors.

    Unknown fields are dropped; those under ``items`` and ``additionalProperties`` are not reported. Empty lists and
    maps are kept for validation. ``duplicates`` holds the JSON parser's "duplicate field" messages. Raises
    `DecodeError` if a field has the wrong type.
    """
    return decoding.decode(_TYPE, data, kube=kube, duplicates=duplicates, keep_empty=True)


def normalize(crd: JsonObject, *, kube: KubeVersion) -> JsonObject:
    """Return a CRD as it is stored and served: in Go's field order and without empty optional fields."""
    result: JsonObject = decoding.decode(_TYPE, crd, kube=kube).value
    _drop_empty_webhook(result["spec"].get("conversion") or {})
    return result


def _drop_empty_webhook(conversion: JsonObject) -> None:
    """Remove ``spec.conversion.webhook`` if it is empty, because kube-apiserver does not store it then."""
    webhook = conversion.get("webhook")
    if webhook is not None and webhook.get("clientConfig") is None and not webhook["conversionReviewVersions"]:
        del conversion["webhook"]
