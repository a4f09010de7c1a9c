"""Selects the writes, the conditions and the output that explain a finding."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import groupby
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.report.groups import Occurrence
from crdkit.explore.traces.histories import Edit
from crdkit.explore.traces.keys import describe, fits, has_name, is_custom, key_of
from crdkit.explore.traces.output import describe_line, logged_errors, summarize
from crdkit.explore.traces.requests import Request
from crdkit.explore.traces.trace import StepTrace, Trace, requests_in
from crdkit.explore.verdicts.differences import FROM_LOG, DifferenceRule
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import State
from crdkit.explore.verdicts.verdict import Observation

_LAST_WRITES: Final = 8
"""How many writes a finding quotes. This limit and the next two only keep a finding short."""
_LAST_LINES: Final = 4
_LAST_EVENTS: Final = 2


def notable(requests: Iterable[Request]) -> list[Request]:
    """Return the requests that changed something, were rejected or met a fault, without immediate repeats."""
    shown = []
    for request in requests:
        is_repeated_create = request.target.verb == "create" and request.code == 409
        if request.changed or request.fault or request.is_rejected or is_repeated_create:
            shown.append(request)
    return [next(same) for _, same in groupby(shown, lambda request: (request.target, request.code, request.fault))]


def own_objects(occurrence: Occurrence, reference: Reference) -> set[ObjectKey]:
    """Return the objects that an occurrence is about: those that differ, their owners, and the edited sample.

    If no custom resource is among them, the result also has those that they are named after, or else the only one. If
    nothing names an object, as with a crash after a fault, the result is all objects of the step.
    """
    step = occurrence.lead.step
    states = [State(step.snapshot, reference.masks), reference.states[step.index]]
    own = {difference.key for difference in occurrence.differences if difference.key}
    if isinstance(occurrence.history, Edit):
        own.add(occurrence.history.sample)
    if not own:
        return states[0].keys | {request.key for request in step.requests}
    for state in states:
        own |= {key_of(owner) for key in own & state.keys for owner in state.owners(state.first(key))}
    custom = set(filter(is_custom, states[0].keys))
    if custom.isdisjoint(own):
        own |= {key for key in custom if len(custom) == 1 or any(has_name(other.name, key.name) for other in own)}
    return own


def conditions(step: StepTrace, own: Collection[ObjectKey]) -> Iterator[str]:
    """Describe each condition that some objects have at the end of a step, beginning with the custom resources.

    A phase, or a sentence elsewhere in a status, counts too, since many operators have no conditions.
    """
    objects = [obj for obj in step.snapshot.objects if any(fits(key_of(obj), key) for key in own)]
    for obj in sorted(objects, key=lambda obj: not is_custom(key_of(obj))):
        for condition in items_at(obj, "status", "conditions"):
            state = f"{string_at(condition, 'type')}={value_at(condition, 'status')}"
            parts = [describe(key_of(obj)), state, string_at(condition, "reason"), string_at(condition, "message")]
            yield summarize(": ".join(filter(None, parts)))
        for path, value in paths.scalars(obj.get("status"), paths.ROOT / "status"):
            if (" " in str(value) or path[1:] in (("phase",), ("state",))) and path[1:2] != ("conditions",):
                yield summarize(f"{describe(key_of(obj))}: {paths.format_path(path)}: {value}")


def last_writes(observation: Observation, own: Collection[ObjectKey]) -> list[str]:
    """Describe the last writes to some objects up to an observation, each under the title of its step.

    The first request that has met a fault is always among them.
    """
    steps = [step for step in observation.trace.steps if step.began <= observation.step.began]
    own_writes = [
        request
        for step in steps
        for request in notable(sent for sent in step.requests if any(map(sent.may_concern, own)))
    ]
    faults = [request for request in requests_in(steps) if request.fault]
    shown = faults[:1] + own_writes[-_LAST_WRITES:]
    lines = []
    for step in steps:
        if writes := [str(request) for request in dict.fromkeys(step.requests) if request in shown]:
            lines += [f"after {step.title}:", *writes]
    return lines


def last_words(observation: Observation, references: Sequence[Trace], own: Collection[ObjectKey]) -> list[str]:
    """Return the log lines and Events that are the likeliest to explain an observation.

    These are the last errors that the step has logged, preferring those that the references lack. If there is no error,
    or the step has failed, they are its last lines. The last warning Events about the ``own`` objects follow.
    """
    step = observation.step
    if observation.is_in_fresh_install and observation.difference.rule in FROM_LOG:
        return []  # The difference quotes them, and each other error has a finding of its own.
    usual = (
        [] if observation.is_in_fresh_install else [usual_step for trace in references for usual_step in trace.steps]
    )
    errors = logged_errors(step.output)
    usual_errors = logged_errors(line for usual_step in usual for line in usual_step.output)
    signatures = errors.keys() - usual_errors.keys() or errors.keys()
    lines = sorted(errors[signature][-1] for signature in signatures)[-_LAST_LINES:]
    if step.failure or not lines:  # Without an error, any line may say what the operator has decided.
        last = step.output[-_LAST_LINES:]
        lines = [line for line in lines[-1:] if line not in last] + last
    events = [f"An Event about {describe(key)}: {summarize(text)}" for _, key, text in step.events if key in own]
    return [*map(describe_line, lines), *events[-_LAST_EVENTS:]]


def absent_write(observation: Observation) -> str:
    """Say that the operator has changed nothing in the object of a difference in its step, or return "" if it has."""
    key = observation.difference.key
    if key is None or observation.difference.rule is DifferenceRule.FAILED_REQUEST:
        return ""
    writes = [request for request in observation.step.requests if request.is_write and request.may_concern(key)]
    if notable(writes):
        return ""
    if writes:
        return f'The operator sent "{writes[-1].target}", which changed nothing (status {writes[-1].code}).'
    return f"The operator did not write {describe(key)} in that time."
