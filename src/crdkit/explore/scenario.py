"""Reads a scenario: what to install before the operator starts, and what a user then does.

A scenario is a YAML file with ``setup`` and ``steps``. Given plain manifests instead, crdkit makes a scenario that
applies the custom resources among them, the *samples*, and deletes them again.
"""

import re
import shlex
from collections.abc import Sequence
from dataclasses import field
from pathlib import Path
from typing import Any, Final, NamedTuple

from crdkit.apimachinery.gocompat import duration, json, yaml
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, Wildcard, get, parse
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.lines import line_of
from crdkit.checkers.manifests.find.files import KUSTOMIZATION_NAMES
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents, hooks
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import defined_kind, group_kind, needs_operator, object_key
from crdkit.testing import ManifestError, Rejected, Server
from crdkit.testing.harness import WORKLOADS, by_kind, read_manifests, unmet_reason

_KEYS: Final = dict.fromkeys(("setup", "steps", "rules", "ignore", "only"), list) | {
    "serviceAccount": str,
    "inCluster": bool,
    "pods": str,
}
_STEP_OPTIONS: Final = {
    "apply": {"namespace"},
    "delete": {"namespace"},
    "patch": {"namespace", "with", "subresource"},
    "wait": {"namespace", "for"},
    "advance": set(),
    "run": set(),
}
_CRD: Final = "CustomResourceDefinition"
_REFERABLE: Final = ("Secret", "ConfigMap", "ServiceAccount")
"""The kinds that a sample commonly names, as in ``secretName``. A copy of the samples needs copies of these too."""
_FIELD_START: Final = re.compile(r"\.?(?:metadata|spec|status|data)[.\[]")
"""The beginning of a ``wait`` for a field. A dot alone does not show that, since a condition's type may have dots."""
_FIELD_AND_VALUE: Final = re.compile(r"""((?>\['[^']*+'|\["(?>[^"\\]|\\.)*+"|[^=])*+)=(.*)""", re.DOTALL)
"""``FIELD=VALUE``, split at the first ``=`` that is not inside a quoted key."""


class ExploreError(Exception):
    """The operator cannot be explored, or a step cannot be performed."""


class Apply(NamedTuple):
    """Applies objects, each of which names its namespace."""

    objects: Sequence[JsonObject]


class Delete(NamedTuple):
    """Deletes the objects that still exist among ``objects``, each of which names its namespace."""

    objects: Sequence[JsonObject]


class DeleteByName(NamedTuple):
    """Deletes an object, which must exist."""

    kind: str
    name: str
    namespace: str


class Patch(NamedTuple):
    """Sends a merge patch or a JSON Patch to an object, or to one of its subresources."""

    kind: str
    name: str
    namespace: str
    body: Any
    subresource: str


class Advance(NamedTuple):
    """Moves the cluster's clock forward."""

    seconds: float


class Shell(NamedTuple):
    """Runs a shell script as the server's administrator."""

    script: str


Action = Apply | Delete | DeleteByName | Patch | Advance | Shell


class Condition(NamedTuple):
    """The state of an object that a ``wait`` asks for: a condition, ``field.path=value``, ``delete`` or existence."""

    kind: str
    name: str
    namespace: str
    expression: str
    path: FieldPath | None = None
    value: str = ""
    """The two sides of ``field.path=value``."""

    def is_met(self, server: Server) -> bool:
        """Return whether the object is in that state."""
        try:
            obj = server.get(self.kind, self.name, namespace=self.namespace)
        except Rejected as error:
            return self.expression == "delete" and error.code == 404
        if self.expression == "delete":
            return False
        if self.path is None:
            return unmet_reason(self.expression or None, obj) is None
        actual = get(obj, self.path)
        if actual is ABSENT:
            actual = None
        return self.value in (actual, json.encode(actual).decode())

    def __str__(self) -> str:
        return f"{self.kind}/{self.name} {self.expression}".strip()


@record(frozen=False)
class Step:
    """Something that a user does, and the conditions to wait for afterwards. Step 0 has no action."""

    title: str
    action: Action | None = None
    line: int = 1
    conditions: list[Condition] = field(default_factory=list)

    @property
    def applied(self) -> Sequence[JsonObject]:
        """The objects of an ``apply``, or none for another step."""
        return self.action.objects if isinstance(self.action, Apply) else ()


class Release(NamedTuple):
    """The manifests that install an operator, and the ``command`` that runs it.

    Without a command, the operator runs as a program in the pods of its manifests (``--exec``).
    """

    documents: Sequence[Document]
    command: Sequence[str] = ()

    @property
    def manifests(self) -> list[JsonObject]:
        """The objects in the documents."""
        return _values(self.documents)

    def objects_for_samples(self, namespace: str) -> list[JsonObject]:
        """Return the objects in a namespace that a sample may refer to, each of which names that namespace."""
        objects = _in_namespace([obj for obj in self.manifests if obj["kind"] in _REFERABLE], "default")
        return [obj for obj in objects if obj["metadata"]["namespace"] == namespace]


@record(frozen=False)
class Scenario:
    """The input of an exploration. The first of the ``steps`` is the start of the operator."""

    file: str
    sources: list[list[Document]]
    """The objects of the setup, by the path that they come from."""
    steps: list[Step] = field(default_factory=lambda: [Step("start the operator")])
    service_account: str = ""
    """``NAME`` or ``NAMESPACE/NAME``, or empty to run the operator as an administrator."""
    in_cluster: bool = False
    pods: str = ""
    """How pods behave, as a value of the ``crdkit/simulate`` annotation."""
    rules: Sequence[JsonObject] = ()
    """Rules for the simulation, as in a ``--simulation-rules`` file."""
    ignore: Sequence[str] = ()
    """Entries as for ``--ignore``."""
    only: Sequence[str] = ()
    """The default of ``--only``."""
    omissions: Sequence[str] = ()
    """A sentence for each sample that is left out."""

    @property
    def setup(self) -> list[Document]:
        """The objects that install the operator."""
        return [document for source in self.sources for document in source]

    def given_values(self) -> list[Any]:
        """Return the objects that the steps apply, and the patches that they send.

        The values in them are the user's own, so a difference in such a value is never excused as random.
        """
        values: list[Any] = []
        for step in self.steps:
            values += step.applied
            if isinstance(step.action, Patch):
                values.append(step.action.body)
        return values


def load(paths: Sequence[str], reading: ReadOptions) -> Scenario:
    """Read a scenario file, or make a scenario from some manifests. Raises `ExploreError`."""
    try:
        first = Path(paths[0])
        may_be_scenario = first.is_file() and (len(paths) == 1 or first.suffix == ".yaml")
        data = first.read_bytes() if may_be_scenario else b""
        content = yaml.read(data).value if data else None
        if isinstance(content, dict) and "kind" not in content:
            if len(paths) > 1:
                raise ExploreError(f"{paths[0]} is a scenario. Give one scenario at a time, without other paths")
            return _parse(paths[0], content, documents.DocumentText(data, 1), reading)
        return _from_manifests(paths, [read(path, Path(), reading) for path in paths], reading)
    except (OSError, ValueError, ManifestError) as error:
        raise ExploreError(f"{' '.join(paths)}: {error}") from error


def previous_setup(scenario: Scenario, paths: Sequence[str], reading: ReadOptions) -> list[Document]:
    """Return the setup with the manifests of an earlier release in ``paths``. Raises `ExploreError`.

    The earlier manifests replace each source of the setup that has CRDs or workloads. The other sources, such as a file
    with a StorageClass, serve both releases.
    """
    try:
        old = read(list(paths), Path(), reading)
    except ManifestError as error:
        raise ExploreError(str(error)) from error
    shared = [document for source in scenario.sources if not _has(source, _CRD, *WORKLOADS) for document in source]
    replaced = set(map(object_key, _values(old)))
    return [document for document in shared if object_key(document.value) not in replaced] + old


