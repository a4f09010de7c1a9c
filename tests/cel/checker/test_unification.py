"""Type assignability and unification."""

from itertools import product

from crdkit.cel.checker.unification import Substitutions, primitives_conflict
from crdkit.cel.types import (
    BOOL,
    BYTES,
    DOUBLE,
    DURATION,
    DYN,
    INT,
    NULL,
    STRING,
    TIMESTAMP,
    UINT,
    list_of,
    map_of,
    object_type,
    optional_of,
    parameter,
)

PRIMITIVES = (BOOL, BYTES, DOUBLE, DURATION, INT, STRING, TIMESTAMP, UINT)
TYPES = (*PRIMITIVES, DYN, NULL, list_of(INT), list_of(STRING), map_of(STRING, INT), object_type("o"), optional_of(INT))


def test_conflicting_primitives_are_not_assignable() -> None:
    for one, other in product(product(TYPES, repeat=2), repeat=2):
        if primitives_conflict(one, other):
            assert not Substitutions(max_steps=100).assign(one, other)
    assert primitives_conflict((INT, INT), (INT, STRING))
    assert not primitives_conflict((DYN, INT), (STRING, INT))


def test_a_failed_assignment_binds_nothing() -> None:
    substitutions, a = Substitutions(max_steps=100), parameter("A")
    assert not substitutions.assign((a, a), (INT, STRING))
    assert substitutions.resolve(a) == a
    assert substitutions.assign((a, a), (STRING, STRING))
    assert substitutions.resolve(list_of(a)) == list_of(STRING)
