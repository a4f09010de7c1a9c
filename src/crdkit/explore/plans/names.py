"""Plans the histories in which names collide or are unusual: the checks ``neighbors`` and ``names``."""

from collections.abc import Iterator
from itertools import count
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.identity import ObjectKey, group_kind
from crdkit.explore.plans import copies
from crdkit.explore.plans.drift import changed_field
from crdkit.explore.plans.samples import Samples, children
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import ExistingObject, Neighbor, Renaming
from crdkit.explore.verdicts.reference import Reference
from crdkit.simulation.objects import name_of, with_metadata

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
_ASSIGNED: Final = ("clusterIP", "clusterIPs", "volumeName")
"""The fields of a Service or a claim that the cluster fills in."""
_MARK: Final = METADATA / "labels" / "made-by"


def neighbors(samples: Samples, reference: Reference) -> Iterator[Neighbor]:
    """Yield the copies of the samples with other names (``blog2`` for ``blog``), and in another namespace."""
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


def existing_objects(samples: Samples, reference: Reference) -> Iterator[ExistingObject]:
    """Yield a history for each kind of child, in which the user already has an object with its name.

    That object is like the operator's, but has one other value, or else a label. An object with a random name, or in a
    namespace that the operator creates, cannot exist beforehand.
    """
    if not samples.can_be_repeated:
        return
    step = samples.last_step
    created = children(reference, step)
    possible = [
        key
        for key in created
        if key.group_kind not in _NOT_MADE_BY_USERS
        and not keys.is_pattern(key)
        and ObjectKey(keys.NAMESPACE, "", key.namespace) not in created
    ]
    for key, *_ in grouped(possible, lambda key: key.group_kind).values():
        obj = _as_made_by_user(reference.states[step].first(key))
        change = None if key.group_kind in (keys.CLAIM, keys.NAMESPACE) else changed_field(obj, set())
        yield ExistingObject(step, key, *(change or (_MARK, with_metadata(obj, labels={_MARK[-1]: "user"}))))


def _as_made_by_user(child: JsonObject) -> JsonObject:
    """Return a child without the metadata that the operator has given it, and without what the cluster has added."""
    obj = {name: value for name, value in child.items() if name != "status"}
    obj["metadata"] = {name: value for name, value in child["metadata"].items() if name in ("namespace", "name")}
    if group_kind(obj) in (keys.SERVICE, keys.CLAIM) and obj["spec"].get("clusterIP") != "None":
        obj["spec"] = {name: value for name, value in obj["spec"].items() if name not in _ASSIGNED}
    return obj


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
