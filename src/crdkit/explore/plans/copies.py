"""Copies the samples under other names or into another namespace, and adjusts them as a person would.

The samples are the user's custom resources. A copy must not collide with its original through the user's own choices,
or the operator would be blamed for that. So a copy also gets other node ports, and other values in the fields that
choose the names of children.
"""

from collections.abc import Callable, Collection, Mapping
from itertools import chain
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.checkers.comparison import compare, show
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.plans.samples import Samples
from crdkit.explore.transcripts.keys import is_custom, key_of
from crdkit.simulation.objects import name_of, with_metadata

OTHER_NAMESPACE: Final = "other-team"
_REFERENCE_ENDINGS: Final = ("name", "ref", "secret", "configmap")
"""The endings of the fields that refer to an object by name, such as ``secretName``."""
_PREFIX_ENDINGS: Final = ("prefix", "nameoverride")
"""The endings of the fields in which a user chooses how the names of the children begin."""
_PORT_OFFSET: Final = 37
"""The offset of each node port in a copy. It is not 1, since a sample may use several consecutive ports."""


class Copy(NamedTuple):
    """The ``manifests`` to apply in each step, and a phrase for each of the ``changes`` from the user's own."""

    manifests: list[list[JsonObject]]
    changes: list[str]


def renamed(samples: Samples, new_names: Mapping[str, str], created: Collection[ObjectKey]) -> Copy:
    """Return the samples with ``new_names`` for the custom resources, and for the user's objects named after them.

    For example, if ``blog`` becomes ``shop``, the Secret ``blog-tls`` becomes ``shop-tls``, also where a spec names it.
    ``created`` are the operator's objects. If a spec has the name of one, as in ``serviceName: web``, the copy has
    another name there, such as ``web2``.
    """
    names = {key.name: _translated(key.name, new_names) or f"{key.name}2" for key in created}
    names |= {name: _translated(name, new_names) or name for name in _user_names(samples)}
    return _copy(samples, lambda obj: _renamed(obj, names, _PORT_OFFSET))


def with_name(samples: Samples, sample: JsonObject, new_name: str) -> Copy:
    """Return the samples with a new name for one, whose spec stays as it is.

    The other objects change only where they would lose their link to that sample: in a spec that has its name, and in
    the name of an object of another kind that is named after it and that its spec does not name.
    """
    new_names = {name_of(sample): new_name}
    kept = {value for _, value in paths.scalars(sample.get("spec"))}
    kept |= {name_of(obj) for obj in samples.custom if obj is not sample and obj["kind"] == sample["kind"]}
    names = {name: _translated(name, new_names) or name for name in _user_names(samples) - kept} | new_names

    def change(obj: JsonObject) -> JsonObject:
        if obj is sample:
            return with_metadata(obj, name=new_name)
        changed = _renamed(obj, names, port_offset=0)
        return with_metadata(changed, name=name_of(obj)) if name_of(obj) in kept else changed

    copy = _copy(samples, change, unlisted=sample)
    for obj in samples.dependencies():
        # With "database: blog" in its spec, the sample blog may find the Secret blog by that field or by its own name.
        if name_of(obj) in kept & new_names.keys():
            copy.manifests[0].insert(0, with_metadata(obj, name=new_name))
            copy.changes.append(f"{obj['kind']} {name_of(obj)} has a copy with the new name")
    return copy


def in_other_namespace(samples: Samples, created: Collection[ObjectKey] = ()) -> Copy | None:
    """Return the samples in `OTHER_NAMESPACE`, after that Namespace itself. Return None if they cannot be copied.

    ``created`` are the operator's objects. If a spec has the name of one outside the samples' namespace, such as a
    ClusterRole, the copy has another name there, since both would otherwise ask for the same object.
    """
    home = samples.namespace_to_copy()
    if not home:
        return None
    names = {key.name: f"{key.name}2" for key in created if key.namespace != home}
    declared = [obj for obj in samples.declared() if obj["kind"] == "Namespace" and name_of(obj) == home]
    labels = {name: value for obj in declared for name, value in labels_of(obj).items()}
    annotations = {name: value for obj in declared for name, value in annotations_of(obj).items()}
    adjusted = _copy(samples, lambda obj: _adjusted(obj, names, _PORT_OFFSET))
    first, *later = adjusted.manifests
    copies = [
        [with_metadata(obj, namespace=OTHER_NAMESPACE) for obj in step if samples.stored_key(obj).namespace]
        for step in (samples.referable() + first, *later)
    ]
    metadata = {"name": OTHER_NAMESPACE, "labels": labels, "annotations": annotations}
    copies[0].insert(0, {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    return Copy(copies, adjusted.changes)


def _user_names(samples: Samples) -> set[str]:
    objects = chain(samples.referable(), *samples.manifests)
    return {name_of(obj) for obj in objects if obj["kind"] != "Namespace"}


def _translated(name: str, new_names: Mapping[str, str]) -> str:
    """Return a name with the longest key of ``new_names`` among its words replaced, or "" if it has none."""
    for old in sorted(new_names, key=len, reverse=True):
        if f"-{old}-" in f"-{name}-":
            return f"-{name}-".replace(f"-{old}-", f"-{new_names[old]}-", 1).strip("-")
    return ""


def _copy(samples: Samples, change: Callable[[JsonObject], JsonObject], unlisted: JsonObject | None = None) -> Copy:
    """Apply a function to the samples, and to the objects of the setup that they may refer to.

    The result lists each field that has changed, except in the object ``unlisted``.
    """
    first, *later = samples.manifests
    steps = [[obj for obj in samples.referable() if change(obj) != obj] + first, *later]
    changes = [
        f"{paths.format_path(difference.path)} of {obj['kind']} {name_of(obj)} is {show(difference.after)}"
        for obj in chain(*steps)
        if obj is not unlisted
        for difference in compare(obj, change(obj))
    ]
    return Copy([list(map(change, step)) for step in steps], changes)


def _renamed(obj: JsonObject, names: Mapping[str, str], port_offset: int) -> JsonObject:
    """Return an object with its new name and an adjusted spec. A built-in object that keeps its name is unchanged."""
    name = names.get(name_of(obj), name_of(obj))
    if obj["kind"] == "Namespace" or (name == name_of(obj) and not is_custom(key_of(obj))):
        return obj
    return with_metadata(_adjusted(obj, names, port_offset), name=name)


def _adjusted(obj: JsonObject, names: Mapping[str, str], port_offset: int) -> JsonObject:
    """Return an object in whose spec each key of ``names`` is replaced by its value, and each node port is moved.

    A prefix from which children have their names changes too: ``namePrefix: web-`` becomes ``web2-``.
    """

    # `values.mapped` does not pass the name of the field.
    def adjust(value: Json, field: str) -> Json:
        if isinstance(value, dict):
            return {key: adjust(item, key.lower()) for key, item in value.items()}
        if isinstance(value, list):
            return [adjust(item, field) for item in value]
        if field.endswith("nodeport") and type(value) is int and value:
            return value + port_offset
        # A sample named "redis" may have "type: redis". So its own name is replaced only in a field like "secretName".
        if value == name_of(obj) and not field.endswith(_REFERENCE_ENDINGS):
            return value
        if field.endswith(_PREFIX_ENDINGS) and isinstance(value, str) and value not in names:
            stem = value.removesuffix("-")
            if stem and any(name.startswith(f"{stem}-") for name in names):
                return value.replace(stem, f"{stem}2")
        return names.get(value, value)

    return obj | {"spec": adjust(obj["spec"], "")} if "spec" in obj else obj
