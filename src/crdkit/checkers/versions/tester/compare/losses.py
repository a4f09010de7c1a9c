"""Decides which rule applies to each value that does not come back from a round trip, or that is added on it.

A difference is an error only if a user could have written the value, and it is gone or changed. It is a warning if the
value was only added, may mean the same, is in a deprecated field, or is content that the test has made up for a field
which preserves unknown fields.
"""

from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, SPEC, STATUS, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.comparison import Difference, Outcome, is_empty_or_zero, is_zero
from crdkit.checkers.lines import schema_path
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.samples.built_in_types import has_built_in_default
from crdkit.checkers.versions.tester.convert.round_trips import RoundTrip, RoundTripResult
from crdkit.checkers.versions.tester.generate.elements import Element, root_element
from crdkit.checkers.versions.tester.generate.field_values import undeclared_path
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Problem, ProblemType

_MESSAGES: Final = {
    ProblemType.VALUE_LOST: "lost in {}",
    ProblemType.VALUE_CHANGED: "changed in {}",
    ProblemType.ZERO_VALUE_LOST: "the default replaces a zero or empty value in {}",
    ProblemType.DEPRECATED_FIELD_LOST: "deprecated, and lost in {}",
    ProblemType.VALUE_ADDED: "gets a value from the conversion in {}",
    ProblemType.DEFAULT_ADDED: "gets a default in {}",
    ProblemType.UNUSUAL_VALUE: "made-up content does not survive {}",
    ProblemType.AMBIGUOUS_VALUE: "comes back from {} in a form that may or may not mean the same",
}


def description_of(version: CRDVersion, field: FieldPath) -> str:
    """Return the description of a field in the schema of a version, or "" if it has none."""
    description = paths.get({"spec": version.crd.spec}, schema_path(version.name, field) / "description")
    return description if isinstance(description, str) else ""


def is_deprecated(version: CRDVersion, field: FieldPath) -> bool:
    """Return whether the description of a field, or of a section around it, has Go's marker for deprecation.

    The marker is a line or a sentence that starts with ``Deprecated:``, as on ``disableMP`` in MetalLB's BGPPeer.
    """
    # On the whole object, spec or status, the marker is about the version, whose objects must still be converted.
    while field and field not in (SPEC, STATUS):
        # Older versions of controller-gen join the lines of a comment.
        sentences = description_of(version, field).replace(". ", "\n").splitlines()
        if any(sentence.lstrip().startswith("Deprecated:") for sentence in sentences):
            return True
        field = field.parent
    return False


