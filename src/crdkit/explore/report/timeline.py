"""Selects the writes, the conditions and the output that explain a finding."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import groupby
from typing import Final

from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.report.groups import Occurrence
from crdkit.explore.traces.histories import Edit
from crdkit.explore.traces.keys import describe, fits, has_name, is_custom, key_of
from crdkit.explore.traces.output import describe_line, logged_errors, signature_of_message, summarize
from crdkit.explore.traces.requests import Request
from crdkit.explore.traces.trace import Phase, StepTrace, Trace, requests_in
from crdkit.explore.verdicts.differences import FROM_LOG, Rule
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import State
from crdkit.explore.verdicts.verdict import Observation

_LAST_WRITES: Final = 8
"""How many writes a finding quotes. This limit and the next two only keep a finding short."""
_LAST_LINES: Final = 4
_LAST_MESSAGES: Final = 2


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
    """Describe each condition that some objects have at the end of a step, beginning with the custom resources."""
    objects = [obj for obj in step.snapshot.objects if any(fits(key_of(obj), key) for key in own)]
    for obj in sorted(objects, key=lambda obj: not is_custom(key_of(obj))):
        for condition in items_at(obj, "status", "conditions"):
            state = f"{string_at(condition, 'type')}={value_at(condition, 'status')}"
            parts = [describe(key_of(obj)), state, string_at(condition, "reason"), string_at(condition, "message")]
            yield summarize(": ".join(filter(None, parts)))


def last_writes(trace: Trace, step: StepTrace, own: Collection[ObjectKey]) -> list[Request]:
    """Return a step's last writes to some objects. The request that met the fault is first, unless it is among them."""
    writes = notable(request for request in step.requests if any(map(request.may_concern, own)))[-_LAST_WRITES:]
    faults = [request for request in requests_in(trace.steps) if request.fault]
    if faults and faults[0] not in writes:
        return [faults[0], *writes]
    return writes


def last_words(observation: Observation, references: Sequence[Trace], own: Collection[ObjectKey]) -> list[str]:
    """Return the log lines and status messages that are the likeliest to explain an observation.

    These are the last errors that the step has logged, preferring those that the references lack. If there is no error,
    or the step has failed, they are its last lines. Up to two messages about the ``own`` objects follow, from a status
    or an Event, which the references and the conditions lack. Sentences are preferred to single words.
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
    words = list(map(describe_line, lines))
    usual_messages = {signature_of_message(message) for usual_step in usual for message in usual_step.messages}
    messages = [message for message in step.messages if signature_of_message(message) not in usual_messages]
    shown = "\n".join(conditions(step, own))
    messages = [message for message in messages if message.key in own and message.text not in shown]
    for message in sorted(messages, key=lambda message: " " in message.text)[-_LAST_MESSAGES:]:
        source = "An Event about" if message.is_event else "The status of"
        words.append(f"{source} {describe(message.key)}: {summarize(message.text)}")
    return words


def decisive_write(observation: Observation, reference: Trace) -> str:
    """Describe the write that best explains a difference, or say that there was none.

    That is usually the last write to the differing object. After a fault, it is a create or delete that the reference
    lacks, or else a write that only the reference has. The result is empty if the difference is about no object, or is
    itself a failed request.
    """
    key = observation.difference.key
    trace = observation.trace
    step = observation.step
    if key is None or observation.difference.rule in (Rule.REJECTED_WRITE, Rule.FAILED_REQUEST):
        return ""
    if observation.difference.rule in (Rule.LEFTOVER, Rule.TAKEN_OVER):
        return _last_write(key, [earlier for earlier in trace.steps if earlier.began <= step.began])
    if step.phase is not Phase.FAULT:
        return _last_write(key, [step])
    steps = [earlier for earlier in trace.steps if earlier.phase is not Phase.SCENARIO and earlier.began <= step.began]
    actual = _writes_to(key, steps)
    expected = _writes_to(key, reference.steps[steps[0].index : step.index + 1])
    if steps[0].title != reference.steps[steps[0].index].title:  # The scenario has no such step.
        expected = []
    for request in _surplus(actual, expected):
        if request.target.verb in ("create", "delete") and request.changed:
            return f"A write that the fresh install lacks: {str(request).strip()}"
    if missing := _surplus(expected, actual):
        return f"A write that only the fresh install has: {missing[0].target}"
    return _last_write(key, steps)


def _last_write(key: ObjectKey, steps: Sequence[StepTrace]) -> str:
    """Describe the last write to an object in some steps, or say that the operator has changed nothing in it."""
    if writes := _writes_to(key, steps):
        return f"Last write to {describe(key)}: {str(writes[-1]).strip()}"
    for request in reversed(requests_in(steps)):
        if request.is_write and request.key == key:
            return f'The operator sent "{request.target}", which changed nothing (status {request.code}).'
    return f"The operator did not write {describe(key)} in that time."


def _writes_to(key: ObjectKey, steps: Sequence[StepTrace]) -> list[Request]:
    """Return the writes that changed an object or were rejected. The name in ``key`` may be a pattern."""
    requests = [request for request in requests_in(steps) if fits(request.key, key)]
    return [request for request in requests if request.changed or request.is_rejected]


def _surplus(requests: Sequence[Request], others: Sequence[Request]) -> list[Request]:
    """Return the requests beyond the number that ``others`` has with the same verb and subresource.

    For example, with two creates in ``requests`` and one in ``others``, the result is the second create.
    """
    allowed = Counter((request.target.verb, request.target.subresource) for request in others)
    surplus = []
    for request in requests:
        allowed[request.target.verb, request.target.subresource] -= 1
        if allowed[request.target.verb, request.target.subresource] < 0:
            surplus.append(request)
    return surplus