def _from_manifests(paths: Sequence[str], sources: Sequence[list[Document]], reading: ReadOptions) -> Scenario:
    """Return a scenario that applies and deletes the samples among the objects of some paths.

    Projects often offer several samples with one name, such as a minimal and a complete one. The first is taken.
    """
    found = _find_samples(sources, reading.kube)
    if not (candidates := _values(found)):
        raise ExploreError("the manifests contain no custom resource to apply")
    scenario = Scenario(paths[0], [[item for item in source if item.value not in candidates] for source in sources])
    samples = []
    for first, *others in grouped(found, _name_or_identity).values():
        samples.append(first.value)
        if places := [f"{other.file}:{other.line()}" for other in others if other.value != first.value]:
            reason = f"since {first.file} has a sample with the same name. Give one at a time"
            scenario.omissions = [*scenario.omissions, f"{abbreviate(places)}, {reason}"]
    # Only custom resources are deleted, since their finalizers may need the other objects, such as a Secret.
    custom = [obj for obj in samples if needs_operator(obj, reading.kube)]
    scenario.steps.append(Step("apply the samples", Apply(_in_namespace(samples, "default"))))
    scenario.steps.append(Step("delete the samples", Delete(_in_namespace(custom, "default"))))
    return scenario


def _name_or_identity(document: Document) -> object:
    """Return a key that objects share if they have the same kind, namespace and name, which is not generated."""
    return object_key(document.value) if "name" in document.value["metadata"] else id(document)


def _find_samples(sources: Sequence[list[Document]], kube: KubeVersion) -> list[Document]:
    """Return all objects but Namespaces of the paths with custom resources and no CRD, or else all custom resources.

    If no path has the CRD of a custom resource, the operator may create it. But in the operator's own manifests, such
    an object is more likely for another operator, as a ServiceMonitor is. Those manifests are recognized by a role
    binding, or as the first path if that has a workload. If they also have the first workload, they start the operator,
    and so are no samples even beside its custom resources, as in the ``k8s`` directory of a Java operator.
    """
    defined = {defined_kind(obj) for source in sources for obj in _values(source) if obj["kind"] == _CRD}
    first_with_workload = next((source for source in sources if _has(source, *WORKLOADS)), None)
    samples = []
    for index, source in enumerate(sources):
        is_operator = _has(source, "RoleBinding", "ClusterRoleBinding") or (index == 0 and _has(source, *WORKLOADS))
        if _has(source, _CRD) or (is_operator and source is first_with_workload):
            continue
        if any(
            group_kind(obj) in defined or (needs_operator(obj, kube) and not is_operator) for obj in _values(source)
        ):
            samples += [document for document in source if document.value["kind"] != "Namespace"]
    return samples or [document for source in sources for document in source if needs_operator(document.value, kube)]


def _values(source: Sequence[Document]) -> list[JsonObject]:
    return [document.value for document in source]


def _has(source: Sequence[Document], *kinds: str) -> bool:
    return any(document.value["kind"] in kinds for document in source)


def _in_namespace(objects: Sequence[JsonObject], namespace: str) -> list[JsonObject]:
    """Return copies of some objects, in ``namespace`` unless they have their own."""
    return [obj | {"metadata": {"namespace": namespace} | obj["metadata"]} for obj in objects]


def _parse(file: str, content: JsonObject, source: documents.DocumentText, reading: ReadOptions) -> Scenario:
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
        [read(entry, directory, reading) for entry in content.get("setup", ())],
        service_account=content.get("serviceAccount", ""),
        in_cluster=content.get("inCluster", False),
        pods=content.get("pods", ""),
        rules=content.get("rules", ()),
        ignore=[_pattern(entry) for entry in content.get("ignore", ())],
        only=list(map(str, content.get("only", ()))),
    )
    for index, entry in enumerate(content["steps"]):
        try:
            parsed = _parse_step(entry, directory, reading)
        except (ValueError, ManifestError) as error:
            raise ValueError(f"steps[{index}]: {error}") from error
        if isinstance(parsed, Condition):
            scenario.steps[-1].conditions.append(parsed)
        else:
            parsed.line = 1 + line_of(source.node, (ROOT / "steps").index(index))
            scenario.steps.append(parsed)
    return scenario


def _is_path(entry: object) -> bool:
    return not isinstance(entry, dict) and not str(entry).startswith(("http://", "https://"))


