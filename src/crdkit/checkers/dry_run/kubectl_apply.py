"""Computes what client-side ``kubectl apply`` makes of a manifest, for the fixture, the commands and the console.

See https://kubernetes.io/docs/tasks/manage-kubernetes-objects/declarative-config/#merge-patch-calculation.
"""

from collections.abc import Collection, Mapping
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.patch import merge_patch, strategic_merge
from crdkit.apimachinery.scheme.merge_keys import merge_keys, retain_keys
from crdkit.apimachinery.scheme.types import find_type_name
from crdkit.apiserver.managedfields import last_applied

_MAX_SHORT_LIST: Final = 12
"""The length up to which Go sorts by insertion, so that the order of equal items can be predicted."""


def created(manifest: Json) -> Json:
    """Return the object that a manifest creates, which has none of its null fields."""
    if isinstance(manifest, dict):
        return {name: created(value) for name, value in manifest.items() if value is not None}
    if isinstance(manifest, list):
        return [created(item) for item in manifest]
    return manifest


def updated(
    live: JsonObject,
    previous: JsonObject,
    manifest: JsonObject,
    kube: KubeVersion,
    *,
    merge_lists: bool = True,
    is_kubectl: bool = False,
) -> JsonObject:
    """Return the object that results from applying a manifest to the ``live`` one, with the latter's resourceVersion.

    Fields that are null, or only in the ``previous`` manifest, are removed, and those that others set are kept. Some
    lists of built-in kinds are merged item by item, unless ``merge_lists`` is false. With ``is_kubectl``, a map of a
    built-in kind that has the key ``$patch`` changes nothing, because kubectl drops it from its patch, and
    `StatusError` is raised for a list whose order that patch cannot express.
    """
    merge = _Merge({}, ())
    if type_name := find_type_name(manifest["apiVersion"], manifest["kind"], kube):
        keys = merge_keys(type_name, kube) if merge_lists else {}
        merge = _Merge(keys, retain_keys(type_name, kube), is_kubectl)
    result = merge.maps(live, previous, manifest, "")
    return result | {"metadata": {"resourceVersion": live["metadata"]["resourceVersion"]} | result["metadata"]}


def with_rounded_changes(live: Json, new: Json) -> Json:
    """Return the new value of a custom resource as kubectl's merge patch leaves it.

    kubectl computes that patch with floating-point numbers, so the largest 64-bit integer ends up out of range.
    """
    if new == live:
        return new
    if isinstance(new, dict):
        return {name: with_rounded_changes(mapping_at(live).get(name), value) for name, value in new.items()}
    if isinstance(new, list):
        return [with_rounded_changes(None, item) for item in new]
    return int(float(new)) if isinstance(new, int) and 2**53 < abs(new) < 2**63 else new


def patched(live: JsonObject, previous: JsonObject, manifest: JsonObject) -> JsonObject:
    """Return the ``live`` object after a JSON merge patch with the differences between two manifests.

    Unlike `updated`, this does not undo another client's change to a field that both manifests agree on.
    """
    return merge_patch.apply_patch(live, _differences(previous, manifest))


def _differences(previous: JsonObject, manifest: JsonObject) -> JsonObject:
    patch: JsonObject = {name: None for name in previous if name not in manifest}
    for name, value in manifest.items():
        if name not in previous or previous[name] != value:
            are_maps = isinstance(value, dict) and isinstance(previous.get(name), dict)
            patch[name] = _differences(previous[name], value) if are_maps else value
    return patch


