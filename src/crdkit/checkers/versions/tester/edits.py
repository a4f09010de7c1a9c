"""Tests that a conversion which keeps data in an annotation copes with a client that edits the object.

The client sends the annotation back unchanged, so the data in it is then out of date.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from crdkit.apiextensions.schema.structural import ABSENT
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.samples.nodes import SchemaPath, format_path
from crdkit.checkers.versions.tester.fields import Part, replaced, subfields, whole
from crdkit.checkers.versions.tester.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Problem, Proof, Rule, Step, Verb, show
from crdkit.checkers.versions.tester.routes import Route
from crdkit.checkers.versions.tester.shrinking import shrink


class Edit(NamedTuple):
    """One ``field`` to edit, and the function that returns its new value, or its old one if it does not apply."""

    field: SchemaPath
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
        """Change all values of an object, remove them, and add to its lists. Return the edits that go wrong."""
        view = await self._view(obj)
        if view is None:
            return []
        parts = list(whole(self._generator.root, view).walk())
        edits = []
        for change in (self._other_value, _removed, self._with_another_item):
            edits += [Edit(result.problem.field, change) for result in await self._try(view, parts, change)]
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
        if subfields(part.node):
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
            edited = replaced(edited, part.path, values[part.path])
        route = self._route
        version = route.source.version
        is_status = parts[0].path[0] == "status" and version.has_status
        is_accepted = route.source.write(edited, view, "status" if is_status else "").accepted
        trip = await route.run(edited) if is_accepted else None
        if trip and not trip.failure:
            returned = {difference.part.path: difference.after for difference in route.differences(edited, trip)}
            reverted = [part for part in parts if part.path in returned and returned[part.path] == part.value]
            return [_Result(self._reverted(part, values[part.path]), edited, values[part.path]) for part in reverted]
        if len(parts) > 1:
            middle = len(parts) // 2
            return await self._try(view, parts[:middle], change) + await self._try(view, parts[middle:], change)
        # A failure that does not need the annotation belongs to the ordinary round trip.
        if not (trip and trip.failure) or (await route.run(replaced(edited, ("metadata", "annotations"), {}))).failure:
            return []
        (part,) = parts
        message = f"the conversion fails after an edit in {version.name}, because of the annotation that it added"
        problem = Problem(Rule.CONVERSION_FAILS, part.field, message, trip.failure.message, part.path)
        return [_Result(problem, edited, values[part.path])]

    def _reverted(self, part: Part, value: Json) -> Problem:
        edited_in = self._route.source.version.name
        message = f"an edit in {edited_in} is undone if the object was written in {self._origin.source.version.name}"
        result = f"{show(value)} comes back as {show(part.value)}"
        return Problem(Rule.EDIT_REVERTED, part.field, message, result, part.path)


def _removed(part: Part) -> Json:
    """Return `ABSENT` for an optional scalar whose removal has a meaning, and the value of any other part."""
    is_removable = part.is_optional and isinstance(part.field[-1], str) and not part.node.schema.has_default
    return ABSENT if is_removable and part.value and not subfields(part.node) else part.value
