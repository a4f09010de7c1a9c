"""Keeps the results of real runs as test data, and reports on such results without running an operator.

A recording is a JSON Lines file. Each line is an object with one key, which says what it holds:

- ``exploration`` comes first, and is followed by a ``planned`` line for each history of its plan.
- ``transcript`` begins a run, and ``step`` or ``fresh`` one of its steps.
- ``request`` is a request of the operator in the preceding step.
- ``object`` is a Kubernetes object and its number, by which the snapshots of later steps refer to it.

Fields with their default value are left out, and a named tuple is an array.
"""

import dataclasses
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import msgspec
from click.testing import Result

from crdkit.apimachinery.meta import paths
from crdkit.explore.transcripts import histories
from crdkit.explore.transcripts.requests import Request
from crdkit.explore.transcripts.transcript import Exploration, StepTranscript, Transcript
from crdkit.explore.verdicts.evaluator import Evaluator
from scripts.support import ROOT
from tests.support.cli.commands import crdkit

RECORDINGS = ROOT / "tests/explore/recordings"
_LISTS_OF_OBJECTS = ("objects", "deleted", "originals")


def load(name: str, directory: Path = RECORDINGS) -> Exploration:
    first, *lines = map(msgspec.json.decode, (directory / f"{name}.jsonl").read_bytes().splitlines())
    exploration, objects, step = _from_json(first["exploration"], Exploration), {}, None
    for ((key, value),) in map(dict.items, lines):
        match key:
            case "planned":
                exploration.plan.append(_history_from_json(value))
            case "transcript":
                history = _history_from_json(value.pop("history"))
                exploration.transcripts.append(_from_json(value, Transcript, history=history, steps=[]))
            case "object":
                objects[value[0]] = value[1]
            case "step" | "fresh":
                snapshot = value["snapshot"]
                snapshot |= {name: [objects[number] for number in snapshot.get(name, ())] for name in _LISTS_OF_OBJECTS}
                step, transcript = msgspec.convert(value, StepTranscript), exploration.transcripts[-1]
                (transcript.steps if key == "step" else transcript.fresh).append(step)
            case _:
                step.requests.append(msgspec.convert(value, Request))
    return exploration


def save(exploration: Exploration, name: str, directory: Path = RECORDINGS) -> None:
    lines = [msgspec.json.encode({key: value}) + b"\n" for key, value in _lines(exploration)]
    (directory / f"{name}.jsonl").write_bytes(b"".join(lines))


def _lines(exploration: Exploration) -> Iterator[tuple[str, object]]:
    yield "exploration", _to_json(exploration, "plan", "transcripts")
    yield from (("planned", _history_to_json(history)) for history in exploration.plan)
    numbers: dict[bytes, int] = {}
    for transcript in exploration.transcripts:
        history = _history_to_json(transcript.history)
        yield "transcript", {"history": history} | _to_json(transcript, "history", "steps", "fresh")
        for key, steps in (("step", transcript.steps), ("fresh", transcript.fresh)):
            for step in steps:
                snapshot = _to_json(step.snapshot, *_LISTS_OF_OBJECTS)
                for name in _LISTS_OF_OBJECTS:
                    for obj in getattr(step.snapshot, name):
                        if (text := msgspec.json.encode(obj)) not in numbers:
                            numbers[text] = len(numbers)
                            yield "object", [numbers[text], obj]
                        snapshot.setdefault(name, []).append(numbers[text])
                yield key, _to_json(step, "snapshot", "requests") | {"snapshot": snapshot}
                yield from (("request", request) for request in step.requests)


def _to_json(record: object, *omitted: str) -> dict:
    """Return the fields of a dataclass that are not ``omitted``, and that do not have their default."""
    values = {}
    for field in dataclasses.fields(record):
        value = getattr(record, field.name)
        default = field.default if field.default_factory is dataclasses.MISSING else field.default_factory()
        if field.name not in omitted and value != default:
            values[field.name] = sorted(value) if isinstance(value, frozenset) else value
    return values


def _from_json(values: dict, record_type: type, **decoded: object):
    """Return a dataclass with the fields in ``values``, and with others that are already ``decoded``."""
    types = {field.name: field.type for field in dataclasses.fields(record_type)}
    return record_type(**{name: msgspec.convert(value, types[name]) for name, value in values.items()}, **decoded)


def _history_to_json(history: histories.History) -> list:
    path = {"path": paths.format_path(history.path)} if hasattr(history, "path") else {}
    return [type(history).__name__, _to_json(history) | path]


def _history_from_json(value: list) -> histories.History:
    name, values = value
    path = {"path": paths.parse(values.pop("path"))} if "path" in values else {}
    return _from_json(values, getattr(histories, name), **path)


def report_on(exploration: Exploration, *options: str) -> Result:
    """Run ``crdkit explore`` as if its runs had these results."""

    def explore(_given: object, ignore: list[str], disabled: frozenset[str], _baseline: object) -> Evaluator:
        return Evaluator(exploration, ignore, disabled)

    with mock.patch("crdkit.cli.exploration.explore", explore), mock.patch("crdkit.cli.reporting.require_unix"):
        return crdkit("explore", *options)
