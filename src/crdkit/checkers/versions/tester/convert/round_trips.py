"""Takes one custom resource to another version and back, with the pruning and defaulting that a server would add.

A *round trip* is the versions that the object goes through, such as v1, v2 and v1 again. A *view* is the object as a
client would read it after one of the conversions. This module also validates the converted object in its own version,
and says which requests make a real server take the same round trip.
"""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import field
from itertools import pairwise
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.conversion.converter import convert_and_prune
from crdkit.checkers.comparison import Difference, compare_resources
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE
from crdkit.checkers.samples.sampler import Sampler
from crdkit.checkers.versions.tester.convert.conversions import TimedConverter
from crdkit.checkers.versions.tester.generate.elements import Element, root_element
from crdkit.checkers.versions.tester.generate.unions import Unions
from crdkit.checkers.versions.tester.problems import Problem, ProblemType, Step

_TYPES: Final[dict[str, type | tuple[type, ...]]] = {
    "string": str,
    "integer": int,
    "number": (int, float),
    "boolean": bool,
    "array": list,
    "object": dict,
}
"""The Python types for each ``type`` of a schema, by which a converted value of the wrong type is recognized."""


class Failure(NamedTuple):
    """A failed conversion, with a ``direction`` such as ``v1 -> v2``, and the server's error as its ``message``."""

    direction: str
    message: str


@record(frozen=False)
class RoundTripResult:
    """The results of converting one object along a `RoundTrip`."""

    views: list[JsonObject] = field(default_factory=list)
    """The object as a client would read it after each conversion."""
    pruned: list[FieldPath] = field(default_factory=list)
    """The paths that were pruned from the first view."""
    has_defaults: bool = False
    """Whether a schema has added a default to any result."""
    failure: Failure | None = None


