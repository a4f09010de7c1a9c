"""Which types go where others are wanted."""

from __future__ import annotations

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
)

PLAIN = (BOOL, BYTES, DOUBLE, DURATION, INT, STRING, TIMESTAMP, UINT)
TYPES = (*PLAIN, DYN, NULL, list_of(INT), list_of(STRING), map_of(STRING, INT), object_type("o"), optional_of(INT))


def test_types_that_surely_differ_do_not_fit() -> None:
    for one, other in product(product(TYPES, repeat=2), repeat=2):
        if primitives_conflict(one, other):
            assert Substitutions().assign(one, other) is None
    assert primitives_conflict((INT, INT), (INT, STRING))
    assert not primitives_conflict((DYN, INT), (STRING, INT))
