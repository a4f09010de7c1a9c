"""The history checker accepts what a correct server may do, and names each kind of violation."""

import pytest

from tests.support.e2e.history_checker import Event, Operation, State, Write, find_violations

CREATE, UPDATE, DELETE = Write("create", "a", 0, 1), Write("update", "a", 10, 2), Write("delete", "a", 10)
ADDED, MODIFIED, DELETED = Event("ADDED", "a", 1, 10), Event("MODIFIED", "a", 2, 11), Event("DELETED", "a", 1, 11)
OLD, NEW = {"a": State(1, 10)}, {"a": State(2, 11)}
CREATED = Operation(CREATE, 1, 2, 201, 10)
UPDATED = Operation(UPDATE, 3, 6, 200, 11)
LOST = Operation(UPDATE, 3, 6, None)

VALID = {
    "a get that overlaps a write misses it": ([UPDATED, Operation("a", 4, 5, 200, 10, OLD)], [MODIFIED]),
    "a get that overlaps a write sees it": ([UPDATED, Operation("a", 4, 5, 200, 11, NEW)], [MODIFIED]),
    "one of two equal updates conflicts": ([UPDATED, Operation(UPDATE, 4, 5, 409)], [MODIFIED]),
    "one of two equal updates is unknown": ([UPDATED, LOST], [MODIFIED]),
    "an unknown write failed": ([LOST, Operation("a", 7, 8, 200, 10, OLD)], []),
    "an unknown write commits late": ([LOST, Operation("a", 7, 8, 200, 10, OLD)], [MODIFIED]),
    "a list includes unrelated revisions": ([UPDATED, Operation(None, 7, 8, 200, 15, NEW)], [MODIFIED]),
    "an update follows a delete": ([Operation(DELETE, 3, 4, 200), Operation(UPDATE, 5, 6, 404)], [DELETED]),
}
UNTRUE = "a response was not true"
INVALID = {
    "two equal updates": ("2 writes to a succeeded", [UPDATED, UPDATED], [MODIFIED]),
    "two deletes": ("2 writes to a succeeded", [Operation(DELETE, 3, 6, 200)] * 2, [DELETED]),
    "two equal creates": ("2 writes were given resourceVersion 10", [CREATED], []),
    "a lost update": ("has no event", [UPDATED], []),
    "a lost delete": ("has no event", [Operation(DELETE, 3, 4, 200)], []),
    "a wrong resourceVersion": ("has no event", [Operation(UPDATE, 3, 6, 200, 12)], [MODIFIED]),
    "a wrong value": ("has no event", [UPDATED], [MODIFIED._replace(value=3)]),
    "a rejected write takes effect": ("was rejected", [Operation(UPDATE, 3, 4, 409)], [MODIFIED]),
    "a create is repeated": ("repeated", [Operation(DELETE, 3, 4, 200)], [DELETED, ADDED._replace(revision=12)]),
    "a stale get": (UNTRUE, [UPDATED, Operation("a", 7, 8, 200, 10, OLD)], [MODIFIED]),
    "a stale list": (UNTRUE, [UPDATED, Operation(None, 7, 8, 200, 10, OLD)], [MODIFIED]),
    "a list with wrong items": (UNTRUE, [UPDATED, Operation(None, 7, 8, 200, 11, OLD)], [MODIFIED]),
    "reads go backwards": (
        UNTRUE,
        [LOST, Operation("a", 7, 8, 200, 11, NEW), Operation("a", 9, 10, 200, 10, OLD)],
        [MODIFIED],
    ),
    "a get after a delete": (UNTRUE, [Operation(DELETE, 3, 4, 200), Operation("a", 5, 6, 200, 10, OLD)], [DELETED]),
    "a false 404": (UNTRUE, [Operation("a", 3, 4, 404)], []),
    "a false conflict": (UNTRUE, [Operation(UPDATE, 3, 4, 409)], []),
    "a conflict with a later write": (
        UNTRUE,
        [Operation(UPDATE, 3, 4, 409), Operation(UPDATE, 5, 6, 200, 11)],
        [MODIFIED],
    ),
    "a reordered watch": ("out of order", [UPDATED], [MODIFIED._replace(revision=9)]),
    "a repeated event": ("out of order", [UPDATED], [MODIFIED, MODIFIED]),
}


@pytest.mark.parametrize("name", VALID)
def test_valid_history(name: str) -> None:
    operations, events = VALID[name]
    assert find_violations([CREATED, *operations], [[ADDED, *events]] * 2) == []


@pytest.mark.parametrize("name", INVALID)
def test_invalid_history(name: str) -> None:
    expected, operations, events = INVALID[name]
    assert expected in "\n".join(find_violations([CREATED, *operations], [[ADDED, *events]]))


def test_gap_in_one_watch() -> None:
    (violation,) = find_violations([CREATED, LOST], [[ADDED, MODIFIED], [ADDED]])
    assert violation.startswith("watch 1 has a gap")
