"""Divides the objects of clusters into batches that different processes can check.

A batch is applied to a new server. It has some of one cluster's checked objects, and the *context* that those need: the
CRDs, Namespaces, policies and classes that affect them. Context can therefore be in many batches, but only one batch
checks it and reports its findings.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.checkers.manifests.parse.identity import defined_kind, is_crd
from crdkit.checkers.validate.overlays import Contents
from crdkit.checkers.validate.plan import Role, Stage, Step, in_order

_MIN_BATCH: Final = 1000
"""The number of objects that is worth starting a process and a cluster for.

The three numbers here are rough, and affect only the speed. The findings do not depend on the batches.
"""
_BATCHES_PER_JOB: Final = 3
"""With several batches for each process, a process that finishes early can take another one."""
_CRD_WEIGHT: Final = 40
"""Creating a CRD takes about as long as checking this many objects."""


def divide(clusters: Sequence[Contents], jobs: int) -> list[list[Step]]:
    """Return the batches, largest first, each with its steps in order. Every checked step is in exactly one batch.

    The findings do not depend on ``jobs``, which only makes the batches smaller.
    """
    total_weight = sum(_weight(contents.checked) for contents in clusters)
    size = max(_MIN_BATCH, total_weight // (jobs * _BATCHES_PER_JOB))
    batches = []
    for contents in clusters:
        parts = _parts(contents.checked, size) if jobs > 1 else [contents.checked]
        batches += [in_order([*part, *_needed(part, contents)]) for part in parts]
    if jobs > 1:  # The objects are then independent. It is faster to run the code for one kind many times in a row.
        batches = [sorted(batch, key=_ordinary_kind) for batch in batches]
    return sorted(batches, key=lambda batch: -_weight(batch))


def _ordinary_kind(step: Step) -> tuple[str, ...]:
    """Return a key that leaves the context first and in its order, and sorts the other objects by kind."""
    return () if step.is_context else step.key.group_kind


def _parts(steps: list[Step], size: int) -> Iterator[list[Step]]:
    """Divide the checked objects of one cluster into parts that weigh about ``size``.

    The objects of an API group stay together if they fit, so that few batches have to create the group's CRDs.
    """
    part: list[Step] = []
    for _, group in sorted(grouped(steps, _api_group).items()):
        # A group's context is not divided, so that the last of several manifests for one object takes effect.
        part += [step for step in group if step.is_context]
        ordinary = sorted((step for step in group if not step.is_context), key=lambda step: step.key.group_kind)
        for start in range(0, len(ordinary) or 1, size):
            part += ordinary[start : start + size]
            if _weight(part) >= size:
                yield part
                part = []
    if part:
        yield part


def _needed(part: list[Step], contents: Contents) -> Iterator[Step]:
    """Yield the context that must be stored for the objects in ``part``, and is not in ``part`` itself.

    A context object, such as a Namespace, can have three sources. If the cluster's own manifests define the object,
    that manifest is used, as an update of the existing object. If only another overlay or a plain manifest defines the
    object, that definition is stored in place of the existing object. Otherwise the existing object is stored.

    CRDs are slow to create, so a CRD is left out unless ``part`` uses its kind, has a CRD of its group, or has a policy
    that mentions its group.
    """
    numbers = {step.subject.number for step in part}
    own = {step.key: step for step in contents.checked if step.is_context}
    replaced = contents.borrowed.keys() - own.keys()
    others = []
    for step in (contents.borrowed | own).values():
        if step.subject.number not in numbers:
            role = Role.CONTEXT if step.role is Role.CHECKED else step.role
            others.append(step._replace(role=role))
    others += [step for step in contents.existing if step.key not in replaced]
    kinds = {step.key.group_kind for step in part}
    groups = {_api_group(step) for step in part if is_crd(step.document.value)}  # The names of CRDs can conflict.
    # Type checking needs the CRDs of the groups that a policy mentions. The policy may still be malformed here.
    policies = b"".join(json.encode(step.document.value) for step in part if step.stage is Stage.POLICY)
    for step in others:
        group = _api_group(step)
        is_used = defined_kind(step.document.value) in kinds
        may_conflict = group in groups and step.key not in replaced
        is_in_policy = bool(policies) and group.encode() in policies
        if not _is_ordinary_crd(step) or is_used or may_conflict or is_in_policy:
            yield step


def _is_ordinary_crd(step: Step) -> bool:
    """Return whether a step is a CRD that can be left out. The CRD for a policy's parameters is always needed."""
    return step.stage is Stage.CRD_OR_NAMESPACE and is_crd(step.document.value)


def _api_group(step: Step) -> str:
    """Return the API group of an object, or for a CRD the group that it defines."""
    if is_crd(step.document.value):
        return defined_kind(step.document.value).group
    return step.key.group_kind.group


def _weight(steps: Iterable[Step]) -> int:
    """Return the time that some steps take, in units of one object that is not a CRD."""
    return sum(_CRD_WEIGHT if _is_ordinary_crd(step) else 1 for step in steps)
