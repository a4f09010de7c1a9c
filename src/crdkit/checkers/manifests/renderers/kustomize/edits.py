"""Edits a kustomization as Flux and Argo CD do before they build it."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at

_RENAMED_FIELDS: Final = {"targetNamespace": "namespace", "namePrefix": "namePrefix", "nameSuffix": "nameSuffix"}
_MERGED_BY_NAME: Final = ("images", "replicas")


def edited(content: JsonObject, changes: JsonObject) -> JsonObject:
    """Return a kustomization with some changes. Strings are replaced, maps merged and lists extended.

    An entry of ``images`` or ``replicas`` replaces an existing entry with the same name.
    """
    result = dict(content)
    for name, change in changes.items():
        old = content.get(name)
        if name in _MERGED_BY_NAME and isinstance(change, list):
            names = {string_at(entry, "name") for entry in change}
            result[name] = [entry for entry in items_at(old) if string_at(entry, "name") not in names] + change
        elif isinstance(change, list):
            result[name] = items_at(old) + change
        elif isinstance(change, dict) and isinstance(old, dict):
            result[name] = old | change
        else:
            result[name] = change
    return result


def changes_of(spec: Json, directory: Path) -> JsonObject:
    """Return the kustomization fields that a Flux Kustomization's spec, or an Application's ``kustomize``, sets.

    ``directory`` is the kustomization's, from which components are looked up for ``ignoreMissingComponents``.
    `ApplicationSource.kustomize_changes` adds the settings that Argo CD writes differently, such as its namespace.
    """
    changes = {name: value_at(spec, field) for field, name in _RENAMED_FIELDS.items() if string_at(spec, field)}
    components = [name for name in items_at(spec, "components") if isinstance(name, str)]
    if value_at(spec, "ignoreMissingComponents") is True:
        components = [name for name in components if os.path.isdir(directory / name)]  # noqa: PTH112
    if components:
        changes["components"] = components
    return changes | patches_of(spec)


def patches_of(spec: Json) -> JsonObject:
    """Return the kustomization fields ``images`` and ``patches`` for a spec. ``commonMetadata`` becomes a patch."""
    patches = [
        {name: entry[name] for name in ("patch", "path", "target", "options") if name in entry}
        for entry in items_at(spec, "patches")
        if string_at(entry, "patch") or string_at(entry, "path")
    ]
    metadata = {}
    for name in ("labels", "annotations"):
        if values := strings(value_at(spec, "commonMetadata", name)):
            metadata[name] = values
    if metadata:
        patch = {"apiVersion": "v1", "kind": "Any", "metadata": {"name": "any"} | metadata}
        patches.append({"patch": json.encode(patch).decode(), "target": {"kind": ".*"}})
    changes = {"images": items_at(spec, "images"), "patches": patches}
    return {name: entries for name, entries in changes.items() if entries}


def strings(value: Json) -> dict[str, str]:
    """Return the entries of a map whose values are strings."""
    return {name: text for name, text in mapping_at(value).items() if isinstance(text, str)}
