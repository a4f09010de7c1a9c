"""Reads cases from ``AREA/TOPIC.yaml``, and reads and writes their recordings in ``AREA/TOPIC.expect.json``."""

import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from scripts.compat import releases
from scripts.compat.comparison import Mismatch, Result, first_mismatch, mask_descriptions
from scripts.support import ROOT

CASES = ROOT / "tests/compat/cases"

Recordings = dict[str, dict[str, list[Result]]]
"""The recorded results of one topic, by case name and Kubernetes version."""


@dataclass(eq=False)
class Case:
    """A sequence of steps from a topic file, with its recorded results by Kubernetes version."""

    topic: Path
    spec: dict[str, Any]
    recorded: dict[str, list[Result]]

    @property
    def area(self) -> str:
        return self.topic.parent.name

    @property
    def key(self) -> str:
        return f"{self.area}/{self.topic.stem}/{self.spec['name']}"

    @property
    def uses_webhooks(self) -> bool:
        return bool(re.search(r"\$\{(WEBHOOK|CA_BUNDLE|OTHER_CA)\}", json.dumps(self.spec)))

    @property
    def uses_kubectl(self) -> bool:
        return any("kubectl" in step for step in self.spec["steps"])

    @property
    def waits(self) -> bool:
        """Whether the case sleeps, and has no watch or kubectl step, whose timeouts need a responsive server."""
        keys = {key for step in self.spec["steps"] for key in step}
        return "sleep" in keys and keys.isdisjoint(("watch", "kubectl"))

    def applies_to(self, kube: str) -> bool:
        """Return whether a Kubernetes version has the API that the case is about."""
        return self.spec.get("since", "") <= kube < self.spec.get("before", "2")

    def nearest_recording(self, kube: str) -> list[Result]:
        """Return the results of a Kubernetes version, or else of the nearest one. A new case has none."""
        return self.recorded[releases.nearest(kube, self.recorded)] if self.recorded else []

    def mismatch(self, kube: str, actual: list[Result]) -> Mismatch | None:
        """Return the first step whose result differs from the recording for a Kubernetes version, if there is one."""
        expected = self.recorded[kube]
        return first_mismatch(expected, actual) and first_mismatch(
            *mask_descriptions([expected, actual], json.dumps(self.spec))
        )


def load_cases(directory: Path, areas: str = "", only: str = "", keys: Collection[str] | None = None) -> Iterator[Case]:
    """Yield the cases whose key contains ``only`` and is among ``keys``, from the comma-separated areas or from all."""
    for topic in sorted(directory.glob("*/*.yaml")):
        if areas and topic.parent.name not in areas.split(","):
            continue
        if keys is not None and not any(key.startswith(f"{topic.parent.name}/{topic.stem}/") for key in keys):
            continue
        yield from (case for case in _load_topic(topic) if only in case.key and (keys is None or case.key in keys))


def _load_topic(topic: Path) -> list[Case]:
    recordings = _read_recordings(topic)
    document = yaml.load(topic.read_bytes(), yaml.CSafeLoader)
    specs = document.pop("cases")
    since = {"since": document["since"]} if "since" in document else {}
    return [Case(topic, {"steps": [], **since, **spec}, recordings.get(spec["name"], {})) for spec in specs]


@cache
def kubectl_keys(area: str) -> frozenset[str]:
    """Return the keys of an area's cases that use kubectl, parsing only the topics that mention it."""
    topics = (topic for topic in (CASES / area).glob("*.yaml") if b"kubectl" in topic.read_bytes())
    return frozenset(case.key for topic in topics for case in _load_topic(topic) if case.uses_kubectl)


def recordings_by_key(directory: Path, area: str) -> Recordings:
    """Return the recordings of an area by `Case.key`, without parsing its cases, which is much slower."""
    topics = {topic.stem: _read_recordings(topic) for topic in (directory / area).glob("*.yaml")}
    return {f"{area}/{topic}/{name}": results for topic, cases in topics.items() for name, results in cases.items()}


def _read_recordings(topic: Path) -> Recordings:
    path = topic.with_suffix(".expect.json")
    stored = json.loads(path.read_bytes()) if path.exists() else {}
    return {
        name: {kube: steps for versions, steps in groups.items() for kube in versions.split()}
        for name, groups in stored.items()
    }


def save_recordings(results: Mapping[Case, list[Result] | None], kube: str) -> None:
    """Store results as the recordings of a Kubernetes version. None removes that version's recording of a case."""
    topics = {topic: _read_recordings(topic) for topic in {case.topic for case in results}}
    for case, steps in results.items():
        by_version = topics[case.topic].setdefault(case.spec["name"], {})
        if steps is None:
            by_version.pop(kube, None)
        else:  # Results that differ only in their random order of errors are stored once, and cause no diff.
            by_version[kube] = next((old for old in by_version.values() if not first_mismatch(old, steps)), steps)
    for topic, recordings in topics.items():
        topic.with_suffix(".expect.json").write_bytes(_encode_recordings(recordings))


def _encode_recordings(recordings: Recordings) -> bytes:
    """Return a topic's recordings as JSON with one step on each line. Versions with equal results share a key."""
    cases = []
    for name, by_version in sorted(recordings.items()):
        versions_by_text: dict[str, list[str]] = {}
        for kube, steps in sorted(by_version.items()):
            text = ",\n".join(f"   {_dump(step)}" for step in steps)
            versions_by_text.setdefault(text, []).append(kube)
        groups = [f'  "{" ".join(versions)}": [\n{text}\n  ]' for text, versions in versions_by_text.items()]
        cases.append(f" {_dump(name)}: {{\n" + ",\n".join(groups) + "\n }")
    return ("{\n" + ",\n".join(cases) + "\n}\n").encode()


def _dump(value: Any) -> str:
    return json.dumps(value, sort_keys=True, ensure_ascii=False)


def substitute(value: Any, variables: Mapping[str, Any]) -> Any:
    """Return a copy of a JSON value with ``${name}`` replaced in its strings and keys. Unknown names are kept."""
    if isinstance(value, str):
        return re.sub(r"\$\{([\w.-]+)\}", lambda match: str(variables.get(match[1], match[0])), value)
    if isinstance(value, list):
        return [substitute(item, variables) for item in value]
    if isinstance(value, dict):
        return {substitute(key, variables): substitute(item, variables) for key, item in value.items()}
    return value


def value_at(value: Any, path: str) -> Any:
    """Return the value at a path such as ``items.0.kind``, or None. The paths "" and "-" select the whole value."""
    for key in path.split(".") if path not in ("", "-") else ():
        if isinstance(value, list):
            value = value[int(key)] if key.removeprefix("-").isdigit() and int(key) < len(value) else None
        else:
            value = value.get(key) if isinstance(value, dict) else None
    return value