class RoundTrip:
    """The versions through which an object goes, such as v1, v2 and v1 again.

    ``samplers`` has a `Sampler` for each of these versions, which knows its schema and can validate a write. That
    includes the versions named in ``unserved``, which no client can use.
    """

    def __init__(self, samplers: list[Sampler], converter: TimedConverter, unserved: Collection[str] = ()) -> None:
        self._unserved = unserved
        self.samplers: Final = samplers
        self.converter: Final = converter
        self.source: Final = samplers[0]
        self.other: Final = samplers[len(samplers) // 2]
        """The version in which the round trip turns around."""
        self.versions: Final[list[CRDVersion]] = [sampler.version for sampler in samplers]
        self.name: Final = " -> ".join(version.name for version in self.versions)
        self.unions: Final = Unions(self.source.root)

    def accepts(self, obj: JsonObject) -> bool:
        """Return whether an object is valid in the first version and respects the unions. Raises `OutOfTime`."""
        self.converter.check_time()
        return self.unions.allow(obj) and not self.source.errors(obj)

    def in_first_version(self, objects: Iterable[JsonObject]) -> list[JsonObject]:
        """Return the ``objects`` that are in the version with which the round trip starts."""
        return [obj for obj in objects if obj["apiVersion"] == self.source.version.api_version]

    def decode(self, obj: JsonObject) -> JsonObject:
        """Return a copy of an object in the first version as the server would decode it, with its defaults."""
        decoded: JsonObject = deep_copy(obj)
        self.source.version.compiled.prune_and_default(decoded)
        if self.source.crd.namespaced:
            decoded["metadata"].setdefault("namespace", DEFAULT_NAMESPACE)
        return decoded

    async def run(self, obj: JsonObject, *, defaults: bool = True) -> RoundTripResult:
        """Convert an object from version to version, until it is back or a conversion fails.

        If ``defaults`` is False, the object gets only the defaults of the first version, before it is converted.
        """
        conversions = RoundTripResult()
        current = self.decode(obj)
        for source, target in pairwise(self.versions):
            try:
                view, pruned = await convert_and_prune(self.converter, current, target)
                # The server applies defaults to what it reads from storage and to what a client writes. The next
                # conversion therefore gets the defaults, but a client sees them only in the storage version.
                current = deep_copy(view)
                if defaults:
                    target.compiled.apply_defaults(current)
            except (ConversionFailed, StatusError) as error:  # Defaults can make an object too large.
                conversions.failure = Failure(f"{source.name} -> {target.name}", str(error))
                break
            if current != view:
                conversions.has_defaults = True
            if not conversions.views:
                conversions.pruned = pruned
            conversions.views.append(deep_copy(current) if target.storage else view)
        return conversions

    async def failure(self, obj: JsonObject) -> Failure | None:
        """Send an object along the round trip, and return the failed conversion, or None if it comes back."""
        return (await self.run(obj)).failure

    async def converts(self, obj: JsonObject) -> bool:
        """Return whether `accepts` allows an object, and it comes back from the round trip."""
        return self.accepts(obj) and await self.failure(obj) is None

    def differences(self, obj: JsonObject, conversions: RoundTripResult) -> list[Difference]:
        """Compare an object with the result of its round trip, which must not have failed."""
        return list(compare_resources(self.decode(obj), conversions.views[-1], self.source.root.schema))

    def invalid_results(self, obj: JsonObject, conversions: RoundTripResult) -> list[Problem]:
        """Return what the other version prunes or rejects, for a round trip that has not failed."""
        return [*self._pruned(conversions), *self._rejected(obj, conversions)]

    def _pruned(self, conversions: RoundTripResult) -> Iterator[Problem]:
        """Yield a problem for each field that the first conversion returns although its target version lacks it."""
        target = self.samplers[1]
        message = f"the conversion from {self.versions[0].name} returns this field, which {target.version.name} lacks"
        for path in conversions.pruned:
            element = root_element(target.root, conversions.views[0]).find(path)
            # A pruned field breaks server-side apply, but not in an object that declares no properties. Go writes
            # ``creationTimestamp: null`` into the ``metadata`` of a template, for example.
            if element.node.properties and not path.is_within(METADATA):
                result = f".{path}: field not declared in schema"
                yield Problem(ProblemType.RESULT_PRUNED, element.field, message, result, element.path)

    def first_result(self, conversions: RoundTripResult) -> Element:
        """Return the first view in a served version, which is the first converted object that a client can read."""
        index = self._first_served()
        return root_element(self.samplers[index].root, conversions.views[index - 1])

    def _rejected(self, obj: JsonObject, conversions: RoundTripResult) -> Iterator[Problem]:
        """Yield a problem for each error that a client would get for creating a copy of the `first_result`."""
        target = self.samplers[self._first_served()]
        result = self.first_result(conversions)
        errors = [(result.find(error.path), error) for error in target.errors(result.value)]
        if not errors:
            return
        original = root_element(self.source.root, self.decode(obj))
        arbitrary = [element.value for element in original.walk() if not element.node.schema.enum]
        for element, error in errors:
            if not element.field and len(errors) > 1:
                # An error without a field only says that the other errors have kept the CEL rules from running.
                continue
            rule = _rule_for_rejection(element, original, arbitrary)
            yield self.rejection(rule, element.field, str(error))._replace(path=element.path)

    def rejection(self, rule: ProblemType, field: FieldPath, error: str) -> Problem:
        """Return the problem that a ``field`` of the `first_result` is invalid."""
        source = self.versions[0].name
        target = self.versions[self._first_served()].name
        if rule is ProblemType.STRICTER_SCHEMA:
            return Problem(rule, field, f"{target} rejects some objects that {source} allows", error)
        return Problem(rule, field, f"the conversion from {source} returns an object that {target} rejects", error)

    def _first_served(self) -> int:
        """Return the position of the first served version after the start of the round trip."""
        return next(
            index for index, version in enumerate(self.versions) if index and version.name not in self._unserved
        )

    def steps(self, rule: ProblemType) -> tuple[Step, ...]:
        """Return the requests with which a client runs into a problem that this round trip has found."""
        source = self.versions[0].name
        steps = [*self.storage_steps(), Step("create", source)]
        if source in self._unserved:
            steps.insert(0, Step("serve", source))
        if rule is ProblemType.RESULT_PRUNED and self.versions[1].name not in self._unserved:
            return *steps, Step("label", self.versions[1].name), Step("apply", source)
        if rule in (ProblemType.RESULT_REJECTED, ProblemType.STRICTER_SCHEMA, ProblemType.INVALID_RESULT):
            return *steps, Step("copy", self.versions[self._first_served()].name)
        return *steps, *self.visit_steps(), Step("get", source)

    def visit_steps(self) -> list[Step]:
        """Return the step that takes a stored object through the other version, or no step if it is stored in that."""
        if self.other.version.storage or self.storage_steps():
            return []
        return [Step("update", self.other.version.name)]

    def storage_steps(self) -> list[Step]:
        """Return the step that makes the other version the storage version, if no version of the round trip is stored.

        A server converts an object only to and from the storage version, so it would otherwise not take this round
        trip.
        """
        if any(version.storage for version in self.versions):
            return []
        return [Step("store", self.other.version.name)]


def _rule_for_rejection(element: Element, original: Element, arbitrary: list[Json]) -> ProblemType:
    """Return the rule for an ``element`` of a converted object that its version rejects, by what is to blame.

    ``arbitrary`` has the values of the ``original`` object, apart from the values of enums.

    - The conversion is to blame (``result-rejected``) for a value of the wrong type, and for a scalar that it has made
      itself or copied from an enum without mapping it.
    - The schemas are to blame (``stricter-schema``) for a copied value, such as a name that only v2 limits in length.
      That does not hold if the original has the same schema in that place. They are also to blame for an absent or
      empty value, or a section, that is the same in the valid original, such as a field that only v2 requires.
    - Otherwise the test cannot say what is to blame (``invalid-result``).
    """
    if element.path.is_within(METADATA):  # A schema can constrain only the name, which no conversion may change.
        return ProblemType.STRICTER_SCHEMA
    value = element.value
    if value is not ABSENT:
        if not isinstance(value, _TYPES.get(element.node.schema.type, object)):
            return ProblemType.RESULT_REJECTED
        if value and value in arbitrary:
            same_field = original.node.find(element.path)
            is_same_schema = same_field is not None and same_field.schema == element.node.schema
            return ProblemType.INVALID_RESULT if is_same_schema else ProblemType.STRICTER_SCHEMA
        if value and not isinstance(value, dict | list):
            return ProblemType.RESULT_REJECTED
    # The schemas are known to differ only if the original is valid with the same value in the same place.
    if (
        paths.get(original.value, element.path.parent) is not ABSENT
        and paths.get(original.value, element.path) == value
    ):
        return ProblemType.STRICTER_SCHEMA
    return ProblemType.INVALID_RESULT
