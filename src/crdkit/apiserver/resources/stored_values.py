"""Lets crdkit read objects from an etcd that it shares with kube-apiserver.

kube-apiserver stores built-in kinds as protobuf and CRDs as v1beta1, so these need converting. The other direction
needs no conversion: kube-apiserver can read the JSON and the v1 CRDs that crdkit stores.
"""

from contextlib import suppress
from typing import Final

from crdkit.apiextensions.crd import decoding, defaulting, v1beta1
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apimachinery.scheme.decoding import normalize
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, known_kinds
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apimachinery.scheme.types import type_name_for_kind
from crdkit.apiserver.auth.service_accounts import key_source
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.resources.builtin.unknown_fields import find_unknown_field
from crdkit.apiserver.resources.core.service.allocator import SHARD_PREFIX

_ENCRYPTED: Final = b"k8s:enc:"
_SAME_AS_V1: Final = {
    "admissionregistration.k8s.io/v1beta1": ("MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding"),
    "networking.k8s.io/v1beta1": ("IPAddress", "ServiceCIDR"),
    "resource.k8s.io/v1beta2": ("DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice"),
    "storage.k8s.io/v1beta1": ("VolumeAttributesClass",),
}
"""kube-apiserver stores a kind that has just reached v1 in its last beta version, which has the same fields."""


class StoredValueDecoder:
    """Selects the etcd keys of the resources that crdkit serves, and converts their values to JSON."""

    def __init__(self, kube: KubeVersion) -> None:
        self._kube = kube
        self._resources = {(kind.api_version, kind.kind): BuiltinResource(kind, kube) for kind in known_kinds(kube)}
        self._prefixes = (
            key_source.STORAGE_PREFIX,
            SHARD_PREFIX,
            # A backup must also have the objects of the kinds that only another release serves.
            *{kind.prefix for release in SUPPORTED for kind in known_kinds(release) if kind.prefix},
        )
        self._newest = StoredValueDecoder(SUPPORTED[-1]) if kube[:2] < SUPPORTED[-1][:2] else None

    def handles(self, key: str) -> bool:
        """Return whether an etcd key holds a custom resource, a built-in kind that crdkit serves, or crdkit's state.

        Custom resources are recognized by the dot in their API group, as in ``/registry/example.com/kites/a``.
        """
        group = key.removeprefix("/registry/").partition("/")[0]
        return key.startswith(self._prefixes) or "." in group

    def decode(self, key: str, value: bytes) -> bytes:
        """Convert a stored value to JSON. Raises `ValueError` if it is corrupt, encrypted or of an unknown kind."""
        try:
            obj = self._parse(value)
            if self._newest and value.startswith(envelope.MAGIC) and self._newest.knows_more(value, self._kube):
                return self._newest.decode(key, value)
            is_legacy_crd = obj["apiVersion"] == v1beta1.API_VERSION
            if is_legacy_crd or value.startswith(envelope.MAGIC):
                obj = self._normalize(v1beta1.to_v1(obj) if is_legacy_crd else obj)
                value = json.encode(obj)
            if not all(isinstance(field, str) for field in (obj["apiVersion"], obj["kind"], obj["metadata"]["name"])):
                raise ValueError("apiVersion, kind and metadata.name must be strings")
            if key.startswith(CUSTOM_RESOURCE_DEFINITION.prefix):
                _check_crd(obj)
        except (KeyError, TypeError) as error:
            raise ValueError(f"missing or malformed field: {error}") from error
        return value.removesuffix(b"\n")

    def knows_more(self, value: bytes, older: KubeVersion) -> bool:
        """Return whether a protobuf value has a field that this release decodes, and that an older one would skip."""
        with suppress(ValueError, KeyError):  # Only one of the two releases has this API version.
            obj = self._parse(value)
            type_name = type_name_for_kind(obj["apiVersion"], obj["kind"])
            return find_unknown_field(normalize(type_name, obj, kube=self._kube), type_name, older) is not None
        return False

    def _parse(self, value: bytes) -> Json:
        if value.startswith(b"{"):
            return json.decode(value)
        if value.startswith(_ENCRYPTED):
            raise ValueError("it is encrypted")
        if not value.startswith(envelope.MAGIC):
            raise ValueError("it is neither JSON nor protobuf")
        message = envelope.unwrap(value)
        if message.kind in _SAME_AS_V1.get(message.api_version, ()):
            message = message._replace(api_version=message.api_version.partition("beta")[0])
        obj = envelope.decode(message, self._kube)
        if obj is None:
            raise ValueError(f"{message.api_version} {message.kind} is not known")
        return obj

    def _normalize(self, obj: JsonObject) -> JsonObject:
        if obj["kind"] != CUSTOM_RESOURCE_DEFINITION.kind:
            strategy = self._resources[obj["apiVersion"], obj["kind"]].strategy
            obj = normalize(strategy.kind.type_name, obj, kube=self._kube)
            strategy.set_defaults(obj)  # Some defaults, such as a Job's labels, are applied only on reading.
            return normalize(strategy.kind.type_name, obj, kube=self._kube)
        crd = decoding.decode(obj, kube=self._kube).value
        defaulting.set_defaults(crd)
        return decoding.normalize(crd, kube=self._kube)


def _check_crd(crd: JsonObject) -> None:
    """Raise `ValueError`, `KeyError` or `TypeError` if a stored CRD lacks the fields needed to index it."""
    spec = crd["spec"]
    if crd["metadata"]["name"] != f"{spec['names']['plural']}.{spec['group']}":
        raise ValueError("the CRD's name does not match its plural and group")
    if not spec["scope"] or not [version for version in spec["versions"] if version["name"] and version["storage"]]:
        raise ValueError("the CRD has no scope or no storage version")
