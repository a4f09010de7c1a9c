"""Builds transcripts directly, for the cases that the small operators do not produce."""

from collections.abc import Sequence
from typing import Any

from crdkit.apimachinery.meta.paths import parse
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import Edit, History, InjectedFault, ReferenceRun, TimeoutReference
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Request, Target
from crdkit.explore.transcripts.transcript import (
    Exploration,
    Line,
    Phase,
    Snapshot,
    StepOutline,
    StepTranscript,
    Transcript,
)
from crdkit.explore.verdicts.evaluator import Evaluator
from crdkit.explore.verdicts.verdict import Verdict

NOW = 1_800_000_000
"""2027-01-15."""
LIVE_UID = "00000000-0000-0000-0000-000000000001"
OLD_UID = "00000000-0000-0000-0000-000000000002"
_VERSIONS = {"Kite": "example.com/v1", "Job": "batch/v1", "StatefulSet": "apps/v1", "ControllerRevision": "apps/v1"}
Objects = Sequence[JsonObject]


def make(kind: str, name: str = "a", metadata: JsonObject | None = None, **content: Any) -> JsonObject:
    metadata = {"name": name, "namespace": "default", "uid": f"{kind}-{name}", **(metadata or {})}
    return {"apiVersion": _VERSIONS.get(kind, "v1"), "kind": kind, "metadata": metadata, "status": {}, **content}


def owned(obj: JsonObject, owner: JsonObject) -> JsonObject:
    names = {"name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True, **names}
    return obj | {"metadata": obj["metadata"] | {"ownerReferences": [reference]}}


def kite(**status: Any) -> JsonObject:
    return make("Kite", metadata={"generation": 2}, status=status)


def conditions(*entries: str) -> JsonObject:
    """Return a Kite with conditions, each given as ``TYPE STATUS [REASON]``."""
    names = ("type", "status", "reason")
    return kite(conditions=[dict(zip(names, entry.split(), strict=False)) for entry in entries])


def config(value: str) -> JsonObject:
    return make("ConfigMap", data={"value": value})


def secret(name: str = "a", **data: str) -> JsonObject:
    return make("Secret", name, data=data)


def claim(size: str) -> JsonObject:
    return make("PersistentVolumeClaim", spec={"resources": {"requests": {"storage": size}}})


def pod(phase: str, **status: Any) -> JsonObject:
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "a", "controller": True}
    return make("Pod", "a-0", {"ownerReferences": [owner]}, status={"phase": phase, **status})


def request(verb: str, obj: JsonObject, code: int = 200, seconds: float = 0, subresource: str = "") -> Request:
    key = key_of(obj)
    target = Target(verb, key.group_kind.group, f"{obj['kind'].lower()}s", subresource, key.namespace, key.name)
    is_write = verb not in ("get", "list", "watch")
    message = 'a is forbidden: User "operator" cannot' if code == 403 else "no"
    return Request(seconds, target, key, code, changed=is_write and code < 400, message=message if code >= 400 else "")


def repeated(text: str, times: int = 6) -> list[Line]:
    return [Line(2 * number, f"{number} ERROR {text}") for number in range(times)]


def thrown(exception: str = "KeyError: 'size'", seconds: float = 1) -> Line:
    return Line(seconds, "ERROR the handler failed", "create (main.py:7)", exception)


RETRYING = kite(kopf={"progress": {"create": {"failure": False, "retries": 1, "success": False}}})
"""A Kite whose kopf handler has failed."""


def step(objects: Objects = (), phase: Phase = Phase.SCENARIO, index: int = 1, **details: Any) -> StepTranscript:
    snapshot = Snapshot(
        objects=list(objects),
        compared=frozenset(key_of(obj) for obj in objects if not keys.is_derived(obj)),
        deleted=list(details.pop("deleted", ())),
        originals=details.pop("originals", []),
        scripted=frozenset(map(key_of, details.pop("scripted", ()))),
        identifiers={LIVE_UID: "<UID of a Kite>", OLD_UID: "<old UID of a Kite>"},
    )
    details.setdefault("requests", [request("create", kite(), 201)] if phase is Phase.SCENARIO and index else [])
    details.setdefault("ended", 20)
    title = f"step {index}" if phase in (Phase.SCENARIO, Phase.FAULT) else phase.value
    return StepTranscript(title, phase, index, snapshot=snapshot, **details)


def transcript(history: History, *steps: StepTranscript, **details: Any) -> Transcript:
    return Transcript(history, [step(index=0), *steps], NOW, **details)


def evaluator(*runs: Objects, ignore: Sequence[str] = (), disabled: str = "", given: Sequence[str] = ()) -> Evaluator:
    """Return an evaluator with references of one step, which have ended with some objects."""
    transcripts = [transcript(ReferenceRun(number), step(objects)) for number, objects in enumerate(runs)]
    return evaluator_of(transcripts, ignore=ignore, disabled=disabled, given=given)


def evaluator_of(
    transcripts: list[Transcript], ignore: Sequence[str] = (), disabled: str = "", given: Sequence[str] = ()
) -> Evaluator:
    outlines = [StepOutline(own.title, 1) for own in transcripts[0].steps]
    exploration = Exploration("scenario.yaml", outlines, given=frozenset(given), transcripts=transcripts)
    return Evaluator(exploration, list(ignore), frozenset(disabled.split()))


def timeout_reference(objects: Objects, **details: Any) -> Transcript:
    return transcript(TimeoutReference(1), step(objects, timed_out=True, **details))


def fault(objects: Objects, name: str = "kill", **details: Any) -> Transcript:
    history = InjectedFault(name, 1, Target("create", "", "secrets", "", "default", "a"))
    return transcript(history, step(objects, Phase.FAULT, **details), has_fired=True)


def edit(
    before: Objects,
    fresh: Objects | StepTranscript,
    after: Objects,
    undone: Objects | None = None,
    field: str = "spec.size",
    **details: Any,
) -> Transcript:
    """Return the transcript of an edit. By default, undoing it restores the objects. ``details`` are of the edit's step."""
    history = Edit(
        f"edits:Kite/a:set:{field}", 1, key_of(kite()), parse(field), f"set {field}", {"spec": "edited-value"}
    )
    steps = [step(before), step(after, Phase.EDIT, **details)]
    if "failure" not in details:
        steps.append(step(before if undone is None else undone, Phase.UNDO, deleted=details.get("deleted", ())))
    return transcript(
        history, *steps, fresh=[step(index=0), fresh if isinstance(fresh, StepTranscript) else step(fresh)]
    )


def edit_verdict(before: Objects, *arguments: Any, **details: Any) -> Verdict:
    source = evaluator(before)
    edited = edit(before, *arguments, **details)
    source.add(edited)
    return source.evaluate(edited)


def remaining(verdict: Verdict) -> list[str]:
    return [str(observation.difference) for observation in verdict.observations]


def errors(verdict: Verdict) -> list[str]:
    return [own.difference.error.value for own in verdict.observations if own.difference.error]


def explored(source: Evaluator, *transcripts: Transcript) -> Evaluator:
    """Add some transcripts to an evaluator, and their histories to its plan."""
    histories = [own.history for own in transcripts if own.history.check != "reference"]
    source.exploration.plan = list(dict.fromkeys([*source.exploration.plan, *histories]))
    for own in transcripts:
        source.add(own)
    return source


def findings(source: Evaluator) -> list[str]:
    return [f"{finding.severity}: {finding.title}" for finding in ExplorationReport(source).findings]
