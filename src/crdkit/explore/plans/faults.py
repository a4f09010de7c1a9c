"""Plans the faults, from the requests that the operator has sent in the references.

`histories.FAULT_TYPES` describes each type of fault. A write of the references gets the types ``error``, ``kill``,
``lost`` and, unless it is in the last step, ``down``. The type ``lag`` needs a resource that the operator watches, and
``rewind`` one that it lists from a cache.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from typing import Final

from crdkit.apimachinery.meta.grouping import interleaved
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import FAULT_TYPES, InjectedFault
from crdkit.explore.transcripts.requests import Request, Target
from crdkit.explore.transcripts.transcript import Transcript
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import Masks

_UPDATES: Final = ("update", "patch")


def plan(reference: Reference) -> list[InjectedFault]:
    """Return the faults: first a failed request for each write, then the other types in turn.

    Within a type, creates and deletes come before updates, since they are harder to repeat safely. The writes at the
    operator's start come last. The list begins with the operator's first write for a sample, even if that is an update.
    That write often adds a finalizer, and its failure can keep the operator from all other writes.
    """
    writes = _writes_to_disturb(reference)
    requests = [
        request for transcript in reference.transcripts for step in transcript.steps for request in step.requests
    ]
    creates = {request.target for request in requests if request.is_create}  # An apply is a patch.
    first = next((write for write in writes if write.step), None)
    writes.sort(
        key=lambda write: (write.step == 0, write.target.verb in _UPDATES and write.target not in creates, write.number)
    )
    watched = {request.target.group_resource for request in requests if request.target.verb == "watch"}
    stale_lists = {request.target.group_resource: request for request in requests if request.allows_stale}
    last_step = len(reference.states) - 1

    planned = [replace(write, type=name) for name in ("kill", "lost") for write in writes]
    planned += [replace(write, type="down") for write in writes if write.step < last_step]
    for step, resource in dict.fromkeys((write.step, write.target.group_resource) for write in writes):
        if resource in watched and step:
            planned.append(InjectedFault("lag", step, Target("watch", *resource)))
    planned += _rewinds(reference, list(stale_lists.values()))
    by_type = [[fault for fault in planned if fault.type == name] for name in FAULT_TYPES]
    errors = [replace(write, type="error") for write in sorted(writes, key=lambda write: write != first)]
    return [*errors, *interleaved(by_type)]


def _writes_to_disturb(reference: Reference) -> list[InjectedFault]:
    """Return a fault without a type for each write of the references that is worth a history.

    An update that only some runs have made depends on timing, so a fault would rarely meet it.
    """
    runs = [list(_writes(transcript, reference.masks)) for transcript in reference.transcripts]
    counts = Counter(write for run in runs for write in run)
    reliable = [write for write, count in counts.items() if count == len(runs) or write.target.verb not in _UPDATES]
    distinct = {write for run in runs for write in _without_middles(run)}
    return [write for write in reliable if write in distinct]


def _writes(transcript: Transcript, masks: Masks) -> Iterator[InjectedFault]:
    """Yield a fault without a type for each write that changed an object in more than a timestamp."""
    for step in transcript.steps:
        changes = dict(step.changes)
        counts: Counter[Target] = Counter()
        for request in step.requests:
            if not request.changed:
                continue
            target = request.target._replace(name=masks.stable_name(request.target.name))
            counts[target] += 1
            if target.verb not in _UPDATES or counts[target] <= changes.get(request.key, 0):
                yield InjectedFault("", step.index, target, counts[target], request.user)


def _without_middles(writes: Sequence[InjectedFault]) -> Iterator[InjectedFault]:
    """Yield some writes, but of consecutive updates of one object only the first and the last.

    The operator writes nothing else in between, so a fault at an update in the middle would show nothing new.
    """
    for _, group in groupby(writes, lambda write: (write.step, write.target)):
        first, *others = group
        yield first
        if first.target.verb in _UPDATES:
            others = others[-1:]
        yield from others


def _rewinds(reference: Reference, stale_lists: Sequence[Request]) -> Iterator[InjectedFault]:
    """Yield a rewind for each step that changes a custom resource again, back to the step that last changed it.

    A rewind restarts the operator with an outdated list. For example, step 1 creates a custom resource, step 2 deletes
    it and step 3 creates it again. The operator then sees it as after step 2's deletion, and may clean up the new
    children. The object must exist after the later step, or the operator could harm nothing that is still wanted.
    """
    for request in stale_lists:
        if not keys.is_custom(request.key):
            continue
        kind = request.key.group_kind
        last_changes: dict[ObjectKey, int] = {}
        versions: dict[ObjectKey, object] = {}
        rewinds = set()
        for index, state in enumerate(reference.states):
            objects = {keys.key_of(obj): obj["metadata"] for obj in state.of_kind(kind)}
            current: dict[ObjectKey, object] = {
                key: (metadata["uid"], metadata.get("generation")) for key, metadata in objects.items()
            }
            for key in versions.keys() | current.keys():
                if versions.get(key) != current.get(key):
                    if key in current and last_changes.get(key):
                        rewinds.add((index, last_changes[key]))
                    last_changes[key] = index
            versions = current
        for step, earlier in sorted(rewinds):
            yield InjectedFault("rewind", step, Target("list", *request.target.group_resource), earlier)
