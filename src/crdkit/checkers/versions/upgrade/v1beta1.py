"""Rewrites one CRD from v1beta1 to v1 in a ruamel.yaml tree, preserving comments and key order."""

import copy
from typing import Any, Final

from ruamel.yaml.comments import CommentedMap, CommentedSeq

from crdkit.checkers.versions.upgrade.schemas import PRESERVE, Note, make_structural
from crdkit.checkers.versions.upgrade.trees import fields, objects, remove, rename, shift

V1BETA1: Final = "apiextensions.k8s.io/v1beta1"
V1: Final = "apiextensions.k8s.io/v1"
_SHARED_FIELDS: Final = (
    ("validation", "schema"),
    ("subresources", "subresources"),
    ("additionalPrinterColumns", "additionalPrinterColumns"),
)
"""The v1beta1 spec fields that apply to all versions, each with its per-version name."""


def is_v1beta1(value: Any) -> bool:
    """Return whether a value is a v1beta1 CRD."""
    return (
        isinstance(value, dict)
        and value.get("kind") == "CustomResourceDefinition"
        and value.get("apiVersion") == V1BETA1
    )


def rewrite(crd: Any, notes: list[Note], *, prune: bool, indent: int = 2) -> None:
    """Rewrite a v1beta1 CRD as v1 in place, and add messages for the user to ``notes``.

    A CRD that preserved unknown fields goes on doing so, unless ``prune`` is set. ``indent`` is the number of
    columns by which the YAML file indents list items.
    """
    crd["apiVersion"] = V1
    spec = crd.get("spec")
    if not isinstance(spec, CommentedMap):
        notes.append(Note("spec is missing", needs_action=True))
        return
    keep_unknown = _pop_preserve_unknown_fields(spec, notes) and not prune
    versions = _versions(spec, notes)
    for name, version_field in _SHARED_FIELDS:
        _move_to_versions(spec, name, version_field, versions, indent)
    for version in versions:
        _rename_column_paths(version)
        _rewrite_schema(version, notes, keep_unknown=keep_unknown)
    if not spec.get("scope"):
        spec["scope"] = "Namespaced"
        notes.append(Note("set scope to Namespaced, the v1beta1 default"))
    if isinstance(spec.get("conversion"), CommentedMap):
        _rewrite_conversion(spec["conversion"], notes)


def _pop_preserve_unknown_fields(spec: Any, notes: list[Note]) -> bool:
    """Remove spec.preserveUnknownFields and return its value, which defaults to true in v1beta1."""
    preserve = spec.get("preserveUnknownFields")
    remove(spec, "preserveUnknownFields")
    if preserve is None:
        notes.append(Note("preserveUnknownFields was not set and defaults to true in v1beta1"))
    return preserve is None or bool(preserve)


def _versions(spec: Any, notes: list[Note]) -> Any:
    """Replace a v1beta1 CRD's single ``spec.version`` with the ``spec.versions`` list, and return the list's items.

    If the CRD already lists its versions, that list is kept.
    """
    name = spec.get("version")
    versions = objects(spec.get("versions"))
    if versions:
        if name is not None:
            if versions[0].get("name") != name:
                message = f"spec.version is {name}, but spec.versions[0] is {versions[0].get('name')}"
                notes.append(Note(f"{message}: {name} was dropped", needs_action=True))
            remove(spec, "version")
        return versions
    created = CommentedSeq([CommentedMap(name=name, served=True, storage=True)] if name else [])
    remove(spec, "versions")
    if not name:
        notes.append(Note("neither spec.version nor spec.versions is set", needs_action=True))
        spec["versions"] = created
        return created
    position = list(spec).index("version")
    remove(spec, "version")
    spec.insert(position, "versions", created)
    return created


def _move_to_versions(spec: Any, name: str, version_field: str, versions: Any, indent: int) -> None:
    """Move a field that v1beta1 allows in ``spec``, such as ``subresources``, into each item of ``spec.versions``.

    The field is renamed from ``name`` to ``version_field``. A version that already has it keeps its own value. YAML
    comments in the moved value are shifted right by ``indent`` columns.
    """
    if name not in spec:
        return
    value = spec[name]
    remove(spec, name)
    shift(value, indent)
    for index, version in enumerate(versions):
        if version_field not in version and value is not None:
            version[version_field] = value if index == 0 else copy.deepcopy(value)


def _rename_column_paths(version: Any) -> None:
    for column in objects(version.get("additionalPrinterColumns")):
        if "JSONPath" in column:
            rename(column, "JSONPath", "jsonPath")


def _rewrite_schema(version: Any, notes: list[Note], *, keep_unknown: bool) -> None:
    """Give a CRD version the structural schema that v1 requires. If it has no schema, add one that accepts anything."""
    schema = version.get("schema")
    root = fields(schema).get("openAPIV3Schema")
    if root is None and (schema is None or isinstance(schema, CommentedMap)):
        version["schema"] = CommentedMap(openAPIV3Schema=CommentedMap({"type": "object", PRESERVE: True}))
        notes.append(Note(f"{version.get('name')} had no schema: added one that accepts any object"))
        return
    make_structural(fields(root), notes, keep_unknown=keep_unknown)


def _rewrite_conversion(conversion: Any, notes: list[Note]) -> None:
    """Move the webhook's settings in ``spec.conversion`` under ``webhook``, or remove them without a webhook."""
    if conversion.get("strategy") != "Webhook":
        remove(conversion, "webhookClientConfig")
        remove(conversion, "conversionReviewVersions")
        return
    webhook = CommentedMap()
    if "webhookClientConfig" in conversion:
        webhook["clientConfig"] = conversion["webhookClientConfig"]
        rename(conversion, "webhookClientConfig", "webhook")
    if "conversionReviewVersions" in conversion:
        webhook["conversionReviewVersions"] = conversion["conversionReviewVersions"]
        remove(conversion, "conversionReviewVersions")
    else:
        webhook["conversionReviewVersions"] = CommentedSeq(["v1beta1"])
        notes.append(
            Note("set conversionReviewVersions to the old default [v1beta1]; add v1 if the webhook supports it")
        )
    conversion["webhook"] = webhook
