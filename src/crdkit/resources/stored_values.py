"""What a real server stores, as it is read here: built-in kinds as protobuf, definitions of v1beta1, and all that is none of ours.

What is written here is JSON and, of definitions, v1: both can be read by a real server, too.
"""

from __future__ import annotations

from typing import Final

from crdkit.crd import decoding, defaulting, v1beta1
from crdkit.gocompat import json
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.scheme.decoding import normalize
from crdkit.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, KINDS
from crdkit.scheme.protobuf import envelope
from crdkit.scheme.protobuf.envelope import MAGIC
from crdkit.scheme.types import type_name_for_kind

_TOP: Final = "/registry/"
_OURS: Final = frozenset(kind.prefix.removeprefix(_TOP).partition("/")[0] for kind in KINDS if kind.prefix)
_OTHERS: Final = frozenset(("apiregistration.k8s.io",))
"""Looks like a group of custom resources, but is built in elsewhere."""
_ENCRYPTED: Final = b"k8s:enc:"


class Unreadable(ValueError):
    """A value is stored in a way that is not known here."""


class StoredValueDecoder:
    """Tells the store which keys hold objects that may be served here, and reads them whoever wrote them."""

    def __init__(self, kube: KubeVersion) -> None:
        self._kube = kube

    def handles(self, key: str) -> bool:
        """Whether a key may be an object's: a built-in kind's, or one of a group as definitions have it, with a dot."""
        directory = key[len(_TOP) :].partition("/")[0]
        return directory in _OURS or ("." in directory and directory not in _OTHERS)

    def decode(self, key: str, value: bytes) -> bytes:
        """Convert a stored value to JSON. Raises `ValueError` if it is corrupt, encrypted or of an unknown kind."""
        try:
            if value[:1] != b"{" or key.startswith(CUSTOM_RESOURCE_DEFINITION.prefix):
                value = self._read(key, value)
            obj = json.decode(value)
            if not all(isinstance(field, str) for field in (obj["apiVersion"], obj["kind"], obj["metadata"]["name"])):
                raise ValueError("apiVersion, kind and metadata.name must be strings")
        except (KeyError, TypeError) as error:
            raise ValueError(f"missing or malformed field: {error}") from error
        return value.removesuffix(b"\n")

    def _read(self, key: str, value: bytes) -> bytes:
        if value.startswith(MAGIC):
            return json.encode(self._from_message(value))
        if value.startswith(_ENCRYPTED):
            raise Unreadable("it is encrypted")
        if value[:1] != b"{":
            raise Unreadable("it is neither JSON nor protobuf")
        if v1beta1.API_VERSION.encode() not in value:
            return value.removesuffix(b"\n")
        definition: JsonObject = json.decode(value)
        if definition.get("apiVersion") != v1beta1.API_VERSION:
            return value
        return json.encode(self._written(v1beta1.to_v1(definition)))

    def _from_message(self, value: bytes) -> JsonObject:
        message = envelope.unwrap(value)
        obj = envelope.decode(message, self._kube)
        if obj is None:
            raise Unreadable(f"{message.api_version} {message.kind} is not known")
        if (message.api_version, message.kind) == (
            CUSTOM_RESOURCE_DEFINITION.api_version,
            CUSTOM_RESOURCE_DEFINITION.kind,
        ):
            return self._written(obj)
        return normalize(type_name_for_kind(message.api_version, message.kind), obj, kube=self._kube)

    def _written(self, definition: JsonObject) -> JsonObject:
        crd = decoding.decode(definition, kube=self._kube).value
        defaulting.set_defaults(crd)
        return decoding.normalize(crd, kube=self._kube)
