"""Copies the samples under other names or into another namespace, and adjusts them as a person would.

The samples are the user's custom resources. A copy must not collide with its original through the user's own choices,
or the operator would be blamed for that. So a copy also gets other node ports, and other values in the fields that
choose the names of children.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.plans.samples import Samples
from crdkit.explore.traces.keys import is_custom, key_of
from crdkit.simulation.objects import annotations_of, labels_of, name_of, with_metadata

OTHER_NAMESPACE: Final = "other-team"
_REFERENCE_ENDINGS: Final = ("name", "ref", "secret", "configmap")
"""The endings of the fields that refer to an object by name, such as ``secretName``."""
_PREFIX_ENDINGS: Final = ("prefix", "nameoverride")
"""The endings of the fields in which a user chooses how the names of the children begin."""
_PORT_OFFSET: Final = 37
"""The offset of each node port in a copy. It is not 1, since a sample may use several consecutive ports."""

Manifests = list[list[JsonObject]]
"""The objects to apply in each step."""


def renamed(samples: Samples, new_names: Mapping[str, str], created: Collection[ObjectKey] = ()) -> Manifests:
    """Return the samples with ``new_names`` for some custom resources, and for the user's objects named after them.

    For example, if ``blog`` becomes ``shop``, the Secret ``blog-tls`` becomes ``shop-tls``, also where a spec names it.
    ``created`` are the operator's objects. If a spec has the name of one, as in ``serviceName: web``, the copy has
    another name there, such as ``web2``.
    """

    def translate(name: str) -> str:
        for old in sorted(new_names, key=len, reverse=True):
            if f"-{old}-" in f"-{name}-":
                return f"-{name}-".replace(f"-{old}-", f"-{new_names[old]}-", 1).strip("-")
        return name

    names = {key.name: f"{key.name}2" if translate(key.name) == key.name else translate(key.name) for key in created}
    objects = [obj for step in (samples.referable(), *samples.manifests) for obj in step if obj["kind"] != "Namespace"]
    names |= {name_of(obj): translate(name_of(obj)) for obj in objects}
    from_setup = [obj for obj in samples.referable() if names[name_of(obj)] != name_of(obj)]
    first, *later = samples.manifests
    return [[_renamed(obj, names) for obj in step] for step in (from_setup + first, *later)]


def in_other_namespace(samples: Samples, created: Collection[ObjectKey] = ()) -> Manifests:
    """Return the samples in `OTHER_NAMESPACE`, after that Namespace itself. Return [] if they cannot be copied.

    ``created`` are the operator's objects. If a spec has the name of one outside the samples' namespace, such as a
    ClusterRole, the copy has another name there, since both would otherwise ask for the same object.
    """
    home = samples.namespace_to_copy()
    if not home:
        return []
    names = {key.name: f"{key.name}2" for key in created if key.namespace != home}
    declared = [obj for obj in samples.declared() if obj["kind"] == "Namespace" and name_of(obj) == home]
    labels = {name: value for obj in declared for name, value in labels_of(obj).items()}
    annotations = {name: value for obj in declared for name, value in annotations_of(obj).items()}
    first, *later = samples.manifests
    copies = []
    for step in (samples.referable() + first, *later):
        namespaced = [obj for obj in step if samples.stored_key(obj).namespace]
        copies.append([_adjusted(with_metadata(obj, namespace=OTHER_NAMESPACE), names) for obj in namespaced])
    metadata = {"name": OTHER_NAMESPACE, "labels": labels, "annotations": annotations}
    copies[0].insert(0, {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    return copies


def _renamed(obj: JsonObject, names: Mapping[str, str]) -> JsonObject:
    """Return an object with its new name and an adjusted spec. A built-in object that keeps its name is unchanged."""
    if obj["kind"] == "Namespace" or (names[name_of(obj)] == name_of(obj) and not is_custom(key_of(obj))):
        return obj
    return with_metadata(_adjusted(obj, names), name=names[name_of(obj)])


def _adjusted(obj: JsonObject, names: Mapping[str, str]) -> JsonObject:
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
            return value + _PORT_OFFSET
        # A sample named "redis" may have "type: redis". So its own name is replaced only in a field like "secretName".
        if value == name_of(obj) and not field.endswith(_REFERENCE_ENDINGS):
            return value
        if field.endswith(_PREFIX_ENDINGS) and isinstance(value, str) and value not in names:
            stem = value.removesuffix("-")
            if stem and any(name.startswith(f"{stem}-") for name in names):
                return value.replace(stem, f"{stem}2")
        return names.get(value, value)

    return obj | {"spec": adjust(obj["spec"], "")} if "spec" in obj else obj
