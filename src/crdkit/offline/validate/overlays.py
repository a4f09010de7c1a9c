"""Gives each overlay a cluster of its own, and divides the objects into batches that can be checked independently.

An overlay is a kustomization, a chart or a tree of Flux Kustomizations. Its *context* is the objects that affect
others: CRDs, Namespaces, policies and classes. An overlay sees its own context first, then that of the plain manifests,
and last the CRDs and classes of other overlays, which can only permit more.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import takewhile
from pathlib import PurePath
from typing import Final, TypeVar

from crdkit.gocompat import json
from crdkit.manifests.identity import ObjectKey, defined_kind
from crdkit.manifests.renderers.base import LEFT_OUT
from crdkit.meta.values import string_at
from crdkit.offline.dry_run.crd import is_crd
from crdkit.offline.validate.plan import Role, Stage, Step, in_order

_Item = TypeVar("_Item")
_Key = TypeVar("_Key", bound=Hashable)
_PERMISSIVE_KINDS: Final = ("CustomResourceDefinition", "PriorityClass", "RuntimeClass")
_MIN_BATCH: Final = 200
"""The number of objects that is worth starting a process and a cluster for."""
_BATCHES_PER_JOB: Final = 3
_CRD_WEIGHT: Final = 40
"""Creating a CRD takes about as long as checking this many objects."""


def assign(steps: Sequence[Step]) -> list[Step]:
    """Return the steps with the final name of each one's cluster in ``document.cluster``.

    Directories of plain manifests that define an object differently are overlays too. An existing object belongs to
    the overlay whose path ends like that of its own.
    """
    directories = _rival_directories([step for step in steps if step.role is Role.CHECKED])

    def own_name(step: Step) -> str:
        parents = PurePath(step.document.file).parents if directories and not step.document.cluster else ()
        return next((str(parent) for parent in parents if str(parent) in directories), step.document.cluster)

    new = {own_name(step) for step in steps if step.role is Role.CHECKED}
    old = {step.document.cluster for step in steps if step.role is not Role.CHECKED} - {""}
    successors = {name: _successor(name, new, "" if len(old) == 1 else name) for name in old}
    names = [own_name(it) if it.role is Role.CHECKED else successors.get(it.document.cluster, "") for it in steps]
    return [
        step if name == step.document.cluster else step._replace(document=replace(step.document, cluster=name))
        for step, name in zip(steps, names, strict=True)
    ]


def _rival_directories(steps: Sequence[Step]) -> set[str]:
    found = set()
    plain = [step for step in steps if step.stage is not Stage.DRY_RUN and not step.document.cluster]
    for rivals in _grouped(plain, lambda step: step.key).values():
        directories = {str(PurePath(step.document.file).parent) for step in rivals}
        if len(directories) > 1 and not _agree(rivals):
            found |= directories
    return found


def _successor(name: str, names: Iterable[str], default: str) -> str:
    def common_ending(other: str) -> int:
        pairs = zip(reversed(PurePath(name).parts), reversed(PurePath(other).parts), strict=False)
        return len(list(takewhile(lambda pair: pair[0] == pair[1], pairs)))

    best = max(sorted(names), key=common_ending, default="")
    return name if name in names else best if common_ending(best) else default


def batches(steps: Sequence[Step], jobs: int) -> list[list[Step]]:
    """Return lists of steps to apply to one new cluster each, so that every checked step is in exactly one.

    The findings do not depend on ``jobs``, which only makes the batches smaller.
    """
    checked = _grouped([step for step in steps if step.role is Role.CHECKED], lambda step: step.document.cluster)
    existing = _grouped([step for step in steps if step.role is not Role.CHECKED], lambda step: step.document.cluster)
    context = {name: [step for step in own if step.stage is not Stage.DRY_RUN] for name, own in checked.items()}
    # An overlay with nothing but context, such as one of policies, is meant for the others.
    shared = [
        step
        for name, own in context.items()
        if not name or (len(own) == len(checked[name]) and not name.endswith(LEFT_OUT))
        for step in own
    ]
    everything = [
        *(step for step in steps if step.role is not Role.CHECKED),
        *(it for own in context.values() for it in own),
    ]
    candidates = _grouped([step for step in everything if step.stage is not Stage.DRY_RUN], lambda step: step.key)
    # Overlays without context or history of their own would have identical clusters, so they share one.
    merged = _grouped(checked, lambda it: (_is_plain(it), it if not it or context[it] or it in existing else None))
    size = max(_MIN_BATCH, sum(map(_weight, steps)) // (jobs * _BATCHES_PER_JOB)) if jobs > 1 else None
    result = []
    for (is_plain, name), members in merged.items():
        own = [step for member in members for step in checked[member]]
        old = [*existing.get("", ()), *(existing.get(name, ()) if name else ())]
        if is_plain:  # A plain manifest can update an object of any overlay.
            old = [step for other in existing.values() for step in other if step.stage is Stage.DRY_RUN] + old
        borrowed = _borrowed(candidates, shared, old, is_plain=is_plain)
        result += [_with_context(part, own, old, borrowed) for part in _divide(own, size)]
    return sorted(result, key=lambda batch: -sum(map(_weight, batch)))


def unapplied(checked: Sequence[Sequence[Step]]) -> list[str]:
    """Return the files whose policies or Pod Security levels some objects in the `batches` are not checked against."""
    files = set()
    rules = {it.subject: it for batch in checked for it in batch if it.role is Role.CHECKED and _is_restriction(it)}
    for batch in checked if rules else ():
        ordinary = [step.key for step in batch if step.role is Role.CHECKED and step.stage is Stage.DRY_RUN]
        present, with_pods = {it.key for it in batch}, {it.namespace for it in ordinary if it.group_kind.kind == "Pod"}
        for rule in rules.values() if ordinary else ():
            if rule.key not in present and (rule.stage is Stage.BINDING or rule.key.name in with_pods):
                files.add(rule.subject.file)
    return sorted(files)


def _is_restriction(step: Step) -> bool:
    level = string_at(step.document.value, "metadata", "labels", "pod-security.kubernetes.io/enforce")
    is_enforcing = step.key.group_kind.kind == "Namespace" and level not in ("", "privileged")
    return (step.stage is Stage.BINDING or is_enforcing) and not step.document.cluster.endswith(LEFT_OUT)


def _is_plain(cluster: str) -> bool:
    return not cluster or cluster.endswith(LEFT_OUT)


def _borrowed(
    candidates: dict[ObjectKey, list[Step]], shared: Sequence[Step], old: Sequence[Step], *, is_plain: bool
) -> dict[ObjectKey, Step]:
    """Return the context that a cluster takes from elsewhere. Plain manifests take all that the overlays agree on."""
    found, has_old = {}, {step.key for step in old}
    for key, steps in candidates.items():
        deployed = [step for step in steps if not step.document.cluster.endswith(LEFT_OUT)]
        new = [step for step in deployed if step.role is Role.CHECKED]
        if key.group_kind.kind in _PERMISSIVE_KINDS and (new or key not in has_old):
            found[key] = (deployed or steps)[-1]
        elif is_plain and (chosen := new or deployed) and _agree(chosen) and (new or key not in has_old):
            found[key] = chosen[-1]
    found |= {step.key: step for step in sorted(shared, key=lambda step: not step.document.cluster)}
    return {key: step._replace(is_disputed=_is_disputed(step, candidates[key])) for key, step in found.items()}


def _is_disputed(step: Step, others: Sequence[Step]) -> bool:
    def versions(crd: Step) -> object:
        return spec.get("versions") if isinstance(spec := crd.document.value.get("spec"), dict) else None

    rivals = (it for it in others if it.role is Role.CHECKED and not it.document.cluster.endswith(LEFT_OUT))
    is_borrowed_crd = is_crd(step.document.value) and bool(step.document.cluster)
    return is_borrowed_crd and any(versions(rival) != versions(step) for rival in rivals)


def _divide(steps: list[Step], size: int | None) -> Iterator[list[Step]]:
    """Divide the objects of one cluster into parts of about ``size``, keeping each API group together if it fits."""
    if size is None:
        yield steps
        return
    part: list[Step] = []
    for _, group in sorted(_grouped(steps, _api_group).items()):
        # Context stays in one part, where the last of several definitions takes effect.
        part += [step for step in group if step.stage is not Stage.DRY_RUN]
        ordinary = sorted((step for step in group if step.stage is Stage.DRY_RUN), key=lambda step: step.key.group_kind)
        for start in range(0, len(ordinary) or 1, size):
            part += ordinary[start : start + size]
            if sum(map(_weight, part)) >= size:
                yield part
                part = []
    if part:
        yield part


def _with_context(part: list[Step], own: list[Step], old: list[Step], borrowed: dict[ObjectKey, Step]) -> list[Step]:
    """Add to some objects of a cluster the context and the existing objects that they need."""
    numbers, keys = {step.subject.number for step in part}, {step.key for step in part}
    kinds = {step.key.group_kind for step in part}
    groups = {_api_group(step) for step in part if is_crd(step.document.value)}  # The names of CRDs can conflict.
    # Type checking needs the CRDs of the groups that a policy mentions. The policy may still be malformed here.
    policies = b"".join(json.encode(step.document.value) for step in part if step.stage is Stage.POLICY)
    context = {step.key: step for step in own if step.stage is not Stage.DRY_RUN}
    others = [
        step._replace(role=Role.CONTEXT) if step.role is Role.CHECKED else step
        for step in (borrowed | context).values()
        if step.subject.number not in numbers
    ]
    is_replaced = borrowed.keys() - context.keys()
    others += [
        step for step in old if (step.key in keys if step.stage is Stage.DRY_RUN else step.key not in is_replaced)
    ]

    def is_needed(step: Step) -> bool:
        if step.stage is not Stage.CRD_OR_NAMESPACE or not is_crd(step.document.value):
            return True
        if policies and _api_group(step).encode() in policies:
            return True
        return defined_kind(step.document.value) in kinds or (
            _api_group(step) in groups and step.key not in is_replaced
        )

    return in_order([*part, *filter(is_needed, others)])


def _api_group(step: Step) -> str:
    return (defined_kind(step.document.value) if is_crd(step.document.value) else step.key.group_kind).group


def _weight(step: Step) -> int:
    return _CRD_WEIGHT if step.stage is Stage.CRD_OR_NAMESPACE and is_crd(step.document.value) else 1


def _agree(steps: Sequence[Step]) -> bool:
    return all(step.document.value == steps[0].document.value for step in steps)


def _grouped(items: Iterable[_Item], key: Callable[[_Item], _Key]) -> dict[_Key, list[_Item]]:
    groups: dict[_Key, list[_Item]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups
