"""Takes one custom resource to another version and back, with the pruning and defaulting that a server would add."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.structural import ABSENT
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.conversion.converter import convert_and_prune
from crdkit.checkers.dry_run.result import ValidationError
from crdkit.checkers.manifests.identity import DEFAULT_NAMESPACE
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.comparison import Difference, Outcome, compare
from crdkit.checkers.versions.tester.conversions import TimedConverter
from crdkit.checkers.versions.tester.fields import Part, locate, whole
from crdkit.checkers.versions.tester.problems import Problem, Rule, Step, Verb, show

_DIFFERENCES: Final = {
    Outcome.LOST: (Rule.VALUE_LOST, "lost in {}"),
    Outcome.CHANGED: (Rule.VALUE_CHANGED, "changed in {}"),
    Outcome.ADDED: (Rule.VALUE_ADDED, "added in {}"),
    Outcome.AMBIGUOUS: (Rule.AMBIGUOUS_VALUE, "comes back from {} in a form that may or may not mean the same"),
}


class Failure(NamedTuple):
    """A failed conversion. ``direction`` is such as ``v1 -> v2``, and ``message`` is the server's error."""

    direction: str
    message: str


@dataclass
class Trip:
    """What happened to one object on a `Route`."""

    views: list[JsonObject] = field(default_factory=list)
    """The object as a client would read it after each conversion."""
    pruned: list[str] = field(default_factory=list)
    """The paths that were pruned from the first view."""
    failure: Failure | None = None


def write_errors(sampler: Sampler, obj: JsonObject) -> list[ValidationError]:
    """Return the server's errors for creating an object, and then for writing its status if that is a subresource."""
    created = sampler.write(obj)
    if created.object is None or "status" not in obj or not sampler.version.has_status:
        return created.errors
    return sampler.write(obj, created.object, "status").errors


