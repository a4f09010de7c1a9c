"""Selects what the operator itself has said about a finding: its conditions, its log and its Events."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.shortening import cut
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.explore.transcripts.keys import describe, is_custom, key_of
from crdkit.explore.transcripts.output import describe_line, logged_errors
from crdkit.explore.transcripts.transcript import StepTranscript, Transcript
from crdkit.explore.verdicts.verdict import Observation

_LAST_LINES: Final = 2
"""How many lines of the log, and how many Events, a finding quotes. The trace has all."""


def conditions(step: StepTranscript) -> Iterator[str]:
    """Describe each condition that the custom resources have at the end of a step.

    A phase, or a sentence elsewhere in a status, counts too, since many operators have no conditions.
    """
    for obj in (obj for obj in step.snapshot.objects if is_custom(key_of(obj))):
        name = describe(key_of(obj))
        for condition in items_at(obj, "status", "conditions"):
            state = f"{string_at(condition, 'type')}={value_at(condition, 'status')}"
            parts = [name, state, string_at(condition, "reason"), string_at(condition, "message")]
            yield cut(": ".join(filter(None, parts)))
        for path, value in paths.scalars(obj.get("status"), paths.ROOT / "status"):
            if (" " in str(value) or path[1:] in (("phase",), ("state",))) and path[1:2] != ("conditions",):
                yield cut(f"{name}: {paths.format_path(path)}: {value}")


def statements(observation: Observation, references: Sequence[Transcript]) -> list[str]:
    """Return the conditions, the last logged errors and the last warning Events of an observation's step.

    Those that the references have too are left out. If the step has failed, its last lines of output are added.
    """
    step = observation.own_step
    usual = (
        [] if observation.is_in_fresh_install else [other for transcript in references for other in transcript.steps]
    )
    usual_conditions = {text for other in usual for text in conditions(other)}
    usual_events = {event.text for other in usual for event in other.events}
    usual_errors = logged_errors(line for other in usual for line in other.output)
    errors = sorted(lines[-1] for name, lines in logged_errors(step.output).items() if name not in usual_errors)
    lines = errors[-_LAST_LINES:]
    if step.failure:
        lines += [line for line in step.output[-_LAST_LINES:] if line not in lines]
    events = [event for event in step.events if is_custom(event.key) and event.text not in usual_events]
    return [
        *(text for text in conditions(step) if text not in usual_conditions),
        *map(describe_line, lines),
        *(f"An Event about {describe(key)}: {cut(text)}" for _, key, text in events[-_LAST_LINES:]),
    ]
