"""Derives the CRDs that Crossplane creates for a CompositeResourceDefinition (XRD).

See https://docs.crossplane.io/latest/composition/composite-resource-definitions/.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, items_at, mapping_at, string_at
from crdkit.checkers.manifests.parse.documents import Document, Input
from crdkit.checkers.manifests.parse.identity import GroupKind, group_kind

KIND: Final = "CompositeResourceDefinition"
_XRD: Final = GroupKind("apiextensions.crossplane.io", KIND)
_STRING: Final = {"type": "string"}
_VERSION_FIELDS: Final = ("name", "served", "deprecated", "deprecationWarning", "additionalPrinterColumns")


def _object(*required: str, **optional: JsonObject) -> JsonObject:
    """Return the schema of an object with some required string fields and some optional fields."""
    schema: JsonObject = {"type": "object", "properties": dict.fromkeys(required, _STRING) | optional}
    if required:
        schema["required"] = list(required)
    return schema


def _enum(*values: str) -> JsonObject:
    return _STRING | {"enum": list(values)}


_LABELS: Final = {"type": "object", "additionalProperties": _STRING}
_SELECTOR: Final = _object(matchLabels=_LABELS) | {"required": ["matchLabels"]}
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
            for crd in _crds(document.value):
                yield Input(file, replace(document, value=crd, duplicates=()))


def _crds(xrd: JsonObject) -> Iterator[JsonObject]:
    """Yield the CRD of an XRD's composite resource, and that of its claim if it has one."""
    spec = mapping_at(xrd, "spec")
    scope = string_at(spec, "scope")
    if not scope:
        scope = "LegacyCluster" if xrd["apiVersion"].endswith("/v1") else "Namespaced"
    name = string_at(xrd, "metadata", "name")
    if scope != "LegacyCluster":
        yield _crd(spec, name, "names", scope, _MODERN)
        return
    yield _crd(spec, name, "names", "Cluster", _LEGACY)
    if "claimNames" in spec:
        name = f"{string_at(spec, 'claimNames', 'plural')}.{string_at(spec, 'group')}"
        yield _crd(spec, name, "claimNames", "Namespaced", _CLAIM)


def _crd(spec: JsonObject, name: str, names_field: str, scope: str, added: JsonObject) -> JsonObject:
    """Return a CRD for the spec of an XRD. ``added`` has the fields that Crossplane adds to each version's spec."""
    versions = items_at(spec, "versions")
    derived = {"group": spec.get("group"), "names": spec.get(names_field), "scope": scope}
    derived["versions"] = [_version(version, added) for version in versions if isinstance(version, dict)]
    if "conversion" in spec:
        derived["conversion"] = spec["conversion"]
    crd = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": name}}
    result: JsonObject = deep_copy(crd | {"spec": derived})
    return result


def _version(version: JsonObject, added: JsonObject) -> JsonObject:
    """Return the CRD version for a version of an XRD, with the ``added`` spec fields and Crossplane's status fields."""
    given = mapping_at(version, "schema", "openAPIV3Schema")
    properties: JsonObject = {"apiVersion": _STRING, "kind": _STRING, "metadata": {"type": "object"}}
    for name, fields in (("spec", added), ("status", _STATUS)):
        part = mapping_at(given, "properties", name)
        properties[name] = part | {"type": "object", "properties": mapping_at(part, "properties") | fields}
    schema: JsonObject = {name: given[name] for name in ("description", "x-kubernetes-validations") if name in given}
    schema |= {"type": "object", "required": ["spec"], "properties": properties}
    derived: JsonObject = {name: version[name] for name in _VERSION_FIELDS if name in version}
    derived["storage"] = version.get("referenceable", False)
    derived["subresources"] = {"status": {}}
    derived["schema"] = {"openAPIV3Schema": schema}
    return derived
