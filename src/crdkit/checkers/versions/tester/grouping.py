"""Groups the problems of conversions that are probably fixed together, so that each cause is reported once.

The errors of one category in one parent object are a group, such as the fields that Shipwright's build steps lose. The
group of another object joins that group only if it affects fields with the same names, and the object is either the
same object on another round trip or appears to have the same Go type. Warnings are grouped more coarsely, mostly by
their rule.

To do that, each small group gets some *cause keys*, and the groups that share a key are merged. A *lost section* is an
object, a list or a map in which every tested field is lost. It counts as one field of its parent.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.tester.problems import (
    ABOUT_THE_RESULT,
    DIFFERENCES,
    Counterexample,
    Problem,
    ProblemType,
    without_trailing_wildcards,
)
from crdkit.checkers.versions.tester.round_trip_test import RoundTripTest

_LOSSES: Final = (*DIFFERENCES, ProblemType.ZERO_VALUE_LOST)
"""The errors for a value that does not come back. They are one category, since one bug can cause all of them."""
_GONE: Final = (ProblemType.VALUE_LOST, ProblemType.DEPRECATED_FIELD_LOST, ProblemType.VALUE_MOVED)
"""The rules for a value that is no longer in its field after the round trip."""
_LESSER_WARNINGS: Final = (ProblemType.AMBIGUOUS_VALUE, ProblemType.UNUSUAL_VALUE, ProblemType.VALUE_ADDED)
"""The warnings that are left out if their field is also reported as lost or changed."""


class Confirmed(NamedTuple):
    """A ``counterexample`` and its ``test``. ``section`` is its field, or a lost section around that."""

    test: RoundTripTest
    counterexample: Counterexample
    section: FieldPath


def group_by_cause(tests: Iterable[RoundTripTest]) -> list[list[Confirmed]]:
    """Group the counterexamples of some tests. Crashes come first, and then the order of `ProblemType`."""
    groups: list[tuple[set[Hashable], list[Confirmed]]] = []
    for test in tests:
        for cause_keys, members in _groups_of_test(test):
            related = [group for group in groups if group[0] & cause_keys]
            groups = [group for group in groups if not group[0] & cause_keys]
            all_keys = cause_keys.union(*(other_keys for other_keys, _ in related))
            groups.append((all_keys, [other for _, others in related for other in others] + members))
    return sorted((sorted(members, key=_rank) for _, members in groups), key=lambda members: _rank(members[0]))


def _groups_of_test(test: RoundTripTest) -> Iterator[tuple[set[Hashable], list[Confirmed]]]:
    """Yield the small groups of a test, each after its cause keys.

    A small group is a single warning, or the errors of one category in one parent object.
    """
    errors: dict[tuple[Hashable, FieldPath], list[Confirmed]] = defaultdict(list)
    for counterexample in _distinct_counterexamples(test):
        problem = counterexample.problem
        member = Confirmed(test, counterexample, problem.named_field)
        if problem.rule.severity is not Severity.ERROR:
            yield set(_warning_keys(test, counterexample)), [member]
            continue
        category = _error_category(test, problem)
        if category == _LOSSES:
            member = member._replace(section=_lost_section(test, problem.field))
        errors[category, member.section[:-1]].append(member)
    for (category, parent), members in errors.items():
        # A problem with a whole section comes first, since it is clearer than a problem deep inside the section.
        members.sort(key=lambda member: len(member.counterexample.problem.field) - len(member.section))
        fields = frozenset(member.section[-1:] for member in members)
        # A bug in one direction shows on the round trips from both versions. A bug in the conversion of a Go type shows
        # wherever that type is used, which is recognized by the object's name and its declared fields.
        in_both_directions = (category, fields, test.round_trip.source.crd.name, parent)
        in_shared_type = (
            category,
            fields,
            _type_name(parent),
            _declared_fields(test, members[0].counterexample.problem, parent),
        )
        yield {in_both_directions, in_shared_type}, members


def _error_category(test: RoundTripTest, problem: Problem) -> Hashable:
    """Return a value that the errors in one parent object must share to be one finding.

    Failures of the conversion share it only if they are in the same field, and have the same line of the user's
    function or else the same message. Lost and changed values share one category. A zero that a default replaces has
    its own category, because its fix is different, unless the whole section around it is lost.
    """
    if problem.rule is ProblemType.CONVERSION_FAILS:
        return test.round_trip.converter.locations.get(problem.result) or problem.message, problem.named_field[-1:]
    if problem.rule is ProblemType.ZERO_VALUE_LOST and not _is_in_lost_section(test, problem):
        return problem.rule
    return _LOSSES if problem.rule in _LOSSES else problem.rule


def _type_name(parent: FieldPath) -> str:
    """Return a guess at the type of the object at ``parent``: the last name in its path.

    A name that ends in ``Spec`` gives ``spec``, since Shipwright's BuildRun embeds the spec of a Build as
    ``buildSpec``.
    """
    name = next((step for step in reversed(parent) if isinstance(step, str)), "")
    return "spec" if name.endswith("Spec") else name


def _rank(member: Confirmed) -> tuple[bool, int, bool]:
    """Return the sort key of a counterexample: crashes first, then by `ProblemType`, and within a type the status last.

    A loss in the status matters less, since a controller can write the status again.
    """
    problem = member.counterexample.problem
    is_crash = problem.rule.severity is Severity.ERROR and bool(member.test.crash_of(problem))
    return not is_crash, list(ProblemType).index(problem.rule), problem.field.is_within(STATUS)


def _distinct_counterexamples(test: RoundTripTest) -> Iterator[Counterexample]:
    """Yield the counterexamples to report for a test, without those that are only a consequence of another problem.

    A rejected result becomes the error ``result-rejected`` here if the conversion has never set the rejected field.
    """
    losses = [
        counterexample.problem
        for counterexample in test.counterexamples.values()
        if counterexample.problem.rule in (*_GONE, ProblemType.VALUE_CHANGED)
    ]
    varying = {field for rule, field, _ in test.counterexamples if rule is ProblemType.ORDER_VARIES}
    for counterexample in test.counterexamples.values():
        problem = counterexample.problem
        if problem.is_reordering and problem.field in varying:
            # The list was taken for reordered before later calls showed that its order is random.
            continue
        if any(_repeats(test, problem, loss) for loss in losses):
            continue
        if test.never_filled(problem):
            # No original object would have helped, so it is the conversion that fails to set the field.
            yield counterexample._replace(
                problem=test.round_trip.rejection(ProblemType.RESULT_REJECTED, problem.field, problem.result)
            )
        else:
            yield counterexample
    if intermittent := test.round_trip.converter.intermittent:
        yield intermittent


def _repeats(test: RoundTripTest, problem: Problem, loss: Problem) -> bool:
    """Return whether ``problem`` is only a consequence of ``loss``, which is a lost, moved or changed value.

    For example, if ``spec.zone`` is pruned from the converted object and is therefore lost, only the loss is reported.
    If ``spec.tls`` is lost, a warning about an ambiguous value in ``spec.tls.port`` adds nothing.
    """
    if loss.rule is ProblemType.VALUE_CHANGED:
        return problem.rule in _LESSER_WARNINGS and problem.field == loss.field
    if problem.rule is ProblemType.RESULT_PRUNED:
        return loss.rule is not ProblemType.VALUE_MOVED and loss.field.is_within(problem.field)
    if problem.rule is ProblemType.AMBIGUOUS_VALUE:
        node = test.generator.root.find(problem.field)
        # An object is ambiguous only if it was empty and is omitted, which the loss of a field in it explains.
        if node and node.properties:
            return loss.field.is_within(problem.field)
    if problem.rule in _LESSER_WARNINGS:
        return problem.field.is_within(loss.field)
    is_consequence = problem.rule in (ProblemType.ZERO_VALUE_LOST, ProblemType.INVALID_RESULT)
    return is_consequence and loss.rule is ProblemType.VALUE_LOST and problem.field == loss.field


def _warning_keys(test: RoundTripTest, counterexample: Counterexample) -> Iterator[Hashable]:
    """Yield the cause keys of a warning. Warnings that share a key are reported together.

    All warnings of one rule share a key, with three exceptions. Unparsable values are grouped by their message, which
    has the advice. A moved value is grouped with the other fields that its example loses. An added value is grouped
    with the same field in objects that declare the same fields.
    """
    problem = counterexample.problem
    rule = problem.rule
    if rule is ProblemType.UNPARSABLE_VALUE:
        yield problem.message
        return
    yield rule, problem.named_field
    if rule is ProblemType.VALUE_MOVED:
        yield from ((rule, field) for other, field, _ in counterexample.others if other in _GONE)
    elif rule is ProblemType.VALUE_ADDED:
        yield problem.message, problem.field[-1:], _declared_fields(test, problem, problem.field[:-1])
    else:
        yield rule


def _declared_fields(test: RoundTripTest, problem: Problem, parent: FieldPath) -> Hashable:
    """Return the names of the fields that the object at ``parent`` declares, or its path if it declares no fields.

    A CRD does not name its Go types, but a type has the same fields wherever it is used.
    """
    sampler = test.round_trip.samplers[1 if problem.rule in ABOUT_THE_RESULT else 0]
    node = sampler.root.find(parent)
    if node is None or not node.properties:
        return parent
    return tuple(node.properties)


def _is_in_lost_section(test: RoundTripTest, problem: Problem) -> bool:
    """Return whether the `_lost_section` of a problem's field also loses a value that is not zero."""
    section = _lost_section(test, problem.field)
    return any(rule is ProblemType.VALUE_LOST and other.is_within(section) for rule, other, _ in test.counterexamples)


def _lost_section(test: RoundTripTest, field: FieldPath) -> FieldPath:
    """Return the outermost section around ``field`` in which every exercised field is lost or changed.

    For example, that is ``spec.tls`` if both ``spec.tls.host`` and ``spec.tls.port`` are lost. Without such a section,
    the result is the field itself. A top-level field, such as ``spec``, is never returned for a field inside it.
    """
    lost = {other for rule, other, _ in test.counterexamples if rule in (*_GONE, ProblemType.ZERO_VALUE_LOST)}
    changed = {other for rule, other, _ in test.counterexamples if rule is ProblemType.VALUE_CHANGED}
    while field and len(field.parent) > 1:
        inside = [other for other in test.generator.exercised if other.is_within(field.parent)]
        if not inside or not all(other in changed or any(map(other.is_within, lost)) for other in inside):
            break
        field = field.parent
    return without_trailing_wildcards(field)