def annotated(manifest: JsonObject, namespace: str) -> JsonObject:
    """Return a shallow copy of a manifest with the annotation in which kubectl records it."""
    meta = manifest.get("metadata")
    if not isinstance(meta, dict):
        return manifest
    given = meta.get("annotations") or {}
    if not isinstance(given, dict):
        return manifest
    annotations = {name: text for name, text in given.items() if name != last_applied.ANNOTATION}
    if namespace:
        meta = meta | {"namespace": namespace}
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
    """A three-way merge, with the patch strategies of one kind by dotted path, the form that the scheme gives them."""

    keys: Mapping[str, str]
    retained: Collection[str]
    is_kubectl: bool = False

    def maps(self, live: JsonObject, previous: Json, desired: JsonObject, path: str) -> JsonObject:
        previous = mapping_at(previous)
        is_union = path in self.retained and desired  # Setting one member removes the others, even defaults.
        result = {name: value for name, value in live.items() if not is_union or name in desired}
        for name in previous | desired:
            value = desired.get(name)
            if value is None and (path, name) == ("metadata", "annotations") and name in live:
                value = {}  # kubectl always sends this map, so other entries survive.
            if value is None:
                result.pop(name, None)
            elif not self._is_skipped(value):
                result[name] = self._values(live.get(name), previous.get(name), value, f"{path}.{name}".lstrip("."))
        return result

    def _values(self, live: Json, previous: Json, desired: Json, path: str) -> Json:
        if isinstance(desired, dict) and isinstance(live, dict) and path not in self.keys:
            return self.maps(live, previous, desired, path)
        if isinstance(desired, list) and isinstance(live, list) and path in self.keys:
            return self._lists(live, previous, desired, path)
        return self._added(desired)

    def _is_skipped(self, desired: Json) -> bool:
        return self.is_kubectl and strategic_merge.is_directive(desired)

    def _added(self, desired: Json) -> Json:
        return strategic_merge.strip_directives(desired) if self.is_kubectl else created(desired)

    def _lists(self, live: list[Json], previous: Json, desired: list[Json], path: str) -> Json:
        live_items = _by_merge_key(live, self.keys[path])
        previous_items = _by_merge_key(previous, self.keys[path])
        desired_items = _by_merge_key(desired, self.keys[path])
        if self.is_kubectl and self.keys[path] and len(desired_items) < len(desired):
            self._check_order(live, desired, path)
        if desired_items.keys() <= live_items.keys():  # An exact copy of an item is merged into the same one again.
            desired = list({repr(item): item for item in desired}.values())
        if len(live_items) < len(live) or len(desired_items) < len(desired):
            return created(desired)  # Items cannot be matched by a repeated key.
        merged = []
        for key, item in desired_items.items():
            if self._is_skipped(item) and self.keys[path] in item:  # kubectl rejects an item without its merge key.
                if key in live_items:
                    merged.append(live_items[key])
            elif key in live_items and isinstance(item, dict):
                merged.append(self.maps(live_items[key], previous_items.get(key), item, path))
            else:
                merged.append(item)
        for key, item in live_items.items():
            if key not in previous_items and key not in desired_items:
                merged.append(item)
        return merged

    def _keeps(self, live: Json, item: Json, path: str) -> bool:
        """Return whether an item of a list leaves its ``live`` version as it is."""
        if not (isinstance(live, dict) and isinstance(item, dict)):
            return True
        return self.maps(live, None, item, path) == live

    def _check_order(self, live: list[Json], desired: list[Json], path: str) -> None:
        """Raise `StatusError` if kubectl's patch for a list that repeats a key contradicts its ``$setElementOrder``.

        The order is that of the manifest. The patch has the added and the changed items, and those with one key
        together. kubectl pairs the items of one key with the live ones, beginning with the last. In a long list the
        pairs are unknown, so only added items count.
        """
        key = partial(_merge_key, key=self.keys[path])
        is_short, old = max(len(live), len(desired)) <= _MAX_SHORT_LIST, grouped(live, key)
        upcoming = map(key, desired)
        for value, items in grouped(desired, key).items():
            pairs = zip(reversed(old.get(value, [])), reversed(items), strict=False)
            unchanged = sum(not is_short or self._keeps(before, item, path) for before, item in pairs)
            if not all(value in upcoming for _ in items[unchanged:]):
                cause = f"{path} repeats a {self.keys[path]}"
                raise bad_request(f"the patch of kubectl doesn't match its $setElementOrder list, since {cause}")


def _by_merge_key(items: Json, key: str) -> dict[str, Json]:
    return {_merge_key(item, key): item for item in items_at(items)}


def _merge_key(item: Json, key: str) -> str:
    """Return the ``repr`` of the field ``key`` of a list's item, or of the item if it is a scalar."""
    return repr(item.get(key) if isinstance(item, dict) else item)
