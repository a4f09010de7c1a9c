"""Groups the problems of conversions that are probably fixed together, so that each cause is reported once.

The errors of one category in one object, such as the fields that a container loses, are a group. Another object joins that
group only if it has the same name, type and errors. Warnings are grouped more coarsely, mostly by their rule.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.tester.problems import (
    ABOUT_THE_RESULT,
    DIFFERENCES,
    Problem,
    Proof,
    Rule,
    without_trailing_wildcards,
)
from crdkit.checkers.versions.tester.round_trip_test import RoundTripTest

_LOSSES: Final = (*DIFFERENCES, Rule.ZERO_VALUE_LOST)
_GONE: Final = (Rule.VALUE_LOST, Rule.DEPRECATED_FIELD_LOST, Rule.VALUE_MOVED)
_LESSER_WARNINGS: Final = (Rule.AMBIGUOUS_VALUE, Rule.UNUSUAL_VALUE, Rule.VALUE_ADDED)
"""The warnings that add nothing to the loss of their field."""


class Proven(NamedTuple):
    """A ``proof`` and the ``test`` that found it. ``section`` is its field, or a section around it that is lost."""

    test: RoundTripTest
    proof: Proof
    section: FieldPath


def group_by_cause(tests: Iterable[RoundTripTest]) -> list[list[Proven]]:
    """Return the proofs of the tests of any CRDs in groups. Crashes come first, and then the order of `Rule`."""
    groups: list[tuple[set[Hashable], list[Proven]]] = []
    for test in tests:
        for cause_keys, members in _groups_of_test(test):
            related = [group for group in groups if group[0] & cause_keys]
            groups = [group for group in groups if not group[0] & cause_keys]
            all_keys = cause_keys.union(*(other_keys for other_keys, _ in related))
            groups.append((all_keys, [other for _, others in related for other in others] + members))
    return sorted((sorted(members, key=_rank) for _, members in groups), key=lambda members: _rank(members[0]))


def _groups_of_test(test: RoundTripTest) -> Iterator[tuple[set[Hashable], list[Proven]]]:
    """Yield the errors of each object and each single warning of a test. Those with a common mark belong together."""
    errors: dict[tuple[Hashable, FieldPath], list[Proven]] = defaultdict(list)
    for proof in _distinct_proofs(test):
        problem = proof.problem
        member = Proven(test, proof, problem.named_field)
        if problem.rule.severity is not Severity.ERROR:
            yield set(_warning_keys(test, proof)), [member]
            continue
        category = _error_category(test, problem)
        if category == _LOSSES:
            member = member._replace(section=_lost_section(test, problem.field))
        errors[category, member.section[:-1]].append(member)
    for (category, parent), members in errors.items():
        # A problem with a whole section is clearer than one with a field deep inside it.
        members.sort(key=lambda member: len(member.proof.problem.field) - len(member.section))
        fields = frozenset(member.section[-1:] for member in members)
        # A bug in one direction shows on the round trips from both versions, and one in shared code in several places.
        in_both_directions = (category, fields, test.round_trip.source.crd.name, parent)
        in_shared_type = (
            category,
            fields,
            _type_name(parent),
            _declared_fields(test, members[0].proof.problem, parent),
        )
        yield {in_both_directions, in_shared_type}, members


def _error_category(test: RoundTripTest, problem: Problem) -> Hashable:
    """Return what the errors of one object must have in common to be one finding."""
    if problem.rule is Rule.CONVERSION_FAILS:
        return test.round_trip.converter.locations.get(problem.result) or problem.message, problem.named_field[-1:]
    if problem.rule is Rule.ZERO_VALUE_LOST and not _is_in_lost_section(test, problem):
        return problem.rule
    return _LOSSES if problem.rule in _LOSSES else problem.rule


def _type_name(parent: FieldPath) -> str:
    """Return the name of an object's field. An embedded spec, such as Shipwright's ``buildSpec``, is a spec too."""
    name = next((step for step in reversed(parent) if isinstance(step, str)), "")
    return "spec" if name.endswith("Spec") else name


def _rank(member: Proven) -> tuple[bool, int, bool]:
    """Return a key to category by. Crashes come first. The status comes last, since a controller can write it again."""
    problem = member.proof.problem
    is_crash = problem.rule.severity is Severity.ERROR and bool(member.test.crash_of(problem))
    return not is_crash, list(Rule).index(problem.rule), problem.field.is_within(STATUS)


def _distinct_proofs(test: RoundTripTest) -> Iterator[Proof]:
    """Yield the proofs of a test, apart from those that only repeat the loss of a field or of its order."""
    losses = [proof.problem for proof in test.proofs.values() if proof.problem.rule in (*_GONE, Rule.VALUE_CHANGED)]
    varying = {field for rule, field, _ in test.proofs if rule is Rule.ORDER_VARIES}
    for proof in test.proofs.values():
        problem = proof.problem
        if problem.is_reordering and problem.field in varying:
            continue  # The first repetitions have returned the same order by chance.
        if any(_repeats(test, problem, loss) for loss in losses):
            continue
        if test.never_filled(problem):
            # No original object would have helped, so it is the conversion that fails to set the field.
            yield proof._replace(problem=test.round_trip.rejection(Rule.RESULT_REJECTED, problem.field, problem.result))
        else:
            yield proof
    if intermittent := test.round_trip.converter.intermittent:
        yield intermittent


def _repeats(test: RoundTripTest, problem: Problem, loss: Problem) -> bool:
    """Return whether a problem says no more than a ``loss`` does."""
    if loss.rule is Rule.VALUE_CHANGED:
        return problem.rule in _LESSER_WARNINGS and problem.field == loss.field
    if problem.rule is Rule.RESULT_PRUNED:
        return loss.rule is not Rule.VALUE_MOVED and loss.field.is_within(problem.field)
    if problem.rule is Rule.AMBIGUOUS_VALUE:
        node = test.generator.root.find(problem.field)
        if node and node.properties:  # Such an object is ambiguous only if it is empty.
            return loss.field.is_within(problem.field)
    if problem.rule in _LESSER_WARNINGS:
        return problem.field.is_within(loss.field)
    is_consequence = problem.rule in (Rule.ZERO_VALUE_LOST, Rule.INVALID_RESULT)
    return is_consequence and loss.rule is Rule.VALUE_LOST and problem.field == loss.field


def _warning_keys(test: RoundTripTest, proof: Proof) -> Iterator[Hashable]:
    """Yield the cause_keys of a warning's cause. Warnings that have one in common are reported together."""
    problem = proof.problem
    rule = problem.rule
    if rule is Rule.UNPARSABLE_VALUE:
        yield problem.message
        return
    yield rule, problem.named_field
    if rule is Rule.VALUE_MOVED:
        yield from ((rule, field) for other, field, _ in proof.others if other in _GONE)
    elif rule is Rule.VALUE_ADDED:
        yield problem.message, problem.field[-1:], _declared_fields(test, problem, problem.field[:-1])
    else:
        yield rule