class Route:
    """The versions through which an object goes, such as v1, v2 and v1 again. ``samplers`` has one for each."""

    def __init__(self, samplers: list[Sampler], converter: TimedConverter) -> None:
        self.samplers: Final = samplers
        self.converter: Final = converter
        self.source: Final = samplers[0]
        self.other: Final = samplers[len(samplers) // 2]
        """The version in which the route turns around."""
        self.versions: Final[list[CRDVersion]] = [sampler.version for sampler in samplers]
        self.name: Final = " -> ".join(version.name for version in self.versions)

    def accepts(self, obj: JsonObject) -> bool:
        """Return whether a client can write an object in the route's first version. Raises `OutOfTime`."""
        self.converter.check_time()
        return not write_errors(self.source, obj)

    def decode(self, obj: JsonObject) -> JsonObject:
        """Return a copy of an object in the first version as the server would decode it, with its defaults."""
        decoded: JsonObject = deep_copy(obj)
        self.source.version.compiled.prune_and_default(decoded)
        if self.source.crd.namespaced:
            decoded["metadata"].setdefault("namespace", DEFAULT_NAMESPACE)
        return decoded

    async def run(self, obj: JsonObject, *, defaults: bool = True) -> Trip:
        """Convert an object from version to version. Without ``defaults``, only the first version's are applied."""
        trip = Trip()
        current = self.decode(obj)
        for source, target in pairwise(self.versions):
            try:
                view, pruned = await convert_and_prune(self.converter, current, target)
            except ConversionFailed as error:
                trip.failure = Failure(f"{source.name} -> {target.name}", str(error))
                break
            if not trip.views:
                trip.pruned = pruned
            # The server applies defaults to what it reads from storage and to what a client writes.
            current = deep_copy(view)
            if defaults:
                target.compiled.apply_defaults(current)
            trip.views.append(deep_copy(current) if target.storage else view)
        return trip

    def differences(self, obj: JsonObject, trip: Trip) -> list[Difference]:
        """Compare an object with the result of its trip, which must not have failed."""
        return list(compare(self.source.root, self.decode(obj), trip.views[-1]))

    async def problems(self, obj: JsonObject, trip: Trip) -> list[Problem]:
        """Return what is wrong with the results of a trip that has not failed."""
        differences = self.differences(obj, trip)
        added_by_conversion = set()
        if any(difference.outcome is Outcome.ADDED for difference in differences):
            plain = await self.run(obj, defaults=False)
            plain_differences = differences if plain.failure else self.differences(obj, plain)
            added_by_conversion = {other.part.field for other in plain_differences if other.outcome is Outcome.ADDED}
        problems = []
        for outcome, part, after in differences:
            if outcome is Outcome.EQUIVALENT:
                continue
            rule, message = _DIFFERENCES[outcome]
            if outcome is Outcome.ADDED and part.field not in added_by_conversion:
                rule = Rule.DEFAULT_ADDED
                message = "gets a default in {}"
            elif part.path[0] != "metadata" and len(part.path) > len(part.field):
                rule = Rule.UNUSUAL_VALUE
                message = "unknown fields in it do not survive {}"
            problems.append(Problem(rule, part.field, message.format(self.name), _describe(part, after)))
        return [*problems, *self._pruned(trip), *self._rejected(obj, trip)]

    def _pruned(self, trip: Trip) -> Iterator[Problem]:
        target = self.samplers[1]
        message = f"the conversion from {self.versions[0].name} returns this field, which {target.version.name} lacks"
        for path in trip.pruned:
            if not path.startswith("metadata."):
                part = locate(whole(target.root, trip.views[0]), path)
                yield Problem(Rule.RESULT_PRUNED, part.field, message, f".{path}: field not declared in schema")

    def _rejected(self, obj: JsonObject, trip: Trip) -> Iterator[Problem]:
        """Validate the first result that a client can read."""
        index = self._first_served()
        target = self.samplers[index]
        view = trip.views[index - 1]
        errors = write_errors(target, view)
        original = [part.value for part in whole(self.source.root, self.decode(obj)).walk()] if errors else []
        source_name = self.versions[0].name
        for error in errors:
            part = locate(whole(target.root, view), error.path)
            if _is_passed_on(part, original):
                message = f"{target.version.name} rejects some objects that {source_name} allows"
                yield Problem(Rule.STRICTER_SCHEMA, part.field, message, str(error))
            else:
                message = f"the conversion from {source_name} returns a value that {target.version.name} rejects"
                yield Problem(Rule.RESULT_REJECTED, part.field, message, str(error))

    def _first_served(self) -> int:
        return next(index for index, version in enumerate(self.versions) if index and version.served)

    def steps(self, rule: Rule) -> tuple[Step, ...]:
        """Return the requests with which a client runs into a problem that this route has found."""
        source = self.versions[0].name
        other = self.other.version
        steps = [*self.storage_steps(), Step(Verb.CREATE, source)]
        if rule is Rule.RESULT_PRUNED and self.versions[1].served:
            return *steps, Step(Verb.LABEL, self.versions[1].name), Step(Verb.APPLY, source)
        if rule in (Rule.RESULT_REJECTED, Rule.STRICTER_SCHEMA):
            return *steps, Step(Verb.COPY, self.versions[self._first_served()].name)
        if any(version.storage for version in self.versions) and not other.storage:
            steps.append(Step(Verb.UPDATE, other.name))
        return *steps, Step(Verb.GET, source)

    def storage_steps(self) -> list[Step]:
        """Return the change to the CRD after which the server takes this route, if one is needed."""
        if any(version.storage for version in self.versions):
            return []
        return [Step(Verb.STORE, self.other.version.name)]


def _describe(part: Part, after: Json) -> str:
    result = f"{show(part.value)} comes back as {show(after)}"
    if after is ABSENT and part.node.schema.has_default:
        return f"{result}, and the default is {show(part.node.schema.default)}"
    return result


def _is_passed_on(part: Part, original: list[Json]) -> bool:
    """Return whether a rejected value is not the conversion's own work. ``original`` has the values that it got."""
    return part.value is ABSENT or not part.value or isinstance(part.value, dict | list) or part.value in original
