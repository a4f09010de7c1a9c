"""Computes what client-side ``kubectl apply`` makes of a manifest, for the fixture, the commands and the console.

See https://kubernetes.io/docs/tasks/manage-kubernetes-objects/declarative-config/#merge-patch-calculation.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.merge_keys import merge_keys, retain_keys
from crdkit.apimachinery.scheme.types import find_type_name
from crdkit.apiserver.managedfields import last_applied


def created(manifest: Json) -> Json:
    """Return the object that a manifest creates, which has none of its null fields."""
    if isinstance(manifest, dict):
        return {name: created(value) for name, value in manifest.items() if value is not None}
    return [created(item) for item in manifest] if isinstance(manifest, list) else manifest


def updated(
    live: JsonObject, previous: JsonObject, manifest: JsonObject, kube: KubeVersion, *, merge_lists: bool = True
) -> JsonObject:
    """Return the object that results from applying a manifest to the ``live`` one, with the latter's resourceVersion.

    Fields that are null, or only in the ``previous`` manifest, are removed, and those that others set are kept. Some
    lists of built-in kinds are merged item by item, unless ``merge_lists`` is false.
    """
    merge = _Merge({}, ())
    if type_name := find_type_name(manifest["apiVersion"], manifest["kind"], kube):
        merge = _Merge(merge_keys(type_name, kube) if merge_lists else {}, retain_keys(type_name, kube))
    result = merge.maps(live, previous, manifest, "")
    return result | {"metadata": {"resourceVersion": live["metadata"]["resourceVersion"]} | result["metadata"]}


def annotated(manifest: JsonObject, namespace: str) -> JsonObject:
    """Return a shallow copy of a manifest with the annotation in which kubectl records it."""
    meta = manifest.get("metadata")
    if not isinstance(meta, dict) or not isinstance(given := meta.get("annotations") or {}, dict):
        return manifest
    annotations = {name: text for name, text in given.items() if name != last_applied.ANNOTATION}
    meta = meta | {"namespace": namespace} if namespace else meta
    text = fmt.to_json(manifest | {"metadata": meta | {"annotations": annotations}}) + "\n"
    return manifest | {"metadata": meta | {"annotations": annotations | {last_applied.ANNOTATION: text}}}


def recorded(live: JsonObject) -> JsonObject | None:
    """Return the manifest that kubectl last applied to an object, or None if it has recorded none."""
    try:
        manifest = json.decode(string_at(live, "metadata", "annotations", last_applied.ANNOTATION).encode())
    except json.JsonError:
        return None
    return manifest if isinstance(manifest, dict) else None


class _Merge(NamedTuple):
    """A three-way merge, with the patch strategies of one kind by path."""

    keys: Mapping[str, str]
    retained: Collection[str]

    def maps(self, live: JsonObject, previous: Json, desired: JsonObject, path: str) -> JsonObject:
        previous = previous if isinstance(previous, dict) else {}
        is_union = path in self.retained and desired  # Setting one member removes the others, even defaults.
        result = {name: value for name, value in live.items() if not is_union or name in desired}
        for name in previous | desired:
            value = desired.get(name)
            if value is None and (path, name) == ("metadata", "annotations") and name in live:
                value = {}  # kubectl always sends this map, so other entries survive.
            if value is None:
                result.pop(name, None)
            else:
                result[name] = self._values(live.get(name), previous.get(name), value, f"{path}.{name}".lstrip("."))
        return result

    def _values(self, live: Json, previous: Json, desired: Json, path: str) -> Json:
        if isinstance(desired, dict) and isinstance(live, dict) and path not in self.keys:
            return self.maps(live, previous, desired, path)
        if isinstance(desired, list) and isinstance(live, list) and path in self.keys:
            old, last, new = (_by_merge_key(items, self.keys[path]) for items in (live, previous, desired))
            if len(old) == len(live) and len(new) == len(desired):  # Items cannot be matched by a repeated key.
                merged = [
                    self.maps(old[key], last.get(key), item, path) if key in old and isinstance(item, dict) else item
                    for key, item in new.items()
                ]
                return merged + [item for key, item in old.items() if key not in last and key not in new]
        return created(desired)


def _by_merge_key(items: Json, key: str) -> dict[str, Json]:
    return {repr(it.get(key) if isinstance(it, dict) else it): it for it in (items if isinstance(items, list) else ())}