def _declared_fields(test: RoundTripTest, problem: Problem, parent: FieldPath) -> Hashable:
    """Return the names of an object's fields, which are the same wherever its type is used."""
    sampler = test.round_trip.samplers[1 if problem.rule in ABOUT_THE_RESULT else 0]
    node = sampler.root.find(parent)
    if node is None or not node.properties:
        return parent
    return tuple(node.properties)


def _is_in_lost_section(test: RoundTripTest, problem: Problem) -> bool:
    """Return whether a problem's field is in a section that is lost with more than its zero values."""
    section = _lost_section(test, problem.field)
    return any(rule is Rule.VALUE_LOST and other.is_within(section) for rule, other, _ in test.proofs)


def _lost_section(test: RoundTripTest, field: FieldPath) -> FieldPath:
    """Return the outermost section around ``field`` in which every exercised subfield loses values.

    The spec and the status are objects of their own, and never such a section.
    """
    lost = {other for rule, other, _ in test.proofs if rule in (*_GONE, Rule.ZERO_VALUE_LOST)}
    changed = {other for rule, other, _ in test.proofs if rule is Rule.VALUE_CHANGED}
    while field and len(field.parent) > 1:
        inside = [other for other in test.generator.exercised if other.is_within(field.parent)]
        if not inside or not all(other in changed or any(map(other.is_within, lost)) for other in inside):
            break
        field = field.parent
    return without_trailing_wildcards(field)
