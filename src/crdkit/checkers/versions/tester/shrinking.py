"""Reduces a custom resource that shows a problem to a smallest one that still shows it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TypeAlias

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.samples.nodes import Element, Node, SchemaPath
from crdkit.checkers.versions.tester.fields import Part, Path, replaced, whole

Condition: TypeAlias = Callable[[JsonObject], Awaitable[bool]]
"""Says whether an object is valid and shows the problem."""


async def shrink(root: Node, obj: JsonObject, shows: Condition, hint: SchemaPath = ()) -> JsonObject:
    """Return a copy of ``obj`` from which no optional field, item or key can be removed without losing ``shows``.

    ``root`` is the object's schema. ``hint`` is the field that probably matters, which only saves time.
    """
    shrinker = _Shrinker(root, obj, shows)
    metadata = {name: value for name, value in obj["metadata"].items() if name not in ("labels", "annotations")}
    if hint:
        await shrinker.attempt(_only(whole(root, obj), hint) | {"metadata": metadata})
    while True:  # Removing one field can make another unnecessary.
        previous = shrinker.obj
        await shrinker.attempt(previous | {"metadata": metadata})
        await shrinker.reduce(())
        if shrinker.obj is previous:
            return previous


def _only(part: Part, field: SchemaPath) -> Json:
    """Return the value of a part without the optional fields beside the path ``field``, which is relative to it."""
    children = part.children()
    if isinstance(part.value, list):
        return [_only(child, field[1:]) for child in children] if children else part.value
    if not children:
        return part.value
    value = dict(part.value)
    for child in children:
        if child.field[-1] is Element.VALUE or child.field[-1:] == field[:1]:
            value[child.path[-1]] = _only(child, field[1:]) if field[1:] else child.value
        elif child.is_optional:
            del value[child.path[-1]]
        else:
            value[child.path[-1]] = _only(child, ())
    return value


class _Shrinker:
    def __init__(self, root: Node, obj: JsonObject, shows: Condition) -> None:
        self._root = root
        self._shows = shows
        self._attempted = {repr(obj)}
        self.obj = obj

    async def attempt(self, candidate: JsonObject) -> bool:
        """Make ``candidate`` the smallest object so far if it shows the problem, and return whether it does."""
        if repr(candidate) in self._attempted:
            return False
        self._attempted.add(repr(candidate))
        if not await self._shows(candidate):
            return False
        self.obj = candidate
        return True

    async def reduce(self, path: Path) -> None:
        """Remove as much as possible from the value at ``path``."""
        await self._remove(path, [child.path[-1] for child in self._part(path).children() if child.is_optional])
        for child in self._part(path).children():
            await self.reduce(child.path)

    async def _remove(self, path: Path, keys: list[str | int]) -> None:
        """Remove some keys or indexes from the value at ``path``: all at once if possible, or else in halves."""
        if not keys:
            return
        value = self._part(path).value
        smaller: Json
        if isinstance(value, list):
            smaller = [item for index, item in enumerate(value) if index not in keys]
        else:
            smaller = {key: item for key, item in value.items() if key not in keys}
        if await self.attempt(replaced(self.obj, path, smaller) if path else smaller) or len(keys) == 1:
            return
        middle = len(keys) // 2
        await self._remove(path, keys[middle:])  # The later items go first, so that the other indexes stay right.
        await self._remove(path, keys[:middle])

    def _part(self, path: Path) -> Part:
        part = whole(self._root, self.obj)
        for key in path:
            child = part.child(key)
            assert child is not None
            part = child
        return part
