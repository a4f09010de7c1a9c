"""Tests that a conversion which keeps data in an annotation copes with a client that edits the object.

The client sends the annotation back unchanged, so the data in it is then out of date.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import show
from crdkit.checkers.versions.tester.fields import Part, whole
from crdkit.checkers.versions.tester.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Problem, Proof, Rule, Step, Verb
from crdkit.checkers.versions.tester.routes import Route, Trip
from crdkit.checkers.versions.tester.shrinking import shrink


class Edit(NamedTuple):
    """One ``field`` to edit, and the function that returns its new value, or its old one if it does not apply."""

    field: FieldPath
    change: Callable[[Part], Json]


class _Result(NamedTuple):
    """A ``problem`` that shows if a client sends the object ``edited``."""

    problem: Problem
    edited: JsonObject
    value: Json


class Edits:
    """Edits objects in the first version of a ``route``, whose ``generator`` supplies the new values.

    The objects come from ``source``, and were written along ``origin``, which is the same or the opposite route.
    """

    def __init__(self, route: Route, generator: ObjectGenerator, origin: Route, source: ObjectGenerator) -> None:
        self._route = route
        self._generator = generator
        self._origin = origin
        self._source = source

    async def failing_edits(self, obj: JsonObject) -> list[Edit]:
        """Change and remove all values and items of an object, and add items. Return the edits that go wrong."""
        view = await self._view(obj)
        if view is None:
            return []
        parts = list(whole(self._generator.root, view).walk())
        edits = []
        for change in (self._other_value, _zero, self._with_another_item):
            edits += [Edit(result.problem.field, change) for result in await self._try(view, parts, change)]
        # Removing a section also removes the fields in it, so each level needs an attempt of its own.
        for depth in sorted({len(part.path) for part in parts}):
            level = [part for part in parts if len(part.path) == depth]
            for change in (_removed, _without_last_item):
                edits += [Edit(result.problem.field, change) for result in await self._try(view, level, change)]
        return list(dict.fromkeys(edits))

    async def prove(self, obj: JsonObject, edit: Edit) -> Proof | None:
        """Return the proof that an edit goes wrong by itself, or None if it does not."""
        result = await self._try_alone(obj, edit)
        if result is None:
            return None

        async def goes_wrong(candidate: JsonObject) -> bool:
            nonlocal result
            found = await self._try_alone(candidate, edit) if self._origin.accepts(candidate) else None
            result = found or result
            return found is not None

        smallest = await shrink(self._source, obj, goes_wrong, result.problem.path)
        version = self._route.source.version.name
        steps = [*self._route.storage_steps(), Step(Verb.CREATE, self._origin.source.version.name)]
        if self._origin is self._route:
            steps += self._route.visit_steps()
        steps.append(
            Step(Verb.UPDATE, version, result.edited, f"with {show(result.value)} in {format_path(edit.field)}")
        )
        return Proof(result.problem, smallest, (*steps, *self._route.visit_steps(), Step(Verb.GET, version)))

    async def _view(self, obj: JsonObject) -> JsonObject | None:
        """Return an object as a client of the route's first version reads it, or None if it has no new annotation."""
        trip = await self._origin.run(obj)
        if trip.failure:
            return None  # The test of that route reports it.
        view = trip.views[-1] if self._origin is self._route else trip.views[0]
        if (view["metadata"].get("annotations") or {}) == (obj["metadata"].get("annotations") or {}):
            return None
        return view

    def _other_value(self, part: Part) -> Json:
        if part.node.subfields:
            return part.value
        return next((value for value in self._generator.usable(part.node) if value != part.value), part.value)

    def _with_another_item(self, part: Part) -> Json:
        if part.node.items is None or not isinstance(part.value, list):
            return part.value
        return [*part.value, self._generator.shallow(part.node.items)]

    async def _try_alone(self, obj: JsonObject, edit: Edit) -> _Result | None:
        view = await self._view(obj)
        if view is None:
            return None
        parts = [part for part in whole(self._generator.root, view).walk() if part.field == edit.field]
        return next(iter(await self._try(view, parts[:1], edit.change)), None)

    async def _try(self, view: JsonObject, parts: list[Part], change: Callable[[Part], Json]) -> list[_Result]:
        """Change some parts of an object at once. If the server rejects that or the conversion fails, try halves."""
        values = {part.path: change(part) for part in parts}
        parts = [part for part in parts if values[part.path] != part.value]
        if not parts:
            return []
        edited = view
        for part in parts:
            edited = paths.replace(edited, part.path, values[part.path])
        route = self._route
        version = route.source.version
        is_status = parts[0].path[0] == "status" and version.has_status
        is_accepted = route.source.write(edited, view, "status" if is_status else "").accepted
        trip = await route.run(edited) if is_accepted else None
        if trip and not trip.failure:
            reverted = await self._restored(parts, edited, trip)
            return [_Result(self._reverted(part, values[part.path]), edited, values[part.path]) for part in reverted]
        if len(parts) > 1:
            middle = len(parts) // 2
            return await self._try(view, parts[:middle], change) + await self._try(view, parts[middle:], change)
        # A failure that does not need the annotation belongs to the ordinary round trip.
        if not (trip and trip.failure) or (await self._run_without_annotations(edited)).failure:
            return []
        (part,) = parts
        message = f"the conversion fails after an edit in {version.name}, because of the annotation that it added"
        problem = Problem(Rule.CONVERSION_FAILS, part.field, message, trip.failure.message, part.path)
        return [_Result(problem, edited, values[part.path])]

    async def _restored(self, parts: list[Part], edited: JsonObject, trip: Trip) -> list[Part]:
        """Return the edited ``parts`` that have their old value after a trip, but only because of an annotation."""
        changed = [difference.path for difference in self._route.differences(edited, trip)]
        different = [part for part in parts if any(path.is_within(part.path) for path in changed)]
        restored = self._with_old_value(different, trip)
        if not restored:
            return []
        plain = await self._run_without_annotations(edited)
        if plain.failure:
            return restored
        recreated = self._with_old_value(restored, plain)
        return [part for part in restored if part not in recreated]

    def _with_old_value(self, parts: list[Part], trip: Trip) -> list[Part]:
        if not parts:
            return []
        returned = {part.path: part.value for part in whole(self._generator.root, trip.views[-1]).walk()}
        return [part for part in parts if returned.get(part.path, ABSENT) == part.value]

    async def _run_without_annotations(self, obj: JsonObject) -> Trip:
        return await self._route.run(paths.replace(obj, METADATA / "annotations", {}))

    def _reverted(self, part: Part, value: Json) -> Problem:
        edited_in = self._route.source.version.name
        message = f"an edit in {edited_in} is undone if the object was written in {self._origin.source.version.name}"
        result = f"{show(value)} comes back as {show(part.value)}"
        return Problem(Rule.EDIT_REVERTED, part.field, message, result, part.path)


def _zero(part: Part) -> Json:
    """Return 0 for a number, which Go cannot tell from an absent one, and the value of any other part."""
    return 0 if type(part.value) in (int, float) and part.node.accepts(0) else part.value


def _without_last_item(part: Part) -> Json:
    """Return a list or a map with several items without its last, and the value of any other part."""
    if part.node.properties or len(part.children()) <= 1:
        return part.value
    if isinstance(part.value, list):
        return part.value[:-1]
    return dict(list(part.value.items())[:-1])


def _removed(part: Part) -> Json:
    """Return `ABSENT` for an optional field whose removal has a meaning, and the value of any other part."""
    is_removable = part.is_optional and isinstance(part.field[-1], str) and not part.node.schema.has_default
    is_top_section = len(part.path) == 1 and bool(part.node.subfields)
    return ABSENT if is_removable and part.value and not is_top_section else part.value
