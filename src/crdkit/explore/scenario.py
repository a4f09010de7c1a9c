"""Reads a scenario: what to install before the operator starts, and what a user then does."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final, NamedTuple

from crdkit.gocompat import duration, json, yaml
from crdkit.manifests import documents, lines
from crdkit.meta.types import JsonObject
from crdkit.meta.values import string_at
from crdkit.meta.version import KubeVersion
from crdkit.testing import ManifestError, Rejected, Server, manifests, waiting

_KEYS: Final = {"setup": list, "steps": list, "serviceAccount": str, "inCluster": bool, "pods": str, "ignore": list}
_STEP_OPTIONS: Final = {
    "apply": {"namespace"},
    "delete": {"namespace"},
    "patch": {"namespace", "with", "subresource"},
    "wait": {"namespace", "for"},
    "advance": set(),
    "run": set(),
}
_SETUP_KINDS: Final = ("CustomResourceDefinition", "Namespace")


class ExploreError(Exception):
    """The operator cannot be explored, or a step cannot be performed."""


Shell = Callable[[str], object]
"""Runs a shell command as the server's administrator."""
Action = Callable[[Server, Shell], object]
"""Performs a step."""


class Condition(NamedTuple):
    """The state of an object that a ``wait`` asks for: a status condition, ``field.path=value``, or mere existence."""

    kind: str
    name: str
    namespace: str
    expression: str

    def is_met(self, server: Server) -> bool:
        """Return whether the object exists and is in that state."""
        try:
            value: Any = server.get(self.kind, self.name, namespace=self.namespace)
        except Rejected:
            return False
        path, _, expected = self.expression.partition("=")
        if not path.startswith(("metadata.", "spec.", "status.", "data.")):
            return waiting.unmet_reason(self.expression or None, value) is None
        for name in path.split("."):
            value = value.get(name) if isinstance(value, dict) else None
        return expected in (value, json.encode(value).decode())

    def __str__(self) -> str:
        return f"{self.kind}/{self.name} {self.expression}".strip()


@dataclass
class Step:
    """Something that a user does, and the conditions to wait for afterwards."""

    title: str
    action: Action = lambda _server, _shell: None
    line: int = 1
    conditions: list[Condition] = field(default_factory=list)


@dataclass
class Scenario:
    """The input of an exploration. The first of the ``steps`` is the start of the operator."""

    file: str
    setup: list[JsonObject]
    steps: list[Step] = field(default_factory=lambda: [Step("start the operator")])
    service_account: str = ""
    """``NAME`` or ``NAMESPACE/NAME``, or empty to run the operator as an administrator."""
    in_cluster: bool = False
    pods: str = ""
    """How pods behave, as a value of the ``crdkit/simulate`` annotation."""
    rules: Path | None = None
    """A file with more rules for the simulation."""
    ignore: Sequence[str] = ()
    """Patterns of the form ``OBJECT`` or ``OBJECT: FIELD``."""


def load(paths: Sequence[str], kube: KubeVersion) -> Scenario:
    """Read a scenario file, or make a scenario that applies and deletes manifests. Raises `ExploreError`."""
    try:
        data = Path(paths[0]).read_bytes() if len(paths) == 1 and Path(paths[0]).is_file() else b""
        content = yaml.read(data).value if data else None
        if isinstance(content, dict) and "kind" not in content:
            return _parse(paths[0], content, documents.Source(data, 1), kube)
        objects = _read(list(paths), Path(), kube)
    except (OSError, ValueError, ManifestError) as error:
        raise ExploreError(f"{' '.join(paths)}: {error}") from error
    scenario = Scenario(paths[0], [obj for obj in objects if obj["kind"] in _SETUP_KINDS])
    if not (objects := objects[len(scenario.setup) :]):
        raise ExploreError("the manifests contain no custom resource to apply")
    scenario.steps.append(Step("apply the manifests", partial(_apply, objects, "default")))
    scenario.steps.append(Step("delete the manifests", partial(_delete, objects, "default")))
    return scenario


