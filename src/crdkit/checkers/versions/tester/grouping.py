"""Groups the problems of a conversion that are probably fixed together, so that each cause is reported once."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.tester.problems import ABOUT_THE_RESULT, DIFFERENCES, Problem, Proof, Rule
from crdkit.checkers.versions.tester.round_trip_test import RoundTripTest

_ONE_FIX: Final = (Rule.APPLY_FAILS, Rule.ZERO_VALUE_LOST, Rule.EDIT_REVERTED)
"""The errors whose fields all need the same remedy."""


class Proven(NamedTuple):
    """A ``proof`` and the ``test`` that found it."""

    test: RoundTripTest
    proof: Proof


def group_by_cause(tests: Iterable[RoundTripTest]) -> list[list[Proven]]:
    """Return the proofs of a CRD's tests in groups, each of which starts with the earliest `Rule`."""
    groups: list[tuple[set[Hashable], list[Proven]]] = []
    for test in tests:
        for proof in _distinct(test):
            marks: set[Hashable] = {(test.round_trip.name, mark) for mark in _marks(test, proof)}
            # A bug in one direction shows on the round trips from both versions.
            marks.add((proof.problem.rule, proof.problem.field))
            members = []
            for other_marks, others in groups:
                if other_marks & marks:
                    members += others
                    marks |= other_marks
            groups = [group for group in groups if not group[0] & marks]
            groups.append((marks, [*members, Proven(test, proof)]))
    order = list(Rule).index
    return [sorted(members, key=lambda member: order(member.proof.problem.rule)) for _, members in groups]


def _distinct(test: RoundTripTest) -> Iterator[Proof]:
    """Yield the proofs of a test, apart from those that only repeat the loss of a field."""
    lost = _lost_fields(test)
    for proof in test.proofs.values():
        problem = proof.problem
        has_lost_field = any(other.is_within(problem.field) for other in lost)
        if has_lost_field and (problem.rule is Rule.RESULT_PRUNED or _is_about_empty_object(test, problem)):
            continue
        if problem.rule in (Rule.AMBIGUOUS_VALUE, Rule.ZERO_VALUE_LOST) and problem.field in lost:
            continue
        if test.never_filled(problem):
            # No original object would have helped, so it is the conversion that fails to set the field.
            yield proof._replace(problem=test.round_trip.rejection(problem.field, problem.result))
        else:
            yield proof


def _is_about_empty_object(test: RoundTripTest, problem: Problem) -> bool:
    """Return whether a problem is an object with properties that is ambiguous, as only an empty one can be."""
    node = test.generator.root.find(problem.field)
    return problem.rule is Rule.AMBIGUOUS_VALUE and node is not None and bool(node.properties)


def _lost_fields(test: RoundTripTest) -> list[FieldPath]:
    return [proof.problem.field for proof in test.proofs.values() if proof.problem.rule is Rule.VALUE_LOST]


def _marks(test: RoundTripTest, proof: Proof) -> Iterator[Hashable]:
    """Yield the marks of a problem's cause. Problems that have one in common are reported together."""
    problem = proof.problem
    if problem.rule.severity is Severity.WARNING or problem.rule in _ONE_FIX:
        yield problem.message
    elif problem.rule not in DIFFERENCES:
        yield problem.message, _declaration(test, problem, problem.field)
    else:
        yield _declaration(test, problem, problem.field)
        if problem.rule is Rule.VALUE_LOST:
            yield _declaration(test, problem, _lost_section(test, problem.field))
        # A value that moves is lost in one field and added in another, and neither shows without the other.
        for key in proof.others:
            if key in test.proofs and problem.key in test.proofs[key].others:
                yield frozenset((key, problem.key))


def _declaration(test: RoundTripTest, problem: Problem, field: FieldPath) -> Hashable:
    """Return the name of a field and of those beside it, which are the same wherever a shared type is used."""
    sampler = test.round_trip.samplers[1 if problem.rule in ABOUT_THE_RESULT else 0]
    parent = sampler.root.find(field[:-1])
    if parent is None or not parent.properties:
        return field
    return field[-1:], tuple(parent.properties)


def _lost_section(test: RoundTripTest, field: FieldPath) -> FieldPath:
    """Return the outermost field around ``field`` of which every exercised subfield is lost."""
    lost = set(_lost_fields(test))
    while len(field) > 1:
        inside = (other for other in test.generator.exercised if other.is_within(field[:-1]))
        if not all(any(other[:length] in lost for length in range(len(other) + 1)) for other in inside):
            break
        field = field[:-1]
    return field
