"""Takes one custom resource to another version and back, with the pruning and defaulting that a server would add."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.conversion.converter import convert_and_prune
from crdkit.checkers.comparison import Difference, Outcome, compare_resources, is_empty_or_zero
from crdkit.checkers.dry_run.result import ValidationError
from crdkit.checkers.manifests.identity import DEFAULT_NAMESPACE
from crdkit.checkers.samples.built_in_types import has_built_in_default
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.conversions import TimedConverter
from crdkit.checkers.versions.tester.elements import Element, root_element
from crdkit.checkers.versions.tester.problems import Problem, Rule, Step, Verb

_DIFFERENCES: Final = {
    Outcome.LOST: (Rule.VALUE_LOST, "lost in {}"),
    Outcome.CHANGED: (Rule.VALUE_CHANGED, "changed in {}"),
    Outcome.ADDED: (Rule.VALUE_ADDED, "added in {}"),
    Outcome.AMBIGUOUS: (Rule.AMBIGUOUS_VALUE, "comes back from {} in a form that may or may not mean the same"),
}
_TYPES: Final[dict[str, type | tuple[type, ...]]] = {
    "string": str,
    "integer": int,
    "number": (int, float),
    "boolean": bool,
    "array": list,
    "object": dict,
}


class Failure(NamedTuple):
    """A failed conversion. ``direction`` is such as ``v1 -> v2``, and ``message`` is the server's error."""

    direction: str
    message: str


@dataclass
class RoundTripResult:
    """The results of converting one object along a `RoundTrip`."""

    views: list[JsonObject] = field(default_factory=list)
    """The object as a client would read it after each conversion."""
    pruned: list[FieldPath] = field(default_factory=list)
    """The paths that were pruned from the first view."""
    failure: Failure | None = None


def write_errors(sampler: Sampler, obj: JsonObject) -> list[ValidationError]:
    """Return the server's errors for creating an object, and then for writing its status if that is a subresource."""
    created = sampler.write(obj)
    if created.object is None or "status" not in obj or not sampler.version.has_status:
        return created.errors
    return sampler.write(obj, created.object, "status").errors


