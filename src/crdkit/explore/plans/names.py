"""Plans the histories in which names collide or are unusual: the checks ``neighbors`` and ``names``."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import count
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.identity import ObjectKey, group_kind
from crdkit.explore.plans import copies
from crdkit.explore.plans.drift import changed_copy
from crdkit.explore.plans.samples import Samples, children
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import ExistingObject, Neighbor, PlannedHistory, Renaming
from crdkit.explore.verdicts.reference import Reference
from crdkit.simulation.objects import name_of, with_labels

_NAMES: Final = {
    "plain": ("", "other"),
    "long": ("63 characters with hyphens", "-".join("long" * 8)),
    "dot": ("a dot", "with.dot"),
    "digit": ("a leading digit", "1st"),
    "longer": ("68 characters with hyphens", "xx-x-" + "-".join("long" * 8)),
}
"""The names to try, by their label in an ID, each after a description of what is unusual about it.

A custom resource may have any DNS subdomain as its name. The names of Services, and label values, are more limited:
Prefect's operator cannot create its Service for a name with a dot. Wherever an operator truncates the two long names,
one of them then ends in a hyphen, which is invalid. The plain name shows which errors are not due to the name.
"""
_NOT_MADE_BY_USERS: Final = (keys.POD, keys.JOB, keys.REVISION, keys.VOLUME, keys.CRD)
"""The kinds for which a user is unlikely to have an object with the name of one of the operator's."""
_LABEL: Final = "made-by"
"""The label that marks a user's object if no field of it can be changed. Its loss shows an overwrite."""
_ALLOCATED: Final = ("clusterIP", "clusterIPs", "volumeName")
"""The fields of a Service or a claim that the cluster fills in."""


def neighbors(samples: Samples, reference: Reference) -> Iterator[PlannedHistory]:
    """Yield the histories of the check ``neighbors``. Existing objects come last, since they mostly find warnings.

    A neighbor is a copy of the samples, with other names (``blog2`` for ``blog``) or in another namespace. An existing
    object is a user's object that already has the name of a child.
    """
    if not samples.can_be_repeated:
        return
    step = samples.last_step
    created = children(reference, step)
    taken = set(map(name_of, samples.custom))
    number = next(number for number in count(2) if taken.isdisjoint(f"{name}{number}" for name in taken))
    new_names = {name: f"{name}{number}" for name in taken}
    yield Neighbor(step, "name", *copies.renamed(samples, new_names, created))
    if copy := copies.in_other_namespace(samples, created):
        yield Neighbor(step, "namespace", *copy)
    yield from _existing_objects(created, reference, step)


def _existing_objects(created: Sequence[ObjectKey], reference: Reference, step: int) -> Iterator[ExistingObject]:
    """Yield a history for each kind among the ``created`` objects, in which a user already has such an object.

    The user's object is a copy of the operator's with one field changed, or else a label added, which shows whether the
    operator overwrites it. Objects with random names, or in a namespace that the operator creates, cannot exist before.
    """
    kinds = set(_NOT_MADE_BY_USERS)
    for key in created:
        has_place = ObjectKey(keys.NAMESPACE, "", key.namespace) not in created
        if has_place and key.group_kind not in kinds and not keys.is_pattern(key):
            kinds.add(key.group_kind)
            obj = _without_origin(reference.states[step].first(key))
            change = None if key.group_kind == keys.CLAIM else changed_copy(obj, set())
            if change is None:
                change = (METADATA / "labels" / _LABEL, with_labels(obj, {_LABEL: "user"}))
            yield ExistingObject(step, key, *change)


def renamings(samples: Samples) -> Iterator[Renaming]:
    """Yield the histories of the check ``names``, for the first sample of each kind."""
    if not samples.can_be_repeated:
        return
    firsts = [of_kind[0] for of_kind in grouped(samples.custom, group_kind).values()]
    for label, (description, name) in _NAMES.items():
        for sample, name_in_id in zip(firsts, samples.names_in_ids(firsts), strict=True):
            copy = copies.with_name(samples, sample, name)
            key = samples.stored_key(sample)
            yield Renaming(f"names:{name_in_id}:{label}", samples.last_step, key, name, description, *copy)


def _without_origin(obj: JsonObject) -> JsonObject:
    """Return an object of the operator without anything that shows who has made it, or that the cluster has set."""
    metadata = {name: value for name, value in obj["metadata"].items() if name in ("namespace", "name")}
    content = {name: value for name, value in obj.items() if name != "status"} | {"metadata": metadata}
    if group_kind(obj) == keys.NAMESPACE:
        del content["spec"]
    elif group_kind(obj) in (keys.SERVICE, keys.CLAIM) and obj["spec"].get("clusterIP") != "None":
        content["spec"] = {name: value for name, value in obj["spec"].items() if name not in _ALLOCATED}
    return content