def _pattern(entry: object) -> str:
    """Return an entry of ``ignore`` as a string. YAML reads an unquoted ``OBJECT: FIELD`` as a mapping."""
    if isinstance(entry, dict) and len(entry) == 1:
        return "{}: {}".format(*entry.popitem())
    if not isinstance(entry, str):
        raise ValueError("each entry of ignore must be OBJECT or OBJECT: FIELD")  # noqa: TRY004 (bad input)
    return entry


def _parse_step(entry: Any, directory: Path, reading: ReadOptions) -> Step | Condition:
    verbs = [key for key in entry if key in _STEP_OPTIONS] if isinstance(entry, dict) else []
    if len(verbs) != 1:
        raise ValueError(f"expected exactly one of {', '.join(_STEP_OPTIONS)}")
    verb = verbs[0]
    value = entry[verb]
    if unknown := entry.keys() - {verb, *_STEP_OPTIONS[verb]}:
        raise ValueError(f"{verb} does not take {min(unknown)!r}")
    namespace = str(entry.get("namespace", "default"))
    title = f"{verb} {_describe(value)}"
    match verb:
        case "apply":
            return Step(title, Apply(_in_namespace(_read_objects(value, directory, reading), namespace)))
        case "delete" if isinstance(value, str) and value.count("/") == 1 and not (directory / value).exists():
            return Step(title, DeleteByName(*_kind_and_name(value), namespace))
        case "delete":
            return Step(title, Delete(_in_namespace(_read_objects(value, directory, reading), namespace)))
        case "patch":
            if not isinstance(entry.get("with"), dict | list):
                raise ValueError("patch needs a merge patch or a JSON Patch in 'with'")  # noqa: TRY004 (bad input)
            subresource = str(entry.get("subresource", ""))
            return Step(title, Patch(*_kind_and_name(value), namespace, entry["with"], subresource))
        case "wait":
            return _condition(*_kind_and_name(value), namespace, str(entry.get("for", "")))
        case "advance":
            return Step(title, Advance(duration.parse(str(value)) / duration.SECOND))
    command = shlex.join(map(str, value)) if isinstance(value, list) else str(value)
    return Step(f"run {command}", Shell(f"cd {shlex.quote(str(directory.absolute()))} || exit\n{command}"))


def _read_objects(value: Any, directory: Path, reading: ReadOptions) -> list[JsonObject]:
    """Return the objects of a step in the order in which they are applied. They are deleted in the reverse order."""
    objects = [item for item in read(value, directory, reading) if not item.template or hooks.is_installed(item)]
    return _values(by_kind(objects, reading.kube))


def _condition(kind: str, name: str, namespace: str, expression: str) -> Condition:
    if not _FIELD_START.match(expression):
        return Condition(kind, name, namespace, expression)
    match = _FIELD_AND_VALUE.fullmatch(expression)
    if match is None:
        raise ValueError(f"expected FIELD=VALUE, not {expression!r}")
    path = parse(match[1])
    if any(isinstance(step, Wildcard) for step in path):
        raise ValueError(f"{match[1]} does not select a single value: use an index or a key")
    return Condition(kind, name, namespace, expression, path, match[2])


def _describe(value: object) -> str:
    if isinstance(value, dict):
        return f"{string_at(value, 'kind')}/{string_at(value, 'metadata', 'name')}"
    return ", ".join(map(_describe, value)) if isinstance(value, list) else str(value)


def _kind_and_name(value: object) -> tuple[str, str]:
    kind, _, name = str(value).partition("/")
    if not (isinstance(value, str) and kind and name):
        raise ValueError(f"expected KIND/NAME, not {value!r}")
    return kind, name


def read(value: Any, directory: Path, reading: ReadOptions) -> list[Document]:
    """Return the objects in a path, a URL, an inline object, or a list of those. Raises `ManifestError`."""
    entries = value if isinstance(value, list) else [value]
    sources = [_narrowed(directory / str(entry)) if _is_path(entry) else entry for entry in entries]
    return read_manifests(sources, lambda: reading, strict=False)


def _narrowed(path: Path) -> Path:
    """Return the kustomization of a directory that has one, so that the files which it omits are not read."""
    return next((path / name for name in KUSTOMIZATION_NAMES if (path / name).is_file()), path)
