"""Names the feature gates that must be turned on for the server to accept and keep a field of a built-in object.

A *faulty* field is one that the server has rejected, or has silently dropped. The object is sent again to a server with
all gates on. If that fixes the field, bisection finds the gates that are needed. So no list of gated fields is kept.
"""

from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import AsyncExitStack
from functools import partial
from typing import Final

from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled, known_gates
from crdkit.checkers.comparison import Difference, compare, only_adds
from crdkit.checkers.dry_run.cluster import TargetCluster, start_cluster
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.manifests.parse.identity import builtin_groups, is_crd
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.validate.plan import Step

type _Gates = tuple[str, ...]
_NOT_STORED_AS_SENT: Final = ("metadata", "status", "stringData")
"""The fields that the server changes or drops whatever its gates are."""


class GateHints:
    """Collects the objects that have invalid or dropped fields in ``kube``, and finds the gates that would help."""

    def __init__(self, kube: KubeVersion) -> None:
        self._kube = kube
        self._disabled = tuple(
            name for name, gate in known_gates(kube).items() if not (gate.locked or is_enabled(name, kube))
        )
        """The gates that are off and can be turned on."""
        self._candidates: list[tuple[Step, dict[FieldPath, str], bool]] = []
        """Each object with its `_faulty_fields`, and whether those were dropped as opposed to rejected."""
        self._clusters: dict[frozenset[str], TargetCluster] = {}
        self._running = AsyncExitStack()

    def add(self, step: Step, result: ValidationResult) -> None:
        """Remember an object if it is built in and the server's response shows invalid or dropped fields."""
        manifest = step.document.value
        if step.key.group_kind.group not in builtin_groups() or is_crd(manifest):
            return
        if paths := _faulty_fields(manifest, result):
            self._candidates.append((step, paths, result.accepted))

    async def findings(self) -> list[Finding]:
        """Return a note for each invalid field and a warning for each dropped field that feature gates account for."""
        findings = []
        async with self._running:
            for step, paths, is_dropped in self._candidates:
                async for path, gates in self._gates_by_field(step.document.value, paths):
                    flag = "--feature-gates=" + ",".join(f"{gate}=true" for gate in gates)
                    problem = "a value is dropped" if is_dropped else "rejected"
                    message = f"{problem} because a feature gate is off (if the cluster enables it, pass {flag})"
                    severity = Severity.WARNING if is_dropped else Severity.NOTE
                    findings.append(Finding(step.subject, step.document.line(path), severity, paths[path], message))
        return findings

    async def _gates_by_field(
        self, manifest: JsonObject, paths: Iterable[FieldPath]
    ) -> AsyncIterator[tuple[FieldPath, list[str]]]:
        """Yield each of the faulty fields ``paths`` that feature gates would fix, with those gates."""
        responses: dict[_Gates, ValidationResult] = {}

        async def send(gates: _Gates) -> ValidationResult:
            if gates not in responses:
                responses[gates] = await self._send(manifest, gates)
            return responses[gates]

        async def is_fixed(path: FieldPath, gates: _Gates) -> bool:
            response = await send(gates)
            # If the gates get an accepted object rejected, the response does not show which fields would be dropped.
            is_comparable = response.accepted or (response.code == 422 and not (await send(())).accepted)
            return is_comparable and path not in _faulty_fields(manifest, response)

        for path in paths:
            # These servers have no policies and no existing objects, so a fault may vanish without any gate.
            if await is_fixed(path, self._disabled) and path in _faulty_fields(manifest, await send(())):
                yield path, self._with_required(await _smallest_set((), self._disabled, partial(is_fixed, path)))

    async def _send(self, manifest: JsonObject, gates: _Gates) -> ValidationResult:
        """Create an object as a dry run in an empty cluster in which some more gates are on."""
        flipped = self._kube.flipped_gates.symmetric_difference(gates)
        if flipped not in self._clusters:
            kube = self._kube._replace(flipped_gates=flipped)
            self._clusters[flipped] = await self._running.enter_async_context(start_cluster(kube))
        cluster = self._clusters[flipped]
        resource = cluster.find(manifest)
        if resource is None:
            return ValidationResult(404)
        return await cluster.apply(resource, manifest, dry_run=True)

    def _with_required(self, gates: Iterable[str]) -> list[str]:
        """Return some gates, and the disabled gates that they require in order for the server to start."""
        result = list(gates)
        for name in result:  # The list grows.
            required = known_gates(self._kube)[name].requires
            result += [other for other in required if other in self._disabled and other not in result]
        return result


async def _smallest_set(given: _Gates, candidates: _Gates, is_enough: Callable[[_Gates], Awaitable[bool]]) -> _Gates:
    """Return the ``candidates`` that must be turned on, besides the ``given`` gates, for ``is_enough`` to hold.

    It must hold with all candidates. If neither half of them is enough, the needed gates of each half are searched for.
    """
    if len(candidates) == 1:
        return candidates
    first = candidates[: len(candidates) // 2]
    second = candidates[len(first) :]
    for half in (first, second):
        if await is_enough(given + half):
            return await _smallest_set(given, half, is_enough)
    needed = await _smallest_set(given + second, first, is_enough)
    return needed + await _smallest_set(given + needed, second, is_enough)


def _faulty_fields(manifest: JsonObject, result: ValidationResult) -> dict[FieldPath, str]:
    """Return the invalid fields of a rejected manifest, or the fields that the server dropped from an accepted one.

    Each path maps to its text for the report. Unknown fields do not count, since no gate makes them known.
    """
    if result.object is None:
        return {error.path: error.field for error in result.errors if error.field and result.code == 422}
    content = {name: value for name, value in manifest.items() if name not in _NOT_STORED_AS_SENT}
    if only_adds(content, result.object):
        return {}
    dropped = [difference.path for difference in compare(content, result.object) if _is_dropped(difference)]
    return {path: format_path(path) for path in dropped if path not in result.unknown_paths}


def _is_dropped(difference: Difference) -> bool:
    """Return whether a field is missing or a list is shorter. An empty value does not count: it is always omitted."""
    if isinstance(difference.before, list) and isinstance(difference.after, list):
        return len(difference.after) < len(difference.before)
    return difference.after is ABSENT and bool(difference.before)
