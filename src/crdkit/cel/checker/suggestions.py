"""Finds the declared names that resemble an undeclared one, for the "did you mean" in a compile error."""

from collections.abc import Collection
from typing import Final

_MAX_SUGGESTIONS: Final = 2
_LONG_NAME: Final = 16


def similar_names(name: str, declared: Collection[str]) -> list[str]:
    """Return up to two names at the smallest edit distance from a name, or else two that begin with it.

    A name with a dot is compared only with others that have one. A name that is declared is its own only match.
    """
    if name in declared:
        return [name]
    candidates = sorted((other for other in declared if ("." in other) == ("." in name)), key=_shortest_first)
    limit = 1 if len(name) <= 3 else max(2, len(name) // 3)
    distances = {other: _distance(name, other) for other in candidates}
    near = {other: distance for other, distance in distances.items() if distance is not None and distance <= limit}
    if near:
        smallest = min(near.values())
        return [other for other, distance in near.items() if distance == smallest][:_MAX_SUGGESTIONS]
    return [other for other in candidates if len(name) > 1 and other.startswith(name)][:_MAX_SUGGESTIONS]


def _shortest_first(name: str) -> tuple[int, str]:
    return len(name), name


def _distance(name: str, other: str) -> int | None:
    """Count the insertions, deletions, substitutions and swaps of neighbors that turn one name into another.

    As in cel-go, the result is None once a prefix of ``name`` needs more edits than a third of the longer name, and
    it is only the difference in length if one name is much longer.
    """
    shorter, longer = sorted((len(name), len(other)))
    if longer >= _LONG_NAME and 2 * longer >= 3 * shorter:
        return longer - shorter
    rows = [list(range(len(other) + 1))]
    for position, letter in enumerate(name):
        row = [position + 1]
        for column, other_letter in enumerate(other):
            edits = min(rows[-1][column + 1], row[column]) + 1
            edits = min(edits, rows[-1][column] + (letter != other_letter))
            if position and column and (name[position - 1], letter) == (other_letter, other[column - 1]):
                edits = min(edits, rows[-2][column - 1] + 1)
            row.append(edits)
        if min(row) > longer // 3:
            return None
        rows.append(row)
    return rows[-1][-1]
