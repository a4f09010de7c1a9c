"""Groups the problems of conversions that are probably fixed together, so that each cause is reported once."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.tester.problems import ABOUT_THE_RESULT, DIFFERENCES, Problem, Proof, Rule
from crdkit.checkers.versions.tester.round_trip_test import RoundTripTest

_ONE_FIX: Final = (Rule.APPLY_FAILS, Rule.ZERO_VALUE_LOST, Rule.EDIT_REVERTED)
"""The errors whose fields all need the same remedy."""
_GONE: Final = (Rule.VALUE_LOST, Rule.DEPRECATED_FIELD_LOST, Rule.VALUE_MOVED)
_LESSER: Final = (Rule.AMBIGUOUS_VALUE, Rule.UNUSUAL_VALUE, Rule.VALUE_ADDED)
"""The warnings that add nothing to the loss of their field."""


class Proven(NamedTuple):
    """A ``proof`` and the ``test`` that found it."""

    test: RoundTripTest
    proof: Proof


def group_by_cause(tests: Iterable[RoundTripTest]) -> list[list[Proven]]:
    """Return the proofs of the tests of any CRDs in groups. The groups and their members are in the order of `Rule`."""
    groups: list[tuple[set[Hashable], list[Proven]]] = []
    for test in tests:
        for proof in _distinct(test):
            marks = set(_marks(test, proof))
            members = []
            for other_marks, others in groups:
                if other_marks & marks:
                    members += others
                    marks |= other_marks
            groups = [group for group in groups if not group[0] & marks]
            groups.append((marks, [*members, Proven(test, proof)]))
    return sorted((sorted(members, key=_rank) for _, members in groups), key=lambda members: _rank(members[0]))


def _rank(member: Proven) -> tuple[int, bool]:
    """Return a key to sort by. The status comes last, since a controller can often write it again."""
    problem = member.proof.problem
    return list(Rule).index(problem.rule), problem.field.is_within(STATUS)


def _distinct(test: RoundTripTest) -> Iterator[Proof]:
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
        return problem.rule in _LESSER and problem.field == loss.field
    if problem.rule is Rule.RESULT_PRUNED:
        return loss.rule is not Rule.VALUE_MOVED and loss.field.is_within(problem.field)
    if problem.rule is Rule.AMBIGUOUS_VALUE:
        node = test.generator.root.find(problem.field)
        if node and node.properties:  # Such an object is ambiguous only if it is empty.
            return loss.field.is_within(problem.field)
    if problem.rule in _LESSER:
        return problem.field.is_within(loss.field)
    is_consequence = problem.rule in (Rule.ZERO_VALUE_LOST, Rule.INVALID_RESULT)
    return is_consequence and loss.rule is Rule.VALUE_LOST and problem.field == loss.field


def _marks(test: RoundTripTest, proof: Proof) -> Iterator[Hashable]:
    """Yield the marks of a problem's cause. Problems that have one in common are reported together."""
    problem = proof.problem
    rule = problem.rule
    if rule is Rule.UNPARSABLE_VALUE:
        yield problem.message
        return
    if rule is Rule.CONVERSION_FAILS:
        symptom = test.round_trip.converter.locations.get(problem.result) or problem.message
        yield symptom, problem.named_field
        yield symptom, _declaration(test, problem, problem.field)
        return
    # A bug in one direction shows on the round trips from both versions, and one in shared code in several CRDs.
    yield rule, problem.named_field
    if rule is Rule.ZERO_VALUE_LOST and _is_in_lost_section(test, problem.field):
        rule = Rule.VALUE_LOST
    if rule in _ONE_FIX:
        yield test, problem.message
    elif rule in DIFFERENCES:
        yield test.round_trip.name, _declaration(test, problem, problem.field)
        yield test.round_trip.name, _declaration(test, problem, _lost_section(test, problem.field))
        # Of two fields that are mixed up, neither is wrong without the other.
        for key in proof.others:
            if key in test.proofs and problem.key in test.proofs[key].others:
                yield test, frozenset((key, problem.key))
    elif rule is Rule.VALUE_MOVED:
        yield from ((rule, field) for other, field, _ in proof.others if other in _GONE)
    elif rule is Rule.VALUE_ADDED or rule.severity is Severity.ERROR:
        yield problem.message, _declaration(test, problem, problem.field)
    else:
        yield rule


def _declaration(test: RoundTripTest, problem: Problem, field: FieldPath) -> Hashable:
    """Return the name of a field and of those beside it, which are the same wherever a shared type is used."""
    sampler = test.round_trip.samplers[1 if problem.rule in ABOUT_THE_RESULT else 0]
    parent = sampler.root.find(field[:-1])
    if parent is None or not parent.properties:
        return field
    return field[-1:], tuple(parent.properties)


def _is_in_lost_section(test: RoundTripTest, field: FieldPath) -> bool:
    """Return whether a field is in a section that is lost with more than its zero values."""
    section = _lost_section(test, field)
    return any(rule is Rule.VALUE_LOST and other.is_within(section) for rule, other, _ in test.proofs)


def _lost_section(test: RoundTripTest, field: FieldPath) -> FieldPath:
    """Return the outermost field around ``field`` in which every exercised subfield loses values."""
    lost = {other for rule, other, _ in test.proofs if rule in (*_GONE, Rule.ZERO_VALUE_LOST)}
    changed = {other for rule, other, _ in test.proofs if rule is Rule.VALUE_CHANGED}
    while len(field) > 1:
        inside = [other for other in test.generator.exercised if other.is_within(field.parent)]
        if not inside or not all(other in changed or any(map(other.is_within, lost)) for other in inside):
            break
        field = field.parent
    return field
