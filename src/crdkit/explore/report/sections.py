"""Turns the server's trace of a run into a section that ``crdkit ui`` opens at the object in question.

The viewer and the summary begin with what a failed test has waited for. So each section gets such a wait, which lasts
for the step that has differed, and has the words of the finding.
"""

import zlib
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from crdkit.apiserver.trace.entries import Subject
from crdkit.apiserver.trace.lines import Start, Wait, decode
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.fields import flatten
from crdkit.explore.transcripts.histories import Edit
from crdkit.explore.transcripts.transcript import Recording, StepTranscript, Transcript, requests_in
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import State
from crdkit.explore.verdicts.verdict import Observation


def of_finding(lead: Observation, label: str, title: str, difference: str, reference: Reference) -> Iterator[bytes]:
    """Yield the section of a finding, with its ``label`` as the title. An edit also has one for its other run."""
    transcript = lead.transcript
    recordings = transcript.recordings[::-1] if lead.is_in_fresh_create else transcript.recordings
    subject = _subject([_object_in_question(lead, reference)], lead.own_step, [transcript, *reference.transcripts])
    for recording in recordings[:1]:
        yield from _lines(
            recording, label, f"{title}.\n{difference}", _wait(subject, recording, lead.own_step, difference)
        )
    for recording in recordings[1:]:
        yield from _lines(recording, f"{label}: the run to compare with")


def of_reference(reference: Reference) -> list[bytes]:
    """Return the section of a reference run. That of a broken one waits in the step with the first problem."""
    transcript = reference.shown_transcript
    if not transcript.recordings:
        return []
    recording = transcript.recordings[0]
    if not reference.is_broken:
        return _lines(recording, "Reference")
    step = transcript.steps[min(reference.problems[0].step, len(transcript.steps) - 1)]
    wait = _wait(_subject([], step, [transcript]), recording, step, "the fresh install does not work")
    return _lines(recording, "Reference", "The fresh install does not work", wait)


def _object_in_question(lead: Observation, reference: Reference) -> ObjectKey | None:
    """Return the object of a difference. Of several with random names, it is the newest that has the wrong value."""
    difference = lead.difference
    state = State(lead.own_step.snapshot, reference.masks)
    if difference.key not in state.objects:
        return difference.key
    pairs = zip(state.objects[difference.key], state.contents(difference.key), strict=True)
    newest_first = list(pairs)[::-1]
    wrong = (obj for obj, content in newest_first if flatten(content).get(difference.path) == difference.actual)
    return keys.key_of(next(wrong, newest_first[0][0]))


def _subject(preferred: Sequence[ObjectKey | None], step: StepTranscript, transcripts: Sequence[Transcript]) -> Subject:
    """Return the first of the ``preferred`` objects, or else the edited sample, or else any custom resource.

    An object qualifies if the operator has sent a request for its kind, which gives the name of the resource.
    """
    requests = requests_in(past for transcript in transcripts for past in transcript.steps)
    resources = {request.key.group_kind: request.target.resource for request in requests}
    existing = list(map(keys.key_of, (*step.snapshot.objects, *step.snapshot.deleted)))
    history = transcripts[0].history
    sample = history.sample if isinstance(history, Edit) else None
    for key in filter(None, (*preferred, sample, *filter(keys.is_custom, existing))):
        if key.group_kind in resources:
            name = next((other.name for other in existing if keys.fits(other, key)), key.name)
            return Subject(key.group_kind.kind, key.namespace, name, key.group_kind.group, resources[key.group_kind])
    return Subject("", "", "")


def _wait(subject: Subject, recording: Recording, step: StepTranscript, finding: str) -> Wait:
    return Wait(
        time=recording.start_time + step.ended,
        seconds=round(step.ended - step.began, 6),
        message=f"for the outcome of {step.title}",
        failed=True,
        finding=finding,
        **subject._asdict(),
    )


def _lines(recording: Recording, title: str, failure: str = "", wait: Wait | None = None) -> list[bytes]:
    first, *others = zlib.decompress(recording.section).splitlines(keepends=True)
    start = decode(first)
    assert isinstance(start, Start)
    start = replace(start, title=title, failed=bool(failure), failure=failure, begins_later=False)
    return [start.encode(), *([wait.encode()] if wait else []), *others]
