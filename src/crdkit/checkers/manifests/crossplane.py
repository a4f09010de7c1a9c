"""Derives the CRDs that Crossplane creates for a CompositeResourceDefinition (XRD).

See https://docs.crossplane.io/latest/composition/composite-resource-definitions/.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, string_at
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.identity import GroupKind, group_kind

KIND: Final = "CompositeResourceDefinition"
_XRD: Final = GroupKind("apiextensions.crossplane.io", KIND)
_STRING: Final = {"type": "string"}
_VERSION_FIELDS: Final = ("name", "served", "deprecated", "deprecationWarning", "additionalPrinterColumns")


def _object(*required: str, **optional: JsonObject) -> JsonObject:
    schema = {"type": "object", "properties": dict.fromkeys(required, _STRING) | optional}
    return schema | {"required": list(required)} if required else schema


def _enum(*values: str) -> JsonObject:
    return _STRING | {"enum": list(values)}


_SELECTOR: Final = _object(matchLabels={"type": "object", "additionalProperties": _STRING}) | {
    "required": ["matchLabels"]
}
_COMPOSITION: Final = {
    "compositionRef": _object("name"),
    "compositionSelector": _SELECTOR,
    "compositionRevisionRef": _object("name"),
    "compositionRevisionSelector": _SELECTOR,
    "compositionUpdatePolicy": _enum("Automatic", "Manual"),
}
_RESOURCE_REFS: Final = {"type": "array", "items": _object("apiVersion", "kind", name=_STRING, namespace=_STRING)}
_OPEN: Final = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
_MODERN: Final = {"crossplane": _object(**_COMPOSITION, resourceRefs=_RESOURCE_REFS)}
_LEGACY: Final = _COMPOSITION | {
    "claimRef": _object("apiVersion", "kind", "namespace", "name"),
    "environmentConfigRefs": {"type": "array", "items": _OPEN},
    "publishConnectionDetailsTo": _OPEN,
    "resourceRefs": _RESOURCE_REFS,
    "writeConnectionSecretToRef": _object("name", "namespace"),
}
_CLAIM: Final = _COMPOSITION | {
    "compositeDeletePolicy": _enum("Background", "Foreground"),
    "publishConnectionDetailsTo": _OPEN,
    "resourceRef": _object("apiVersion", "kind", "name"),
    "writeConnectionSecretToRef": _object("name"),
}
_STATUS: Final = {"conditions": {"type": "array", "items": _OPEN}, "connectionDetails": _OPEN, "crossplane": _OPEN}


def with_derived_crds(inputs: Iterable[Input]) -> Iterator[Input]:
    """Yield the inputs, with each XRD followed by the CRDs of its composite resource and of its claim."""
    for item in inputs:
        yield item
        file, document = item
        if isinstance(document, Document) and group_kind(document.value) == _XRD:
            yield from (Input(file, replace(document, value=crd, duplicates=())) for crd in _crds(document.value))


def _crds(xrd: JsonObject) -> Iterator[JsonObject]:
    spec = _mapping(xrd, "spec")
    scope = string_at(spec, "scope") or ("LegacyCluster" if xrd["apiVersion"].endswith("/v1") else "Namespaced")
    is_legacy = scope == "LegacyCluster"
    name = string_at(xrd, "metadata", "name")
    yield _crd(spec, name, "names", "Cluster" if is_legacy else scope, _LEGACY if is_legacy else _MODERN)
    if is_legacy and "claimNames" in spec:
        name = f"{string_at(spec, 'claimNames', 'plural')}.{string_at(spec, 'group')}"
        yield _crd(spec, name, "claimNames", "Namespaced", _CLAIM)


def _crd(spec: JsonObject, name: str, names_field: str, scope: str, added: JsonObject) -> JsonObject:
    versions = spec["versions"] if isinstance(spec.get("versions"), list) else []
    derived = {"group": spec.get("group"), "names": spec.get(names_field), "scope": scope}
    derived["versions"] = [_version(version, added) for version in versions if isinstance(version, dict)]
    if "conversion" in spec:
        derived["conversion"] = spec["conversion"]
    crd = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": name}}
    result: JsonObject = deep_copy(crd | {"spec": derived})
    return result


def _version(version: JsonObject, added: JsonObject) -> JsonObject:
    given = _mapping(version, "schema", "openAPIV3Schema")
    properties: JsonObject = {"apiVersion": _STRING, "kind": _STRING, "metadata": {"type": "object"}}
    for name, fields in (("spec", added), ("status", _STATUS)):
        part = _mapping(given, "properties", name)
        properties[name] = part | {"type": "object", "properties": _mapping(part, "properties") | fields}
    kept = {name: given[name] for name in ("description", "x-kubernetes-validations") if name in given}
    return {name: version[name] for name in _VERSION_FIELDS if name in version} | {
        "storage": version.get("referenceable", False),
        "subresources": {"status": {}},
        "schema": {"openAPIV3Schema": kept | {"type": "object", "required": ["spec"], "properties": properties}},
    }


def _mapping(value: Json, *path: str) -> JsonObject:
    for name in path:
        value = value.get(name) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}