class RoundTrip:
    """The versions through which an object goes, such as v1, v2 and v1 again. ``samplers`` has one for each."""

    def __init__(self, samplers: list[Sampler], converter: TimedConverter) -> None:
        self.samplers: Final = samplers
        self.converter: Final = converter
        self.source: Final = samplers[0]
        self.other: Final = samplers[len(samplers) // 2]
        """The version in which the round trip turns around."""
        self.versions: Final[list[CRDVersion]] = [sampler.version for sampler in samplers]
        self.name: Final = " -> ".join(version.name for version in self.versions)

    def accepts(self, obj: JsonObject) -> bool:
        """Return whether a client can write an object in the round trip's first version. Raises `OutOfTime`."""
        self.converter.check_time()
        return not write_errors(self.source, obj)

    def decode(self, obj: JsonObject) -> JsonObject:
        """Return a copy of an object in the first version as the server would decode it, with its defaults."""
        decoded: JsonObject = deep_copy(obj)
        self.source.version.compiled.prune_and_default(decoded)
        if self.source.crd.namespaced:
            decoded["metadata"].setdefault("namespace", DEFAULT_NAMESPACE)
        return decoded

    async def run(self, obj: JsonObject, *, defaults: bool = True) -> RoundTripResult:
        """Convert an object from version to version. Without ``defaults``, only the first version's are applied."""
        conversions = RoundTripResult()
        current = self.decode(obj)
        for source, target in pairwise(self.versions):
            try:
                view, pruned = await convert_and_prune(self.converter, current, target)
                # The server applies defaults to what it reads from storage and to what a client writes.
                current = deep_copy(view)
                if defaults:
                    target.compiled.apply_defaults(current)
            except (ConversionFailed, StatusError) as error:  # Defaults can make an object too large.
                conversions.failure = Failure(f"{source.name} -> {target.name}", str(error))
                break
            if not conversions.views:
                conversions.pruned = pruned
            conversions.views.append(deep_copy(current) if target.storage else view)
        return conversions

    def differences(self, obj: JsonObject, conversions: RoundTripResult) -> list[Difference]:
        """Compare an object with the result of its round trip, which must not have failed."""
        return list(compare_resources(self.decode(obj), conversions.views[-1], self.source.root.schema))

    def invalid_results(self, obj: JsonObject, conversions: RoundTripResult) -> list[Problem]:
        """Return what the other version prunes or rejects, for a round trip that has not failed."""
        return [*self._pruned(conversions), *self._rejected(obj, conversions)]

    async def losses(self, obj: JsonObject, conversions: RoundTripResult, *, is_generated: bool) -> list[Problem]:
        """Return the values that are lost, changed or added, for a round trip that has not failed."""
        differences = [other for other in self.differences(obj, conversions) if other.outcome is not Outcome.EQUIVALENT]
        defaulted = await self._defaulted(obj, differences)
        problems = []
        for difference in differences:
            path = difference.path
            rule, message = _DIFFERENCES[difference.outcome]
            if path in defaulted and difference.before is ABSENT:
                rule = Rule.DEFAULT_ADDED
                message = "gets a default in {}"
            elif path in defaulted and self._is_unset_in_kubernetes(difference):
                rule, message = _DIFFERENCES[Outcome.AMBIGUOUS]
            elif path in defaulted:
                rule = Rule.ZERO_VALUE_LOST
                message = "the default replaces a zero or empty value in {}"
            elif is_generated and path[0] != "metadata" and len(path) > len(difference.field):
                rule = Rule.UNUSUAL_VALUE
                message = "made-up fields in it do not survive {}"
            problems.append(Problem(rule, difference.field, message.format(self.name), str(difference), path))
        return problems

    def _is_unset_in_kubernetes(self, difference: Difference) -> bool:
        """Return whether an empty string in an embedded built-in type got the default that Kubernetes gives it too."""
        if difference.before != "" or difference.after not in (ABSENT, difference.schema.default):
            return False
        return has_built_in_default(self.source.root, difference.field)

    async def _defaulted(self, obj: JsonObject, differences: list[Difference]) -> set[FieldPath]:
        """Return the paths at which a default, and not the conversion, has replaced an absent, empty or zero value."""
        unset = [difference for difference in differences if is_empty_or_zero(difference.before)]
        omitted = {other.path for other in unset if other.outcome is Outcome.LOST and other.schema.has_default}
        replaced = _replaced_fields(unset)
        if not replaced:
            return omitted
        plain = await self.run(obj, defaults=False)
        if plain.failure:
            return omitted
        return omitted | (replaced - _replaced_fields(self.differences(obj, plain)))

    def _pruned(self, conversions: RoundTripResult) -> Iterator[Problem]:
        target = self.samplers[1]
        message = f"the conversion from {self.versions[0].name} returns this field, which {target.version.name} lacks"
        for path in conversions.pruned:
            element = root_element(target.root, conversions.views[0]).find(path)
            # Server-side apply accepts any field in an object without properties, such as Go's creationTimestamp.
            if element.node.properties and not path.is_within(METADATA):
                yield Problem(
                    Rule.RESULT_PRUNED, element.field, message, f".{path}: field not declared in schema", element.path
                )

    def first_result(self, conversions: RoundTripResult) -> Element:
        """Return the first result of a round trip that a client can read."""
        index = self._first_served()
        return root_element(self.samplers[index].root, conversions.views[index - 1])

    def _rejected(self, obj: JsonObject, conversions: RoundTripResult) -> Iterator[Problem]:
        target = self.samplers[self._first_served()]
        result = self.first_result(conversions)
        errors = [(result.find(error.location), error) for error in write_errors(target, result.value)]
        if not errors:
            return
        elements = root_element(self.source.root, self.decode(obj)).walk()
        arbitrary = [element.value for element in elements if not element.node.schema.enum]
        source_name = self.versions[0].name
        for element, error in errors:
            if not element.field and len(errors) > 1:
                continue  # It only says that the other errors have kept the rules from running.
            if _is_passed_on(element, arbitrary):
                message = f"{target.version.name} rejects some objects that {source_name} allows"
                yield Problem(Rule.STRICTER_SCHEMA, element.field, message, str(error), element.path)
            else:
                yield self.rejection(element.field, str(error))._replace(path=element.path)

    def rejection(self, field: FieldPath, error: str) -> Problem:
        """Return the problem that the conversion is to blame for an invalid ``field`` in the `first_result`."""
        target = self.versions[self._first_served()]
        message = f"the conversion from {self.versions[0].name} returns an object that {target.name} rejects"
        return Problem(Rule.RESULT_REJECTED, field, message, error)

    def _first_served(self) -> int:
        return next(index for index, version in enumerate(self.versions) if index and version.served)

    def steps(self, rule: Rule) -> tuple[Step, ...]:
        """Return the requests with which a client runs into a problem that this round trip has found."""
        source = self.versions[0].name
        steps = [*self.storage_steps(), Step(Verb.CREATE, source)]
        if rule is Rule.RESULT_PRUNED and self.versions[1].served:
            return *steps, Step(Verb.LABEL, self.versions[1].name), Step(Verb.APPLY, source)
        if rule in (Rule.RESULT_REJECTED, Rule.STRICTER_SCHEMA):
            return *steps, Step(Verb.COPY, self.versions[self._first_served()].name)
        return *steps, *self.visit_steps(), Step(Verb.GET, source)

    def visit_steps(self) -> list[Step]:
        """Return the request that takes a stored object through the other version, unless storing it has done so."""
        if self.other.version.storage or self.storage_steps():
            return []
        return [Step(Verb.UPDATE, self.other.version.name)]

    def storage_steps(self) -> list[Step]:
        """Return the change to the CRD after which the server takes this round trip, if one is needed."""
        if any(version.storage for version in self.versions):
            return []
        return [Step(Verb.STORE, self.other.version.name)]


def _replaced_fields(differences: list[Difference]) -> set[FieldPath]:
    return {difference.path for difference in differences if difference.outcome in (Outcome.ADDED, Outcome.CHANGED)}


def _is_passed_on(element: Element, arbitrary: list[Json]) -> bool:
    """Return whether a rejected value may come from the original object, in which ``arbitrary`` values were allowed."""
    if element.value is ABSENT:
        return True
    if not isinstance(element.value, _TYPES.get(element.node.schema.type, object)):
        return False
    return not element.value or isinstance(element.value, dict | list) or element.value in arbitrary