class Losses:
    """Classifies the differences on one round trip. The ``generator`` knows which values are made up."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator) -> None:
        self._round_trip = round_trip
        self._generator = generator

    async def find(self, obj: JsonObject, conversions: RoundTripResult) -> list[Problem]:
        """Return the values that are lost, changed or added, for a round trip that has not failed."""
        differences = self._round_trip.differences(obj, conversions)
        differences = [other for other in differences if other.outcome is not Outcome.EQUIVALENT]
        defaulted = await self._defaulted(obj, conversions, differences)
        top = root_element(self._generator.root, obj)
        problems = []
        for difference in differences:
            path = difference.path
            field = difference.field if path.is_within(METADATA) else top.find(path).field
            rule = self._rule_for_default(difference) if path in defaulted else self._rule(difference)
            if content := self._made_up_content(top, path):
                field = content.field
                # A conversion may drop made-up content that it cannot parse, but it then returns at least an empty
                # object or list. If the whole field is gone, the conversion has forgotten it, which stays an error.
                if undeclared_path(content) or paths.get(conversions.views[-1], content.path) not in (ABSENT, None, ""):
                    rule = ProblemType.UNUSUAL_VALUE
            if self._is_deprecated_loss(rule, difference, obj):
                rule = ProblemType.DEPRECATED_FIELD_LOST
            is_reordering = rule is ProblemType.VALUE_CHANGED and difference.is_reordering
            message = ("reordered in {}" if is_reordering else _MESSAGES[rule]).format(self._round_trip.name)
            problems.append(Problem(rule, field, message, str(difference), path, is_reordering))
        return problems

    def _rule(self, difference: Difference) -> ProblemType:
        """Return the rule for a difference that the conversion has made."""
        if difference.outcome is Outcome.AMBIGUOUS or self._is_omitted_default(difference):
            return ProblemType.AMBIGUOUS_VALUE
        if difference.outcome is Outcome.ADDED:
            return ProblemType.VALUE_ADDED
        # Go writes a zero for a field that the conversion has not set.
        if difference.outcome is Outcome.LOST or is_zero(difference.after):
            return ProblemType.VALUE_LOST
        return ProblemType.VALUE_CHANGED

    def _rule_for_default(self, difference: Difference) -> ProblemType:
        """Return the rule for an absent, empty or zero value that a schema's default has replaced."""
        if difference.before is ABSENT:
            return ProblemType.DEFAULT_ADDED
        if self._is_unset_in_kubernetes(difference) or self._is_omitted_default(difference):
            return ProblemType.AMBIGUOUS_VALUE
        return ProblemType.ZERO_VALUE_LOST

    def _is_deprecated_loss(self, rule: ProblemType, difference: Difference, obj: JsonObject) -> bool:
        """Return whether an error is only a warning, because its field is deprecated.

        The field may be lost, or may get a value that the object has elsewhere, as an alias of a newer field does. Any
        other new value stays an error.
        """
        if rule.severity is not Severity.ERROR or not is_deprecated(self._round_trip.source.version, difference.field):
            return False
        return rule is not ProblemType.VALUE_CHANGED or any(value == difference.after for _, value in paths.walk(obj))

    def _is_omitted_default(self, difference: Difference) -> bool:
        """Return whether a value does not come back, but was equal to the default of its field or its section.

        For example, ``retry: {limit: 3}`` is omitted as a whole, and ``limit`` has ``default: 3``. The server does not
        restore a default whose parent is absent, but the operator probably assumes the same value.
        """
        if difference.after is not ABSENT:
            return False
        path = difference.path
        for length in range(len(path), 0, -1):
            node = self._generator.root.find(path[:length])
            if node and node.schema.has_default:
                return deep_equal(paths.get(node.schema.default, path[length:]), difference.before)
        return False

    def _is_unset_in_kubernetes(self, difference: Difference) -> bool:
        """Return whether an empty string in an embedded built-in type got the default that Kubernetes gives it too.

        For example, ``protocol: ""`` in a container's port means ``TCP``, so nothing is lost if it comes back as
        ``TCP``.
        """
        if difference.before != "" or difference.after not in (ABSENT, difference.schema.default):
            return False
        return has_built_in_default(self._generator.root, difference.field)

    def _made_up_content(self, top: Element, path: FieldPath) -> Element | None:
        """Return the element that preserves unknown fields and has made-up content at ``path``, if there is one."""
        element = top
        for step in path:
            if undeclared_path(element) == element.path / step:
                return element
            child = element.child(step)
            if child is None or child.node not in self._generator.paths:
                return None
            if child.node.is_opaque:
                return child if self._generator.is_made_up(child) else None
            element = child
        return None

    async def _defaulted(
        self, obj: JsonObject, conversions: RoundTripResult, differences: list[Difference]
    ) -> set[FieldPath]:
        """Return the paths at which a default, and not the conversion, has replaced an absent, empty or zero value.

        For example, MetalLB's conversion omits ``peerPort: 0``, and the default takes its place. If the conversion
        omits a value whose field has a default, the server fills it in. For a value that comes back as another value,
        the round trip is repeated without defaults, to see whether it is still replaced.
        """
        unset = [difference for difference in differences if is_empty_or_zero(difference.before)]
        omitted = {other.path for other in unset if other.outcome is Outcome.LOST and other.schema.has_default}
        replaced = _replaced_fields(unset)
        if not replaced or not conversions.has_defaults:
            return omitted
        plain = await self._round_trip.run(obj, defaults=False)
        if plain.failure:
            return omitted
        return omitted | (replaced - _replaced_fields(self._round_trip.differences(obj, plain)))


def _replaced_fields(differences: list[Difference]) -> set[FieldPath]:
    """Return the paths at which a value was added or changed."""
    return {difference.path for difference in differences if difference.outcome in (Outcome.ADDED, Outcome.CHANGED)}
