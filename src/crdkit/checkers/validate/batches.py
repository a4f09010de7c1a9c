"""Divides the objects of clusters into batches that different processes can check."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.manifests.identity import defined_kind
from crdkit.checkers.validate.overlays import Contents
from crdkit.checkers.validate.plan import Role, Stage, Step, grouped, in_order

_MIN_BATCH: Final = 200
"""The number of objects that is worth starting a process and a cluster for."""
_BATCHES_PER_JOB: Final = 3
_CRD_WEIGHT: Final = 40
"""Creating a CRD takes about as long as checking this many objects."""


def divide(clusters: Sequence[Contents], jobs: int) -> list[list[Step]]:
    """Return lists of steps to apply to one new server each, largest first. Every checked step is in exactly one.

    The findings do not depend on ``jobs``, which only makes the batches smaller.
    """
    size = max(_MIN_BATCH, sum(_weight(contents.checked) for contents in clusters) // (jobs * _BATCHES_PER_JOB))
    batches = [
        in_order([*part, *_needed(part, contents)])
        for contents in clusters
        for part in (_parts(contents.checked, size) if jobs > 1 else [contents.checked])
    ]
    return sorted(batches, key=lambda batch: -_weight(batch))


def _parts(steps: list[Step], size: int) -> Iterator[list[Step]]:
    """Divide the objects of one cluster into parts of about ``size``, keeping each API group together if it fits."""
    part: list[Step] = []
    for _, group in sorted(grouped(steps, _api_group).items()):
        # Context stays in one part, where the last of several definitions takes effect.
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
    """Yield the context that some objects of a cluster need. Unused CRDs are left out."""
    numbers = {step.subject.number for step in part}
    own = {step.key: step for step in contents.checked if step.is_context}
    replaced = contents.borrowed.keys() - own.keys()
    others = [
        step._replace(role=Role.CONTEXT) if step.role is Role.CHECKED else step
        for step in (contents.borrowed | own).values()
        if step.subject.number not in numbers
    ]
    others += [step for step in contents.existing if step.key not in replaced]
    kinds = {step.key.group_kind for step in part}
    groups = {_api_group(step) for step in part if is_crd(step.document.value)}  # The names of CRDs can conflict.
    # Type checking needs the CRDs of the groups that a policy mentions. The policy may still be malformed here.
    policies = b"".join(json.encode(step.document.value) for step in part if step.stage is Stage.POLICY)
    for step in others:
        if (
            not _is_ordinary_crd(step)
            or defined_kind(step.document.value) in kinds
            or (_api_group(step) in groups and step.key not in replaced)
            or (policies and _api_group(step).encode() in policies)
        ):
            yield step


def _is_ordinary_crd(step: Step) -> bool:
    """Return whether a step is a CRD other than that of a policy's parameters."""
    return step.stage is Stage.CRD_OR_NAMESPACE and is_crd(step.document.value)


def _api_group(step: Step) -> str:
    return (defined_kind(step.document.value) if is_crd(step.document.value) else step.key.group_kind).group


def _weight(steps: Iterable[Step]) -> int:
    return sum(_CRD_WEIGHT if _is_ordinary_crd(step) else 1 for step in steps)
