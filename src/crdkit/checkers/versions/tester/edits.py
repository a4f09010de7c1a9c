"""Tests that a conversion which keeps data in an annotation does not undo a client's edit with that data."""

from __future__ import annotations

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.conversion.converter import convert_and_prune
from crdkit.checkers.samples.nodes import SchemaPath, format_path
from crdkit.checkers.versions.tester.fields import Part, replaced, subfields, whole
from crdkit.checkers.versions.tester.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Problem, Proof, Rule, Step, Verb, show
from crdkit.checkers.versions.tester.routes import Route
from crdkit.checkers.versions.tester.shrinking import shrink


class Edits:
    """Edits objects in the first version of a ``route``, after they were written in its other version.

    ``reverse`` is the route that starts in that other version, and ``origin`` is its generator.
    """

    def __init__(self, route: Route, generator: ObjectGenerator, reverse: Route, origin: ObjectGenerator) -> None:
        self._route = route
        self._generator = generator
        self._reverse = reverse
        self._origin = origin

    async def reverted_fields(self, obj: JsonObject) -> list[SchemaPath]:
        """Change all values in the view of an object of the other version, and return the fields that change back."""
        view = await self._view(obj)
        if view is None:
            return []
        parts = [part for part in whole(self._generator.root, view).walk() if not subfields(part.node)]
        return list(dict.fromkeys(part.field for part in await self._reverted(view, parts)))

    async def prove(self, obj: JsonObject, field: SchemaPath) -> Proof | None:
        """Return the proof that an edit of ``field`` alone is undone, or None if it is not."""
        if await self._edit(obj, field) is None:
            return None

        async def is_reverted(candidate: JsonObject) -> bool:
            return self._reverse.accepts(candidate) and await self._edit(candidate, field) is not None

        smallest = await shrink(self._origin, obj, is_reverted)
        edit = await self._edit(smallest, field)
        if edit is None:
            return None
        view, part = edit
        value = self._other_value(part)
        source = self._route.source.version.name
        other = self._reverse.source.version.name
        steps = [
            *self._route.storage_steps(),
            Step(Verb.CREATE, other),
            Step(Verb.UPDATE, source, replaced(view, part.path, value), f"with {format_path(field)}: {show(value)}"),
            *self._route.steps(Rule.VALUE_CHANGED)[len(self._route.storage_steps()) + 1 :],
        ]
        message = f"an edit in {source} is undone if the object was written in {other}"
        problem = Problem(Rule.EDIT_REVERTED, field, message, f"{show(value)} comes back as {show(part.value)}")
        return Proof(problem, smallest, tuple(steps))

    async def _view(self, obj: JsonObject) -> JsonObject | None:
        """Return an object in the route's first version, or None if its conversion adds no annotation."""
        try:
            view, _ = await convert_and_prune(
                self._route.converter, self._reverse.decode(obj), self._route.source.version
            )
        except ConversionFailed:
            return None  # The test of the reverse route reports it.
        if (view["metadata"].get("annotations") or {}) == (obj["metadata"].get("annotations") or {}):
            return None
        return view

    async def _edit(self, obj: JsonObject, field: SchemaPath) -> tuple[JsonObject, Part] | None:
        """Return the view of an object and its part in ``field``, if an edit of that part is undone."""
        view = await self._view(obj)
        if view is None:
            return None
        parts = [part for part in whole(self._generator.root, view).walk() if part.field == field]
        reverted = await self._reverted(view, parts[:1])
        return (view, reverted[0]) if reverted else None

    def _other_value(self, part: Part) -> Json:
        return next((value for value in self._generator.usable(part.node) if value != part.value), part.value)

    async def _reverted(self, view: JsonObject, parts: list[Part]) -> list[Part]:
        """Change some parts of an object, and return those that have their old value after the round trip.

        If the server would reject the edit or the conversion fails, the parts are tried in halves.
        """
        parts = [part for part in parts if self._other_value(part) != part.value]
        if not parts:
            return []
        edited = view
        for part in parts:
            edited = replaced(edited, part.path, self._other_value(part))
        is_status = parts[0].path[0] == "status" and self._route.source.version.has_status
        update = self._route.source.write(edited, view, "status" if is_status else "")
        trip = await self._route.run(edited) if update.accepted else None
        if trip is None or trip.failure:
            middle = len(parts) // 2
            if not middle:
                return []
            return await self._reverted(view, parts[:middle]) + await self._reverted(view, parts[middle:])
        returned = {difference.part.path: difference.after for difference in self._route.differences(edited, trip)}
        return [part for part in parts if part.path in returned and returned[part.path] == part.value]
