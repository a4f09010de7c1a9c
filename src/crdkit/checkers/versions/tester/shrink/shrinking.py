"""Reduces a custom resource that shows a problem to a smallest object that still shows the problem."""

from collections.abc import Awaitable, Callable

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, PathStep
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.comparison import CONVERTIBLE_METADATA
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.generate.elements import Element, root_element
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator

type Condition = Callable[[JsonObject], Awaitable[bool]]
"""Says whether an object is valid and shows the problem."""


async def shrink(generator: ObjectGenerator, obj: JsonObject, shows: Condition, hint: FieldPath = ROOT) -> JsonObject:
    """Return a copy of ``obj`` that still ``shows`` a problem, and from which nothing optional can be removed.

    Boundary and unusual values that the problem does not need are replaced with ordinary values from ``generator``.
    ``hint`` is the path of the value that probably matters, which only saves time.
    """
    root = generator.root
    shrinker = _Shrinker(root, obj, shows)
    metadata = {name: value for name, value in obj["metadata"].items() if name not in CONVERTIBLE_METADATA}
    # First try the hinted value alone. The problem may need fields nearby, so then try each section around the value.
    for length in range(len(hint), 0, -1):
        if await shrinker.attempt(root_element(root, obj).only(hint[:length]) | {"metadata": metadata}):
            break
    while True:  # Removing one field can make another unnecessary.
        previous = shrinker.obj
        await shrinker.attempt(previous | {"metadata": metadata})
        await shrinker.reduce(ROOT)
        if shrinker.obj is previous:
            break
    for element in root_element(root, previous).walk():
        ordinary = generator.ordinary_value(element)
        if ordinary is not element.value:
            await shrinker.attempt(paths.replace(shrinker.obj, element.path, ordinary))
    return shrinker.obj


async def shrink_values(generator: ObjectGenerator, obj: JsonObject, shows: Condition) -> JsonObject:
    """Return a copy of ``obj`` whose made-up integers and words are just large enough, such as 101 for a limit of 100.

    The size is found by bisection. If an ordinary value also ``shows`` the problem with the size 1, its size does not
    matter. It then stays as it is, so that it remains distinct from the values of other fields.
    """
    for element in generator.elements(obj):
        value = element.value
        is_word = isinstance(value, str) and value.isalpha()
        if generator.is_from_sample(element) or element.node.schema.enum or not (is_word or type(value) is int):
            continue
        too_small = 0
        size = len(value) if is_word else abs(value)
        is_ordinary = value in generator.values(element.node).ordinary
        if is_ordinary and await shows(paths.replace(obj, element.path, _with_size(value, 1))):
            continue
        while size - too_small > 1:
            middle = (too_small + size) // 2
            if await shows(paths.replace(obj, element.path, _with_size(value, middle))):
                size = middle
            else:
                too_small = middle
        obj = paths.replace(obj, element.path, _with_size(value, size))
    return obj


def _with_size(value: str | int, size: int) -> str | int:
    """Return the first ``size`` letters of a word, or the integer with the magnitude ``size`` and the same sign."""
    if isinstance(value, str):
        return value[:size]
    return size if value > 0 else -size


class _Shrinker:
    """Removes parts of an object as long as it ``shows`` a problem. ``obj`` is the smallest such object so far."""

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

    async def reduce(self, path: FieldPath) -> None:
        """Remove as much as possible from the value at ``path``."""
        optional = [child.path[-1] for child in self._element(path).children() if child.is_optional]
        if len(optional) > 1:
            await self._remove(path, optional)
        for child in self._element(path).children():
            await self.reduce(child.path)
        # If an optional field inside the child could not be removed, then the child cannot be removed either.
        if len(optional) == 1 and not any(inner.is_optional for inner in self._element(path.join(optional)).walk()):
            await self._remove(path, optional)

    async def _remove(self, path: FieldPath, keys: list[PathStep]) -> None:
        """Remove some keys or indexes from the value at ``path``: all at once if possible, or else in halves."""
        value = self._element(path).value
        smaller: Json
        if isinstance(value, list):
            smaller = [item for index, item in enumerate(value) if index not in keys]
        else:
            smaller = {key: item for key, item in value.items() if key not in keys}
        if await self.attempt(paths.replace(self.obj, path, smaller)) or len(keys) == 1:
            return
        middle = len(keys) // 2
        await self._remove(path, keys[middle:])  # The later items go first, so that the other indexes stay right.
        await self._remove(path, keys[:middle])

    def _element(self, path: FieldPath) -> Element:
        return root_element(self._root, self.obj).find(path)