def _parse(file: str, content: JsonObject, source: documents.Source, kube: KubeVersion) -> Scenario:
    for key, value in content.items():
        if key not in _KEYS:
            raise ValueError(f"unknown key {key!r}: expected {', '.join(_KEYS)}")
        if not isinstance(value, _KEYS[key]):
            raise ValueError(f"{key} must be of type {_KEYS[key].__name__}")  # noqa: TRY004 (bad input)
    if not content.get("steps"):
        raise ValueError("a scenario needs steps")
    directory = Path(file).parent
    scenario = Scenario(
        file,
        _read(content["setup"], directory, kube) if content.get("setup") else [],
        service_account=content.get("serviceAccount", ""),
        in_cluster=content.get("inCluster", False),
        pods=content.get("pods", ""),
        ignore=[_pattern(entry) for entry in content.get("ignore", ())],
    )
    for index, entry in enumerate(content["steps"]):
        try:
            parsed = _parse_step(entry, directory, kube)
        except (ValueError, ManifestError) as error:
            raise ValueError(f"steps[{index}]: {error}") from error
        if isinstance(parsed, Condition):
            scenario.steps[-1].conditions.append(parsed)
        else:
            scenario.steps.append(Step(*parsed, line=1 + lines.find(source.node, f"steps[{index}]")))
    return scenario


def _pattern(entry: object) -> str:
    """Return an entry of ``ignore`` as a string. YAML reads an unquoted ``OBJECT: FIELD`` as a mapping."""
    if isinstance(entry, dict) and len(entry) == 1:
        return "{}: {}".format(*entry.popitem())
    if not isinstance(entry, str):
        raise ValueError("each entry of ignore must be OBJECT or OBJECT: FIELD")  # noqa: TRY004 (bad input)
    return entry


def _parse_step(entry: Any, directory: Path, kube: KubeVersion) -> tuple[str, Action] | Condition:
    verbs = [key for key in entry if key in _STEP_OPTIONS] if isinstance(entry, dict) else []
    if len(verbs) != 1:
        raise ValueError(f"expected exactly one of {', '.join(_STEP_OPTIONS)}")
    verb, value, namespace = verbs[0], entry[verbs[0]], str(entry.get("namespace", "default"))
    if unknown := entry.keys() - {verb, *_STEP_OPTIONS[verb]}:
        raise ValueError(f"{verb} does not take {min(unknown)!r}")
    title = f"{verb} {_describe(value)}"
    match verb:
        case "apply":
            return title, partial(_apply, _read(value, directory, kube), namespace)
        case "delete" if isinstance(value, str) and value.count("/") == 1 and not (directory / value).exists():
            return title, lambda server, _: server.delete(*_reference(value), namespace=namespace)
        case "delete":
            return title, partial(_delete, _read(value, directory, kube), namespace)
        case "patch":
            if not isinstance(entry.get("with"), dict | list):
                raise ValueError("patch needs a merge patch or a JSON Patch in 'with'")  # noqa: TRY004 (bad input)
            (kind, name), target = _reference(value), {"subresource": str(entry.get("subresource", ""))}
            return title, lambda server, _: server.patch(kind, name, entry["with"], namespace=namespace, **target)
        case "wait":
            return Condition(*_reference(value), namespace, str(entry.get("for", "")))
        case "advance":
            seconds = duration.parse(str(value)) / duration.SECOND
            return title, lambda server, _: server.simulation.advance(seconds)
    command = shlex.join(map(str, value)) if isinstance(value, list) else str(value)
    return f"run {command}", lambda _, shell: shell(f"cd {shlex.quote(str(directory.absolute()))} || exit\n{command}")


def _describe(value: object) -> str:
    if isinstance(value, dict):
        return f"{string_at(value, 'kind')}/{string_at(value, 'metadata', 'name')}"
    return ", ".join(map(_describe, value)) if isinstance(value, list) else str(value)


def _reference(value: object) -> tuple[str, str]:
    kind, _, name = str(value).partition("/")
    if not (isinstance(value, str) and kind and name):
        raise ValueError(f"expected KIND/NAME, not {value!r}")
    return kind, name


def _read(value: Any, directory: Path, kube: KubeVersion) -> list[JsonObject]:
    """Return the objects in a path, an inline object, or a list of those."""
    entries = value if isinstance(value, list) else [value]
    sources = [entry if isinstance(entry, dict) else directory / str(entry) for entry in entries]
    return [obj.value for obj in manifests.read(sources, kube, {}, strict=True)]


def _apply(objects: list[JsonObject], namespace: str, server: Server, _shell: Shell) -> None:
    server.apply(objects, namespace=namespace)


def _delete(objects: list[JsonObject], namespace: str, server: Server, _shell: Shell) -> None:
    for obj in reversed(objects):
        group, metadata = obj["apiVersion"].rpartition("/")[0], obj["metadata"]
        try:
            kind = f"{obj['kind']}.{group}".rstrip(".")
            server.delete(kind, metadata.get("name", ""), namespace=metadata.get("namespace") or namespace)
        except Rejected as error:
            if error.code != 404:  # The operator or the garbage collector may have been faster.
                raise
